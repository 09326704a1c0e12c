// holdfast key authority
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "base/clock.h"
#include "base/file.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"
#include "cli/workdir/certificates.h"
#include "cli/workdir/workdir.h"
#include "config/config.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;
namespace fs = std::filesystem;

constexpr UnixMillis kDayMs = 86'400'000;

struct KeyAuthorityOptions {
  std::string dir;
  int days = 3650, overlap = 365;
};

std::string day_of(UnixMillis at) { return to_rfc3339(at).substr(0, 10); }

/// One authority takes over from another, and everything that the directory has of the old one is issued anew.
class Succession {
 public:
  Succession(const WorkDir& dir, const server::Config& config, const KeyAuthorityOptions& options)
      : dir_(dir), config_(config), options_(options), now_(SystemClock().now()) {}

  /// Reads and makes; writes nothing.
  Result<void> prepare();
  Result<void> write() const { return replace_files(files_); }
  void print(bool as_json) const;

 private:
  Result<void> succeed();
  Result<void> renew_server();
  Result<void> renew_caller(const std::string& path);

  const WorkDir& dir_;
  const server::Config& config_;
  const KeyAuthorityOptions& options_;
  const UnixMillis now_;
  std::string before_;          ///< the certificates of the authorities until now
  UnixMillis before_end_ = 0;   ///< of the last of them
  UnixMillis overlap_end_ = 0;  ///< until then its certificates are taken; 0: no more
  std::optional<Authority> authority_;
  std::string bridge_;  ///< by which those who know only the old authority know the server
  std::vector<NewFile> files_;
  struct Left {
    std::string path, why;
  };
  std::vector<std::string> callers_;
  std::vector<Left> left_;
};

Result<void> Succession::succeed() {
  HF_TRY(before_, read_file(dir_.authority_certificate()));
  HF_TRY(const CertificateFacts facts, of_file(read_certificate(before_), dir_.authority_certificate()));
  before_end_ = facts.not_after;
  const UnixMillis wanted = std::min(now_ + options_.overlap * kDayMs, before_end_);
  if (wanted > now_) overlap_end_ = wanted;
  HF_TRY(PemPair next, Authority::create(config_.trust_domain, options_.days, before_));
  HF_TRY(authority_, Authority::open(next));
  if (overlap_end_ != 0) {
    auto old = open_authority(dir_);
    if (!old) {
      old.error().what +=
          "; put it back from where you keep it, or, if it is lost, end all that it issued: --overlap 0";
      return tl::unexpected(std::move(old).error());
    }
    HF_TRY(const std::string shortened, old->vouch_for(*old, overlap_end_));
    HF_TRY(bridge_, old->vouch_for(*authority_, overlap_end_));
    next.certificate += shortened + others_in_force(before_);
  }
  // First what would be needed to go back.
  files_.push_back({dir_.authority_certificate() + ".old", before_});
  if (const auto key = read_file(dir_.authority_key())) files_.push_back({dir_.authority_key() + ".old", *key, 0600});
  files_.push_back({dir_.authority_key(), next.key, 0600});
  files_.push_back({dir_.authority_certificate(), next.certificate});
  return {};
}

Result<void> Succession::renew_server() {
  const std::string& path = config_.tls.certificate;
  const auto present = read_file(path);
  const auto facts = present ? read_certificate(*present) : tl::unexpected<Error>(present.error());
  if (!facts || facts->names.empty() || !is_issued_by(*present, before_)) {
    left_.push_back({path, facts ? "of another authority" : facts.error().what});
    return {};
  }
  HF_TRY(std::string renewed, authority_->reissue(*present, {facts->names.front(), "", facts->names, facts->days}));
  renewed += bridge_;
  if (overlap_end_ != 0) renewed += others_in_force(*present);
  files_.push_back({path, std::move(renewed)});
  return {};
}

/// One that had ended before its authority did is nobody's who still calls.
Result<void> Succession::renew_caller(const std::string& path) {
  const auto leave = [&](std::string why) {
    left_.push_back({path, std::move(why)});
    return Result<void>{};
  };
  const auto present = read_file(path);
  const auto facts = present ? read_certificate(*present) : tl::unexpected<Error>(present.error());
  if (!facts) return leave(facts.error().what);
  if (!is_issued_by(*present, before_)) return leave("of another authority");
  if (facts->not_after < std::min(now_, before_end_)) return leave("ended on " + day_of(facts->not_after));
  const auto caller =
      trustee::Caller::from_spiffe(facts->names.empty() ? "" : facts->names.front(), config_.trust_domain);
  if (!caller) return leave(caller.error().what);
  if (caller->kind == trustee::Caller::Kind::party && !check_party(caller->name)) return leave("of no possible party");
  HF_TRY(std::string renewed, authority_->reissue(*present, wish_of(*caller, config_.trust_domain, facts->days)));
  files_.push_back({path, std::move(renewed)});
  callers_.push_back(path);
  return {};
}

Result<void> Succession::prepare() {
  std::error_code unknown;
  if (!fs::equivalent(config_.tls.client_ca, dir_.authority_certificate(), unknown)) {
    return fail(Code::conflict, "certificate.client-ca", config_.tls.client_ca,
                fmt::format("the server takes its callers' authorities from here, and not from {0}; set client-ca: to "
                            "that one, or renew the authority where this file comes from",
                            dir_.authority_certificate()));
  }
  HF_CHECK(succeed());
  std::set<std::string> paths;
  for (const auto& file : fs::directory_iterator(dir_.path() + "/clients", unknown)) {
    if (file.path().extension() == ".crt") paths.insert(file.path().string());
  }
  for (const std::string& path : paths) HF_CHECK(renew_caller(path));
  return renew_server();
}

void Succession::print(bool as_json) const {
  const std::string until = day_of(now_ + options_.days * kDayMs);
  if (as_json) {
    json::array left;
    for (const Left& each : left_) left.push_back(json::object{{"file", each.path}, {"why", each.why}});
    json::object out{{"authority", dir_.authority_certificate()},
                     {"until", until},
                     {"callers", json::value_from(callers_)},
                     {"left", std::move(left)}};
    if (overlap_end_ != 0) out["old_until"] = day_of(overlap_end_);
    return print_json(out);
  }
  print_line(fmt::format("{}: a new authority, until {}. {}", dir_.authority_certificate(), until,
                         overlap_end_ != 0
                             ? "What the one before issued is taken until " + day_of(overlap_end_)
                             : "What the one before issued is taken no more, and nobody who has only that is served"));
  print_line(
      fmt::format("\nGive every caller, and whoever verifies over https, {}.\n"
                  "Give each caller its new certificate too; its private key stays the one it has:",
                  dir_.authority_certificate()));
  for (const std::string& path : callers_) print_line("  " + path);
  if (!left_.empty()) print_line("\nLeft as they were:");
  for (const Left& each : left_) print_line(fmt::format("  {}: {}", each.path, each.why));
  print_line(fmt::format("\n{}.old is needed only to go back; destroy it when all is well.", dir_.authority_key()));
  if (const auto ready = read_ready(dir_.ready_file())) {
    print_line(fmt::format("The running server takes all this without stopping: kill -HUP {}", ready->pid));
    if (overlap_end_ == 0) print_line("Open connections outlast that. Restart the server to close them.");
  }
  if (config_.enrolment) {
    print_line(overlap_end_ == 0 ? "Enrolled parties need new invitations: holdfast invite NAME"
                                 : "Enrolled parties get the new authority with 'holdfast key renew'.");
  }
}

Result<int> renew_authority(const KeyAuthorityOptions& options, bool as_json) {
  const WorkDir dir(options.dir);
  HF_TRY(const server::Config config, server::load_config(dir.config()));
  Succession succession(dir, config, options);
  HF_CHECK(succession.prepare());
  HF_CHECK(succession.write());
  succession.print(as_json);
  return exit_ok;
}

}  // namespace

void add_key_authority(CLI::App& group, Session& session) {
  const auto options = std::make_shared<KeyAuthorityOptions>();
  CLI::App* command = add_command(group, session, "authority",
                                  "Rotate the working directory's certificate authority and reissue its certificates",
                                  "  holdfast key authority --dir /srv/holdfast && systemctl reload holdfast\n"
                                  "  holdfast key authority --overlap 0     # if the old CA key is stolen or lost",
                                  [&session, options] { return renew_authority(*options, session.json); });
  command->add_option("--dir", options->dir, "Working directory (default: $HOLDFAST_DIR, or .)");
  command->add_option("--days", options->days, "Validity period in days")
      ->check(CLI::Range(1, 3650))
      ->capture_default_str();
  command
      ->add_option("--overlap", options->overlap,
                   "Days to keep accepting certificates from the old authority, at most until it expires")
      ->check(CLI::Range(0, 3650))
      ->capture_default_str();
}

}  // namespace holdfast::cli
