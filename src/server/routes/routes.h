#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "workdir/config/config.h"
#include "server/access_log.h"
#include "server/console/console_access.h"
#include "server/http/exchange.h"
#include "server/metrics.h"
#include "server/routes/discloses.h"
#include "server/routes/rate_limiter.h"

namespace holdfast::server {

class UploadShelf;

/// What the handlers work with; outlives every request.
struct Service {
  const Config& config;
  trustee::Trustee& trustee;
  Metrics& metrics;
  const AccessLog& log;
  ConsoleAccess* console;  ///< null: nobody can sign in here
  const std::atomic<bool>& stopping;
  RateLimiter subject_rates{};
  std::shared_ptr<UploadShelf> uploads{};
};

/// Who may ask.
enum class Audience : std::uint8_t {
  anyone_plain,  ///< anyone, also over plain HTTP: what is signed anyway
  anyone,        ///< anyone, over TLS; at the console's address whoever is signed in
  certificate,   ///< whoever has a certificate that names a party or a subject, or a session of the console
  console,       ///< anyone, at the console's address alone
  link,          ///< whoever has the token in the path, at the main address and at the console's
};

using Handler = Task<void> (*)(Service&, Exchange&);

/// Who applies preconditions and Idempotency-Key to a request that is not a GET. By default call_guarded does, so a new
/// route cannot ignore them.
enum class Guards : std::uint8_t {
  central,
  own_idempotency,  ///< the handler honours the key
  own,              ///< the handler evaluates preconditions and honours the key
  none,             ///< the request changes nothing, and its response must not be stored
};

/// A route with what answers it.
struct Operation {
  Route route;
  Discloses discloses;
  Audience audience = Audience::certificate;
  Handler handler = nullptr;
  bool lasts = false;         ///< a stream, which has nothing for a HEAD
  bool on_followers = false;  ///< a follower answers it itself, if all goes well
  Guards guards = Guards::central;
};
inline Operation with_guards(Guards guards, Operation operation) {
  operation.guards = guards;
  return operation;
}

/// Are the subjects' ids as people wrote them (Holdfast-Subject-Ids: as-written)? Programs' ids are taken to the byte.
/// invalid "request.ids".
Result<bool> ids_as_written(const Exchange& exchange);
/// The subject that `id`, of this request's path or body, names. Errors: as ids_as_written; those of find_spelling.
Task<std::string> subject_of(const Service& service, const Exchange& exchange, const std::string& id);

/// The ticket that a request names, by which a flow gives. invalid "request.index".
Result<std::optional<std::uint64_t>> ticket_of(const Exchange& exchange);

/// The session of the console that a request bears; one whose party or key the agreement in force has no more is ended.
/// A cookie alone is not enough: browsers send it along with what other sites ask, but not the header
/// 'Holdfast-Console: 1'.
std::optional<Grant> session_of(Service& service, const Exchange::Fields& fields);

/// After the stop of a handover, only what the successor needs is served. unavailable "handover.moved".
Result<void> check_handover(Service& service, const Route& route, Door door);

/// One file a group.
std::vector<Operation> flow_routes();
std::vector<Operation> collection_routes();
std::vector<Operation> download_routes();
std::vector<Operation> upload_routes();
std::vector<Operation> archive_routes();
std::vector<Operation> following_routes();
std::vector<Operation> subject_routes();
std::vector<Operation> governing_routes();
std::vector<Operation> custody_routes();
std::vector<Operation> proposal_routes();
std::vector<Operation> enrolment_routes();
std::vector<Operation> module_routes();
std::vector<Operation> module_log_routes();
std::vector<Operation> workload_routes();
std::vector<Operation> release_routes();
std::vector<Operation> job_routes();
std::vector<Operation> evidence_routes();
std::vector<Operation> order_routes();
std::vector<Operation> ticket_routes();
std::vector<Operation> notice_routes();
std::vector<Operation> health_routes();
std::vector<Operation> console_routes();
std::vector<Operation> sign_in_routes();

/// docs/openapi.yaml, embedded by the build.
std::string_view openapi_document();

inline constexpr std::string_view kJson = "application/json";
inline constexpr std::string_view kMergePatch = "application/merge-patch+json";  ///< RFC 7396
inline constexpr std::string_view kNdjson = "application/x-ndjson";
inline constexpr std::string_view kCsv = "text/csv";
inline constexpr std::string_view kText = "text/plain; charset=utf-8";

}  // namespace holdfast::server
