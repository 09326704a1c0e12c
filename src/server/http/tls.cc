#include "server/http/tls.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <optional>

#include "base/clock.h"
#include "base/file.h"
#include "base/key_kind.h"

namespace holdfast::server {
namespace {

using boost::asio::ssl::context;

struct Free {
  void operator()(X509* p) const { X509_free(p); }
  void operator()(GENERAL_NAMES* p) const { GENERAL_NAMES_free(p); }
  void operator()(BIGNUM* p) const { BN_free(p); }
};

std::string reason() {
  char text[256] = "";
  if (const unsigned long error = ERR_get_error()) ERR_error_string_n(error, text, sizeof text);
  ERR_clear_error();
  return *text ? text : "no reason given";
}

std::unexpected<Error> wrong(std::string_view slug, const std::string& path, std::string_view what) {
  return fail(Code::invalid, slug, path, fmt::format("{}: {}", what, reason()));
}

/// SPIFFE wants exactly one URI in the certificate.
Result<std::string> only_uri(const X509* certificate) {
  const auto none = [] {
    return fail(Code::unauthenticated, "caller.unknown", "",
                "the client certificate must have exactly one URI, a SPIFFE ID");
  };
  const std::unique_ptr<GENERAL_NAMES, Free> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::optional<std::string> uri;
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_URI) continue;
    if (uri) return none();
    const ASN1_IA5STRING* text = name->d.uniformResourceIdentifier;
    uri.emplace(reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
                static_cast<std::size_t>(ASN1_STRING_length(text)));
  }
  if (!uri) return none();
  return std::move(*uri);
}

/// X509-SVID §5.2: what may sign certificates identifies nobody.
bool is_authority(X509* certificate) {
  const bool ca = (X509_get_extension_flags(certificate) & EXFLAG_CA) != 0;  // reads the extensions, for the next line
  const bool told = (X509_get_extension_flags(certificate) & EXFLAG_KUSAGE) != 0;
  return ca || (told && (X509_get_key_usage(certificate) & (KU_KEY_CERT_SIGN | KU_CRL_SIGN)) != 0);
}

std::time_t end_of(const X509* certificate) {
  std::tm at{};
  return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &at) == 1 ? timegm(&at) : 0;
}

Bytes der_of(const X509* certificate) {
  const int size = certificate ? i2d_X509(certificate, nullptr) : 0;
  if (size <= 0) return {};
  Bytes out(static_cast<std::size_t>(size), '\0');
  auto* at = reinterpret_cast<unsigned char*>(out.data());
  i2d_X509(certificate, &at);
  return out;
}

Peer peer_of(X509* certificate, std::string_view trust_domain) {
  std::tm since{};
  const bool dated = ASN1_TIME_to_tm(X509_get0_notBefore(certificate), &since) == 1;
  Peer out{Caller{}, end_of(certificate), serial_of(certificate), dated ? UnixMillis{timegm(&since)} * 1000 : 0};
  if (is_authority(certificate)) {
    out.caller =
        fail(Code::unauthenticated, "caller.unknown", "",
             "this is a certificate authority's certificate, not a client certificate; use one that it has issued");
    return out;
  }
  auto uri = only_uri(certificate);
  if (uri) {
    out.caller = Caller::from_spiffe(*uri, trust_domain);
    if (out.caller && out.caller->kind == Caller::Kind::party) out.certificate = der_of(certificate);
  } else {
    out.caller = std::unexpected<Error>(std::move(uri).error());
  }
  return out;
}

/// What a handshake is to ask of the certificate that it is shown.
struct Asked {
  const CertificateCheck* check;
  std::string trust_domain;
};

int asked_index() {
  static const int index = SSL_get_ex_new_index(
      0, nullptr, nullptr, nullptr,
      [](void*, void* asked, CRYPTO_EX_DATA*, int, long, void*) { delete static_cast<Asked*>(asked); });
  return index;
}

/// OpenSSL asks for each certificate of the chain, the caller's own last (SSL_CTX_set_verify(3)).
int hold_to_orders(int good, X509_STORE_CTX* chain) {
  if (!good || X509_STORE_CTX_get_error_depth(chain) != 0) return good;
  const auto* const connection =
      static_cast<const SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const auto* const asked = static_cast<const Asked*>(SSL_get_ex_data(connection, asked_index()));
  X509* const certificate = X509_STORE_CTX_get_current_cert(chain);
  if (!asked || !certificate || (*asked->check)(peer_of(certificate, asked->trust_domain))) return good;
  X509_STORE_CTX_set_error(chain, X509_V_ERR_CERT_REVOKED);
  return 0;
}

/// Clients need not send one, but one that they send must be good.
Result<void> ask_for_certificates(SSL_CTX* tls, const std::string& client_ca) {
  STACK_OF(X509_NAME)* const authorities = SSL_load_client_CA_file(client_ca.c_str());
  if (!authorities || SSL_CTX_load_verify_file(tls, client_ca.c_str()) != 1) {
    sk_X509_NAME_pop_free(authorities, X509_NAME_free);
    return wrong("tls.client_ca", client_ca, "these client certificate authorities cannot be used");
  }
  SSL_CTX_set_client_CA_list(tls, authorities);  // takes it
  SSL_CTX_set_verify(tls, SSL_VERIFY_PEER, nullptr);
  return {};
}

}  // namespace

Result<std::shared_ptr<context>> make_tls(const Config::Tls& files, std::string_view renewed) {
  HF_CHECK(require_private(files.key));
  for (const std::string* path : {&files.certificate, &files.key, &files.client_ca}) {
    if (!path->empty()) HF_CHECK(require_no_pipe(*path));
  }
  if (const auto kind = wrong_key_kind(files.certificate, KeyKind::certificate)) {
    return fail(Code::invalid, "tls.certificate", files.certificate, *kind);
  }
  if (const auto kind = wrong_key_kind(files.key, KeyKind::tls_key)) {
    return fail(Code::invalid, "tls.key", files.key, *kind);
  }
  ERR_clear_error();
  auto out = std::make_shared<context>(context::tls_server);
  SSL_CTX* const tls = out->native_handle();
  SSL_CTX_set_min_proto_version(tls, TLS1_3_VERSION);
  if (SSL_CTX_use_certificate_chain_file(tls, files.certificate.c_str()) != 1) {
    return wrong("tls.certificate", files.certificate, "this certificate chain cannot be used");
  }
  if (!renewed.empty()) {
    const std::unique_ptr<BIO, decltype(&BIO_free)> text(
        BIO_new_mem_buf(renewed.data(), static_cast<int>(renewed.size())), BIO_free);
    const std::unique_ptr<X509, Free> first(text ? PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr) : nullptr);
    if (!first || SSL_CTX_use_certificate(tls, first.get()) != 1)
      return wrong("tls.certificate", files.certificate, "this certificate chain cannot be used");
  }
  if (SSL_CTX_use_PrivateKey_file(tls, files.key.c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(tls) != 1) {
    return wrong("tls.key", files.key, "this private key cannot be used with the certificate");
  }
  if (!files.client_ca.empty()) HF_CHECK(ask_for_certificates(tls, files.client_ca));
  // A resumed session keeps the certificate that it began with; a reload makes new ticket keys and so ends them all.
  static constexpr unsigned char kSessionContext[] = "holdfast";
  SSL_CTX_set_session_id_context(tls, kSessionContext, sizeof kSessionContext - 1);
  SSL_CTX_set_session_cache_mode(tls, SSL_SESS_CACHE_OFF);  // stateless tickets only
  SSL_CTX_set_num_tickets(tls, 1);
  SSL_CTX_set_mode(tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  return out;
}

std::string serial_of(const X509* certificate) {
  const std::unique_ptr<BIGNUM, Free> number(ASN1_INTEGER_to_BN(X509_get0_serialNumber(certificate), nullptr));
  char* const hex = number ? BN_bn2hex(number.get()) : nullptr;
  std::string out = hex ? hex : "";
  OPENSSL_free(hex);
  return out;
}

std::time_t certificate_end(const context& tls) {
  const X509* const own = SSL_CTX_get0_certificate(const_cast<context&>(tls).native_handle());
  return own ? end_of(own) : 0;
}

std::time_t authority_end(const context& tls) {
  std::time_t last = 0;
  const auto* const known = X509_STORE_get0_objects(SSL_CTX_get_cert_store(const_cast<context&>(tls).native_handle()));
  for (int i = 0; i < sk_X509_OBJECT_num(known); ++i) {
    const X509* const authority = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(known, i));
    if (authority) last = std::max(last, end_of(authority));
  }
  return last;
}

std::vector<std::string> ending_soon(std::time_t certificate, std::time_t authority, std::time_t now, bool renews) {
  constexpr std::time_t kSoon = 30 * 86400;
  std::vector<std::string> out;
  const auto tell = [&](std::time_t end, std::string_view what, std::string_view mend) {
    if (end > now + kSoon) return;
    out.push_back(fmt::format("{} {} on {}; {}", what, end > now ? "expires" : "expired",
                              to_rfc3339(UnixMillis{end} * 1000).substr(0, 10), mend));
  };
  if (!renews) tell(certificate, "the server's certificate", "renew it with 'holdfast key certificate --server'");
  tell(authority, "the client certificate authority",
       "its certificates are rejected after that date. 'holdfast key authority' creates the next one and lists the "
       "files to distribute");
  return out;
}

Peer identify(const SSL* connection, std::string_view trust_domain) {
  const std::unique_ptr<X509, Free> certificate(SSL_get1_peer_certificate(connection));
  if (!certificate) return {Caller{}};
  return peer_of(certificate.get(), trust_domain);
}

Bytes certificate_of(const SSL* connection) { return der_of(SSL_get0_peer_certificate(connection)); }

Peer identify(ByteView certificate, std::string_view trust_domain) {
  const auto* at = reinterpret_cast<const unsigned char*>(certificate.data());
  const std::unique_ptr<X509, Free> read(d2i_X509(nullptr, &at, std::ssize(certificate)));
  if (!read) return {Caller{}};
  return peer_of(read.get(), trust_domain);
}

void check_certificate(SSL* connection, const CertificateCheck& check, std::string_view trust_domain) {
  auto* const asked = new Asked{&check, std::string(trust_domain)};
  if (SSL_set_ex_data(connection, asked_index(), asked) != 1) delete asked;
  // Without it the handshake goes on, and the certificate is held against the orders at the first request.
  SSL_set_verify(connection, SSL_get_verify_mode(connection), hold_to_orders);
}

}  // namespace holdfast::server
