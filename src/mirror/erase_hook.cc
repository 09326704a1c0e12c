#include "mirror/erase_hook.h"

#include <fmt/format.h>

#include "base/file.h"
#include "base/json.h"
#include "base/plain.h"
#include "fetch/http_client.h"

namespace holdfast::mirror {
namespace {

/// The connection's advice is for reading.
Result<void> as_hook_result(Result<std::vector<importer::postgres::Row>> done) {
  if (done) return {};
  Error error = std::move(done).error();
  if (error.slug == "cli.postgres.denied")
    error.what = error.what.substr(0, error.what.rfind(';')) + "; grant the role what 'erase' needs";
  if (error.what.find("SQLSTATE 23503") != std::string::npos)
    error.what =
        "a foreign key still references one of the rows; delete or clear the referencing rows first in 'erase'";
  return tl::unexpected<Error>(std::move(error));
}

Result<void> run_statements(Connection& database, const EraseHook& hook, const std::string& id) {
  HF_CHECK(database.run_script("BEGIN READ WRITE; SET LOCAL statement_timeout = '5min'"));
  for (const std::string& statement : hook.statements) {
    Result<void> done = as_hook_result(database.query(statement, {id}));
    if (done) continue;
    HF_CHECK(database.run_script("ROLLBACK"));
    return done;
  }
  return as_hook_result(database.run_script("COMMIT"));
}

Result<void> call_endpoint(fetch::HttpClient& http, const EraseHook& hook, const std::string& id) {
  fetch::Request request{hook.method, hook.url, {{"Content-Type", "application/json"}}, R"({"id":)"};
  append_json_string(request.body, id);
  request.body += '}';
  if (const std::size_t at = request.url.find("{id}"); at != std::string::npos) {
    // A server would resolve these as steps of the path, however they are encoded (RFC 3986, 6.2.2).
    if (id == "." || id == "..")
      return fail(Code::invalid, "mirror.erase", "", "this id cannot be part of a URL; erase the person by hand");
    request.url.replace(at, 4, percent_encode(id));
  }
  if (!hook.token_file.empty()) {
    HF_TRY(const std::string token, read_file(hook.token_file, 16'384));
    request.headers.emplace_back("Authorization",
                                 "Bearer " + to_plain(token.substr(0, token.find_last_not_of(" \r\n") + 1)));
  }
  const auto response = http.send(request);
  if (response && response->ok()) return {};
  return fail(Code::unavailable, "mirror.erase", "",
              response ? fmt::format("the app's endpoint returned HTTP {}", response->status)
                       : fmt::format("the app's endpoint cannot be reached ({})", response.error().slug));
}

}  // namespace

Result<void> check_hook(Connection& source, const EraseHook& hook) {
  if (!hook.token_file.empty()) HF_CHECK(read_file(hook.token_file, 16'384));
  for (const std::string& statement : hook.statements) {
    if (::strncasecmp(statement.c_str(), "call ", 5) == 0) continue;  // A procedure has no plan.
    HF_CHECK(as_hook_result(source.query("PREPARE erase AS " + statement)));
    const Result<void> planned = as_hook_result(source.run_script("EXPLAIN EXECUTE erase(NULL)"));
    HF_CHECK(source.run_script("DEALLOCATE erase"));
    HF_CHECK(planned);
  }
  return {};
}

std::vector<Result<void>> run_hook(const Mapping& mapping, const EraseHook& hook, const std::vector<std::string>& ids) {
  std::vector<Result<void>> out(ids.size());
  if (!hook.url.empty()) {
    fetch::HttpClient http;
    for (std::size_t i = 0; i < ids.size(); ++i) out[i] = call_endpoint(http, hook, ids[i]);
  } else if (!hook.statements.empty()) {
    auto database = connect_to_source(mapping);
    for (std::size_t i = 0; i < ids.size(); ++i)
      out[i] = database ? run_statements(*database, hook, ids[i]) : tl::unexpected<Error>(database.error());
  }
  return out;
}

}  // namespace holdfast::mirror
