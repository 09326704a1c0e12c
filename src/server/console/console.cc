#include "server/console/console.h"

#include <algorithm>
#include <array>
#include <boost/beast/http/field.hpp>
#include <map>

#include "server/console/console_changes.h"
#include "server/http/coding.h"
#include "server/http/problem.h"
#include "server/routes/log_size.h"
#include "server/routes/routes.h"

namespace holdfast::server {
namespace {

namespace http = boost::beast::http;

/// Nothing from anywhere else, no code in the page itself, and no text that becomes markup. The one trusted type is for
/// the page's worker, which checks the evidence.
constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; media-src 'self'; connect-src 'self'; "
    "worker-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types holdfast-worker";

std::string_view type_of(std::string_view name) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 4> kTypes{{
      {".html", "text/html; charset=utf-8"},
      {".js", "text/javascript; charset=utf-8"},
      {".css", "text/css; charset=utf-8"},
      {".svg", "image/svg+xml"},
  }};
  const auto found = std::ranges::find_if(kTypes, [&](const auto& type) { return name.ends_with(type.first); });
  return found == kTypes.end() ? "application/octet-stream" : found->second;
}

/// A file in every coding that a browser may take, each made once.
using Coded = std::array<Bytes, 3>;

const std::map<std::string_view, Coded>& coded_files() {
  static const std::map<std::string_view, Coded> files = [] {
    std::map<std::string_view, Coded> out;
    for (const ConsoleFile& file : console_files()) {
      for (const Coding coding : {Coding::none, Coding::gzip, Coding::zstd})
        out[file.name][static_cast<std::size_t>(coding)] = encode(Bytes(file.text), coding);
    }
    return out;
  }();
  return files;
}

Result<void> give(std::string_view name, std::string_view kept, Exchange& exchange) {
  const auto found = coded_files().find(name);
  if (found == coded_files().end()) return no_path();
  const Coding coding = accepted_coding(exchange.field(http::field::accept_encoding));
  if (coding != Coding::none) exchange.set_field("Content-Encoding", to_string(coding));
  exchange.set_field("Vary", "Accept, Accept-Encoding");
  exchange.set_field("Cache-Control", kept);
  exchange.set_field("Content-Security-Policy", kPolicy);
  exchange.set_field("Cross-Origin-Resource-Policy", "same-origin");
  exchange.set_field("Referrer-Policy", "no-referrer");
  exchange.set_field("X-Content-Type-Options", "nosniff");
  exchange.answer(200, type_of(found->first), found->second[static_cast<std::size_t>(coding)]);
  return {};
}

/// For browsers, which ask for HTML by name. To a program there is nothing here, as ever.
Task<void> page(Service& /*service*/, Exchange& exchange) {
  if (!accepts(exchange.field(http::field::accept), "text/html")) co_return no_path();
  co_return give(console_files().front().name, "no-cache", exchange);
}

/// The page names its files relative to itself, so it cannot be given out one folder deeper.
Task<void> to_page(Service& /*service*/, Exchange& exchange) {
  if (!accepts(exchange.field(http::field::accept), "text/html")) co_return no_path();
  exchange.set_field("Location", "../");
  exchange.answer(302, "text/plain", "");
  co_return Result<void>{};
}

Task<void> asset(Service& /*service*/, Exchange& exchange) {
  if (exchange.parameter(0) == console_files().front().name) co_return no_path();  // it belongs to "/"
  co_return give(exchange.parameter(0), "public, max-age=31536000, immutable", exchange);
}

}  // namespace

std::vector<Operation> console_routes() {
  return {
      // The page ignores a query, which mail programs add to links.
      {{"GET", "/", false, true}, Discloses::nothing(), Audience::anyone_plain, page},
      {{"GET", "/log"},
       Discloses::nothing(),
       Audience::anyone_plain,
       page},  // the evidence's address, as the server prints it
      {{"GET", "/log/"}, Discloses::nothing(), Audience::anyone_plain, to_page},
      {{"GET", "/console/{file}"}, Discloses::nothing(), Audience::anyone_plain, asset},
      {{"GET", "/console-api/changes/{before}/{after}"}, Discloses::nothing(), Audience::anyone_plain, show_changes},
      {{"GET", "/console-api/analysis/{document}"}, Discloses::nothing(), Audience::anyone_plain, show_analysis},
      {{"GET", "/console-api/log-size"}, Discloses::nothing(), Audience::anyone_plain, follow_log_size, true},
  };
}

}  // namespace holdfast::server
