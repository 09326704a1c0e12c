#include "workload/client/evident_secrets.h"

#include <algorithm>
#include <cctype>
#include <sstream>

#include "workload/client/compose/compose_model.h"
#include "workload/client/confined_mirror.h"

namespace holdfast::workload {
namespace {

using FoundValues = std::set<std::string>;
using KnownWords = std::initializer_list<std::string_view>;

constexpr std::size_t kLookAheadBytes = 1024, kKeyBytesMin = 12;
constexpr std::string_view kNameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.";

bool ends_with_any(std::string_view text, KnownWords ends) {
  return std::ranges::any_of(ends, [text](std::string_view end) { return text.ends_with(end); });
}

std::string_view up_to_any(std::string_view text, std::string_view ends) {
  return text.substr(0, text.find_first_of(ends));
}

std::string_view skip_any(std::string_view text, std::string_view skipped) {
  return text.substr(std::min(text.find_first_not_of(skipped), text.size()));
}

/// In lower case, with '_' for each separator.
std::string normal_name(std::string_view name) {
  std::string out;
  for (const char c : name)
    out += c == '-' || c == '.' ? '_' : static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return out;
}

/// "$NAME", "${NAME}", "$(command)", "`command`" and "{{ name }}" get their value elsewhere.
bool is_indirect(std::string_view value) {
  if (value.starts_with("$$")) value.remove_prefix(1);
  if (value.starts_with("${")) {
    const std::size_t fallback = value.find(":-");
    return fallback == std::string_view::npos || up_to_any(value.substr(fallback + 2), "$}").empty();
  }
  if (value.starts_with("$(") || value.starts_with('`') || value.starts_with("{{")) return true;
  if (!value.starts_with('$')) return false;
  // "$ABC123" is more likely a password than a variable, unlike "$S3_KEY" and "$1".
  const auto consists_of = [name = value.substr(1)](std::string_view set) { return skip_any(name, set).empty(); };
  return consists_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ") || consists_of("abcdefghijklmnopqrstuvwxyz_") ||
         (value.size() == 2 && consists_of("0123456789")) ||
         (mentions(value, {"_"}) && consists_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"));
}

/// The name in "$NAME"; empty for any other value.
std::string bare_reference(std::string_view value) {
  const std::string_view name = skip_any(value, "$");
  return name != value && skip_any(name, kNameCharacters).empty() ? std::string(name) : "";
}

bool can_be_secret(std::string_view value) {
  // A key in base64 can begin with a slash too.
  const bool is_path = value.starts_with("/run/") || value.starts_with("file:") ||
                       (value.starts_with('/') && skip_any(value, "abcdefghijklmnopqrstuvwxyz0123456789/._-").empty());
  return !is_path && !is_indirect(value) &&
         !is_among(normal_name(value), {"", "0", "1", "true", "false", "yes", "no", "on", "off", "null", "none"});
}

/// No shell expands a variable's value, so "$ADMIN" is a password there, unless the container has such a variable.
bool is_dollar_word(std::string_view value) { return !bare_reference(value).empty() && !mentions(value, {"_"}); }

bool names_secret(std::string_view written, std::string_view value) {
  std::string name = "_" + normal_name(written);
  name.erase(name.find_last_not_of("0123456789_") + 1);
  if (name.starts_with("_secrets_") && !name.ends_with("file")) return true;
  if (ends_with_any(name, {"password", "passwd", "passphrase", "secret", "token", "pwd", "_pw", "apikey", "api_key",
                           "secretkey", "secret_key", "key_base", "masterauth", "cli_auth", "erlang_cookie"}))
    return true;
  if (name.ends_with("pass"))
    return !ends_with_any(name, {"bypass", "proxy_pass", "cgi_pass", "wsgi_pass", "grpc_pass"});
  if (mentions(name, {"public", "publishable", "site_key", "sitekey", "cache_key"})) return false;
  if (ends_with_any(name, {"key", "keys", "salt", "pepper", "credentials"})) return value.size() >= kKeyBytesMin;
  // The other names also occur in settings such as PASSWORD_RESET_URL, so the value must look random.
  return (mentions(name, {"password", "secret", "token"}) || name.ends_with("_auth")) &&
         !ends_with_any(name, {"file", "path", "url", "uri", "endpoint", "name", "_id", "encryption", "algo",
                               "algorithm", "host_auth"}) &&
         value.size() >= kKeyBytesMin && value.find_first_of("0123456789") != std::string_view::npos &&
         !mentions(value, {"scram-", " "});
}

/// The quoted text or the word at the beginning. A call such as getenv("A") gives nothing.
std::string_view leading_value(std::string_view text) {
  if (text.starts_with('"') || text.starts_with('\'')) return up_to_any(text.substr(1), text.substr(0, 1));
  const std::string_view word = up_to_any(text, " \t\r\n\"';&,<");
  return word.starts_with('{') || ends_with_any(word, {"(", "["}) ? std::string_view() : word;
}

/// The secret that `name` introduces in `rest`; empty if there is none. `program` is the last client or SQL keyword
/// before it.
std::string_view secret_after(std::string_view name, std::string_view rest, std::string_view program) {
  if (rest.starts_with("://")) {
    const std::string_view url = up_to_any(rest.substr(3), " \t\r\n\"'");
    const std::size_t colon = url.find(':', url.starts_with("${") ? url.find('}') : 0), at = url.find('@', colon);
    if (at == std::string_view::npos || url.find('/') < colon) return {};
    const std::string_view password = url.substr(colon + 1, at - colon - 1),
                           after_port = skip_any(password, "0123456789");
    return after_port.starts_with('/') && after_port != password ? std::string_view() : password;
  }
  if (rest.starts_with(':') && mentions(up_to_any(rest, " \n"), {"@tcp("})) return up_to_any(rest.substr(1), "@");
  const bool is_quoted = rest.starts_with('"') || rest.starts_with('\'');
  const std::string_view next = skip_any(rest.substr(is_quoted ? 1 : 0), " \t");
  if (name.starts_with("-p") && mentions(program, {"mysql", "mariadb"}))
    return leading_value({name.data() + 2, name.size() - 2 + rest.size()});
  if (next.find_first_of(is_quoted ? "=:," : "=:>") == 0) {
    const std::string_view value = leading_value(skip_any(next.substr(1), "> \t"));
    return names_secret(name, value) ? value : std::string_view();
  }
  const std::string_view value = leading_value(next);
  if (!rest.starts_with(' ') || value.starts_with('-')) return {};
  if (program == "curl" && is_among(name, {"-u", "--user"}))
    return skip_any(value.substr(up_to_any(value, ":").size()), ":");
  const std::string word = normal_name(name);
  const bool is_option = name.starts_with('-') && !name.starts_with("--no-") && names_secret(name, value);
  const bool is_sql =
      (word == "password" || (word == "by" && normal_name(program) == "identified")) && next.starts_with('\'');
  return is_option || is_sql || is_among(word, {"requirepass", "masterauth"}) || name == "Bearer" ||
                 (name == "-a" && program.ends_with("-cli")) || (name == "-p" && program.starts_with("mongo"))
             ? value
             : std::string_view();
}

FoundValues secrets_in_text(std::string_view text) {
  FoundValues out;
  if (mentions(text, {"PRIVATE KEY-----", "PRIVATE KEY BLOCK-----"})) out.emplace(text);
  std::string_view program;
  for (std::size_t at = text.find_first_of(kNameCharacters); at != std::string_view::npos;) {
    const std::size_t end = std::min(text.find_first_not_of(kNameCharacters, at), text.size());
    const std::string_view name = text.substr(at, end - at), rest = text.substr(end, kLookAheadBytes);
    if (name.starts_with("mysql") || name.starts_with("mariadb") ||
        is_among(name,
                 {"redis-cli", "valkey-cli", "curl", "mongo", "mongosh", "mongodump", "IDENTIFIED", "identified"}))
      program = name;
    // A reference, a path and a closing tag introduce no value.
    if (!ends_with_any(text.substr(0, at), {"${", "/"})) {
      const std::string_view value = secret_after(name, rest, program);
      const std::string variable = bare_reference(value);
      if (can_be_secret(value) && (variable.empty() || !mentions(text, {variable + "="}))) out.emplace(value);
    }
    at = text.find_first_of(kNameCharacters, end);
  }
  return out;
}

/// A mapping has lines such as "password: t.password", so only its URLs are searched.
FoundValues secrets_in_file(const std::string& path, const std::string& content) {
  if (path != sealed::kMirrorMappingPath) return secrets_in_text(content);
  FoundValues out;
  std::istringstream words(content);
  for (std::string word; words >> word;) {
    if (mentions(word, {"://", "PGPASSWORD="})) out.merge(secrets_in_text(word));
  }
  return out;
}

FoundValues secrets_in_command(const std::vector<std::string>& words) {
  std::string line;
  for (const std::string& word : words) line.append(word.empty() ? "''" : word).append(" ");
  return secrets_in_text(line);
}

}  // namespace

std::vector<EvidentSecret> find_evident_secrets(const sealed::WorkloadSpec& spec) {
  std::vector<EvidentSecret> out;
  for (const sealed::ContainerSpec& each : spec.containers) {
    for (const auto& [name, value] : each.environment) {
      const bool has_reference = each.templates.contains("environment." + name) && mentions(value, {"${"});
      const bool is_whole =
          !has_reference && names_secret(name, value) && (can_be_secret(value) || is_dollar_word(value));
      out.push_back({each.name, name, is_whole ? FoundValues{value} : secrets_in_text(value)});
    }
    out.push_back({each.name, "command", secrets_in_command(each.command)});
    out.push_back({each.name, "healthcheck", secrets_in_command(each.health.command)});
    for (const auto& [path, file] : each.files) {
      if (file.kind != sealed::FileSpec::Kind::content || file.data.empty()) continue;
      const bool is_whole = path.starts_with("/run/secrets/") || names_secret(path.substr(path.rfind('/') + 1), "");
      out.push_back({each.name, path, is_whole ? FoundValues{file.data} : secrets_in_file(path, file.data)});
    }
  }
  for (EvidentSecret& found : out) {
    const auto& defined = std::ranges::find(spec.containers, found.owner, &sealed::ContainerSpec::name)->environment;
    std::erase_if(found.values, [&defined](const auto& value) { return defined.contains(bare_reference(value)); });
  }
  for (const sealed::VolumeSpec& each : spec.volumes) {
    out.push_back({each.name, "save", secrets_in_command(each.save)});
    out.push_back({each.name, "restore", secrets_in_command(each.restore)});
    out.push_back({each.name, "restore-when", secrets_in_command(each.restore_when)});
    out.push_back({each.name, "ready", secrets_in_command(each.ready)});
  }
  std::erase_if(out, [](const EvidentSecret& each) { return each.values.empty(); });
  return out;
}

}  // namespace holdfast::workload
