#include "workdir/config/config.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <boost/url/parse.hpp>
#include <charconv>
#include <filesystem>
#include <functional>
#include <vector>

#include "agreement/syntax/spelling.h"
#include "agreement/syntax/yaml.h"
#include "base/address.h"
#include "base/errors.h"
#include "base/file.h"
#include "base/near.h"
#include "workdir/config/rules_folder.h"

namespace holdfast::server {
namespace {

using agreement::Node;

/// Reads one mapping key by key; the first error stands, later calls do nothing.
class Reader {
 public:
  Reader(std::string path, std::string folder) : path_(std::move(path)), folder_(std::move(folder)) {}

  struct Key {
    std::string_view name;
    bool required;
    std::function<void(const Node&)> take;
  };

  void map(const Node& node, std::string_view name, const std::vector<Key>& keys) {
    if (error_) return;
    if (node.kind != Node::Kind::map) return wrong(node.at, fmt::format("{} must be a mapping of keys to values", name));
    for (const Node::Member& member : node.members) {
      const auto* key = find(keys, member.key);
      if (!key) return unknown(member, keys);
      key->take(member.value);
    }
    for (const Key& key : keys) {
      if (key.required && !node.find(key.name)) {
        return note("config.key.missing", node.at, fmt::format("{} is missing the key '{}'", name, key.name));
      }
    }
  }

  void text(const Node& node, std::string& out) {
    if (node.kind != Node::Kind::scalar || node.text.empty()) return wrong(node.at, "expected a non-empty string");
    out = node.text;
  }
  void path(const Node& node, std::string& out) {
    std::string given;
    text(node, given);
    if (!error_) out = (std::filesystem::path(folder_) / given).lexically_normal().string();
  }
  std::string beside(const char* name) const {
    return (std::filesystem::path(folder_) / name).lexically_normal().string();
  }
  void endpoint(const Node& node, Endpoint& out) {
    std::string given;
    text(node, given);
    if (error_) return;
    auto parsed = Endpoint::parse(given);
    if (!parsed) return note("config.address", node.at, parsed.error().what);
    out = std::move(*parsed);
  }
  std::uint32_t number(const Node& node, std::uint32_t low, std::uint32_t high) {
    std::uint32_t value = 0;
    const char* const end = node.text.data() + node.text.size();
    const auto [at, problem] = std::from_chars(node.text.data(), end, value);
    const bool good = node.kind == Node::Kind::scalar && problem == std::errc() && at == end;
    if (!good || value < low || value > high) {
      wrong(node.at, fmt::format("expected a whole number from {} to {}", low, high));
      return low;
    }
    return value;
  }
  std::uint32_t size(const Node& node, std::uint32_t low, std::uint32_t high) {
    const auto value = node.kind == Node::Kind::scalar ? agreement::parse_size(node.text) : std::nullopt;
    if (value && *value >= low && *value <= high) return static_cast<std::uint32_t>(*value);
    wrong(node.at, fmt::format("expected a size from {} KiB to {} MiB, such as 64MiB", low >> 10, high >> 20));
    return low;
  }
  /// "512MiB" or "8GiB", in bytes.
  std::size_t memory(const Node& node, std::size_t low_mib, std::size_t high_gib) {
    const auto value = node.kind == Node::Kind::scalar ? agreement::parse_bytes(node.text) : std::nullopt;
    if (value && *value >= low_mib << 20 && *value <= high_gib << 30) return *value;
    wrong(node.at, fmt::format("expected a size from {} MiB to {} GiB, such as 256MiB or 1GiB", low_mib, high_gib));
    return 0;
  }
  /// "1024MiB", in MiB.
  std::uint32_t mebibytes(const Node& node, std::uint32_t low, std::uint32_t high) {
    const std::size_t digits = node.text.ends_with("MiB") ? node.text.size() - 3 : 0;
    std::uint32_t value = 0;
    const char* const end = node.text.data() + digits;
    const auto [at, problem] = std::from_chars(node.text.data(), end, value);
    const bool good =
        node.kind == Node::Kind::scalar && problem == std::errc() && at == end && value >= low && value <= high;
    if (good) return value;
    wrong(node.at, fmt::format("expected a size from {} to {} MiB, such as 512MiB", low, high));
    return low;
  }
  /// "20ms", "500us", "2s".
  std::chrono::microseconds time(const Node& node, std::uint32_t low_us, std::uint32_t high_us) {
    std::string_view text = node.text;
    std::uint64_t unit_us = 0, value = 0;
    for (const auto& [name, us] : {std::pair{"us", 1}, {"ms", 1000}, {"s", 1'000'000}}) {
      if (unit_us != 0 || !text.ends_with(name)) continue;
      text.remove_suffix(std::string_view(name).size());
      unit_us = static_cast<std::uint64_t>(us);
    }
    const char* const end = text.data() + text.size();
    const auto [at, problem] = std::from_chars(text.data(), end, value);
    const bool good = node.kind == Node::Kind::scalar && problem == std::errc() && at == end && value <= high_us;
    if (good && value * unit_us >= low_us && value * unit_us <= high_us && (unit_us != 0 || node.text == "0")) {
      return std::chrono::microseconds(value * unit_us);
    }
    wrong(node.at,
          fmt::format("expected a duration from {} to {} ms, such as 20ms or 500us", low_us / 1000, high_us / 1000));
    return std::chrono::microseconds(low_us);
  }
  void numbers(const Node& node, std::uint32_t high, std::vector<int>& out) {
    if (node.kind != Node::Kind::list) return wrong(node.at, "expected a list of numbers, such as [2, 3]");
    for (const Node& item : node.items) out.push_back(static_cast<int>(number(item, 0, high)));
  }
  /// "all", or a list of layers.
  void layers(const Node& node, std::uint32_t& out) {
    if (node.kind == Node::Kind::scalar && node.text == "all") return;
    if (node.kind != Node::Kind::list) return wrong(node.at, "expected all, or a list of sandbox layers");
    out = 0;
    for (const Node& item : node.items) {
      const std::uint32_t layer = item.kind == Node::Kind::scalar ? sealed::layer_named(item.text) : 0;
      if (layer == 0) {
        return wrong(item.at, "expected sandbox layers such as seccomp or network-namespace; known: " +
                                  sealed::layer_names(sealed::ring::kAllLayers));
      }
      out |= layer;
    }
  }
  void level(const Node& node, LogLevel& out) {
    static constexpr std::string_view kLevels[] = {"debug", "info", "warn", "error"};
    for (std::size_t i = 0; i < std::size(kLevels); ++i) {
      if (node.text == kLevels[i]) return void(out = static_cast<LogLevel>(i));
    }
    wrong(node.at, "expected debug, info, warn or error");
  }

  void note(std::string_view slug, agreement::Position at, std::string what) {
    if (!error_)
      error_ = Error{Code::invalid, slug, fmt::format("{}:{}:{}", path_, at.line, at.column), std::move(what)};
  }
  const std::optional<Error>& error() const { return error_; }

 private:
  void wrong(agreement::Position at, std::string what) { note("config.value", at, std::move(what)); }
  static const Key* find(const std::vector<Key>& keys, std::string_view name) {
    for (const Key& key : keys) {
      if (key.name == name) return &key;
    }
    return nullptr;
  }
  void unknown(const Node::Member& member, const std::vector<Key>& keys) {
    std::vector<std::string_view> known;
    for (const Key& key : keys) known.push_back(key.name);
    note("config.key.unknown", member.at,
         fmt::format("{} is not a configuration key{}", agreement::quoted(member.key),
                     did_you_mean(member.key, known)));
  }

  std::string path_, folder_;
  std::optional<Error> error_;
};

void read_bounds(Reader& reader, const Node& node, Bounds& bounds) {
  constexpr std::uint32_t kSecondsMax = 3600;
  const auto seconds = [&reader](std::chrono::seconds& out) {
    return [&reader, &out](const Node& n) { out = std::chrono::seconds(reader.number(n, 1, kSecondsMax)); };
  };
  const auto rate = [&reader](std::uint32_t& out) {
    return [&reader, &out](const Node& n) { out = reader.number(n, 0, 1'000'000); };
  };
  reader.map(node, "bounds",
             {{"connections", false, [&](const Node& n) { bounds.connections = reader.number(n, 1, 1'000'000); }},
              {"header-bytes", false, [&](const Node& n) { bounds.header_bytes = reader.number(n, 1024, 1u << 20); }},
              {"body-bytes", false, [&](const Node& n) { bounds.body_bytes = reader.number(n, 1024, 64u << 20); }},
              {"uploads", false, [&](const Node& n) { bounds.upload_bytes = reader.memory(n, 1, 65536); }},
              {"handshake-seconds", false, seconds(bounds.handshake)},
              {"header-seconds", false, seconds(bounds.header)},
              {"idle-seconds", false, seconds(bounds.idle)},
              {"subject-exports-per-hour", false, rate(bounds.subject_exports_per_hour)},
              {"subject-requests-per-hour", false, rate(bounds.subject_requests_per_hour)},
              {"party-exports-per-hour", false, rate(bounds.party_exports_per_hour)}});
}

void read_sealed(Reader& reader, const Node& node, sealed::Options& options) {
  constexpr std::uint32_t kMiB = 1u << 20;
  constexpr std::uint64_t kJobBesideMemory = 512ull << 20;  // the engine, its code, and the context
  sealed::PoolOptions& pool = options.pool;
  sealed::LongRunOptions& job = options.job;
  reader.map(
      node, "sealed",
      {{"workers", false, [&](const Node& n) { pool.workers_per_module = reader.number(n, 1, 64); }},
       {"cores", false, [&](const Node& n) { reader.numbers(n, 1023, pool.cores); }},
       {"memory", false, [&](const Node& n) { pool.worker.memory_bytes_max = reader.size(n, kMiB, 64 * kMiB); }},
       {"input", false, [&](const Node& n) { pool.shape.input_bytes_max = reader.size(n, 64u << 10, 64 * kMiB); }},
       {"output", false, [&](const Node& n) { pool.shape.output_bytes_max = reader.size(n, 1024, 64 * kMiB); }},
       {"run", false, [&](const Node& n) { options.run_max = reader.time(n, 1000, 60'000'000); }},
       {"beat", false, [&](const Node& n) { options.beat = reader.time(n, 0, 1'000'000); }},
       {"jail", false, [&](const Node& n) { reader.layers(n, pool.required_layers); }},
       {"job-memory", false,
        [&](const Node& n) { job.worker.memory_bytes_max = std::uint64_t{reader.mebibytes(n, 1, 4096)} << 20; }},
       {"job-input", false, [&](const Node& n) { job.input_bytes_max = reader.mebibytes(n, 1, 2048) << 20; }},
       {"job-minutes", false,
        [&](const Node& n) { options.job_run_max = std::chrono::minutes(reader.number(n, 1, 60)); }}});
  job.worker.process_bytes_max = job.worker.memory_bytes_max + kJobBesideMemory;
}

void read_tls(Reader& reader, const Node& node, Config::Tls& tls) {
  reader.map(node, "tls",
             {{"certificate", true, [&](const Node& n) { reader.path(n, tls.certificate); }},
              {"key", true, [&](const Node& n) { reader.path(n, tls.key); }},
              {"client-ca", true, [&](const Node& n) { reader.path(n, tls.client_ca); }}});
}

void read_enrolment(Reader& reader, const Node& node, EnrolmentConfig& enrolment) {
  enrolment.ca_certificate = reader.beside("tls/ca.crt");
  enrolment.invitations = reader.beside("invitations");
  enrolment.parties = reader.beside("parties");
  reader.map(node, "enrolment",
             {{"ca-key", true, [&](const Node& n) { reader.path(n, enrolment.ca_key); }},
              {"trustee-key", false, [&](const Node& n) { reader.path(n, enrolment.trustee_key); }}});
}

/// "https://console.example", or http:// on this machine; nothing behind the host and its port.
void read_url(Reader& reader, const Node& node, std::string& out) {
  reader.text(node, out);
  if (reader.error()) return;
  if (!out.ends_with('/')) out += '/';
  const auto url = boost::urls::parse_uri({out.data(), out.size()});
  const bool whole = url && !url->has_userinfo() && !url->has_query() && !url->has_fragment() && url->path() == "/" &&
                     !url->host().empty();
  if (whole && (url->scheme() == "https" || (url->scheme() == "http" && is_loopback(url->host_address())))) return;
  reader.note("config.value", node.at,
              "expected https:// and a host, as in https://console.example; sign-in credentials must not cross a "
              "network unencrypted");
}

void read_issuer(Reader& reader, const Node& node, std::string& out) {
  reader.text(node, out);
  const auto url = boost::urls::parse_uri({out.data(), out.size()});
  const bool whole = url && !url->has_userinfo() && !url->has_query() && !url->has_fragment() && !url->host().empty();
  if (whole && (url->scheme() == "https" || (url->scheme() == "http" && is_loopback(url->host_address())))) return;
  reader.note("config.value", node.at,
              "expected the issuer's URL exactly as the issuer states it, as in https://login.example; https is "
              "required unless the issuer is on this machine");
}

void read_witness(Reader& reader, const Node& node, Config& config) {
  std::vector<WitnessAddress>& out = config.witnesses;
  std::chrono::microseconds interval{0};
  WitnessAddress witness;
  const auto key = [&](const Node& n) {
    std::string text;
    reader.text(n, text);
    auto parsed = WitnessKey::parse(text);
    if (!parsed) return reader.note("config.value", n.at, parsed.error().what);
    witness.key = *std::move(parsed);
  };
  const auto url = [&](const Node& n) {
    reader.text(n, witness.url);
    const auto parsed = boost::urls::parse_uri({witness.url.data(), witness.url.size()});
    const bool whole = parsed && !parsed->has_userinfo() && !parsed->has_query() && !parsed->has_fragment() &&
                       !parsed->host().empty() && (parsed->scheme() == "https" || parsed->scheme() == "http");
    if (!whole) reader.note("config.value", n.at, "expected the witness's URL, as in https://witness.example");
  };
  reader.map(node, "witnesses", {{"key", true, key}, {"url", true, url}, {"interval", false, [&](const Node& n) {
                                                                            interval = reader.time(n, 0, 5'000'000);
                                                                          }}});
  if (!reader.error()) config.witness_intervals[witness.key.text()] = interval;
  const auto same = [&](const WitnessAddress& other) { return other.key.material() == witness.key.material(); };
  if (!reader.error() && std::ranges::any_of(out, same)) {
    reader.note("config.value", node.at, "a witness with this key is already listed; each witness needs its own key");
  }
  out.push_back(std::move(witness));
}

void read_witnesses(Reader& reader, const Node& node, Config& config) {
  constexpr std::size_t kWitnessesMax = 32;
  if (node.kind != Node::Kind::list || node.items.size() > kWitnessesMax) {
    return reader.note("config.value", node.at, "expected a list of at most 32 witnesses, each {key: …, url: …}");
  }
  for (const Node& item : node.items) {
    if (!reader.error()) read_witness(reader, item, config);
  }
}

void read_sign_in(Reader& reader, const Node& node, OpenIdConfig& openid) {
  const auto scope = [&](const Node& n) {
    reader.text(n, openid.scope);
    if ((" " + openid.scope + " ").find(" openid ") != std::string::npos) return;
    reader.note("config.value", n.at, "expected scopes separated by spaces, including openid, as in 'openid profile'");
  };
  const auto response_mode = [&](const Node& n) {
    openid.form_post = n.text == "form_post";
    if (!openid.form_post && n.text != "query") reader.note("config.value", n.at, "expected query or form_post");
  };
  reader.map(node, "console sign-in",
             {{"issuer", true, [&](const Node& n) { read_issuer(reader, n, openid.issuer); }},
              {"client-id", true, [&](const Node& n) { reader.text(n, openid.client_id); }},
              {"client-secret", false, [&](const Node& n) { reader.path(n, openid.client_secret); }},
              {"subject", false, [&](const Node& n) { reader.text(n, openid.subject); }},
              {"scope", false, scope},
              {"response-mode", false, response_mode},
              {"client-key", false, [&](const Node& n) { reader.path(n, openid.client_key); }},
              {"key-id", false, [&](const Node& n) { reader.text(n, openid.key_id); }},
              {"team-id", false, [&](const Node& n) { reader.text(n, openid.team_id); }},
              {"name", false, [&](const Node& n) { reader.text(n, openid.name); }}});
  const bool has_key = !openid.client_key.empty();
  if (has_key == openid.key_id.empty() || has_key == openid.team_id.empty()) {
    reader.note("config.key.missing", node.at, "'client-key', 'key-id' and 'team-id' must be set together; give all three");
  } else if (has_key && !openid.client_secret.empty()) {
    reader.note("config.value", node.at, "'client-key' signs the client secret; remove 'client-secret'");
  }
}

void read_mail(Reader& reader, const Node& node, MailConfig& mail) {
  reader.map(node, "console mail",
             {{"from", true, [&](const Node& n) { reader.text(n, mail.from); }},
              {"user", false, [&](const Node& n) { reader.text(n, mail.user); }},
              {"password-file", false, [&](const Node& n) { reader.path(n, mail.password_file); }},
              {"ca-file", false, [&](const Node& n) { reader.path(n, mail.ca_file); }},
              {"mails-per-hour", false, [&](const Node& n) { mail.mails_per_hour = reader.number(n, 1, 100'000); }}});
  if (mail.user.empty() != mail.password_file.empty())
    reader.note("config.key.missing", node.at, "'user' and 'password-file' must be set together; give both");
}

void read_console(Reader& reader, const Node& node, ConsoleConfig& console) {
  const auto tls = [&](const Node& n) {
    ConsoleConfig::Tls& files = console.tls.emplace();
    reader.map(n, "console tls",
               {{"certificate", true, [&](const Node& file) { reader.path(file, files.certificate); }},
                {"key", true, [&](const Node& file) { reader.path(file, files.key); }}});
  };
  reader.map(node, "console",
             {{"listen", true, [&](const Node& n) { reader.endpoint(n, console.listen); }},
              {"url", false, [&](const Node& n) { read_url(reader, n, console.url); }},
              {"tls", false, tls},
              {"mail", false, [&](const Node& n) { read_mail(reader, n, console.mail.emplace()); }},
              {"sign-in", false, [&](const Node& n) { read_sign_in(reader, n, console.sign_in.emplace()); }}});
  if (reader.error() || console.tls || is_loopback(console.listen.host)) return;
  reader.note("config.value", node.find("listen")->value.at,
              "without 'tls', sign-in uses plain HTTP, which is allowed only on this machine; listen on 127.0.0.1 "
              "behind a local proxy that terminates TLS, or give a certificate and its key");
}

void read_rocksdb(Reader& reader, const Node& node, Config& config) {
  // A write-ahead log grows to two thirds of the memtables' size, and a start reads none above 1 GiB.
  reader.map(node, "rocksdb",
             {{"cache", false, [&](const Node& n) { config.cache_bytes = reader.memory(n, 8, 1024); }},
              {"memtables", false, [&](const Node& n) { config.write_buffer_bytes = reader.memory(n, 16, 1); }}});
}

void read_backups(Reader& reader, const Node& node, BackupsConfig& backups) {
  const auto keep = [&](const Node& n) {
    backups.keep = agreement::parse_duration(n.text).value_or(std::chrono::seconds(0));
    if (backups.keep.count() == 0) reader.note("config.value", n.at, "expected hours, days or years, such as 36h or 7d");
  };
  const auto timer = [&](const Node& n) {
    backups.has_timer = n.text == "on";
    if (n.text != "on" && n.text != "off") reader.note("config.value", n.at, "expected on or off");
  };
  reader.map(node, "backups",
             {{"place", false, [&](const Node& n) { reader.text(n, backups.place); }},
              {"records", false, [&](const Node& n) { reader.path(n, backups.records); }},
              {"keys", false, [&](const Node& n) { reader.path(n, backups.keys); }},
              {"keep", false, keep},
              {"timer", false, timer}});
  if (reader.error() || (backups.records.empty() && backups.keys.empty())) return;
  if (backups.records.empty() || backups.keys.empty() || backups.records == backups.keys)
    reader.note("config.value", node.at, "give both 'records' and 'keys', as two different folders");
}

void read_rados(Reader& reader, const Node& node, RadosConfig& rados) {
  reader.map(node, "rados",
             {{"pool", true, [&](const Node& n) { reader.text(n, rados.pool); }},
              {"user", false, [&](const Node& n) { reader.text(n, rados.user); }},
              {"keyring", false, [&](const Node& n) { reader.path(n, rados.keyring); }},
              {"conf", false, [&](const Node& n) { reader.path(n, rados.conf); }},
              {"namespace", false, [&](const Node& n) { reader.text(n, rados.name_space); }},
              {"listen", false, [&](const Node& n) { reader.endpoint(n, rados.listen.emplace()); }},
              {"takeover", false, [&](const Node& n) { rados.takeover = reader.time(n, 1'000'000, 60'000'000); }}});
}

/// `store` and `rados` go together.
void check_store(Reader& reader, const Node& root, const Config& config) {
  const auto* const store = root.find("store");
  const bool wants_rados = store && store->value.text == "rados";
  if (store && !wants_rados && store->value.text != "rocksdb") {
    reader.note("config.value", store->value.at, "expected rocksdb or rados");
  } else if (wants_rados && !config.rados) {
    reader.note("config.key.missing", store->value.at, "store: rados needs the section 'rados' with the pool");
  } else if (wants_rados && !config.backups.place.empty()) {
    reader.note("config.value", store->value.at, "a cluster has no backup place; give 'records' and 'keys' under 'backups'");
  } else if (config.rados && !wants_rados) {
    reader.note("config.value", root.find("rados")->value.at,
                "this section requires 'store: rados', which is not set");
  }
}

void read_all(Reader& reader, const Node& root, Config& config) {
  std::string store;
  config.folder = reader.beside(".");
  config.backups.fallback = reader.beside("backups");
  reader.map(root, "the configuration",
             {{"origin", true, [&](const Node& n) { reader.text(n, config.origin); }},
              {"trust-domain", true, [&](const Node& n) { reader.text(n, config.trust_domain); }},
              {"listen", true, [&](const Node& n) { reader.endpoint(n, config.listen); }},
              {"evidence-listen", false, [&](const Node& n) { reader.endpoint(n, config.evidence_listen.emplace()); }},
              {"console", false, [&](const Node& n) { read_console(reader, n, config.console.emplace()); }},
              {"tls", true, [&](const Node& n) { read_tls(reader, n, config.tls); }},
              {"enrolment", false, [&](const Node& n) { read_enrolment(reader, n, config.enrolment.emplace()); }},
              {"data", true, [&](const Node& n) { reader.path(n, config.data); }},
              {"store", false, [&](const Node& n) { reader.text(n, store); }},
              {"rocksdb", false, [&](const Node& n) { read_rocksdb(reader, n, config); }},
              {"rados", false, [&](const Node& n) { read_rados(reader, n, config.rados.emplace()); }},
              {"backups", false, [&](const Node& n) { read_backups(reader, n, config.backups); }},
              {"root-keys", true, [&](const Node& n) { reader.path(n, config.root_keys); }},
              {"log-key", true, [&](const Node& n) { reader.path(n, config.log_key); }},
              {"witnesses", false, [&](const Node& n) { read_witnesses(reader, n, config); }},
              {"rules", false, [&](const Node& n) { reader.path(n, config.rules); }},
              {"threads", false, [&](const Node& n) { config.threads = reader.number(n, 1, 256); }},
              {"bounds", false, [&](const Node& n) { read_bounds(reader, n, config.bounds); }},
              {"sealed", false, [&](const Node& n) { read_sealed(reader, n, config.sealed); }},
              {"log-level", false, [&](const Node& n) { reader.level(n, config.log_level); }}});
  if (!reader.error()) check_store(reader, root, config);
  if (config.evidence_listen == config.listen && config.listen.port != 0) {
    reader.note("config.address", root.find("evidence-listen")->value.at,
                "'listen' already uses this address; choose another port");
  }
  if (const auto peers = config.rados ? config.rados->listen : std::nullopt; peers && peers->port != 0) {
    if (peers == config.listen || peers == config.evidence_listen ||
        (config.console && peers == config.console->listen)) {
      reader.note("config.address", root.find("rados")->value.at,
                  "the server already listens on this address; give 'rados: listen' another port");
    }
  }
  if (!config.console || config.console->listen.port == 0) return;
  if (config.console->listen == config.listen || config.console->listen == config.evidence_listen) {
    reader.note("config.address", root.find("console")->value.find("listen")->value.at,
                "the server already listens on this address; give the console another port");
  }
}

}  // namespace

Result<Endpoint> Endpoint::parse(std::string_view text) {
  const auto wrong = [] {
    return fail(Code::invalid, "config.address", "", "expected host:port, as in 127.0.0.1:8443 or [::1]:8443");
  };
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return wrong();
  std::string_view host = text.substr(0, colon);
  const std::string_view port = text.substr(colon + 1);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  } else if (host.find_first_of(":[]") != std::string_view::npos) {
    return wrong();
  }
  Endpoint out{std::string(host), 0};
  const auto [end, problem] = std::from_chars(port.data(), port.data() + port.size(), out.port);
  if (host.empty() || problem != std::errc() || end != port.data() + port.size()) return wrong();
  return out;
}

std::string authority_of(const Endpoint& endpoint) {
  std::string host = endpoint.host;
  if (host == "0.0.0.0" || host == "::") host = "localhost";
  if (host.find(':') != std::string::npos) host = "[" + host + "]";
  return host + ":" + std::to_string(endpoint.port);
}

Result<Config> parse_config(std::string_view text, std::string_view path) {
  const std::string folder = std::filesystem::path(path).parent_path().string();
  Reader reader{std::string(path), folder};
  Config config;
  config.rules = default_rules_folder();
  agreement::Findings findings;
  const auto root = agreement::read_yaml(text, findings);
  if (!findings.empty()) {
    const auto found = findings.take(text);
    reader.note("config.yaml", {found.front().line, found.front().column}, found.front().message);
  } else if (!root) {
    reader.note("config.yaml", {}, "the file cannot be read as YAML");
  } else {
    read_all(reader, *root, config);
  }
  if (reader.error()) return std::unexpected<Error>(*reader.error());
  return config;
}

Result<Config> load_config(const std::string& path) {
  auto text = read_file(path, kConfigBytesMax);
  if (!text) {
    if (is_missing_file(text.error())) {
      text.error().what =
          "there is no such file; --dir or $HOLDFAST_DIR names the working directory, and 'holdfast init DIR' "
          "creates one";
    }
    return std::unexpected(std::move(text).error());
  }
  return parse_config(*text, path);
}

}  // namespace holdfast::server
