#include "dev/dev_folder.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "base/address.h"
#include "base/caller.h"
#include "base/file.h"
#include "dev/dev_config.h"
#include "workdir/config/config.h"
#include "workdir/certificates.h"

namespace holdfast::dev {
namespace {

constexpr int kTrialDays = 365;

/// Tells such a directory from a real one, to programs and to people.
std::string trial_mark(const WorkDir& dir) { return dir.path() + "/ONLY-FOR-TRYING-OUT"; }

Result<std::string> make_temporary(bool is_large) {
  std::error_code ignored;
  const std::filesystem::path parent =
      is_large && !std::getenv("TMPDIR") ? "/var/tmp" : std::filesystem::temp_directory_path(ignored);
  std::string path = (parent / "holdfast-dev-XXXXXX").string();
  if (::mkdtemp(path.data())) return path;
  return fail(Code::unavailable, "cli.dev.folder", path,
              fmt::format("cannot create this folder: {}; choose another with --keep", std::strerror(errno)));
}

/// The server must not start with an edit that opens it to other machines.
Result<void> check_edited_config(const std::string& text, const std::string& path) {
  HF_TRY(const server::Config config, server::parse_config(text, path));
  HF_CHECK(require_loopback(config.listen.host, path + ": listen"));
  if (config.evidence_listen) HF_CHECK(require_loopback(config.evidence_listen->host, path + ": evidence-listen"));
  if (config.console) HF_CHECK(require_loopback(config.console->listen.host, path + ": console"));
  return {};
}

}  // namespace

Result<void> require_loopback(const std::string& host, const std::string& where) {
  if (is_loopback(host)) return {};
  return fail(Code::invalid, "cli.dev.loopback", where,
              "'holdfast dev' listens only on this machine, because it holds the keys of all parties; use 127.0.0.1, "
              "or set up a real server with 'holdfast init'");
}

bool is_dev_folder(const WorkDir& dir) {
  std::error_code ignored;
  return std::filesystem::exists(trial_mark(dir), ignored);
}

Result<void> record_dev_staff(const WorkDir& dir, const agreement::Plan& plan) {
  boost::json::object parties;
  for (const agreement::Workload& each : plan.workloads) {
    if (!each.staff) continue;
    parties[each.name] =
        boost::json::object{{"party", plan.parties[each.staff->readers.front()].name}, {"has_port", each.has_staff_port()}};
  }
  return write_file(staff_record_path(dir), boost::json::serialize(parties));
}

Result<DevFolder> DevFolder::open(Places wish, const Frontend& frontend, bool is_large) {
  const bool temporary = wish.dir.empty();
  if (temporary) {
    HF_TRY(wish.dir, make_temporary(is_large));
  }
  DevFolder out(WorkDir(wish.dir), temporary, frontend);
  const WorkDir& dir = out.dir_;
  std::error_code ignored;
  const bool there = std::filesystem::exists(dir.config(), ignored);
  if (there && !is_dev_folder(dir)) {
    return fail(
        Code::conflict, "cli.dev.folder", dir.path(),
        "this is a real working directory, which must not be used for testing; choose another folder with --keep");
  }
  if (!there) {
    HF_CHECK(frontend.make_workdir(wish));
    HF_CHECK(write_file(trial_mark(dir),
                        "Created by 'holdfast dev'. All parties' keys are stored on this one machine.\n"
                        "The audit log therefore proves nothing. Never store real personal data here.\n"));
  }
  HF_TRY(std::string log_key, read_file(dir.log_verifier_key(), 4096));
  while (log_key.ends_with('\n')) log_key.pop_back();
  HF_TRY(out.public_keys_.log, VerifierKey::parse(log_key));
  return out;
}

DevFolder::DevFolder(DevFolder&& from) noexcept
    : dir_(from.dir_),
      temporary_(std::exchange(from.temporary_, false)),
      frontend_(std::move(from.frontend_)),
      keys_(std::move(from.keys_)),
      public_keys_(std::move(from.public_keys_)) {}

DevFolder::~DevFolder() {
  std::error_code ignored;
  if (temporary_) std::filesystem::remove_all(dir_.path(), ignored);
}

Result<void> DevFolder::configure(const Places& places, const std::string& more,
                                  const std::set<std::string>& required) const {
  // This file records what `dev` last wrote, so that the user's edits can be told from it.
  const std::string record = dir_.path() + "/.dev-settings";
  std::optional<std::string> previous;
  if (auto read = read_file(record, server::kConfigBytesMax)) previous = *std::move(read);
  HF_TRY(const std::string current, read_file(dir_.config(), server::kConfigBytesMax));
  const MergedConfig merged = merge_config(current, previous, frontend_.configuration_of(places) + more, required);
  HF_CHECK(check_edited_config(merged.text, dir_.config()));
  for (const std::string& key : merged.replaced) {
    frontend_.warn(fmt::format("{}: your change to '{}' is replaced, because this run of 'holdfast dev' needs its own",
                              dir_.config(), key));
  }
  HF_CHECK(write_file(dir_.config(), merged.text));
  return write_file(record, merged.generated);
}

Result<void> DevFolder::add_keys(std::string_view document) {
  HF_CHECK(add_parties(agreement::parties_named(document)));
  // A starting server waits for the witnesses of the version in force, which the document may no longer name.
  std::vector<std::string> witnesses = agreement::witnesses_named(document);
  std::error_code ignored;
  for (const auto& each : std::filesystem::directory_iterator(witness_dir(""), ignored))
    witnesses.push_back(each.path().filename().string());
  return add_witnesses(witnesses);
}

Result<void> DevFolder::add_witnesses(const std::vector<std::string>& names) {
  std::error_code ignored;
  for (const std::string& name : names) {
    if (public_keys_.witnesses.contains(name) || !check_party(name)) continue;  // they are named as parties are
    const std::string path = witness_dir(name) + "/witness.key";
    if (!std::filesystem::exists(path, ignored)) {
      std::filesystem::create_directories(witness_dir(name), ignored);
      HF_TRY(const SigningKey made, SigningKey::generate("holdfast-dev.example/witness/" + name));
      HF_CHECK(made.save(path));
    }
    HF_TRY(const SigningKey key, SigningKey::load(path));
    public_keys_.witnesses.emplace(name, WitnessKey::of(key.verifier()));
  }
  return {};
}

Result<void> DevFolder::add_parties(const std::vector<std::string>& names) {
  std::error_code ignored;
  const std::string folder = dir_.path() + "/parties";
  std::filesystem::create_directories(folder, ignored);
  for (const std::string& name : names) {
    if (keys_.contains(name) || !check_party(name)) continue;  // what is no name the agreement's reader says
    const std::string path = folder + "/" + name;
    if (!std::filesystem::exists(path + ".key", ignored)) {
      HF_TRY(const SigningKey made, SigningKey::generate(name));
      HF_CHECK(made.save(path + ".key"));
      HF_CHECK(write_file(path + ".vkey", made.verifier().text() + "\n"));
    }
    HF_TRY(SigningKey key, SigningKey::load(path + ".key"));
    if (!std::filesystem::exists(dir_.client_certificate(name), ignored)) {
      HF_TRY(const Authority authority, open_authority(dir_));
      const Caller caller{Caller::Kind::party, name};
      HF_TRY(const PemPair pair, authority.issue(wish_of(caller, kTrialTrustDomain, kTrialDays)));
      HF_CHECK(write_pair(dir_.client_certificate(name), dir_.client_key(name), pair));
    }
    public_keys_.parties.emplace(name, key.verifier());
    keys_.emplace(name, std::move(key));
  }
  return {};
}

Result<void> DevFolder::fit_certificates(const agreement::Plan& plan) const {
  for (std::size_t i = 0; i < plan.parties.size(); ++i) {
    const std::string& name = plan.parties[i].name;
    const bool is_confined = plan.workload_of(static_cast<agreement::PartyIndex>(i)) != nullptr;
    const CertificateWish wish =
        wish_of({Caller::Kind::party, name, is_confined}, kTrialTrustDomain, kTrialDays);
    HF_TRY(const std::string certificate, read_file(dir_.client_certificate(name)));
    HF_TRY(const CertificateFacts facts, read_certificate(certificate));
    if (std::ranges::count(facts.names, wish.uri) > 0) continue;
    HF_TRY(const Authority authority, open_authority(dir_));
    HF_TRY(const std::string reissued, authority.reissue(certificate, wish));
    HF_CHECK(write_file(dir_.client_certificate(name), reissued));
    if (!is_confined) continue;
    // 'workload run' looks for its certificate under this name.
    HF_TRY(const PemPair pair, authority.issue(wish));
    HF_CHECK(replace_pair(dir_.client_certificate("gateway-" + name), dir_.client_key("gateway-" + name), pair));
  }
  return {};
}

std::set<std::string> DevFolder::public_key_files() const {
  std::set<std::string> out;
  std::error_code ignored;
  for (const auto& file : std::filesystem::directory_iterator(dir_.path() + "/parties", ignored)) {
    if (file.path().extension() == ".vkey") out.insert(file.path().string());
  }
  return out;
}

void DevFolder::sign(Note& note, const agreement::Plan& plan) const { sign_all(note, plan); }
void DevFolder::sign(sealed::Envelope& envelope, const agreement::Plan& plan) const { sign_all(envelope, plan); }

template <class Document>
void DevFolder::sign_all(Document& document, const agreement::Plan& plan) const {
  for (const agreement::Party& party : plan.parties) {
    const auto key = keys_.find(party.name);
    if (party.key && key != keys_.end()) document.sign(key->second);
  }
}

}  // namespace holdfast::dev
