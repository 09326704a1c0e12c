// Confined workloads. Their releases are shown, released and withdrawn under /v1/modules.
#include "trustee/workloads/workloads.h"

#include <boost/json.hpp>

#include "protocol/message.h"
#include "server/http/fields.h"
#include "server/http/query.h"
#include "server/routes/guards.h"
#include "server/routes/receipt.h"
#include "server/routes/routes.h"
#include "trustee/jobs/modules.h"
#include "trustee/workloads/snapshots.h"

namespace holdfast::server {
namespace {

/// Manifests of 4 MiB, or output of 1 MiB, as a JSON string.
constexpr std::size_t kWorkloadBodyBytesMax = 9U << 20;

Result<trustee::Workloads::InstanceId> instance_of(const Exchange& exchange) {
  const auto index = parse_number(exchange.parameter(1));
  if (!index) return fail(Code::invalid, "request.index", "instance", "expected the number of an instance");
  return trustee::Workloads::InstanceId{exchange.parameter(0), *index};
}

Task<std::string> json_body(Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  co_return co_await exchange.body();
}

Result<void> respond(Exchange& exchange, unsigned status, Result<std::string> body) {
  HF_CHECK(body);
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(status, kJson, *std::move(body));
  return {};
}

Result<void> respond_with_receipt(Exchange& exchange, unsigned status, const Result<std::uint64_t>& index) {
  HF_CHECK(index);
  exchange.set_field("Holdfast-Receipt", std::to_string(*index));
  return respond(exchange, status, protocol::encode(protocol::Logged{*index}) + "\n");
}

Task<void> list_workloads(Service& service, Exchange& exchange) {
  co_return respond(exchange, 200, service.trustee.workloads().list(exchange.caller()));
}

Task<void> submit_workload(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(std::string body, co_await exchange.body(kWorkloadBodyBytesMax));
  HF_CO_TRY(const auto submitted,
            co_await service.trustee.modules().submit_workload(exchange.caller(), std::move(body)));
  boost::json::object out;
  out["receipt"] = submitted.receipt;
  if (!submitted.warnings.empty()) out["warnings"] = boost::json::value_from(submitted.warnings);
  exchange.set_field("Holdfast-Receipt", std::to_string(submitted.receipt));
  co_return respond(exchange, 201, boost::json::serialize(out) + "\n");
}

Task<void> show_activity(Service& service, Exchange& exchange) {
  co_return respond(exchange, 200, service.trustee.workloads().activity(exchange.caller(), exchange.parameter(0)));
}

Task<void> record_log_read(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string body, co_await json_body(exchange));
  const auto index =
      co_await service.trustee.workloads().record_log_read(exchange.caller(), exchange.parameter(0), std::move(body));
  co_return respond_with_receipt(exchange, 201, index);
}

Task<void> show_rollout(Service& service, Exchange& exchange) {
  auto status = co_await service.trustee.workloads().rollout(exchange.caller(), exchange.parameter(0));
  co_return respond(exchange, 200, std::move(status));
}

Task<void> record_workload_access(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string body, co_await json_body(exchange));
  const auto index =
      co_await service.trustee.workloads().record_access(exchange.caller(), exchange.parameter(0), std::move(body));
  co_return respond_with_receipt(exchange, 201, index);
}

Task<void> show_manifests(Service& service, Exchange& exchange) {
  static constexpr std::string_view kKnown[] = {"proposed"};
  HF_CO_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  const bool is_proposed = query.text("proposed") == "true";
  auto document = co_await service.trustee.workloads().manifests(exchange.caller(), exchange.parameter(0),
                                                                 exchange.parameter(1), is_proposed);
  co_return respond(exchange, 200, std::move(document));
}

Task<void> read_output(Service& service, Exchange& exchange) {
  trustee::Workloads& workloads = service.trustee.workloads();
  HF_CO_TRY(const auto ticket, ticket_of(exchange));
  HF_CO_TRY(std::string body, co_await json_body(exchange));
  HF_CO_TRY(auto output,
            co_await workloads.read_output(exchange.caller(), exchange.parameter(0), ticket, std::move(body)));
  set_receipt_fields(exchange, output);
  exchange.watch([&workloads, caller = exchange.caller(), name = exchange.parameter(0), ticket] {
    return workloads.may_read_output(caller, name, ticket);
  });
  co_return respond(exchange, 200, std::move(output.payload));
}

Task<void> show_comparison(Service& service, Exchange& exchange) {
  auto compared =
      co_await service.trustee.workloads().comparison(exchange.caller(), exchange.parameter(0), exchange.parameter(1));
  co_return respond(exchange, 200, std::move(compared));
}

Task<void> read_code(Service& service, Exchange& exchange) {
  HF_CO_TRY(const auto ticket, ticket_of(exchange));
  HF_CO_TRY(std::string body, co_await json_body(exchange));
  HF_CO_TRY(auto read, co_await service.trustee.workloads().read_code(exchange.caller(), exchange.parameter(0),
                                                                      exchange.parameter(1), ticket, std::move(body)));
  exchange.set_field("Holdfast-Receipt", std::to_string(read.receipt));
  co_return respond(exchange, 200, std::move(read.payload));
}

Task<void> skip_rehearsal(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string body, co_await json_body(exchange));
  const auto index =
      co_await service.trustee.workloads().skip_rehearsal(exchange.caller(), exchange.parameter(0), std::move(body));
  co_return respond_with_receipt(exchange, 201, index);
}

Task<void> deliver_output(Service& service, Exchange& exchange) {
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(const std::string body, co_await exchange.body(kWorkloadBodyBytesMax));
  HF_CO_CHECK(service.trustee.workloads().deliver_output(exchange.caller(), exchange.parameter(0),
                                                         exchange.parameter(1), body));
  co_return respond(exchange, 200, "{}\n");
}

Task<void> record_check(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string body, co_await json_body(exchange));
  const auto index =
      co_await service.trustee.workloads().record_check(exchange.caller(), exchange.parameter(0), std::move(body));
  co_return respond_with_receipt(exchange, 201, index);
}

Task<void> record_staff_sign_in(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string body, co_await json_body(exchange));
  const auto index =
      co_await service.trustee.workloads().sign_in(exchange.caller(), exchange.parameter(0), std::move(body));
  co_return respond_with_receipt(exchange, 201, index);
}

Task<void> start_instance(Service& service, Exchange& exchange) {
  HF_CO_TRY(std::string body, co_await json_body(exchange));
  const auto index =
      co_await service.trustee.workloads().start(exchange.caller(), exchange.parameter(0), std::move(body));
  co_return respond_with_receipt(exchange, 201, index);
}

Task<void> stop_instance(Service& service, Exchange& exchange) {
  HF_CO_TRY(auto id, instance_of(exchange));
  const auto index = co_await service.trustee.workloads().stop(exchange.caller(), std::move(id));
  co_return respond_with_receipt(exchange, 200, index);
}

Task<void> show_policy(Service& service, Exchange& exchange) {
  HF_CO_TRY(const auto id, instance_of(exchange));
  HF_CO_TRY(const std::string body, co_await json_body(exchange));
  HF_CO_TRY(const auto state, protocol::decode<protocol::InstanceState>(body));
  auto policy = co_await service.trustee.workloads().policy(exchange.caller(), id, state);
  if (policy)
    service.metrics.certificates.note_https(id.workload, state.machine, state.certificates, SystemClock().now());
  co_return respond(exchange, 200, std::move(policy));
}

template <bool kConnects>
Task<void> reserve_bytes(Service& service, Exchange& exchange) {
  HF_CO_TRY(auto id, instance_of(exchange));
  HF_CO_TRY(std::string body, co_await json_body(exchange));
  auto granted =
      co_await service.trustee.workloads().reserve(exchange.caller(), std::move(id), kConnects, std::move(body));
  co_return respond(exchange, 201, std::move(granted));
}

Task<void> take_report(Service& service, Exchange& exchange) {
  HF_CO_TRY(auto id, instance_of(exchange));
  HF_CO_TRY(std::string body, co_await json_body(exchange));
  HF_CO_CHECK(co_await service.trustee.workloads().report(exchange.caller(), std::move(id), std::move(body)));
  co_return respond(exchange, 201, "{}\n");
}

Result<std::uint64_t> required_number(const std::optional<std::string>& text, const char* name) {
  if (const auto number = parse_number(text.value_or(""))) return *number;
  return fail(Code::invalid, "request.index", name, "expected a number");
}

trustee::Snapshots& snapshots_of(Service& service) { return service.trustee.workloads().snapshots(); }

Task<void> list_snapshots(Service& service, Exchange& exchange) {
  auto listed = co_await snapshots_of(service).list(exchange.caller(), exchange.parameter(0));
  co_return respond(exchange, 200, std::move(listed));
}

Task<void> ask_for_snapshot(Service& service, Exchange& exchange) {
  using enum trustee::Snapshots::Wish;
  static constexpr std::string_view kKnown[] = {"check"};
  HF_CO_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  const auto check = query.text("check");
  if (check && check != "pieces" && check != "restore")
    co_return fail(Code::invalid, "request.query", "check", "expected pieces or restore");
  HF_CO_CHECK(snapshots_of(service).ask(exchange.caller(), exchange.parameter(0),
                                        !check              ? snapshot
                                        : check == "pieces" ? checked_snapshot
                                                            : test));
  co_return respond(exchange, 202, "{}\n");
}

Task<void> read_snapshot(Service& service, Exchange& exchange) {
  static constexpr std::string_view kKnown[] = {"part", "from", "to"};
  HF_CO_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  HF_CO_TRY(const std::uint64_t snapshot, required_number(exchange.parameter(1), "snapshot"));
  HF_CO_TRY(const std::uint64_t from, required_number(query.text("from"), "from"));
  HF_CO_TRY(const std::uint64_t to, required_number(query.text("to").value_or("0"), "to"));
  const std::string part = query.text("part").value_or("");
  HF_CO_TRY(auto page,
            co_await snapshots_of(service).read(exchange.caller(), exchange.parameter(0), snapshot, part, from, to));
  exchange.set_field("Cache-Control", "no-store");
  exchange.set_field("Holdfast-Next", std::to_string(page.next));
  exchange.answer(200, "application/octet-stream", std::move(page.bytes));
  co_return Result<void>();
}

Task<void> add_snapshot_pieces(Service& service, Exchange& exchange) {
  static constexpr std::string_view kKnown[] = {"batch", "part", "reuse", "stage"};
  HF_CO_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  HF_CO_TRY(auto id, instance_of(exchange));
  HF_CO_CHECK(exchange.require_media("application/octet-stream"));
  trustee::Snapshots::Batch batch{
      0, query.text("part").value_or(""), query.text("reuse") == "true", {}, query.text("stage") == "true"};
  HF_CO_TRY(batch.number, required_number(query.text("batch"), "batch"));
  HF_CO_TRY(batch.pieces, co_await exchange.body(kWorkloadBodyBytesMax));
  auto needed = co_await snapshots_of(service).add(exchange.caller(), std::move(id), std::move(batch));
  co_return respond(exchange, 200, std::move(needed));
}

Task<void> report_snapshot(Service& service, Exchange& exchange) {
  HF_CO_TRY(auto id, instance_of(exchange));
  HF_CO_TRY(std::string body, co_await json_body(exchange));
  const auto index = co_await snapshots_of(service).report(exchange.caller(), std::move(id), std::move(body));
  co_return respond_with_receipt(exchange, 201, index);
}

Task<void> relay_deletion(Service& service, Exchange& exchange) {
  HF_CO_CHECK(idempotency_key(exchange));
  HF_CO_TRY(const std::uint64_t snapshot, required_number(exchange.parameter(1), "snapshot"));
  HF_CO_TRY(const std::string body, co_await json_body(exchange));
  co_return respond(exchange, 200, snapshots_of(service).relay_deletion(exchange.caller(), snapshot, body));
}

}  // namespace

std::vector<Operation> workload_routes() {
  const auto route = [](Route path, Handler handler, Discloses discloses = Discloses::nothing()) {
    return Operation{path, discloses, Audience::certificate, handler};
  };
  return {
      route({"GET", "/v1/workloads"}, list_workloads),
      route({"POST", "/v1/workloads"}, submit_workload),
      route({"GET", "/v1/workloads/{workload}/activity"}, show_activity, Discloses::by(Via::workload_audit)),
      route({"POST", "/v1/workloads/{workload}/log-reads"}, record_log_read),
      // A stored response would be replayed without a log entry, so this route ignores an idempotency key.
      with_guards(Guards::none, route({"POST", "/v1/workloads/{workload}/output"}, read_output,
                                      Discloses::by(Via::workload_logs, Via::workload_host))),
      route({"PUT", "/v1/workloads/{workload}/output/{read}"}, deliver_output),
      route({"GET", "/v1/workloads/{workload}/rollout"}, show_rollout, Discloses::by(Via::workload_status)),
      route({"GET", "/v1/workloads/{workload}/manifests/{hash}", false, true}, show_manifests),
      route({"GET", "/v1/workloads/{workload}/comparisons/{hash}"}, show_comparison),
      with_guards(Guards::none, route({"POST", "/v1/workloads/{workload}/comparisons/{hash}/reads"}, read_code)),
      route({"POST", "/v1/workloads/{workload}/unrehearsed"}, skip_rehearsal),
      route({"POST", "/v1/workloads/{workload}/accesses"}, record_workload_access),
      route({"POST", "/v1/workloads/{workload}/checks"}, record_check),
      route({"POST", "/v1/workloads/{workload}/sign-ins"}, record_staff_sign_in),
      route({"POST", "/v1/workloads/{workload}/instances"}, start_instance),
      // It changes nothing that is stored, and a stored response would be an outdated policy.
      with_guards(Guards::none, route({"POST", "/v1/workloads/{workload}/instances/{instance}/policy"}, show_policy)),
      route({"DELETE", "/v1/workloads/{workload}/instances/{instance}"}, stop_instance),
      route({"POST", "/v1/workloads/{workload}/instances/{instance}/connections"}, reserve_bytes<true>),
      route({"POST", "/v1/workloads/{workload}/instances/{instance}/reservations"}, reserve_bytes<false>),
      route({"POST", "/v1/workloads/{workload}/instances/{instance}/reports"}, take_report),
      route({"POST", "/v1/workloads/{workload}/instances/{instance}/pieces", false, true}, add_snapshot_pieces),
      route({"POST", "/v1/workloads/{workload}/instances/{instance}/snapshots"}, report_snapshot),
      route({"GET", "/v1/workloads/{workload}/snapshots"}, list_snapshots, Discloses::by(Via::workload_host)),
      route({"POST", "/v1/workloads/{workload}/snapshots", false, true}, ask_for_snapshot),
      route({"GET", "/v1/workloads/{workload}/snapshots/{snapshot}", false, true}, read_snapshot,
            Discloses::by(Via::workload_host)),
      // It can be repeated, and a stopped server could not store a response.
      with_guards(Guards::own_idempotency,
                  route({"POST", "/v1/workloads/{workload}/snapshots/{snapshot}/deletion"}, relay_deletion)),
  };
}

}  // namespace holdfast::server
