#include "workload/client/compose/compose_privacy.h"

#include "base/ascii.h"
#include "sealed/provenance/container_options.h"
#include "workload/client/compose/compose_model.h"

namespace holdfast::workload {
namespace {

constexpr std::string_view kDigitSet = "0123456789", kLowerSet = "abcdefghijklmnopqrstuvwxyz",
                           kUpperSet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ",
                           kWordSet = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789",
                           kSettingSet = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.";

bool has_one_of(std::string_view text, std::string_view set) { return text.find_first_of(set) != text.npos; }

/// The longest pieces of `text` that consist of these characters.
std::vector<std::string_view> runs_of(std::string_view text, std::string_view set) {
  std::vector<std::string_view> out;
  for (std::size_t at = text.find_first_of(set); at != text.npos; at = text.find_first_of(set, at + out.back().size()))
    out.push_back(text.substr(at, text.find_first_not_of(set, at) - at));
  return out;
}

/// Words such as "utf8mb4", "Xmx1024m" and "maxOldSpaceSize" change between kinds of characters less often than keys.
bool is_random_word(std::string_view word) {
  constexpr std::size_t kShortest = 8, kLong = 16, kLongerThanAnyWord = 32;
  const std::size_t numbers = runs_of(word, kDigitSet).size();
  if (word.size() < kShortest || word.find_first_not_of(kDigitSet) == word.npos) return false;
  if (word.size() >= kLongerThanAnyWord || numbers >= (word.size() >= kLong ? 1 : 2)) return true;
  const auto is_short = [](std::string_view run) { return run.size() <= 2; };
  const auto is_unspeakable = [](std::string_view run) { return run.size() >= 7; };
  return std::ranges::count_if(runs_of(word, kLowerSet), is_short) >= 3 ||
         std::ranges::any_of(runs_of(ascii_lower(word), "bcdfghjklmnpqrstvwxz"), is_unspeakable);
}

/// "Summer2024" and "open#sesame" are no settings, whatever their names.
bool has_password_shape(std::string_view value) {
  if (value.size() < 6 || has_one_of(value, " \n/=,:{") || mentions(value, {"UTF-8", "utf8"}) ||
      has_one_of(value.substr(0, 1), "-#0123456789"))
    return false;
  if (value.starts_with('$') && mentions(value, {"_"})) return false;
  return has_one_of(value, "!#$&") ||
         (has_one_of(value, kDigitSet) && has_one_of(value, kLowerSet) && has_one_of(value, kUpperSet));
}

bool has_mail_address(std::string_view text) {
  for (std::size_t at = text.find('@', 1); at != text.npos; at = text.find('@', at + 1)) {
    const std::string_view host = text.substr(at + 1, text.find_first_not_of(kSettingSet, at + 1) - at - 1);
    const std::size_t start = text.find_last_not_of(kSettingSet, at - 1) + 1;
    const bool is_in_url = start > 0 && text[start - 1] == '/';
    if (start < at && !is_in_url && mentions(host, {"."}) && has_one_of(host.substr(host.rfind('.')), kLowerSet))
      return true;
  }
  return false;
}

bool is_url(std::string_view value) {
  const std::size_t scheme = value.find("://");
  return scheme != value.npos &&
         value.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+:") == scheme + 1;
}

/// The word for a credential can be anywhere in the name, as in DB_PASS_PROD.
bool is_credential_word(std::string_view word) {
  word = word.substr(0, word.find_last_not_of(kDigitSet) + 1);
  if (is_among(word, {"bypass", "compass", "valkey", "hotkey", "turnkey", "monkey"})) return false;
  return mentions(word, {"passw", "passphrase", "passcode", "secret", "credential", "apikey"}) ||
         word.ends_with("pass") || word.ends_with("pwd") || word.ends_with("key") || word.ends_with("token") ||
         is_among(word, {"pw", "pin", "psk", "keys", "tokens", "salt", "pepper", "creds", "license", "licence"});
}

/// True for a value that says how a credential is used, or where it is.
bool describes_credential(const std::vector<std::string_view>& words, std::string_view value) {
  if (is_among(ascii_lower(value), {"0", "1", "true", "false", "yes", "no", "on", "off", "null", "none", "enabled",
                                    "disabled", "auto", "required", "optional"}) ||
      is_url(value))
    return true;
  if (has_one_of(value.substr(0, 1), "/.") && std::ranges::count(value, '/') >= 2) return true;
  const auto is_measure = [](std::string_view word) {
    return word.starts_with("expir") || word.starts_with("valid") ||
           is_among(word, {"len",   "length",  "min",     "max",      "ttl",      "time",      "timeout", "lifetime",
                           "age",   "size",    "bits",    "rounds",   "cost",     "count",     "limit",   "days",
                           "hours", "minutes", "seconds", "interval", "attempts", "iterations"});
  };
  if (has_one_of(value.substr(0, 1), "-0123456789") && std::ranges::any_of(words, is_measure)) return true;
  return is_among(words.back(),
                  {"file",   "path",       "dir",      "folder", "method",     "algorithm", "algo", "type",
                   "mode",   "policy",     "format",   "header", "encryption", "driver",    "name", "prefix",
                   "issuer", "complexity", "encoding", "url",    "endpoint",   "port"});
}

bool is_named_credential(std::string_view written, std::string_view value) {
  const std::string name = ascii_lower(written);
  const std::vector<std::string_view> words = runs_of(name, kWordSet);
  if (words.empty() || value.empty()) return false;
  const bool is_named = std::ranges::any_of(words, is_credential_word) ||
                        (is_among(words.back(), {"auth", "hash", "seed", "cookie", "jwt", "signature"}) &&
                         value.find_first_not_of(kLowerSet) != value.npos);
  return is_named && !describes_credential(words, value);
}

/// A URL can be a credential as a whole.
bool is_private_url(const std::string& name, std::string_view value) {
  const std::size_t host = value.find("://");
  if (host == value.npos || !value.starts_with("http")) return false;
  const std::size_t path = value.find('/', host + 3);
  return value.find('@') < path || (mentions(name, {"webhook"}) && path < value.size() - 1);
}

/// A host's name may look random, but it is no credential.
std::string_view without_plain_host(std::string_view value) {
  if (!is_url(value)) return value;
  const std::string_view rest = value.substr(value.find("://") + 3);
  return mentions(rest, {"@"}) ? value : rest.substr(std::min(rest.find_first_of("/?;, "), rest.size()));
}

/// True for a number with its unit, an address, a path, a field of a schedule, and a usual word.
bool is_plain_word(std::string_view written) {
  const std::string word = ascii_lower(written);
  const std::string unit = word.substr(std::min(word.find_first_not_of("0123456789.:/*-+%"), word.size()));
  if (unit != word && is_among(unit, {"", "b", "k", "kb", "kib", "m", "mb", "mib", "g", "gb", "gib", "ms", "s", "min",
                                      "h", "d", "w", "y"}))
    return true;
  const bool is_host =
      written.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:*") == written.npos &&
      (mentions(word, {"."}) || (mentions(word, {":"}) && word.find_last_not_of(kDigitSet) == word.find(':')));
  return is_host || is_url(written) || word.starts_with('/') || word.starts_with("./") ||
         is_among(word, {"enable", "enabled", "disable", "disabled", "always", "require", "required", "optional",
                         "production", "development", "staging", "warning", "verbose", "localhost", "stdout", "stderr",
                         "unlimited"});
}

/// True if the name ends in a word that says which kind of setting the value is.
bool names_setting(const std::string& name) {
  const std::vector<std::string_view> words = runs_of(name, kLowerSet);
  if (words.empty()) return false;
  std::string_view last = words.back();
  if (last.ends_with('s') && !last.ends_with("ss")) last.remove_suffix(1);
  constexpr std::string_view kEndings =
      "adapter algorithm arg backend bucket channel charset class client collation connection country currency "
      "database db "
      "description dialect dir directory disk domain driver encoding encryption engine env environment extension "
      "feature file flag folder format handler header host issuer label lang language level locale mailer method mode "
      "model module name namespace opt option origin path plugin policy prefix profile protocol provider queue region "
      "registration role "
      "schedule schema scheme scope security server service storage store strategy suffix tag theme title transport "
      "type tz user version zone";
  return name.starts_with("lc_") || std::ranges::any_of(runs_of(kEndings, kLowerSet), [last](std::string_view ending) {
           return last.ends_with(ending);
         });
}

}  // namespace

bool seems_private_text(std::string_view text) {
  constexpr std::size_t kSettingBytesMax = 1024;
  if (std::ranges::any_of(runs_of(text, kWordSet), is_random_word)) return true;
  return std::ranges::any_of(runs_of(text, kSettingSet), [text](std::string_view name) {
    const auto at = static_cast<std::size_t>(name.data() - text.data());
    std::string_view rest = text.substr(at + name.size(), kSettingBytesMax);
    rest.remove_prefix(std::min(rest.find_first_not_of("\"' "), rest.size()));
    // A path, a URL's user and a reference such as ${KEY:-none} introduce no value.
    if (!has_one_of(rest.substr(0, 1), "=:") || (at > 0 && has_one_of(text.substr(at - 1, 1), "/{@"))) return false;
    rest.remove_prefix(std::min(rest.find_first_not_of("=:>\"' "), rest.size()));
    const std::string_view value = rest.substr(0, rest.find_first_of("\"' \t\r\n,;&"));
    return !has_one_of(value.substr(0, 1), "${[<%`") && is_named_credential(name, value);
  });
}

Privacy guess_privacy(std::string_view name, std::string_view value) {
  constexpr std::size_t kPasswordBytesMin = 6;
  const std::string lower = ascii_lower(name);
  const bool is_described = names_setting(lower);
  if (is_named_credential(name, value) || is_private_url(lower, value) ||
      seems_private_text(without_plain_host(value)) || (!is_described && has_password_shape(value)))
    return Privacy::personal_or_secret;
  if (has_mail_address(value))
    return mentions(lower, {"from", "sender", "reply"}) ? Privacy::setting : Privacy::personal_or_secret;
  if (value.size() < kPasswordBytesMin || value.starts_with('-')) return Privacy::setting;
  bool is_plain = true;
  for (std::size_t at = 0, end = 0; is_plain && at < value.size(); at = end + 1) {
    end = std::min(value.find_first_of(" ,", at), value.size());
    is_plain = end == at || is_plain_word(value.substr(at, end - at));
  }
  // "admin:letmein" is more than a user's name.
  return is_plain || (is_described && !has_one_of(value, ":@")) ? Privacy::setting : Privacy::doubtful;
}

bool seems_private_file(std::string_view path, std::string_view content) {
  const std::string name = ascii_lower(path.substr(path.rfind('/') + 1));
  const std::size_t first = std::min(content.find_first_not_of(" \t\r\n"), content.size());
  const bool is_list_of_records =
      content.substr(first).starts_with('[') &&
      content.substr(std::min(content.find_first_not_of(" \t\r\n", first + 1), content.size())).starts_with('{');
  return !sealed::is_text_file(content) || is_list_of_records ||
         mentions(name, {".env", ".key", "passw", "pgpass", "secret", "credential", "token", "userlist", ".acl", ".csv",
                         ".tsv", ".jsonl", ".ndjson", ".ldif", ".vcf", ".log"}) ||
         mentions(ascii_lower(content), {"insert into", "from stdin", "insertone(", "insertmany("}) ||
         has_mail_address(content) || seems_private_text(content);
}

}  // namespace holdfast::workload
