#include "workdir/pki/certificates.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>

#include "base/certificate_serial.h"
#include "base/certificate_time.h"
#include "base/file.h"
#include "base/key_kind.h"
#include "base/secret.h"
#include "workdir/pki/openssl.h"

namespace holdfast::pki {
namespace {

using CertPtr = std::unique_ptr<X509, Freer<X509_free>>;
using NamesPtr = std::unique_ptr<GENERAL_NAMES, Freer<GENERAL_NAMES_free>>;
using ExtensionPtr = std::unique_ptr<X509_EXTENSION, Freer<X509_EXTENSION_free>>;

constexpr long kSecondsPerDay = 86400;
constexpr UnixMillis kDayMillis = kSecondsPerDay * 1000;
constexpr std::size_t kHostBytesMax = 253;  ///< RFC 1035 §2.3.4
constexpr std::string_view kHostCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._*:";

bool add_extension(X509* certificate, X509* issuer, int kind, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  const ExtensionPtr extension(X509V3_EXT_conf_nid(nullptr, &context, kind, value));
  return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
}

/// Built by hand and not from OpenSSL's text notation, in which a comma in a name would begin another name.
bool add_name(GENERAL_NAMES* names, int type, std::string_view value) {
  std::unique_ptr<GENERAL_NAME, Freer<GENERAL_NAME_free>> name(GENERAL_NAME_new());
  if (!name) return false;
  if (type == GEN_IPADD) {
    ASN1_OCTET_STRING* address = a2i_IPADDRESS(std::string(value).c_str());
    if (!address) return false;
    GENERAL_NAME_set0_value(name.get(), type, address);
  } else {
    ASN1_IA5STRING* text = ASN1_IA5STRING_new();
    if (!text || ASN1_STRING_set(text, value.data(), static_cast<int>(value.size())) != 1) return false;
    GENERAL_NAME_set0_value(name.get(), type, text);
  }
  return sk_GENERAL_NAME_push(names, name.release()) > 0;
}

bool is_ip_address(const std::string& host) {
  ASN1_OCTET_STRING* address = a2i_IPADDRESS(host.c_str());
  ERR_clear_error();
  ASN1_OCTET_STRING_free(address);
  return address != nullptr;
}

/// Which kind of certificate, as X509-SVID §4 has it: what an authority may do, no other may, and the reverse.
bool add_usage(X509* certificate, X509* issuer, bool authority, const char* purposes) {
  return add_extension(certificate, issuer, NID_basic_constraints,
                       authority ? "critical,CA:TRUE,pathlen:0" : "critical,CA:FALSE") &&
         add_extension(certificate, issuer, NID_key_usage,
                       authority ? "critical,keyCertSign,cRLSign" : "critical,digitalSignature") &&
         (purposes == nullptr || add_extension(certificate, issuer, NID_ext_key_usage, purposes)) &&
         add_extension(certificate, issuer, NID_subject_key_identifier, "hash");
}

bool add_names(X509* certificate, const CertificateWish& wish) {
  const NamesPtr names(GENERAL_NAMES_new());
  if (!names) return false;
  if (!wish.uri.empty() && !add_name(names.get(), GEN_URI, wish.uri)) return false;
  for (const std::string& host : wish.hosts) {
    if (!add_name(names.get(), is_ip_address(host) ? GEN_IPADD : GEN_DNS, host)) return false;
  }
  return X509_add1_ext_i2d(certificate, NID_subject_alt_name, names.get(), 0, X509V3_ADD_DEFAULT) == 1;
}

bool add_common_name(X509* certificate, const std::string& name) {
  // An X.509 common name holds 64 characters; nothing is decided by it.
  const std::string cut = name.substr(0, 64);
  return X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_ASC,
                                    reinterpret_cast<const unsigned char*>(cut.data()), static_cast<int>(cut.size()),
                                    -1, 0) == 1;
}

std::time_t in_days(int days) { return std::time(nullptr) + days * kSecondsPerDay; }

/// Version, serial number, validity and key. Valid from an hour ago, so that a clock a bit behind accepts it; a
/// caller's from now on, so that it does not count among those that were revoked just before.
bool fill(X509* certificate, EVP_PKEY* key, std::time_t until, long since = -3600) {
  std::array<unsigned char, 16> serial{};
  random_bytes(serial.data(), serial.size());
  serial[0] = static_cast<unsigned char>((serial[0] & 0x7f) | 0x40);  // positive and of full length
  const std::unique_ptr<BIGNUM, Freer<BN_free>> number(BN_bin2bn(serial.data(), serial.size(), nullptr));
  return number && X509_set_version(certificate, X509_VERSION_3) == 1 &&
         BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate)) != nullptr &&
         X509_gmtime_adj(X509_getm_notBefore(certificate), since) != nullptr &&
         ASN1_TIME_set(X509_getm_notAfter(certificate), until) != nullptr && X509_set_pubkey(certificate, key) == 1;
}

CertPtr read_one(BIO* from) {
  CertPtr out(PEM_read_bio_X509(from, nullptr, nullptr, nullptr));
  ERR_clear_error();
  return out;
}

std::vector<CertPtr> read_all(std::string_view pem) {
  std::vector<CertPtr> out;
  const BioPtr from = reading(pem);
  while (CertPtr one = read_one(from.get())) out.push_back(std::move(one));
  return out;
}

Result<std::string> pem_of(X509* certificate) {
  return to_pem([&](BIO* bio) { return PEM_write_bio_X509(bio, certificate); });
}

Result<PemPair> pair_of(X509* certificate, EVP_PKEY* key) {
  HF_TRY(std::string certificate_pem, pem_of(certificate));
  HF_TRY(std::string key_pem, private_pem(key));
  return PemPair{std::move(certificate_pem), std::move(key_pem)};
}

std::string text_of(const GENERAL_NAME* name) {
  int type = 0;
  const auto* value = static_cast<const ASN1_STRING*>(GENERAL_NAME_get0_value(name, &type));
  const std::string_view raw(reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
                             static_cast<std::size_t>(ASN1_STRING_length(value)));
  if (type == GEN_URI || type == GEN_DNS) return std::string(raw);
  std::array<char, INET6_ADDRSTRLEN> address{};
  const int family = raw.size() == sizeof(in_addr) ? AF_INET : AF_INET6;
  const bool is_address = type == GEN_IPADD && (family == AF_INET || raw.size() == sizeof(in6_addr)) &&
                          inet_ntop(family, raw.data(), address.data(), address.size()) != nullptr;
  return is_address ? address.data() : "another name";
}

CertPtr from_der(ByteView der) {
  CertPtr out(d2i_X509_bio(reading(der).get(), nullptr));
  ERR_clear_error();
  return out;
}

/// Gives a certificate the start and the serial number that its renewals will share.
bool make_renewable(X509* certificate, UnixMillis not_before, const std::string& serial) {
  BIGNUM* parsed = nullptr;
  BN_hex2bn(&parsed, serial.c_str());
  const std::unique_ptr<BIGNUM, Freer<BN_free>> number(parsed);
  return number && BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate)) != nullptr &&
         ASN1_TIME_set(X509_getm_notBefore(certificate), not_before / 1000) != nullptr;
}

CertificateFacts facts_of(X509* certificate) {
  CertificateFacts facts;
  facts.not_before = certificate_millis(X509_get0_notBefore(certificate));
  facts.not_after = certificate_millis(X509_get0_notAfter(certificate));
  const std::unique_ptr<BIGNUM, Freer<BN_free>> serial(
      ASN1_INTEGER_to_BN(X509_get0_serialNumber(certificate), nullptr));
  char* const hex = serial ? BN_bn2hex(serial.get()) : nullptr;
  facts.serial = hex ? hex : "";
  OPENSSL_free(hex);
  facts.public_key = public_der(X509_get0_pubkey(certificate));
  Bytes digest(32, '\0');
  X509_digest(certificate, EVP_sha256(), reinterpret_cast<unsigned char*>(digest.data()), nullptr);
  facts.hash = Hash::from(digest).value_or(Hash());
  facts.lifetime = certificate_lifetime(facts.serial, facts.not_before, facts.not_after);
  facts.days = std::max(1, static_cast<int>(facts.lifetime / kDayMillis));
  std::array<char, 256> name{};
  X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name.data(), name.size());
  facts.common_name = name.data();
  if (X509_NAME_get_text_by_NID(X509_get_issuer_name(certificate), NID_commonName, name.data(), name.size()) > 0)
    facts.issuer = name.data();
  const NamesPtr names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    facts.names.push_back(text_of(sk_GENERAL_NAME_value(names.get(), i)));
  }
  return facts;
}

}  // namespace

UnixMillis CertificateFacts::due_at() const { return renewal_due_at(not_after, lifetime); }

UnixMillis CertificateFacts::overdue_at() const { return renewal_overdue_at(not_after, lifetime); }

Result<void> check_host(std::string_view host) {
  if (!host.empty() && host.size() <= kHostBytesMax &&
      host.find_first_not_of(kHostCharacters) == std::string_view::npos) {
    return {};
  }
  return fail(Code::invalid, "certificate.host", std::string(host), "a host must be a DNS name or an IP address");
}

CertificateWish wish_of(const Caller& caller, std::string_view trust_domain, int days) {
  const bool party = caller.kind == Caller::Kind::party;
  return {party ? (caller.is_gateway ? "gateway of " : "party ") + caller.name : "a subject",
          caller.to_spiffe(trust_domain),
          {},
          days};
}

struct Authority::Impl {
  CertPtr certificate;
  PkeyPtr key;
  std::string certificates;

  /// `renews` is the serial number of the certificate that this one extends.
  Result<CertPtr> certify(EVP_PKEY* holder, const CertificateWish& wish, std::string_view renews = {}) const;
  /// `wish` gives the names, and `present` all else.
  Result<std::string> renew(X509* present, CertificateWish wish) const;
  Result<std::string> continue_family(X509* present, CertificateWish wish) const;
};

Authority::Authority(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Authority::Authority(Authority&&) noexcept = default;
Authority& Authority::operator=(Authority&&) noexcept = default;
Authority::~Authority() = default;

Result<PemPair> Authority::create(const std::string& trust_domain, int days, std::string_view before) {
  const PkeyPtr key(EVP_EC_gen("P-256"));
  const CertPtr certificate(X509_new()), named = read_one(reading(before).get());
  X509* raw = certificate.get();
  const auto name = [&] {
    return named ? X509_set_subject_name(raw, X509_get_subject_name(named.get())) == 1
                 : add_common_name(raw, "Holdfast " + trust_domain);
  };
  const bool made = key && raw && fill(raw, key.get(), in_days(days)) && name() &&
                    X509_set_issuer_name(raw, X509_get_subject_name(raw)) == 1 && add_usage(raw, raw, true, nullptr) &&
                    add_names(raw, {"", "spiffe://" + trust_domain, {}, days}) &&  // X509-SVID §3.2
                    X509_sign(raw, key.get(), EVP_sha256()) != 0;
  if (!made) return library_error("create a certificate authority");
  return pair_of(raw, key.get());
}

Result<Authority> Authority::open(const PemPair& pem) {
  auto impl = std::make_unique<Impl>();
  impl->certificate = read_one(reading(pem.certificate).get());
  impl->certificates = pem.certificate;
  impl->key.reset(PEM_read_bio_PrivateKey(reading(pem.key).get(), nullptr, nullptr, nullptr));
  const bool good =
      impl->certificate && impl->key && X509_check_private_key(impl->certificate.get(), impl->key.get()) == 1;
  ERR_clear_error();
  if (good) return Authority(std::move(impl));
  return fail(Code::invalid, "certificate.malformed", "",
              "the authority's certificate and key are not valid PEM, or do not match");
}

Result<Authority> Authority::load(const std::string& certificate_path, const std::string& key_path) {
  HF_CHECK(require_private(key_path));
  HF_TRY(std::string certificate, read_file(certificate_path));
  HF_TRY(std::string key, read_file(key_path));
  PemPair pem{std::move(certificate), std::move(key)};
  auto authority = open(pem);
  wipe(pem.key);
  if (authority) return authority;
  authority.error().where = key_path;
  if (const auto wrong = wrong_key_kind(key_path, KeyKind::tls_key)) authority.error().what = *wrong;
  return authority;
}

const std::string& Authority::certificates() const { return impl_->certificates; }

Result<CertPtr> Authority::Impl::certify(EVP_PKEY* holder, const CertificateWish& wish, std::string_view renews) const {
  for (const std::string& host : wish.hosts) HF_CHECK(check_host(host));
  CertPtr out(X509_new());
  X509* raw = out.get();
  X509* issuer = certificate.get();
  const char* purposes = wish.uri.empty() ? "serverAuth" : "serverAuth,clientAuth";  // X509-SVID §4.4 wants both
  const long since = wish.uri.empty() ? -3600 : 0;
  const std::time_t until = wish.seconds > 0 ? std::time(nullptr) + wish.seconds : in_days(wish.days);
  const bool made =
      holder && raw && fill(raw, holder, until, since) && add_common_name(raw, wish.common_name) &&
      X509_set_issuer_name(raw, X509_get_subject_name(issuer)) == 1 && add_usage(raw, issuer, false, purposes) &&
      add_extension(raw, issuer, NID_authority_key_identifier, "keyid:always") && add_names(raw, wish) &&
      (!wish.not_before || make_renewable(raw, *wish.not_before, renewable_serial(renews, wish.days, wish.seconds))) &&
      X509_sign(raw, key.get(), EVP_sha256()) != 0;
  if (!made) return library_error("create a certificate");
  return out;
}

Result<PemPair> Authority::issue(const CertificateWish& wish) const {
  const PkeyPtr key(EVP_EC_gen("P-256"));
  HF_TRY(const CertPtr certificate, impl_->certify(key.get(), wish));
  return pair_of(certificate.get(), key.get());
}

Result<std::string> Authority::reissue(std::string_view pem, const CertificateWish& wish) const {
  const CertPtr present = read_one(reading(pem).get());
  if (!present) return library_error("read a certificate");
  // Revocations go by a caller's start time and serial family, so a new authority must not change either.
  const CertificateFacts facts = facts_of(present.get());
  CertificateWish same = wish;
  if (!wish.uri.empty()) same.not_before = facts.not_before;
  HF_TRY(const CertPtr certificate, impl_->certify(X509_get0_pubkey(present.get()), same, facts.serial));
  return pem_of(certificate.get());
}

Result<std::string> Authority::certify(ByteView public_key, const CertificateWish& wish) const {
  const PkeyPtr key(d2i_PUBKEY_bio(reading(public_key).get(), nullptr));
  HF_TRY(const CertPtr certificate, impl_->certify(key.get(), wish));
  return pem_of(certificate.get());
}

Result<std::string> Authority::Impl::renew(X509* present, CertificateWish wish) const {
  if (!present || !is_own_certificate(pem_of(present).value_or(""), certificates)) {
    return fail(Code::refused, "certificate.foreign", "",
                "another authority issued this certificate; renew it where it was issued");
  }
  return continue_family(present, std::move(wish));
}

Result<std::string> Authority::Impl::continue_family(X509* present, CertificateWish wish) const {
  const CertificateFacts facts = facts_of(present);
  wish.days = facts.days;
  if (facts.lifetime < kDayMillis) wish.seconds = static_cast<int>(facts.lifetime / 1000);
  // A server's certificate keeps its start too. A renewal under a clock that is ahead then locks nobody out.
  wish.not_before = facts.not_before;
  HF_TRY(const CertPtr renewed, certify(X509_get0_pubkey(present), wish, facts.serial));
  return pem_of(renewed.get());
}

Result<std::string> Authority::renew(ByteView certificate, const Caller& caller, std::string_view trust_domain) const {
  return impl_->renew(from_der(certificate).get(), wish_of(caller, trust_domain, 0));
}

Result<std::string> Authority::take_over(std::string_view pem, const Caller& caller,
                                         std::string_view trust_domain) const {
  HF_CHECK(read_certificate(pem));
  return impl_->continue_family(read_one(reading(pem).get()).get(), wish_of(caller, trust_domain, 0));
}

Result<std::string> Authority::extend(std::string_view pem) const {
  HF_TRY(const CertificateFacts facts, read_certificate(pem));
  if (facts.names.empty()) return fail(Code::invalid, "certificate.malformed", "", "this certificate has no names");
  const std::string& first = facts.names.front();
  CertificateWish wish{facts.common_name.empty() ? first : facts.common_name, "", facts.names};
  if (first.starts_with("spiffe://")) {
    wish.uri = first;
    wish.hosts.erase(wish.hosts.begin());
  }
  HF_TRY(const std::string renewed, impl_->renew(read_one(reading(pem).get()).get(), std::move(wish)));
  return renewed + others_in_force(pem);
}

bool Authority::is_due(ByteView certificate, UnixMillis now) const {
  const CertPtr present = from_der(certificate);
  const bool is_current = present && X509_verify(present.get(), X509_get0_pubkey(impl_->certificate.get())) == 1;
  ERR_clear_error();
  if (!is_current) return true;
  return now >= facts_of(present.get()).due_at();
}

Result<std::string> Authority::vouch_for(const Authority& next, UnixMillis until) const {
  const CertPtr certificate(X509_new());
  X509* raw = certificate.get();
  X509* issuer = impl_->certificate.get();
  // Of the same name as its issuer it does not count against that one's path length (RFC 5280 §4.2.1.9).
  const bool made = raw && fill(raw, next.impl_->key.get(), until / 1000) &&
                    X509_set_subject_name(raw, X509_get_subject_name(next.impl_->certificate.get())) == 1 &&
                    X509_set_issuer_name(raw, X509_get_subject_name(issuer)) == 1 &&
                    add_usage(raw, issuer, true, nullptr) &&
                    add_extension(raw, issuer, NID_authority_key_identifier, "keyid:always") &&
                    X509_sign(raw, impl_->key.get(), EVP_sha256()) != 0;
  if (!made) return library_error("cross-sign the new authority");
  return pem_of(raw);
}

bool is_issued_by(std::string_view pem, std::string_view authorities) {
  const CertPtr certificate = read_one(reading(pem).get());
  const bool issued = certificate && std::ranges::any_of(read_all(authorities), [&](const CertPtr& authority) {
                        return X509_verify(certificate.get(), X509_get0_pubkey(authority.get())) == 1;
                      });
  ERR_clear_error();
  return issued;
}

bool is_own_certificate(std::string_view pem, std::string_view authorities) {
  const CertPtr certificate = read_one(reading(pem).get()), first = read_one(reading(authorities).get());
  // Successive authorities share one name.
  return certificate && first &&
         X509_NAME_cmp(X509_get_issuer_name(certificate.get()), X509_get_subject_name(first.get())) == 0 &&
         is_issued_by(pem, authorities);
}

bool is_key_of(std::string_view certificate, std::string_view key) {
  pem_password_cb* const no_passphrase = [](char*, int, int, void*) { return -1; };
  const CertPtr first = read_one(reading(certificate).get());
  const PkeyPtr parsed(PEM_read_bio_PrivateKey(reading(key).get(), nullptr, no_passphrase, nullptr));
  const bool matches = first && parsed && X509_check_private_key(first.get(), parsed.get()) == 1;
  ERR_clear_error();
  return matches;
}

std::string others_in_force(std::string_view pem) {
  std::string out;
  const std::vector<CertPtr> all = read_all(pem);
  for (std::size_t i = 1; i < all.size(); ++i) {
    if (X509_cmp_current_time(X509_get0_notAfter(all[i].get())) > 0) out += pem_of(all[i].get()).value_or("");
  }
  return out;
}

Result<CertificateFacts> read_certificate(std::string_view pem) {
  const CertPtr certificate = read_one(reading(pem).get());
  if (!certificate) return fail(Code::invalid, "certificate.malformed", "", "this is not a PEM certificate");
  return facts_of(certificate.get());
}

}  // namespace holdfast::pki
