#include "workdir/pki/armour.h"

#include <fmt/format.h>

namespace holdfast::pki {
namespace {

std::string without_zero_bytes(std::string_view text) {
  std::string out(text);
  std::erase(out, '\0');
  return out;
}

}  // namespace

std::string to_armour(std::string_view label, ByteView content) {
  constexpr std::size_t kLineBytes = 64;
  const std::string encoded = to_base64(content);
  std::string lines;
  for (std::size_t at = 0; at < encoded.size(); at += kLineBytes) lines.append(encoded, at, kLineBytes).push_back('\n');
  return fmt::format("-----BEGIN {0}-----\n{1}-----END {0}-----\n", label, lines);
}

std::optional<Bytes> from_armour(std::string_view label, std::string_view text) {
  constexpr auto kNone = std::string::npos;
  const std::string plain = without_zero_bytes(text), opening = fmt::format("-----BEGIN {}-----", label);
  const std::size_t found = plain.find(opening);
  if (found == kNone) return std::nullopt;
  const std::size_t begin = found + opening.size(), end = plain.find(fmt::format("-----END {}-----", label), begin);
  if (end == kNone || plain.find(opening, begin) != kNone) return std::nullopt;
  std::string encoded = plain.substr(begin, end - begin);
  std::erase_if(encoded, [](char c) { return std::string_view(" \t\r\n>").find(c) != kNone; });
  return from_base64(encoded);
}

bool mentions(std::string_view text, std::string_view part) {
  return without_zero_bytes(text).find(part) != std::string::npos;
}

}  // namespace holdfast::pki
