#include "base/key_kind.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <vector>

#include "base/file.h"
#include "base/note.h"
#include "base/secret.h"

namespace holdfast {
namespace {

constexpr std::size_t kInspectedBytesMax = 64u << 10;

bool text_holds(std::string_view text, KeyKind kind) {
  const auto has = [text](std::string_view part) { return text.find(part) != std::string_view::npos; };
  switch (kind) {
    case KeyKind::signing_key:
      return text.starts_with("PRIVATE+KEY+") || text.starts_with("HOLDFAST+SEALED+KEY+");
    case KeyKind::verifier_key:
      return VerifierKey::parse(text.substr(0, text.find_last_not_of(" \r\n") + 1)).has_value();
    case KeyKind::tls_key:
      return has("PRIVATE KEY-----");
    case KeyKind::certificate:
      return has("CERTIFICATE-----");
    case KeyKind::signing_request:
      return has("CERTIFICATE REQUEST-----");
    case KeyKind::root_keys:
      return text.starts_with("holdfast root keys ");
    case KeyKind::invitation:
      return has("HOLDFAST INVITATION-----");
  }
  return false;
}

std::string_view key_kind_text(KeyKind kind) {
  switch (kind) {
    case KeyKind::signing_key:
      return "a private signing key, which signs agreements, orders or a log";
    case KeyKind::verifier_key:
      return "the public half of a signing key";
    case KeyKind::tls_key:
      return "a private TLS key, which belongs to a certificate";
    case KeyKind::certificate:
      return "a TLS certificate";
    case KeyKind::signing_request:
      return "a certificate signing request";
    case KeyKind::root_keys:
      return "the server's root keys";
    case KeyKind::invitation:
      return "an invitation, for 'holdfast enrol'";
  }
  return "";
}

std::vector<KeyKind> key_kinds_in(const std::string& path) {
  std::error_code unknown;
  if (!std::filesystem::is_regular_file(path, unknown)) return {};
  std::string text = read_file(path, kInspectedBytesMax).value_or("");
  std::vector<KeyKind> found;
  for (const KeyKind kind : {KeyKind::signing_key, KeyKind::root_keys, KeyKind::tls_key, KeyKind::certificate,
                             KeyKind::signing_request, KeyKind::invitation, KeyKind::verifier_key}) {
    if (text_holds(text, kind)) found.push_back(kind);
  }
  wipe(text);
  return found;
}

}  // namespace

bool holds_key_kind(const std::string& path, KeyKind kind) { return std::ranges::count(key_kinds_in(path), kind) > 0; }

std::optional<std::string> wrong_key_kind(const std::string& path, KeyKind wanted) {
  const std::vector<KeyKind> found = key_kinds_in(path);
  if (found.empty() || std::ranges::count(found, wanted) > 0) return std::nullopt;
  return fmt::format("this is {}; expected {}", key_kind_text(found.front()), key_kind_text(wanted));
}

}  // namespace holdfast
