#include "succession/successor.h"

#include <fmt/format.h>

#include "agreement/signing/succession.h"
#include "base/file.h"
#include "base/of_file.h"
#include "keys/files.h"
#include "keys/root_key_set.h"
#include "keys/server_keys.h"
#include "storage/copy.h"
#include "succession/opened_copy.h"
#include "succession/witness_query.h"
#include "workdir/config/rules_folder.h"
#include "workdir/store/store.h"
#include "workdir/workdir.h"

namespace holdfast::succession {
namespace {

Result<void> check_successor_keys(const SuccessorDir& own, const SigningKey& key) {
  const agreement::Party& trustee = own.plan->parties[own.plan->trustee()];
  if (trustee.key != key.verifier()) {
    return fail(Code::invalid, "takeover.key", "--signing-key",
                fmt::format("this is not the key of '{}', the trustee that the version names", trustee.name));
  }
  if (own.plan->log != own.log_key) {
    return fail(Code::invalid, "agreement.log.other", "log",
                "the version must name the log key of this working directory, which is " + own.log_key.text());
  }
  const WitnessPolicy& policy = own.plan->witnesses;
  std::vector<bool> is_listed(policy.witnesses.size());
  for (std::size_t i = 0; i < is_listed.size(); ++i)
    is_listed[i] = std::ranges::count(own.config.witnesses, policy.witnesses[i].key, &WitnessAddress::key) > 0;
  if (policy.empty() || policy.is_met(is_listed)) return {};
  return fail(Code::invalid, "witness.unconfigured", "witnesses",
              "this server could not start; add the addresses of " + policy.missing(is_listed) + " to holdfast.yaml");
}

/// Opens the keys as the server will, so that a token that cannot sign is noticed now.
Result<void> try_server_keys(SuccessorDir& own, const KeyLoader& load_key) {
  const auto ignore = [](std::string_view, const std::string&, bool) {};
  HF_TRY(const auto opened, keys::ServerKeys::open({own.config.root_keys, own.config.log_key, load_key, ignore}));
  const Signer signer = opened->signer();
  own.log_key = signer.verifier();
  Note note{evidence::Checkpoint{own.config.origin, 0, evidence::empty_root()}.text(), {}};
  HF_TRY(Bytes signature, signer.sign(note.text));
  note.signatures.push_back({own.log_key.name(), own.log_key.id(), std::move(signature)});
  own.empty_checkpoint = note.encode();
  return {};
}

}  // namespace

Result<SuccessorDir> SuccessorDir::read(const std::string& dir, Note version) {
  SuccessorDir out;
  HF_TRY(out.config, server::load_config(WorkDir(dir).config()));
  out.version = std::move(version);
  HF_TRY(out.plan,
         of_file(agreement::compile(out.version.text, server::packs_in(out.config.rules)), "the signed version"));
  return out;
}

Result<void> SuccessorDir::check_keys(const SigningKey& key, const KeyLoader& load_key) {
  HF_CHECK(try_server_keys(*this, load_key));
  return check_successor_keys(*this, key);
}

Result<SuccessorDir> SuccessorDir::open(const std::string& dir, Note version, const SigningKey& key,
                                        const KeyLoader& load_key) {
  HF_TRY(SuccessorDir out, read(dir, std::move(version)));
  HF_CHECK(out.check_keys(key, load_key));
  HF_CHECK(find_store(out.config));
  HF_CHECK(require_owner(out.config.data, "holdfast takeover …"));
  HF_TRY(out.store, open_unfinished_store(out.config));
  HF_TRY(out.log, trustee::OfflineLog::open(*out.store, out.config.origin));
  if (out.has_adopted()) return out;
  const storage::Blob mark{std::string(storage::kCopyMark), "takeover of " + out.config.origin};
  HF_TRY(const std::optional<Bytes> present, out.store->get_blob(mark.name));
  if (present ? *present != mark.bytes : out.log->log().size() > 0) {
    return fail(Code::conflict, "takeover.store", out.config.data,
                "this store is in use, and a takeover would replace it; use a new working directory");
  }
  HF_CHECK(out.store->put_blobs({&mark, 1}));
  return out;
}

bool SuccessorDir::has_adopted() const {
  if (!log) return false;
  const auto& adoptions = log->ledger().adoptions();
  return adoptions.size() > 1 && adoptions.back().document == plan->hash;
}

Result<void> SuccessorDir::check(const escrow::Manifest& manifest) const {
  HF_CHECK(require_log_of(manifest, *log));
  HF_CHECK(agreement::check_succession(*log->ledger().plan(), *plan, version));
  HF_CHECK(log->check_version(version, log_key, server::packs_in(config.rules)));
  return {};
}

Result<void> SuccessorDir::add_root_keys(const escrow::Secrets& secrets) const {
  pkcs11::Tokens tokens(keys::folder_of(config.root_keys));
  HF_TRY(const Descriptor lock, keys::lock_root_key_file(config.root_keys));
  HF_TRY(keys::RootKeySet set, keys::RootKeySet::load(config.root_keys, tokens));
  for (const Key256& key : secrets.root_keys) {
    vault::RootKey root = vault::RootKey::of(key.copy());
    if (set.find(root.id) != nullptr) continue;
    HF_CHECK(set.add(std::move(root), true, tokens));
    std::swap(set.keys.back(), set.keys[set.keys.size() - 2]);
  }
  return set.save(config.root_keys);
}

Result<void> SuccessorDir::finish() const {
  if (!has_adopted()) HF_CHECK(log->adopt(version, log_key, server::packs_in(config.rules)));
  const std::string mark(storage::kCopyMark);
  return store->delete_blobs({&mark, 1});
}

Result<void> SuccessorDir::check_witnesses(const Reporter& reporter) const {
  const WitnessPolicy& policy = plan->witnesses;
  std::vector<bool> will_follow(policy.witnesses.size());
  for (const WitnessAddress& witness : config.witnesses) {
    const std::string obstacle = why_witness_refuses(witness, config.origin, plan->version, empty_checkpoint);
    for (std::size_t i = 0; i < will_follow.size(); ++i) {
      if (policy.witnesses[i].key == witness.key) will_follow[i] = obstacle.empty();
    }
    if (obstacle.empty()) continue;
    reporter.warn(fmt::format("witness '{}' {}. Its operator must run it with --agreement, or add the log key {}",
                              witness.key.name(), obstacle, log_key.text()));
  }
  if (policy.empty() || policy.is_met(will_follow)) return {};
  return fail(Code::conflict, "takeover.witnesses", "",
              "the old server was not stopped, because the new one would have to wait for " +
                  policy.missing(will_follow) +
                  ". Follow the warnings, or add --skip-witness-check if the key will be replaced during the pause");
}

Result<void> SuccessorDir::check_tls() const {
  HF_CHECK(require_private(config.tls.key));
  for (const std::string& path : {config.tls.certificate, config.tls.client_ca}) {
    HF_TRY(const std::string pem, read_file(path));
    HF_TRY(const CertificateFacts facts, of_file(read_certificate(pem), path));
    if (path != config.tls.certificate || facts.not_after > SystemClock().now()) continue;
    return fail(Code::invalid, "takeover.certificate", path,
                "your server's certificate has expired; renew it with 'holdfast key certificate --server'");
  }
  return {};
}

Result<void> SuccessorDir::require_gap_declared(const std::string& checkpoint) const {
  const agreement::Plan& before = *log->ledger().plan();
  const std::uint64_t size = log->log().size();
  const auto [seen, has_answered] = ask_witnessed_size(config, before.witnesses, checkpoint);
  const std::uint64_t most = std::max(size, seen);
  const auto gap = agreement::new_gap(before, *plan);
  if (gap ? gap->covers(most) : most == size && (before.witnesses.empty() || before.witnesses.is_met(has_answered)))
    return {};
  const std::string cause =
      most > size ? fmt::format("a witness has seen {} entries, but the copies have {}. Add --log with a newer copy",
                                most, size)
                  : fmt::format(
                        "entries may be missing, because too few witnesses responded. List the addresses of "
                        "{} in holdfast.yaml and try again",
                        before.witnesses.missing(has_answered));
  HF_TRY(const Hash root, log->log().root(size));
  return fail(Code::conflict, "takeover.gap", "",
              fmt::format("{}, or sign the version again with this line: gap: {{from: {}, to: {}, root: \"{}\"}}",
                          cause, size, most > size ? std::to_string(most) : "UPPER-BOUND", to_base64(root.view())));
}

}  // namespace holdfast::succession
