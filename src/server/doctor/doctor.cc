#include "server/doctor/doctor.h"

#include <fmt/format.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>

#include "agreement/agreement.h"
#include "agreement/checks/decisions.h"
#include "agreement/errors.h"
#include "audit/report/custody_text.h"
#include "base/build_kind.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/file.h"
#include "base/json_access.h"
#include "base/machine_time.h"
#include "base/note.h"
#include "base/plain.h"
#include "base/size_text.h"
#include "base/span.h"
#include "evidence/formats/checkpoint.h"
#include "evidence/names.h"
#include "keys/stored_root_keys.h"
#include "keys/token_log_key.h"
#include "ledger/governance/lineage.h"
#include "sealed/pool.h"
#include "sealed/worker_process.h"
#include "server/console/code_mailer.h"
#include "server/doctor/checks.h"
#include "server/doctor/copies.h"
#include "server/doctor/host.h"
#include "server/http/tls.h"
#include "storage/errors.h"
#include "storage/local/disk.h"
#include "storage/rocksdb/store.h"
#include "trustee/upkeep/whole.h"
#include "vault/keys/root_keys.h"
#include "vault/vault.h"
#include "workdir/certificates.h"
#include "workdir/client.h"
#include "workdir/config/config.h"
#include "workdir/config/rules_folder.h"
#include "workdir/pki/enrolment.h"
#include "workdir/profile.h"
#include "workdir/store/store.h"
#include "workdir/workdir.h"

namespace holdfast::doctor {
namespace {

namespace json = boost::json;
namespace fs = std::filesystem;

constexpr std::uint64_t kFilesBeside = 1024;  ///< what the engine opens beside the connections

constexpr const char* kTokenMend = "follow the advice in the message; operate/hsm.md explains each error";

class Doctor {
 public:
  Doctor(const WorkDir& dir, const PublicKeyLoader& load_public_key) : dir_(dir), load_public_key_(load_public_key) {}

  std::vector<Check> examine() {
    if (examine_config() && !examine_retirement()) {
      examine_keys();
      examine_certificates();
      examine_rules();
      examine_console();
      examine_disk();
      examine_store_memory();
      examine_limits();
      if (!examine_server()) examine_store();
      examine_former_stores();
    }
    examine_clock();
    examine_cores();
    examine_host();
    examine_jail();
    return std::move(checks_);
  }

 private:
  void good(std::string name, std::string found) {
    checks_.push_back({std::move(name), Grade::good, std::move(found), ""});
  }
  void warn(std::string name, std::string found, std::string mend) {
    checks_.push_back({std::move(name), Grade::warning, std::move(found), std::move(mend)});
  }
  void bad(std::string name, std::string found, std::string mend) {
    checks_.push_back({std::move(name), Grade::bad, std::move(found), std::move(mend)});
  }
  void add(const std::vector<Check>& more) { checks_.insert(checks_.end(), more.begin(), more.end()); }

  bool examine_profile();
  bool examine_config();
  bool examine_private(const std::string& name, const std::string& path, const std::string& mend);
  void examine_keys();
  void examine_root_keys();
  void examine_log_key();
  void examine_token_log_key(const keys::TokenLogKey& key);
  void examine_tls();
  void examine_rules();
  void examine_console();
  void examine_mail(const agreement::Plan* plan);
  void examine_cores();
  void examine_host();
  /// `renewal` replaces `mend` while the certificate is still valid.
  void examine_certificate(const std::string& name, const std::string& path, const std::string& mend,
                           const std::string& renewal = {});
  /// For a certificate of this directory. `renewal` and `who` apply if the server can renew it.
  void examine_issued(const std::string& name, const std::string& path, const std::string& mend,
                      const std::string& renewal, std::string_view who);
  void examine_certificates();
  void examine_disk();
  void examine_store_memory();
  void examine_limits();
  void examine_clock();
  void examine_jail();
  bool examine_server();
  void examine_agreement(const std::string& metrics);
  void examine_custody(const agreement::Plan& plan);
  void examine_recovery(JsonObjectRef status);
  bool examine_retirement();
  void examine_store();
  void examine_former_stores();
  std::string mend_of(const Error& of_store) const;

  const WorkDir& dir_;
  const PublicKeyLoader& load_public_key_;
  server::Config config_;
  std::unique_ptr<pkcs11::Tokens> tokens_;
  std::unique_ptr<keys::StoredRootKeys> root_keys_;  ///< once they were unwrapped
  std::optional<VerifierKey> log_key_;               ///< once it was read
  std::string server_metrics_;                       ///< if a server runs
  std::vector<Check> checks_;
};

/// An enrolled party's directory has no server. Returns false for any other directory.
bool Doctor::examine_profile() {
  const auto profile = read_profile(dir_).value_or(std::nullopt);
  if (!profile || profile->server.empty()) return false;
  good("profile", fmt::format("{} at {}", profile->name, profile->server));
  // A renewal needs a TLS connection, so it cannot repair a certificate that has expired or is gone.
  const std::string mend = "ask the trustee for a new invitation, and run 'holdfast enrol FILE --dir " +
                           shell_word(dir_.path()) + "', which keeps your signing key";
  examine_certificate("client certificate", dir_.client_certificate(profile->name), mend,
                      "run 'holdfast key renew' before then");
  if (checks_.back().grade == Grade::good)
    checks_.back().found += "; a service that uses this profile renews it, if the server has enrolment on";
  examine_certificate("server's authority", dir_.authority_certificate(), mend,
                      "have the trustee run 'holdfast key authority', and run 'holdfast key renew' before then");
  return true;
}

bool Doctor::examine_config() {
  if (examine_profile()) return false;
  auto loaded = server::load_config(dir_.config());
  if (!loaded) {
    std::error_code ignored;
    std::string mend = "correct that line";
    if (fs::exists(dir_.path(), ignored) && !fs::is_directory(dir_.path(), ignored)) {
      mend = "name the working directory, which is a folder, with --dir";
    } else if (is_missing_file(loaded.error())) {
      mend = fs::exists(dir_.authority_certificate(), ignored) || fs::exists(dir_.path() + "/keys", ignored)
                 ? "restore holdfast.yaml, or recreate it as described in reference/configuration.md; do not change keys/, tls/ "
                   "or data/"
                 : "run 'holdfast init " + dir_.path() + "', or name the working directory with --dir";
    } else if (loaded.error().code == Code::unavailable) {
      mend = "run this again as the server's user";
    } else if (is_of_file(loaded.error())) {
      mend = "restore the file, or name the working directory with --dir";
    }
    bad("configuration", loaded.error().text(), mend);
    return false;
  }
  config_ = std::move(*loaded);
  good("configuration", dir_.config());
  return true;
}

/// Is there a key file that only its owner can read? Answers whether it is worth looking into.
bool Doctor::examine_private(const std::string& name, const std::string& path, const std::string& mend) {
  std::error_code failed;
  if (!fs::exists(path, failed)) {
    failed ? bad(name, path + " cannot be accessed: " + failed.message(), "run as the server's user, or chown it")
           : bad(name, path + " is missing", mend);
  } else if (!require_private(path)) {
    bad(name, path + " can be read or written by others", "chmod 600 " + path);
  } else if (::access(path.c_str(), R_OK) != 0) {
    bad(name, path + " cannot be read", "run as its owner, or chown it");
  } else {
    return true;
  }
  return false;
}

void Doctor::examine_keys() {
  tokens_ = std::make_unique<pkcs11::Tokens>(keys::folder_of(config_.root_keys));
  if (examine_private("root keys", config_.root_keys,
                      "restore the file from your separate copy; without it, nothing in data/ can be read after a "
                      "restart. A running server still has these keys: do not stop it until the file is restored, or "
                      "until 'holdfast key rotate-root --as TRUSTEE' has made it write new ones")) {
    examine_root_keys();
  }
  examine_tls();
  examine_log_key();
}

void Doctor::examine_root_keys() {
  auto roots = keys::StoredRootKeys::load(config_.root_keys, *tokens_);
  if (!roots) {
    return bad("root keys", roots.error().text(),
               pkcs11::is_token_error(roots.error()) ? kTokenMend : "restore an undamaged copy");
  }
  root_keys_ = *std::move(roots);
  if (std::error_code unknown; std::filesystem::exists(keys::uncopied_mark(config_.root_keys), unknown)) {
    return bad(
        "root keys", "no copy of the rotated key is confirmed, and new backups cannot be opened without it",
        !config_.backups.place.empty()
            ? "'holdfast backup' sends it to the place"
            : "copy " + config_.root_keys + " off this machine, and run: holdfast key rotate-root --confirm-copy COPY");
  }
  const keys::ServerReport report = root_keys_->report();
  if (report.root_uri.empty()) return good("root keys", config_.root_keys);
  const std::string found = config_.root_keys + ", wrapped by " + report.root_uri;
  if (!report.has_former_file_key) return good("root keys", found);
  warn("root keys", found + "; but earlier copies of the file contain the same key unprotected",
       "holdfast key rotate-root --as TRUSTEE");
}

void Doctor::examine_token_log_key(const keys::TokenLogKey& key) {
  log_key_ = key.verifier;
  const auto facts = key.check(*tokens_);
  if (!facts) return bad("log key", facts.error().text(), kTokenMend);
  good("log key", key.uri.path() + (facts->was_generated_inside ? ", generated in the token"
                                                                : ", imported into the token, so copies may exist"));
}

/// As the server takes them at its start: a key of another certificate is no key.
void Doctor::examine_tls() {
  constexpr const char* kMend = "issue a new certificate, or restore the key";
  if (!examine_private("server key", config_.tls.key, kMend)) return;
  const auto tls = server::make_tls(config_.tls);
  const bool of_key = !tls && tls.error().where == config_.tls.key;
  of_key ? bad("server key", tls.error().text(), kMend) : good("server key", config_.tls.key);
  if (!tls && !of_key) bad("server TLS", tls.error().text(), "restore an undamaged copy of the file");
}

void Doctor::examine_log_key() {
  if (!examine_private("log key", config_.log_key,
                       "restore the file from your copy; a different key needs a signed version (operate/succession.md)"))
    return;
  const auto encrypted = SigningKey::is_encrypted(config_.log_key);
  if (encrypted && *encrypted && !std::getenv("HOLDFAST_PASSPHRASE")) {
    return good("log key", config_.log_key +
                               ", protected by a passphrase that was not checked; set HOLDFAST_PASSPHRASE to check it");
  }
  const auto key = load_public_key_(config_.log_key);
  if (!key && is_of_passphrase(key.error())) {
    return bad("log key", key.error().text(), "set HOLDFAST_PASSPHRASE to this key's passphrase");
  }
  if (!key) return bad("log key", key.error().text(), "restore an undamaged copy");
  if (key->name() != config_.origin) {
    return bad("log key", fmt::format("it is named '{}', not '{}'", key->name(), config_.origin),
               "set origin: in holdfast.yaml to the key's name");
  }
  if (const auto in_token = keys::TokenLogKey::read(config_.log_key).value_or(std::nullopt)) {
    return examine_token_log_key(*in_token);
  }
  log_key_ = *key;
  good("log key", config_.log_key + (encrypted && *encrypted ? ", protected by a passphrase" : ""));
}

/// The package's own folder may be absent: whoever names one wants what is in it.
void Doctor::examine_rules() {
  std::error_code ignored;
  if (fs::is_directory(config_.rules, ignored) && ::access(config_.rules.c_str(), R_OK | X_OK) == 0) {
    return good("rule packs", config_.rules);
  }
  if (config_.rules == server::default_rules_folder()) return;
  bad("rule packs", config_.rules + " is not a readable folder",
      "set rules: in holdfast.yaml to the folder of the rule packs, or remove the line");
}

/// Whoever expects a console and has none finds no trace of it otherwise.
void Doctor::examine_console() {
  if (config_.console) {
    if (const auto& mail = config_.console->mail) {
      if (const auto usable = server::check_mail_config(*mail); !usable)
        bad("sign-in mail", usable.error().text(), "correct 'mail' under 'console' in " + dir_.config());
    }
    const auto& [host, port] = config_.console->listen;
    const std::string& url = config_.console->url;
    return good("web console", url.empty() ? fmt::format("on {}, port {}", host, port) : url);
  }
  good("web console", "off, so nobody can sign in; the section console: {listen: \"127.0.0.1:8490\"} in " +
                          dir_.config() + " turns it on at the next start");
}

void Doctor::examine_certificate(const std::string& name, const std::string& path, const std::string& mend,
                                 const std::string& renewal) {
  const auto pem = read_file(path);
  const bool is_readable = pem || pem.error().code != Code::unavailable;
  if (!pem) return bad(name, pem.error().text(), is_readable ? mend : "run this again as the server's user");
  const auto facts = read_certificate(*pem);
  if (!facts) return bad(name, path + ": " + facts.error().what, mend);
  checks_.push_back(check_certificate(name, path, *facts, SystemClock().now(), mend, renewal));
}

void Doctor::examine_issued(const std::string& name, const std::string& path, const std::string& mend,
                            const std::string& renewal, std::string_view who) {
  const std::string pem = read_file(path).value_or("");
  const auto facts = read_certificate(pem);
  if (facts && pki::is_renewable(config_, pem))
    return checks_.push_back(check_renewable(name, path, *facts, SystemClock().now(), mend, renewal, who));
  const auto authorities = read_file(dir_.authority_certificate());
  const bool is_foreign = facts && authorities && path == config_.tls.certificate && !is_issued_by(pem, *authorities);
  examine_certificate(name, path, is_foreign ? "renew it where it was issued, and replace the files" : mend);
  if (checks_.back().grade == Grade::good) checks_.back().found += "; it does not renew itself";
}

void Doctor::examine_certificates() {
  examine_issued("server certificate", config_.tls.certificate, "holdfast key certificate --server",
                 "the server renews it while it runs; if it is running, see 'tls.renewal' in its log",
                 "the server renews it");
  if (config_.enrolment && ::access(config_.enrolment->ca_key.c_str(), R_OK) != 0) {
    warn("enrolment", config_.enrolment->ca_key + " cannot be read, so this server renews no certificate",
         "restore the file, or copy it from another server of the cluster");
  }
  examine_certificate("client authority", config_.tls.client_ca,
                      "restore it if it is missing, because no caller can be authenticated without it; 'holdfast key "
                      "authority' creates a new authority and lists the files to distribute");
  std::error_code ignored;
  std::set<std::string> clients;
  if (fs::exists(dir_.authority_key(), ignored) && !require_private(dir_.authority_key())) {
    bad("client authority", dir_.authority_key() + " can be read or written by others",
        "chmod 600 " + dir_.authority_key());
  }
  for (const auto& file : fs::directory_iterator(dir_.path() + "/clients", ignored)) {
    if (file.path().extension() == ".crt") clients.insert(file.path().string());
  }
  for (const std::string& path : clients) {
    const std::string party = fs::path(path).stem().string();
    const std::string key = dir_.client_key(party);
    if (fs::exists(key, ignored) && !require_private(key)) {
      warn("client certificate", key + " can be read or written by others", "chmod 600 " + key);
    }
    const std::string move = fmt::format("move {} and its key elsewhere", path);
    if (party.starts_with("subject-")) {
      examine_certificate("client certificate", path,
                          move + "; if the subject still needs access: holdfast key certificate --subject ID");
      continue;
    }
    examine_issued("client certificate", path, move + ", then: holdfast key certificate " + certificate_option(party),
                   fmt::format("holdfast key renew --as {} --dir {}", shell_word(party), shell_word(dir_.path())),
                   "a service that uses this file renews it");
  }
}

void Doctor::examine_disk() {
  if (const auto folder = require_data(config_); !folder)
    return bad("data", folder.error().text(), "follow the advice in the message");
  if (::access(config_.data.c_str(), R_OK | W_OK | X_OK) != 0) {
    return bad("data", config_.data + " cannot be written", "run as its owner, or chown it");
  }
  struct stat status {};
  if (::stat(config_.data.c_str(), &status) == 0 && (status.st_mode & 0077) != 0) {
    warn("data", "other users can access " + config_.data, "chmod 700 " + config_.data);
  }
  std::error_code wrong;
  const auto space = fs::space(config_.data, wrong);
  if (wrong) return warn("disk", "cannot determine the free space: " + wrong.message(), "check it manually");
  checks_.push_back(check_free_space(space.available));
}

/// The cache fills slowly, so a size that does not fit would end the server long after its start.
void Doctor::examine_store_memory() {
  const std::uint64_t wanted = config_.cache_bytes + config_.write_buffer_bytes;
  struct sysinfo machine {};
  if (wanted == 0 || ::sysinfo(&machine) != 0) return;
  if (config_.rados)
    return warn("store memory", "the section 'rocksdb' has no effect on Ceph", "remove it from holdfast.yaml");
  const std::uint64_t total = std::uint64_t{machine.totalram} * machine.mem_unit;
  const std::string found = fmt::format("'rocksdb' sets {} of this machine's {}", size_text(wanted), size_text(total));
  if (wanted <= total / 2) return good("store memory", found);
  warn("store memory", found, "lower 'cache' and 'memtables' to half of the memory together, or it may run out");
}

void Doctor::examine_limits() {
  // Those of the running server, as its unit may have set others than this shell has; 0 is this process.
  const auto ready = read_ready(dir_.ready_file());
  const auto get = [server = ready ? static_cast<pid_t>(ready->pid) : 0](auto what, rlimit& out) {
    if (::prlimit(server, what, nullptr, &out) != 0) ::prlimit(0, what, nullptr, &out);
  };
  rlimit limit{};
  get(RLIMIT_MEMLOCK, limit);
  struct sysinfo machine {};
  if (::sysinfo(&machine) == 0 && machine.totalswap == 0) {
    good("locked memory", "not needed: the machine has no swap");
  } else if (limit.rlim_cur != RLIM_INFINITY) {
    warn("locked memory", size_text(limit.rlim_cur) + " may be locked, so the server's memory could reach swap",
         "LimitMEMLOCK=infinity in the unit, or ulimit -l unlimited; or turn swap off");
  } else {
    good("locked memory", "unlimited");
  }
  get(RLIMIT_CORE, limit);
  good("core files", limit.rlim_cur == 0 ? "off" : "on in this shell; the server turns them off for itself");
  get(RLIMIT_NOFILE, limit);
  const std::uint64_t wanted = config_.bounds.connections + kFilesBeside;
  if (limit.rlim_cur != RLIM_INFINITY && limit.rlim_cur < wanted) {
    warn("open files", fmt::format("{} for {} connections", limit.rlim_cur, config_.bounds.connections),
         fmt::format("LimitNOFILE={} in the unit, or ulimit -n; or lower 'bounds: connections'", wanted));
  } else {
    good("open files", std::to_string(limit.rlim_cur));
  }
}

/// Workers that cannot have the core that they wish for run anywhere.
void Doctor::examine_cores() {
  cpu_set_t there;
  CPU_ZERO(&there);
  if (::sched_getaffinity(0, sizeof there, &there) != 0) return;
  std::vector<int> missing = config_.sealed.pool.cores;
  std::erase_if(missing, [&there](int core) { return CPU_ISSET(static_cast<unsigned>(core), &there); });
  if (missing.empty()) return;
  warn("sealed cores", fmt::format("not available: {}; workers run on any core instead", fmt::join(missing, ", ")),
       fmt::format("list cores of this machine in 'sealed: cores', or remove that setting; this process can use {}",
                   CPU_COUNT(&there)));
}

void Doctor::examine_host() {
  HostFacts host = read_host_facts();
  const auto add_port = [&host](const server::Endpoint& endpoint, const char* purpose) {
    if (is_public(endpoint)) host.ports.emplace(endpoint.port, purpose);
  };
  add_port(config_.listen, "the API");
  if (config_.evidence_listen) add_port(*config_.evidence_listen, "the audit log");
  if (config_.console) add_port(config_.console->listen, "the console");
  // A copy of a file that a token wraps opens nothing.
  if (root_keys_ && root_keys_->report().root_uri.empty()) host.disks["the root keys"] = describe_disk_of(config_.root_keys);
  add(check_host(host));
}

/// The running server's own report comes first, because its unit or container can forbid what this shell may do.
void Doctor::examine_jail() {
  constexpr const char* kServiceMend =
      "the start of the server's log names the cause (sealed.jail.weak, sealed.worker.…). Grant the missing "
      "permission in its unit or container, and restart it; see 'The sandbox' in develop/sealed-modules.md";
  if (statistic_in(server_metrics_, "sealed_unavailable") > 0) {
    return warn("sealed modules", "the running server cannot run them", kServiceMend);
  }
  const auto program = sealed::find_worker_program();
  if (!program) return warn("sealed modules", program.error().text(), "install the whole package");
  const auto layers = sealed::probe_jail(*program);
  if (!layers) return warn("sealed modules", layers.error().text(), "check the kernel log");
  const std::uint32_t missing = sealed::ring::kAllLayers & ~*layers;
  if (missing != 0) {
    return warn("sealed modules", "their sandbox would lack: " + sealed::layer_names(missing),
                "use a kernel with unprivileged user namespaces, seccomp and Landlock; see docs/develop/sealed-modules.md");
  }
  if (const double lacking = statistic_in(server_metrics_, "sealed_layers_missing"); lacking > 0) {
    return warn("sealed modules", fmt::format("the running server's sandbox lacks {:.0f} of its layers", lacking),
                "this machine supports them all, so allow them in the server's unit or container, and restart it");
  }
  good("sealed modules", "sandboxed by " + sealed::layer_names(*layers));
}

void Doctor::examine_clock() {
  constexpr UnixMillis kThisVersionMs = 1'767'225'600'000;  // 2026-01-01: before it no copy of this program ran
  const UnixMillis now = SystemClock().now();
  if (now < kThisVersionMs) {
    return bad("clock", "it shows " + to_rfc3339(now),
               "correct it, and synchronise it with chrony or systemd-timesyncd");
  }
  if (!is_synchronised(now)) {
    return warn("clock", to_rfc3339(now) + ", not synchronised", "synchronise it with chrony or systemd-timesyncd");
  }
  good("clock", to_rfc3339(now));
}

void Doctor::examine_agreement(const std::string& metrics) {
  const double objections = statistic_in(metrics, "agreement_objections");
  if (objections < 1) return good("agreement", "one is in force");
  warn("agreement",
       fmt::format("one is in force and keeps serving, but corrected checks would refuse it (findings: {:.0f})",
                   objections),
       "adopt a version without these findings; 'holdfast status --as TRUSTEE' lists them");
}

/// The agreement in force, from the public log. Null if there is none, or if it cannot be read.
agreement::PlanPtr read_published_plan(fetch::HttpClient& client, const std::string& url, const std::string& rules) {
  const auto get = [&](std::string_view path) {
    const auto response = client.get(fmt::format("{}/log/{}", url, path));
    return response && response->ok() ? response->body : std::string();
  };
  const std::string lineage = get(ledger::kLineagePath);
  const std::size_t last = lineage.rfind("agreement/");
  if (last == std::string::npos) return nullptr;
  const auto note = Note::parse(get(lineage.substr(last, lineage.find('\n', last) - last)));
  return note ? agreement::compile_adopted(note->text, server::packs_in(rules)).value_or(nullptr) : nullptr;
}

Result<std::string> read_as(const WorkDir& dir, const std::string& party, const std::string& path) {
  ClientOptions options;
  options.dir = dir.path();
  options.as = party;
  HF_TRY(Client client, Client::create(options));
  HF_TRY(const auto response, client.call("GET", path));
  return response.body;
}

Result<json::value> read_status_as(const WorkDir& dir, const std::string& party) {
  HF_TRY(const std::string body, read_as(dir, party, "/v1/status"));
  boost::system::error_code ignored;
  return json::parse(body, ignored);
}

/// `plan` is null if the server publishes none, and then it has no `mail-sign-in`.
void Doctor::examine_mail(const agreement::Plan* plan) {
  constexpr const char* kName = "sign-in mail";
  constexpr std::string_view kFailing = "\nholdfast_sign_in_mails_failing ";
  const bool is_granted = plan && plan->mail_sign_in;
  if (!config_.console || !config_.console->mail) {
    if (is_granted) warn(kName, "the agreement grants it, but it is off", "add 'mail' under 'console'; see operate/sign-in.md");
    return;
  }
  if (!is_granted) return warn(kName, "the agreement does not grant it", "adopt a version with 'mail-sign-in'");
  const std::string& party = plan->parties[plan->trustee()].name;
  const auto metrics = read_as(dir_, party, "/metrics");
  if (!metrics) return warn(kName, "not checked: " + metrics.error().text(), "holdfast key certificate --party " + party);
  const std::size_t at = metrics->find(kFailing);
  if (at == std::string::npos) return warn(kName, "this server sends none", "restart it, or check the cluster's leader");
  const double failures = std::strtod(metrics->c_str() + at + kFailing.size(), nullptr);
  if (failures == 0) return good(kName, "no failure since the start or the last mail");
  warn(kName, fmt::format("failures since the start or the last mail: {:.0f}", failures),
       "the server's log has the cause, in the event sign-in.mail.failed");
}

/// True after a confirmed handover, when the keys are meant to be missing.
bool Doctor::examine_retirement() {
  const std::string address = successor_address(config_);
  if (address.empty()) return false;
  warn("handover", "this trustee has handed the service over to " + address,
       "delete its backups, all copies of its key files, and any keys in a token");
  return true;
}

void Doctor::examine_recovery(JsonObjectRef status) {
  for (const json::value& last : json_items(status, "snapshots")) {
    const auto saved = from_rfc3339(json_string(last, "saved"));
    const std::string found =
        report::snapshots_text(last) +
        (saved ? backup_note(backup_health_in(server_metrics_), SystemClock().now() - *saved) : "");
    if (!saved || json_member(last, "failing") == true || json_member(last, "lost") == true ||
        json_member(last, "overdue") == true || json_string(json_member(last, "test"), "result") == "failed") {
      warn("snapshots", found,
           "read the gateway's output, then run 'holdfast workload snapshot " + json_text(last, "workload") + "'");
    } else if (json::serialize(json_items(last, "gaps")).find("\"unlisted/") != std::string::npos) {
      warn("snapshots", found, "have the operator list each volume under 'volumes', and release that");
    } else if (json_member(last, "test-overdue") == true ||
               (json_member(last, "test").is_null() && json_member(last, "untestable") != true)) {
      warn("snapshots", found, "holdfast workload snapshot " + json_text(last, "workload") + " --test");
    } else {
      good("snapshots", found);
    }
  }
  const json::value& rehearsal = json_member(status, "rehearsal");
  if (rehearsal.is_null()) return;
  if (json_string(rehearsal, "result") == "passed") return good("rehearsal", report::holder_text(rehearsal));
  warn("rehearsal", report::holder_text(rehearsal), "ask that party what failed, and rehearse again with a new backup");
}

void Doctor::examine_custody(const agreement::Plan& plan) {
  std::vector<bool> has_address;
  for (const WitnessPolicy::Witness& each : plan.witnesses.witnesses)
    has_address.push_back(std::ranges::count(config_.witnesses, each.key, &WitnessAddress::key) > 0);
  const bool lacks_quorum = !plan.witnesses.empty() && !plan.witnesses.is_met(has_address);
  const bool has_snapshots =
      std::ranges::any_of(plan.workloads, [](const auto& each) { return each.snapshots.has_value(); });
  if (!plan.escrow && !lacks_quorum && !has_snapshots) return;
  const std::string& party = plan.parties[plan.trustee()].name;
  const auto status = read_status_as(dir_, party);
  if (!status) {
    return warn(plan.escrow    ? "escrow"
                : lacks_quorum ? "rollback check"
                               : "snapshots",
                "not checked: " + status.error().text(), "holdfast key certificate --party " + party);
  }
  if (lacks_quorum && json_member(*status, "rollback-check") == true) {
    bad("rollback check",
        "the next start needs a quorum of witnesses, but there is no address for " + plan.witnesses.missing(has_address),
        "list them under witnesses: in holdfast.yaml");
  }
  examine_recovery(*status);
  for (const json::value& holder : json_items(*status, "keyholders")) {
    const bool has_copy = !json_member(holder, "copied").is_null();
    if (!has_copy && json_string(holder, "party") == party) continue;  // Each backup contains the trustee's share.
    if (!has_copy || json_member(holder, "overdue") == true) {
      warn("escrow", report::keyholder_text(holder), "ask that keyholder to run 'holdfast escrow fetch'");
    } else {
      good("escrow", report::keyholder_text(holder));
    }
  }
}

/// Does it answer?
bool Doctor::examine_server() {
  ClientOptions options;
  options.dir = dir_.path();
  const auto url = find_server(options);
  if (!url) {
    bad("server", url.error().text(),
        url.error().code == Code::unavailable ? "holdfast serve --dir " + dir_.path()
                                              : "correct listen: in holdfast.yaml");
    return false;
  }
  fetch::HttpOptions http;
  std::error_code ignored;
  http.ca_file =
      fs::exists(dir_.authority_certificate(), ignored) ? dir_.authority_certificate() : config_.tls.client_ca;
  if (const auto usable = fetch::require_authority(http.ca_file); !usable) {
    bad("server", "not checked, because there is no certificate authority to verify it with: " + usable.error().text(),
        "restore that file");
    return false;
  }
  http.connect_timeout = std::chrono::seconds(3);
  http.attempts = 1;
  fetch::HttpClient client(std::move(http));
  const auto alive = client.get(*url + "/healthz");
  if (!alive) {
    bad("server", alive.error().text(),
        alive.error().code == Code::unavailable ? "holdfast serve --dir " + dir_.path()
        : fetch::is_out_of_date(alive.error())
            ? "follow the advice in the message"
            : "if another server uses this address, set listen: in holdfast.yaml to a free one; otherwise give the "
              "server a certificate from this directory's authority");
    return false;
  }
  if (!alive->ok())
    return bad("server", fmt::format("{} returned status {}", *url, alive->status), "check the server's log"), true;
  good("server", *url);
  const auto metrics = client.get(*url + "/metrics");
  if (metrics && metrics->ok()) {
    server_metrics_ = metrics->body;
    add(check_metrics(server_metrics_, config_.data));
    checks_.push_back(check_backups(backup_health_in(server_metrics_)));
  }
  const auto plan = read_published_plan(client, *url, config_.rules);
  if (plan) examine_custody(*plan);
  const auto undecided =
      plan ? list_undecided(*plan, server::packs_in(config_.rules)) : std::vector<agreement::Finding>();
  for (const agreement::Finding& each : undecided)
    warn("to decide", fmt::format("line {} of the agreement: {}", each.line, each.message),
         "decide it in the next version");
  examine_mail(plan.get());
  const auto ready = client.get(*url + "/readyz");
  if (ready && ready->ok()) return examine_agreement(metrics ? metrics->body : ""), true;
  const Error why = ready ? error_of(*ready) : ready.error();
  if (agreement::is_without_agreement(why)) {
    warn("agreement", "none is adopted, so every flow is refused",
         "holdfast agreement adopt agreement.signed --as TRUSTEE");
  } else {
    bad("server", "is not ready: " + why.text(), "follow the advice in the message; the server's log has details");
  }
  return true;
}

void Doctor::examine_former_stores() {
  add(check_former_stores(dir_.path(), config_.data, [this](const std::string& path) {
    const auto store = storage::open_rocksdb(path, {.read_only = true});
    // The folder of a cluster's server has no log.
    if (!store || (*store)->end(evidence::kJournal).value_or(0) == 0) return false;
    // A copy of the whole working directory stays readable after a rotation of the root key.
    const auto copied_key = read_file(WorkDir(fs::path(path).parent_path()).log_verifier_key());
    if (copied_key && read_file(dir_.log_verifier_key()) == *copied_key) return true;
    return root_keys_ && vault::Vault::check_keys(**store, *root_keys_).has_value();
  }));
}

std::string Doctor::mend_of(const Error& of_store) const {
  if (evidence::is_unsigned(of_store)) {
    return config_.log_key +
           " did not sign this log's checkpoints; restore the original key, or change the key as described in "
           "operate/succession.md";
  }
  if (storage::is_other_format(of_store)) return "run the version of holdfast that wrote it, or restore a backup";
  if (storage::is_mixed(of_store)) return "put back the matching parts, or restore a backup";
  if (trustee::is_incomplete(of_store)) return "put back the missing part, or restore a backup";
  return "check the disk and restore a backup; 'holdfast repair' reports whether a repair is possible";
}

/// Would a start find records, keys and evidence together? One that serves has found them so.
void Doctor::examine_store() {
  if (!require_data(config_)) return;  // said of the data already
  if (const auto found = find_store(config_); !found) {
    return bad("store", found.error().text(),
               "follow the advice in the message; the server refuses to start for the same reason");
  }
  const auto store = open_store(config_, {.read_only = true});
  if (!store && storage::is_never_made(store.error())) return good("store", "none yet");
  if (!store && storage::is_missing_part(store.error())) {
    return bad("store", store.error().where + " is missing, but other parts of the store exist",
               "put it back, or restore a backup; the store is incomplete without it");
  }
  if (!store && storage::is_open_elsewhere(store.error())) {
    return warn("store", "a running holdfast process has it open, so it cannot be inspected",
                "nothing, if that is your server; the server check above comes first");
  }
  if (!store && storage::is_unfinished_copy(store.error())) {
    return bad("store", store.error().text(), "finish the copy, or set data: to the source store, which is unchanged");
  }
  if (!store && store.error().code == Code::unavailable) {
    return bad("store", "it cannot be inspected: " + store.error().text(),
               "run this again as the server's user; if that also fails, check the disk");
  }
  const auto whole = [&]() -> Result<std::uint64_t> {
    if (!store) return std::unexpected(store.error());
    if (log_key_) return trustee::examine_whole(**store, *log_key_);
    HF_CHECK(trustee::check_whole(**store));
    return 0;
  }();
  if (!whole) return bad("store", whole.error().text(), mend_of(whole.error()));
  const auto first_key = (*store)->list(storage::Shelf::keys, std::nullopt, 1);
  if (first_key && first_key->empty()) return good("store", "empty so far");
  // As a start would: with these very keys.
  if (!root_keys_) return bad("store", "it cannot be opened without the root keys", "fix the root keys first");
  const SystemClock clock;
  const auto vault = vault::Vault::check_keys(**store, *root_keys_);
  if (!vault) return bad("store", vault.error().text(), "restore the root keys that this data was encrypted with");
  good("store", "records, keys and evidence are present");
  if (const auto state = backups::load_state(**store)) checks_.push_back(check_backups(state->health(clock.now())));
  const auto files = require_uploaded_files(**store, config_.rados ? "" : config_.data, "Their downloads fail.");
  if (!files) bad("uploaded files", files.error().text(), kFilesMend);
}

}  // namespace

std::vector<Check> examine(const WorkDir& dir, const PublicKeyLoader& load_public_key) {
  std::vector<Check> checks = Doctor(dir, load_public_key).examine();
  if (const auto warning = quick_build_warning()) {
    checks.push_back({"build", Grade::warning, std::string(*warning), "use a package, or the program that 'make build' creates"});
  }
  return checks;
}

}  // namespace holdfast::doctor
