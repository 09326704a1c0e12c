#include "keys/token_move.h"

#include "base/file.h"
#include "base/secret.h"
#include "keys/files.h"
#include "keys/provision.h"
#include "keys/token_log_key.h"
#include "vault/keys/root_key_file.h"
#include "vault/keys/root_keys.h"

namespace holdfast::keys {
namespace {

/// Returns whether the user named a key that has to be created. It refuses a name of anything else in the token.
Result<bool> names_new_key(const std::optional<pkcs11::Uri>& uri, pkcs11::KeyKind kind, pkcs11::Tokens& tokens) {
  if (!uri || !uri->names_key()) return false;
  return tokens.is_unused(*uri, kind);
}

/// A mistyped label must not pass for a key that is already in the token's backup.
void warn_of_new_key(const pkcs11::Uri& uri, const Warn& warn) {
  warn(uri.path() + ": the token had no key of this name, so a new one was created. No earlier backup has it");
}

/// Succeeds if `failure` only means that the token of --token cannot hold the log key, which then stays a file.
Result<void> allow_log_key_file(const TokenUris& uris, Error failure, const Warn& warn) {
  if (!uris.is_log_optional || !pkcs11::is_unsuitable(failure)) return std::unexpected(std::move(failure));
  warn("the log key stays a file: " + failure.what);
  return {};
}

template <class Move>
Result<void> replace_key_file(MovedFile& file, const Move& move) {
  HF_TRY(file.before, read_file(file.path));
  HF_TRY(const pkcs11::Uri moved, move());
  file.uri = moved.path();
  HF_TRY(file.after, read_file(file.path));
  return {};
}

/// Does nothing if the server has written the file since.
Result<void> put_back(const MovedFile& file) {
  if (file.uri.empty() || read_file(file.path).value_or("") != file.after) return {};
  return write_file(file.path, file.before, 0600);
}

bool is_pending(const MovedFile& file, const std::string& in_use) { return !file.uri.empty() && in_use != file.uri; }

}  // namespace

MovedFile::~MovedFile() { wipe(before); }

TokenMove::TokenMove(std::string root_keys, std::string log_key, TokenUris uris)
    : uris_(std::move(uris)), root_(std::move(root_keys)), log_(std::move(log_key)) {}

Result<void> TokenMove::replace_files(const LoadKey& load_key, const Warn& warn) {
  pkcs11::Tokens tokens(folder_of(root_.path));
  HF_TRY(const auto in_token, TokenLogKey::read(log_.path));
  std::optional<SigningKey> key;
  if (!in_token) {
    HF_TRY(key, load_key(log_.path));
  }
  const VerifierKey verifier = in_token ? in_token->verifier : key->verifier();
  HF_TRY(const Descriptor lock, lock_root_key_file(root_.path));
  HF_TRY(const bool is_new_root, names_new_key(uris_.root, pkcs11::KeyKind::wrapping, tokens));
  std::optional<TokenLogKey> log;
  if (uris_.log && in_token) {
    HF_TRY(log, find_log_key(*in_token, *uris_.log, tokens));
  } else if (uris_.log) {
    auto imported = import_log_key(*key, *uris_.log, tokens);
    if (!imported) HF_CHECK(allow_log_key_file(uris_, imported.error(), warn));
    if (imported) log = *std::move(imported);
  }
  if (uris_.root) {
    HF_CHECK(replace_key_file(root_, [&] { return move_root_keys(root_.path, verifier, *uris_.root, tokens); }));
    if (is_new_root) warn_of_new_key(*uris_.root, warn);
  }
  if (!log) return {};
  auto replaced = replace_key_file(log_, [&]() -> Result<pkcs11::Uri> {
    HF_CHECK(log->write(log_.path));
    return log->uri;
  });
  if (!replaced) HF_CHECK(put_back(root_));
  return replaced;
}

bool TokenMove::is_adopted(const KeysInUse& in_use) const {
  return !is_pending(root_, in_use.root) && !is_pending(log_, in_use.log);
}

Result<std::vector<std::string>> TokenMove::undo_pending(const KeysInUse& in_use) const {
  HF_TRY(const Descriptor lock, lock_root_key_file(root_.path));
  std::vector<std::string> restored;
  for (const MovedFile* file : {&root_, &log_}) {
    if (!is_pending(*file, file == &root_ ? in_use.root : in_use.log)) continue;
    HF_CHECK(put_back(*file));
    restored.push_back(file->path);
  }
  return restored;
}

Result<VerifierKey> create_server_keys(const std::string& root_keys, const std::string& log_key,
                                       const std::string& origin, const TokenUris& uris, const Warn& warn) {
  pkcs11::Tokens tokens(folder_of(root_keys));
  HF_TRY(const bool is_new_root, names_new_key(uris.root, pkcs11::KeyKind::wrapping, tokens));
  HF_TRY(const bool is_new_log, names_new_key(uris.log, pkcs11::KeyKind::signing, tokens));
  std::optional<VerifierKey> verifier;
  if (uris.log) {
    auto created = create_log_key(log_key, origin, *uris.log, tokens);
    if (!created) HF_CHECK(allow_log_key_file(uris, created.error(), warn));
    if (created) verifier = *std::move(created);
    if (is_new_log) warn_of_new_key(*uris.log, warn);
  }
  if (!verifier) {
    HF_TRY(const SigningKey key, SigningKey::generate(origin));
    HF_CHECK(key.save(log_key));
    verifier = key.verifier();
  }
  if (uris.root) {
    HF_CHECK(create_root_keys(root_keys, *verifier, *uris.root, tokens));
    if (is_new_root) warn_of_new_key(*uris.root, warn);
  } else {
    HF_CHECK(vault::FileRootKeys::create(root_keys));
  }
  return *verifier;
}

Result<std::vector<pkcs11::Uri>> uris_in_key_files(const std::string& root_keys, const std::string& log_key) {
  std::vector<pkcs11::Uri> out;
  HF_TRY(const auto roots, vault::RootKeyFile::read(root_keys));
  if (!roots.uri.empty()) {
    auto uri = pkcs11::Uri::parse(roots.uri);
    if (!uri) {
      std::string& where = uri.error().where;
      where = where.empty() ? root_keys : root_keys + ": " + where;
      return std::unexpected(std::move(uri).error());
    }
    out.push_back(*std::move(uri));
  }
  HF_TRY(const auto log, TokenLogKey::read(log_key));
  if (log && (out.empty() || out.front().token_text() != log->uri.token_text())) out.push_back(log->uri);
  return out;
}

}  // namespace holdfast::keys
