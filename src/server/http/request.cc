#include "server/http/request.h"

#include <algorithm>
#include <boost/beast/core/string.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/field.hpp>
#include <cctype>

#include "server/http/fields.h"

namespace holdfast::server {

namespace http = boost::beast::http;

namespace {

constexpr http::field kOnce[] = {
    http::field::authorization, http::field::content_length,   http::field::transfer_encoding,
    http::field::content_type,  http::field::content_encoding, http::field::expect,
    http::field::if_none_match,
};

std::unexpected<Error> malformed(std::string where, std::string what) {
  return fail(Code::invalid, "request.malformed", std::move(where), std::move(what));
}

Error other_version() { return {Code::invalid, "request.version", "", "only HTTP/1.1 and HTTP/1.0 are supported"}; }

/// Is the request line sound but for its version? The parser says of the line's end too that its version is bad.
bool names_other_version(std::string_view header) {
  std::string_view line = header.substr(0, header.find('\n'));
  if (line.ends_with('\r')) line.remove_suffix(1);
  constexpr std::string_view kName = " HTTP/";
  const std::size_t at = line.rfind(kName);
  if (at == std::string_view::npos) return false;
  const std::string_view version = line.substr(at + kName.size());
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  return version.size() == 3 && is_digit(version[0]) && version[1] == '.' && is_digit(version[2]) && version != "1.1" &&
         version != "1.0";
}

/// The characters of RFC 3986's host and port; whoever routes by another reading of it is told apart here. May be empty
/// (RFC 9112 §3.2).
bool is_host(std::string_view value) {
  return std::ranges::all_of(value, [](unsigned char c) {
    return std::isalnum(c) ||
           std::string_view("-._~%!$&'()*+,;=:[]").find(static_cast<char>(c)) != std::string_view::npos;
  });
}

}  // namespace

Result<void> check_lines(std::string_view taken) {
  const bool folded = taken.find("\n ") != std::string_view::npos || taken.find("\n\t") != std::string_view::npos;
  if (folded) return malformed("", "a header field must be on one line; folded lines are not supported");
  return {};
}

Result<void> check_header(const http::request_header<>& header) {
  if (header.version() != 11 && !is_old(header)) return std::unexpected<Error>(other_version());
  const std::size_t hosts = header.count(http::field::host);
  if (hosts != 1 && !(hosts == 0 && is_old(header))) {  // RFC 9112 §3.2: HTTP/1.0 knew none
    return malformed("Host", "a request must have exactly one Host field");
  }
  const auto host = header[http::field::host];
  if (!is_host({host.data(), host.size()}))
    return malformed("Host", "expected a host name or address, with an optional port");
  for (const http::field name : kOnce) {
    if (header.count(name) > 1) return malformed(http::to_string(name), "this field may appear only once");
  }
  if (header.count("Idempotency-Key") > 1) return malformed("Idempotency-Key", "this field may appear only once");
  const bool chunked = header.count(http::field::transfer_encoding) > 0;
  if (chunked && is_old(header)) {  // RFC 9112 §6.1: somebody on the way did not understand it
    return malformed("Transfer-Encoding", "HTTP/1.0 does not support chunked bodies; send a Content-Length");
  }
  if (chunked && header.count(http::field::content_length) > 0) {
    return malformed("Content-Length", "a request cannot have both Content-Length and Transfer-Encoding");
  }
  if (chunked && !boost::beast::iequals(header[http::field::transfer_encoding], "chunked")) {
    return malformed("Transfer-Encoding", "only chunked is supported");
  }
  if (const auto length = header.find(http::field::content_length); length != header.end()) {
    if (!parse_number({length->value().data(), length->value().size()})) {
      return malformed("Content-Length", "expected a whole number");
    }
  }
  if (const auto expect = header.find(http::field::expect); expect != header.end() && !is_old(header)) {
    if (!boost::beast::iequals(expect->value(), "100-continue")) {
      return fail(Code::invalid, "request.expect", "Expect", "only 100-continue is supported");
    }
  }
  return {};
}

bool is_old(const http::request_header<>& header) { return header.version() == 10; }

bool expects_continue(const http::request_header<>& header) {
  return header.count(http::field::expect) > 0 && !is_old(header);  // RFC 9110 §10.1.1
}

std::string_view path_of(std::string_view target) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (!boost::beast::iequals(target.substr(0, scheme.size()), scheme)) continue;
    const std::string_view rest = target.substr(scheme.size());
    const std::string_view host = rest.substr(0, rest.find_first_of("/?#"));
    if (host.empty() || !is_host(host)) return target;
    return host.size() == rest.size() ? "/" : rest.substr(host.size());
  }
  return target;
}

bool is_cut_last_chunk(std::string_view begin) {
  constexpr std::string_view kLast = "0\r\n\r\n";
  return begin.size() < kLast.size() && begin.starts_with('0');
}

Error parse_error(const boost::system::error_code& error, std::string_view header) {
  if (error == http::error::header_limit || error == http::error::buffer_overflow) {
    return {Code::invalid, "request.header.large", "",
            "the request's header is larger than this server accepts; send fewer or shorter fields"};
  }
  if (error == http::error::bad_version && names_other_version(header)) return other_version();
  return {Code::invalid, "request.malformed", "", "this is not an HTTP/1.1 request (" + error.message() + ")"};
}

}  // namespace holdfast::server
