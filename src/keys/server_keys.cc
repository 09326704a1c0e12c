#include "keys/server_keys.h"

#include "base/errors.h"
#include "base/pause.h"

namespace holdfast::keys {
namespace {

constexpr std::chrono::milliseconds kMonitorStep{250};
/// Tokens are checked every two seconds.
constexpr unsigned kStepsPerTokenCheck = 8;

/// Anyone may ask for a checkpoint, so this names neither the token nor the cause.
std::unexpected<Error> cannot_sign() {
  return fail(Code::unavailable, "hsm.unavailable", "",
              "the token with the log's key is unavailable, so no checkpoint can be signed; try again. The trustee can "
              "see the cause in 'holdfast status'",
              2);
}

}  // namespace

ServerKeys::ServerKeys(ServerKeysOptions options)
    : options_(std::move(options)), tokens_(folder_of(options_.root_keys)), log_stamp_(stamp_of(options_.log_key)) {}

Result<std::unique_ptr<ServerKeys>> ServerKeys::open(ServerKeysOptions options) {
  std::unique_ptr<ServerKeys> out(new ServerKeys(std::move(options)));
  HF_TRY(const std::optional<TokenLogKey> in_token, TokenLogKey::read(out->options_.log_key));
  if (in_token) {
    HF_CHECK(in_token->check(out->tokens_));
    out->verifier_ = in_token->verifier;
    out->log_key_.in_token = std::make_shared<const TokenLogKey>(*in_token);
  } else {
    HF_TRY(SigningKey loaded, out->options_.load_key(out->options_.log_key));
    out->verifier_ = loaded.verifier();
    out->log_key_.in_memory = std::make_shared<const SigningKey>(std::move(loaded));
  }
  HF_TRY(out->root_keys_, StoredRootKeys::load(out->options_.root_keys, out->tokens_));
  out->monitor_ = std::jthread([self = out.get()](const std::stop_token& stop) { self->monitor(stop); });
  return out;
}

// ---- Signing

ServerKeys::LogKey ServerKeys::log_key() const {
  const std::lock_guard lock(mutex_);
  return log_key_;
}

Signer ServerKeys::signer() {
  return {verifier_, [this](ByteView message) { return sign(message); }};
}

Result<void> ServerKeys::can_sign() const {
  if (can_sign_) return {};
  return cannot_sign();
}

Result<Bytes> ServerKeys::sign(ByteView message) {
  const auto key = log_key();
  if (key.in_memory) return key.in_memory->sign(message);
  HF_CHECK(can_sign());  // only the monitor keeps trying, so requests cannot flood a token with logins
  auto signature = key.in_token->sign(tokens_, message);
  if (signature) return signature;
  note(Part::log_token, std::unexpected(signature.error()));
  return cannot_sign();
}

// ---- The monitor

void ServerKeys::note(Part part, const Result<void>& outcome) {
  const std::lock_guard lock(mutex_);
  problems_.erase(part);
  if (!outcome) problems_.emplace(part, outcome.error());
  if (part == Part::log_token) can_sign_ = outcome.has_value();
}

ServerReport ServerKeys::report() const {
  ServerReport out = root_keys_->report();
  const std::lock_guard lock(mutex_);
  if (log_key_.in_token) out.log_uri = log_key_.in_token->uri.path();
  if (!problems_.empty()) out.problem = problems_.begin()->second.text();
  return out;
}

Result<void> ServerKeys::follow_log_file() {
  const FileStamp stamp = stamp_of(options_.log_key);
  if (stamp == log_stamp_) return {};
  const std::optional<TokenLogKey> file = TokenLogKey::read(options_.log_key).value_or(std::nullopt);
  const LogKey used = log_key();
  if (file && (!used.in_token || used.in_token->uri.text() != file->uri.text())) {
    if (file->verifier != verifier_) {
      return fail(
          Code::conflict, "keys.file.other", options_.log_key,
          "this file now names a different key from the one that the server signs with; restore the correct file");
    }
    HF_CHECK(file->check(tokens_));
    const std::lock_guard lock(mutex_);
    log_key_ = {nullptr, std::make_shared<const TokenLogKey>(*file)};
  }
  log_stamp_ = stamp;
  return {};
}

void ServerKeys::check_tokens() {
  const auto outcome_of = [](const Result<pkcs11::KeyFacts>& facts) -> Result<void> {
    HF_CHECK(facts);
    return {};
  };
  if (const auto key = log_key(); key.in_token) {
    // Finding the key costs no signature. After a failure, only a signature shows that it is still the same key.
    const TokenLogKey& held = *key.in_token;
    if (!can_sign_) {
      note(Part::log_token, outcome_of(held.check(tokens_)));
    } else if (const auto found = tokens_.describe(held.uri, pkcs11::KeyKind::signing); !found) {
      note(Part::log_token, outcome_of(found));
    }
  }
  if (const auto uri = root_keys_->uri()) {
    const ServerReport own = root_keys_->report();
    const auto sample = tokens_.unwrap(*uri, own.sample, wrap_context(own.sample_id));
    note(Part::root_token, sample ? Result<void>() : std::unexpected(sample.error()));
  }
}

void ServerKeys::monitor(const std::stop_token& stop) {
  ServerReport told = report();
  for (unsigned step = 1; pause_for(kMonitorStep, stop); ++step) {
    const bool checks = step % kStepsPerTokenCheck == 0;
    // A file or a rotation that could not be followed is tried again at the slower pace, because that calls the token.
    if (checks || told.problem.empty()) {
      note(Part::log_file, follow_log_file());
      note(Part::root_file, root_keys_->follow_file());
      const Result<void> followed = root_keys_->follow_cluster();
      // The store reports its own outages.
      const bool is_outage = !followed && followed.error().code == Code::unavailable && !is_of_file(followed.error()) &&
                             !pkcs11::is_token_error(followed.error());
      note(Part::cluster, is_outage ? Result<void>() : followed);
    }
    if (checks) check_tokens();
    static_cast<void>(exchange_reports().has_value());  // repeated in the next step
    ServerReport now = report();
    tell(told, now);
    told = std::move(now);
  }
}

void ServerKeys::tell(const ServerReport& before, const ServerReport& now) const {
  if (now.root_uri != before.root_uri) {
    const std::string place = now.root_uri.empty() ? "in a plain file again" : "wrapped by " + now.root_uri;
    options_.notice("keys.moved", "the root keys are " + place, false);
  }
  if (now.log_uri != before.log_uri) options_.notice("keys.moved", "checkpoints are signed by " + now.log_uri, false);
  if (now.problem == before.problem) return;
  if (now.problem.empty()) return options_.notice("keys.available", "the keys are available again", false);
  options_.notice("keys.unavailable", "the keys cannot be used: " + now.problem, true);
}

// ---- In a cluster

void ServerKeys::share_with(storage::SharedStore* cluster) {
  root_keys_->share_with(cluster);
  const std::lock_guard lock(cluster_mutex_);
  cluster_ = cluster;
  reported_.reset();
}

Result<void> ServerKeys::catch_up() {
  Result<void> followed = root_keys_->follow_cluster();
  if (!followed && !is_of_file(followed.error())) return followed;
  static_cast<void>(exchange_reports().has_value());  // the monitor repeats it
  return {};
}

Result<void> ServerKeys::exchange_reports() {
  const std::lock_guard cluster_lock(cluster_mutex_);
  if (!cluster_ || !cluster_->has_keys()) return {};
  if (ServerReport own = report(); own != reported_) {
    HF_CHECK(cluster_->root_key_exchange().report(own.encode()));
    reported_ = std::move(own);
  }
  HF_TRY(const auto by_id, cluster_->root_key_exchange().reports());
  std::map<std::string, ServerReport> by_name;
  for (const storage::ServerInfo& server : cluster_->servers()) {
    const auto found = by_id.find(server.id);
    if (found == by_id.end()) continue;
    if (auto decoded = ServerReport::decode(found->second)) by_name.emplace(server.name, *std::move(decoded));
  }
  const std::lock_guard lock(mutex_);
  cluster_reports_ = std::move(by_name);
  return {};
}

std::map<std::string, ServerReport> ServerKeys::cluster_reports() const {
  const std::lock_guard lock(mutex_);
  return cluster_reports_;
}

}  // namespace holdfast::keys
