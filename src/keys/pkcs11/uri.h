#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"

struct p11_kit_uri;

namespace holdfast::pkcs11 {

/// A PKCS#11 URI (RFC 7512) that names a token, the file with its PIN, and optionally a key. It never contains the PIN.
class Uri {
 public:
  /// invalid "hsm.uri". The error repeats nothing of `text`, which may contain a PIN by mistake.
  static Result<Uri> parse(std::string_view text);

  const std::string& text() const { return text_; }
  /// Without the query, which names files of this machine.
  std::string path() const { return text_.substr(0, text_.find('?')); }
  const std::string& pin_file() const { return pin_file_; }

  /// Whether it has `object` or `id`.
  bool names_key() const;
  /// The same token, with the key of this label. The label must need no percent-encoding.
  Result<Uri> with_label(std::string_view label) const;
  /// The same token, with the key that `other` names.
  Result<Uri> with_key_of(const Uri& other) const;
  /// Equal for URIs that differ only in the key.
  std::string token_text() const { return with_key_attributes(""); }

  /// For this library only.
  p11_kit_uri* parsed() const { return parsed_.get(); }

 private:
  Uri() = default;
  std::string with_key_attributes(std::string_view attributes) const;

  std::string text_, pin_file_;
  std::shared_ptr<p11_kit_uri> parsed_;
};

}  // namespace holdfast::pkcs11
