#include "workload/https/certificates.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <utility>

#include "base/certificate_time.h"
#include "base/file.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kPemBytesMax = 1U << 20;
constexpr int kSecurityBitsMin = 112;

std::unexpected<Error> unusable(const std::string& file, const std::string& reason) {
  ERR_clear_error();
  return fail(Code::invalid, "workload.https.certificate", file, "this file cannot be used for HTTPS: " + reason);
}

Result<std::string> read_pem(const std::string& file) {
  Result<std::string> out = read_file(file, kPemBytesMax);
  if (!out) return unusable(file, out.error().what);
  return out;
}

std::shared_ptr<BIO> reader_of(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free};
}

/// Without this, OpenSSL would ask on the terminal.
int no_password(char* /*buffer*/, int /*size*/, int /*writes*/, void* /*data*/) { return -1; }

/// Browsers ignore the common name, and accept a wildcard only as a whole label.
bool covers(const SiteCertificate& certificate, const std::string& host) {
  return X509_check_host(certificate.leaf.get(), host.data(), host.size(),
                         X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS, nullptr) == 1;
}

Result<SiteCertificate> load_site_certificate(const CertificateFiles& files) {
  HF_TRY(const std::string chain, read_pem(files.chain));
  HF_TRY(const std::string key_text, read_pem(files.key));
  const std::shared_ptr<BIO> input = reader_of(chain), output(BIO_new(BIO_s_mem()), BIO_free);
  std::shared_ptr<X509> leaf;
  while (const std::shared_ptr<X509> next{PEM_read_bio_X509(input.get(), nullptr, no_password, nullptr), X509_free}) {
    if (!leaf) leaf = next;
    PEM_write_bio_X509(output.get(), next.get());
  }
  if (!leaf || ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
    return unusable(files.chain, "expected a complete certificate chain in PEM");
  const std::shared_ptr<EVP_PKEY> key(PEM_read_bio_PrivateKey(reader_of(key_text).get(), nullptr, no_password, nullptr),
                                      EVP_PKEY_free);
  if (!key) return unusable(files.key, "expected a private key in PEM, without a password");
  if (X509_check_private_key(leaf.get(), key.get()) != 1)
    return unusable(files.key, "the key does not match the first certificate in " + files.chain);
  if (EVP_PKEY_get_security_bits(key.get()) < kSecurityBitsMin)
    return unusable(files.key, "the key is too short; use P-256, or RSA with at least 2048 bits");
  if (X509_check_purpose(leaf.get(), X509_PURPOSE_SSL_SERVER, 0) != 1)
    return unusable(files.chain, "expected a TLS server's certificate first");
  PEM_write_bio_PrivateKey(output.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  ERR_clear_error();
  char* pem = nullptr;
  const auto size = static_cast<std::size_t>(BIO_get_mem_data(output.get(), &pem));
  return SiteCertificate{files.chain, std::string(pem, size), certificate_millis(X509_get0_notBefore(leaf.get())),
                         certificate_millis(X509_get0_notAfter(leaf.get())), leaf};
}

}  // namespace

CertificateOffer CertificateReader::read() {
  std::string contents;
  for (const CertificateFiles& each : files_)
    contents += read_pem(each.chain).value_or("?") + read_pem(each.key).value_or("?");
  const bool is_settled = std::exchange(seen_, contents) == contents;
  if (offer_.empty() || (is_settled && contents != loaded_)) {
    loaded_ = std::move(contents);
    offer_.clear();
    for (const CertificateFiles& each : files_) offer_.push_back(load_site_certificate(each));
  }
  return offer_;
}

CertificateChoice choose_certificates(const std::vector<std::string>& hosts, const CertificateOffer& offer,
                                      const CertificateOfHost& in_use, UnixMillis now) {
  std::vector<std::string> problems;
  std::vector<const SiteCertificate*> valid;
  for (const Result<SiteCertificate>& each : offer) {
    if (!each) {
      problems.push_back(each.error().text());
    } else if (now < each->not_before) {
      problems.push_back(each->file + " is not valid yet; check this machine's clock");
    } else if (now > each->not_after) {
      problems.push_back(each->file + " has expired; renew it");
    } else {
      valid.push_back(&*each);
    }
  }
  CertificateChoice out;
  for (const std::string& host : hosts) {
    const auto found = std::ranges::find_if(valid, [&](const SiteCertificate* each) { return covers(*each, host); });
    if (found != valid.end()) {
      out.chosen.emplace(host, **found);
    } else if (const auto kept = in_use.find(host); kept != in_use.end()) {
      out.chosen.insert(*kept);
      problems.push_back(fmt::format("No usable file covers {}, so it keeps its previous certificate", host));
    } else {
      problems.push_back(fmt::format(
          "No usable certificate covers {}, so it is not served; provide one (--https-cert, --https-key)", host));
    }
  }
  out.problem = fmt::format("{}", fmt::join(problems, ". "));
  return out;
}

}  // namespace holdfast::workload
