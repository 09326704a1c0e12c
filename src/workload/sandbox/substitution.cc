#include "workload/sandbox/substitution.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <sstream>

#include "sealed/provenance/container_options.h"
#include "sealed/provenance/secret_template.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kSubstitutedBytesMax = 64U << 10, kMaskedBytesMin = 4;

/// Keeps only the unreserved characters of RFC 3986, so the result is valid in every part of a URL.
std::string percent_encode_secret(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_kept = (byte < 128 && std::isalnum(byte) != 0) || c == '-' || c == '.' || c == '_' || c == '~';
    out += is_kept ? std::string(1, c) : fmt::format("%{:02X}", byte);
  }
  return out;
}

}  // namespace

Result<Substituted> substitute_secrets(const sealed::ContainerSpec& container,
                                       const std::map<std::string, std::string>& secrets) {
  Substituted out{container.command, container.health.command, container.environment};
  const auto fill = [&](const std::string& place, std::string& text) -> Result<void> {
    const auto parts = sealed::parse_secret_template(text);
    if (!parts || !container.templates.contains(place)) return {};
    text.clear();
    for (const sealed::TemplatePart& part : *parts) {
      text += part.literal;
      if (part.secret.empty()) continue;
      std::string value = secrets.at(part.secret);
      value.erase(value.find_last_not_of("\r\n") + 1);
      const std::string encoded = percent_encode_secret(value);
      text += part.is_url_encoded ? encoded : value;
      if (text.size() > kSubstitutedBytesMax || !sealed::is_text_file(value)) {
        return fail(Code::invalid, "workload.secret.value", part.secret,
                    "a secret in a variable or command must be at most 64 KiB of UTF-8, without control characters or "
                    "a byte order mark");
      }
      out.values.insert({value, encoded});
    }
    return {};
  };
  for (std::size_t i = 0; i < out.command.size(); ++i) HF_CHECK(fill(fmt::format("command.{}", i), out.command[i]));
  for (std::size_t i = 0; i < out.health_command.size(); ++i)
    HF_CHECK(fill(fmt::format("healthcheck.{}", i), out.health_command[i]));
  for (auto& [name, value] : out.environment) HF_CHECK(fill("environment." + name, value));
  return out;
}

void SecretMask::add(const std::set<std::string>& values) {
  const std::lock_guard lock(mutex_);
  for (const std::string& value : values) {
    std::istringstream lines(value);
    for (std::string line; std::getline(lines, line);) {
      if (line.ends_with('\r')) line.pop_back();
      if (line.size() >= kMaskedBytesMin && std::ranges::count(lines_, line) == 0) lines_.push_back(line);
    }
  }
  std::ranges::sort(lines_, std::greater(), [](const std::string& each) { return each.size(); });
}

std::string SecretMask::apply(std::string text) const {
  constexpr std::string_view kMask = "***";
  const std::lock_guard lock(mutex_);
  for (const std::string& line : lines_) {
    for (std::size_t at = text.find(line); at != std::string::npos; at = text.find(line, at + kMask.size()))
      text.replace(at, line.size(), kMask);
  }
  return text;
}

std::size_t SecretMask::undecided_bytes(std::string_view text) const {
  const std::lock_guard lock(mutex_);
  std::size_t out = 0;
  for (const std::string_view line : lines_) {
    for (std::size_t size = line.size() - 1; size > out; --size) {
      if (text.ends_with(line.substr(0, size))) out = size;
    }
  }
  return out;
}

}  // namespace holdfast::workload
