#include "fetch/mail.h"

#include <curl/curl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <clocale>
#include <memory>

#include "base/address.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/secret.h"
#include "fetch/http_client.h"
#include "fetch/proxy.h"

namespace holdfast::fetch {
namespace {

constexpr std::size_t kMailAddressBytesMax = 254;  // RFC 5321 §4.5.3.1.3, without the angle brackets
constexpr std::size_t kMailLineBytesMax = 998;     // RFC 5322 §2.1.1
constexpr std::size_t kBase64LineBytes = 57;       // 76 characters (RFC 2045 §6.8)
constexpr std::size_t kEncodedWordBytes = 39;      // 76 characters with the header's name (RFC 2047 §2)

bool is_control_character(char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }

bool is_plain_line(std::string_view line) {
  return line.size() <= kMailLineBytesMax && std::ranges::all_of(line, [](char c) { return c >= ' ' && c <= '~'; });
}

/// RFC 5322 §3.2.3, with the non-ASCII characters of RFC 6532 §3.2.
bool is_dot_atom(std::string_view text) {
  return !text.empty() && !text.starts_with('.') && !text.ends_with('.') && text.find("..") == std::string_view::npos &&
         text.find_first_of(" ()<>[]:;@\\,\"") == std::string_view::npos &&
         std::ranges::none_of(text, is_control_character);
}

std::string subject_header(std::string subject) {
  std::ranges::replace_if(subject, is_control_character, ' ');
  std::string header = "Subject: " + subject;
  // A mail program would decode text that only looks like an encoded word.
  if (is_plain_line(header) && subject.find("=?") == std::string::npos) return header + "\r\n";
  header = "Subject:";
  for (std::string_view rest = subject; !rest.empty();) {
    std::size_t size = std::min(rest.size(), kEncodedWordBytes);
    // A word must hold whole characters (RFC 2047 §5).
    while (size > 1 && size < rest.size() && (static_cast<unsigned char>(rest[size]) & 0xc0U) == 0x80U) --size;
    header += " =?UTF-8?B?" + to_base64(rest.substr(0, size)) + "?=\r\n";
    rest.remove_prefix(size);
  }
  return header;
}

/// The last header and the body. libcurl doubles the dots that begin lines.
std::string encoded_body(std::string_view body) {
  std::string lines;
  bool is_plain = true;
  while (!body.empty()) {
    const std::string_view line = body.substr(0, body.find('\n'));
    is_plain = is_plain && is_plain_line(line);
    lines.append(line).append("\r\n");
    body.remove_prefix(std::min(line.size() + 1, body.size()));
  }
  if (is_plain) return "Content-Transfer-Encoding: 7bit\r\n\r\n" + lines;
  std::string out = "Content-Transfer-Encoding: base64\r\n\r\n";
  for (std::size_t at = 0; at < lines.size(); at += kBase64LineBytes) {
    out += to_base64(std::string_view(lines).substr(at, kBase64LineBytes)) + "\r\n";
  }
  return out;
}

std::string_view mail_domain(std::string_view address) { return address.substr(address.find('@') + 1); }

std::string relay_address(const MailRelay& relay) {
  const bool needs_brackets = relay.host.find(':') != std::string::npos && !relay.host.starts_with('[');
  return (needs_brackets ? "[" + relay.host + "]" : relay.host) + ":" + std::to_string(relay.port);
}

Result<void> set_mail_login(CURL* curl, const MailRelay& relay) {
  if (relay.user.empty()) return {};
  HF_TRY(std::string password, read_file(relay.password_file, 4096));
  // Editors add a line ending, and some add a byte order mark.
  password.erase(password.find_last_not_of("\r\n") + 1);
  curl_easy_setopt(curl, CURLOPT_USERNAME, relay.user.c_str());
  curl_easy_setopt(curl, CURLOPT_PASSWORD, password.c_str() + (password.starts_with("\xef\xbb\xbf") ? 3 : 0));
  wipe(password);
  return {};
}

void set_mail_transport(CURL* curl, const MailRelay& relay, std::string_view own_domain) {
  // The URL's path is the name in EHLO. By default, it would be this machine's name.
  const std::string url =
      (relay.has_implicit_tls ? "smtps://" : "smtp://") + relay_address(relay) + "/" + percent_encode(own_domain);
  curl_easy_setopt(curl, CURLOPT_URL, url.c_str());
  curl_easy_setopt(curl, CURLOPT_PROXY, "");
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT, static_cast<long>(relay.timeout.count()));
  if (!relay.ca_file.empty() || !is_loopback(relay.host)) {
    curl_easy_setopt(curl, CURLOPT_USE_SSL, static_cast<long>(CURLUSESSL_ALL));
  }
  if (!relay.ca_file.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, relay.ca_file.c_str());
    curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);
  }
}

std::size_t read_mail(char* out, std::size_t size, std::size_t count, void* unsent) {
  auto& rest = *static_cast<std::string_view*>(unsent);
  const std::size_t copied = rest.copy(out, size * count);
  rest.remove_prefix(copied);
  return copied;
}

int is_mail_cancelled(void* stop, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<std::stop_token*>(stop)->stop_requested() ? 1 : 0;
}

/// A relay's reply often quotes the recipient, so only its code is reported.
Result<void> delivery_result(CURLcode result, long reply, const std::string& relay) {
  if (result == CURLE_OK) return {};
  if (result == CURLE_PEER_FAILED_VERIFICATION || result == CURLE_SSL_CACERT_BADFILE) {
    return fail(
        Code::unavailable, "mail.tls", relay,
        "the mail relay's certificate is not trusted; check the host name, or give the authority that signed it");
  }
  if (result == CURLE_USE_SSL_FAILED || result == CURLE_SSL_CONNECT_ERROR) {
    return fail(Code::unavailable, "mail.tls", relay,
                "the mail relay did not start TLS, which is required; check its port, usually 587 or 465");
  }
  if (result == CURLE_LOGIN_DENIED || reply == 530) {  // RFC 4954 §6, RFC 3207 §4
    return fail(Code::unavailable, "mail.login", relay,
                "the mail relay requires a valid login or TLS; check the user name, the password and the CA file");
  }
  if (reply >= 400) {
    return fail(Code::unavailable, "mail.rejected", relay,
                fmt::format("the mail relay replied with code {}; check the addresses and the relay's log", reply));
  }
  return fail(
      Code::unavailable, "mail.connect", relay,
      fmt::format("the connection to the mail relay failed ({}); check its host and port", curl_easy_strerror(result)));
}

}  // namespace

bool is_mail_address(std::string_view text) {
  const std::size_t at = text.find('@');
  return at != std::string_view::npos && text.size() <= kMailAddressBytesMax && is_utf8(text) &&
         is_dot_atom(text.substr(0, at)) && is_dot_atom(mail_domain(text));
}

Result<std::string> format_mail(const Mail& mail) {
  if (mail.to.empty() || !is_mail_address(mail.from) || !std::ranges::all_of(mail.to, is_mail_address)) {
    return fail(Code::invalid, "mail.address", is_mail_address(mail.from) ? "recipient" : "sender",
                "this is not a mail address; write one address without a name, such as ada@example.org");
  }
  const Hash id = sha256(mail.id.empty() ? random_bytes(16) : mail.id);
  std::string out = fmt::format("Date: {:%a, %d %b %Y %H:%M:%S} +0000\r\n", fmt::gmtime(std::time_t{mail.date / 1000}));
  out += "From: " + mail.from + "\r\nTo: " + mail.to.front();
  for (std::size_t i = 1; i < mail.to.size(); ++i) out += ",\r\n " + mail.to[i];
  out += fmt::format("\r\nMessage-ID: <{}@{}>\r\n", to_hex(id.view().substr(0, 16)), mail_domain(mail.from));
  out += subject_header(mail.subject);
  out += "Auto-Submitted: auto-generated\r\n";  // It prevents automatic replies (RFC 3834 §2).
  out += "MIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\n";
  return out + encoded_body(mail.body);
}

Result<void> send_mail(const MailRelay& relay, const Mail& mail, std::stop_token stop) {
  HF_TRY(const std::string message, format_mail(mail));
  HF_CHECK(require_authority(relay.ca_file));
  std::string_view unsent = message;
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> recipients(nullptr, curl_slist_free_all);
  for (const std::string& address : mail.to) {
    recipients.reset(curl_slist_append(recipients.release(), address.c_str()));
    HF_ASSERT(recipients != nullptr);
  }
  // This also initialises libcurl, which is thread-safe since version 7.84.
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> handle(curl_easy_init(), curl_easy_cleanup);
  CURL* const curl = handle.get();
  HF_ASSERT(curl != nullptr);
  set_mail_transport(curl, relay, mail_domain(mail.from));
  HF_CHECK(set_mail_login(curl, relay));
  curl_easy_setopt(curl, CURLOPT_MAIL_FROM, mail.from.c_str());
  curl_easy_setopt(curl, CURLOPT_MAIL_RCPT, recipients.get());
  curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
  curl_easy_setopt(curl, CURLOPT_READFUNCTION, &read_mail);
  curl_easy_setopt(curl, CURLOPT_READDATA, &unsent);
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, &is_mail_cancelled);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &stop);
  // libcurl converts an international domain to ASCII only if the thread's locale is UTF-8.
  static const locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  const locale_t before = uselocale(utf8);
  const CURLcode result = curl_easy_perform(curl);
  uselocale(before);
  long reply = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &reply);
  return delivery_result(result, reply, relay_address(relay));
}

}  // namespace holdfast::fetch
