#include "keys/token_log_key.h"

#include <sstream>

#include "base/file.h"
#include "base/secret.h"

namespace holdfast::keys {

Result<std::optional<TokenLogKey>> TokenLogKey::read(const std::string& path) {
  HF_TRY(std::string text, read_file(path, 32u << 10));
  if (!text.starts_with(kTokenKeyHeading)) {
    wipe(text);
    return std::optional<TokenLogKey>();
  }
  // Whoever can change the URI chooses the library that the server loads.
  HF_CHECK(require_private(path));
  std::istringstream lines(text.substr(kTokenKeyHeading.size()));
  std::string key_line, uri_line, more;
  std::getline(lines, key_line);
  std::getline(lines, uri_line);
  auto verifier = VerifierKey::parse(key_line);
  if (!verifier || lines >> more) {
    return fail(Code::invalid, "key.file.malformed", path, "the key file is damaged; restore it");
  }
  auto uri = pkcs11::Uri::parse(uri_line);
  if (!uri) uri.error().where = path;
  HF_CHECK(uri);
  return std::optional(TokenLogKey{*std::move(verifier), *std::move(uri)});
}

Result<void> TokenLogKey::write(const std::string& path) const {
  return write_file(path, std::string(kTokenKeyHeading) + verifier.text() + "\n" + uri.text() + "\n", 0600);
}

Result<Bytes> TokenLogKey::sign(pkcs11::Tokens& tokens, ByteView message) const {
  HF_TRY(Bytes signature, tokens.sign(uri, message));
  if (verifier.verifies(message, signature)) return signature;
  return fail(Code::invalid, "hsm.key.other", uri.path(),
              "this is not the log's key: its signature does not match " + verifier.text() +
                  ". Attach the original token or a restored copy of it");
}

Result<pkcs11::KeyFacts> TokenLogKey::check(pkcs11::Tokens& tokens) const {
  HF_TRY(const pkcs11::KeyFacts facts, tokens.describe(uri, pkcs11::KeyKind::signing));
  HF_CHECK(sign(tokens, "holdfast token check"));  // a note's text ends in a line feed
  return facts;
}

}  // namespace holdfast::keys
