#include "server/metrics.h"

#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <boost/json.hpp>
#include <sstream>

#include "trustee/trustee.h"

namespace holdfast::server {
namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

constexpr std::array<unsigned, 23> kKnown = {200, 201, 202, 204, 304, 400, 401, 403, 404, 405, 408, 409,
                                             412, 413, 415, 417, 429, 431, 500, 501, 503, 505, 0};

MetricFamily family(std::string name, std::string help, MetricType type) {
  MetricFamily out;
  out.name = std::move(name);
  out.help = std::move(help);
  out.type = type;
  return out;
}

void add(MetricFamily& to, double value, std::vector<ClientMetric::Label> labels = {}) {
  ClientMetric metric;
  metric.label = std::move(labels);
  if (to.type == MetricType::Counter) {
    metric.counter.value = value;
  } else {
    metric.gauge.value = value;
  }
  to.metric.push_back(std::move(metric));
}

MetricFamily renewals_family(const std::vector<findings::Expiry>& due) {
  using findings::Expiry;
  MetricFamily out = family("holdfast_certificates_due", "Certificates that a person must renew.", MetricType::Gauge);
  for (std::size_t i = 0; i < Expiry::kWords.size(); ++i) {
    const auto count = std::ranges::count(due, static_cast<Expiry::What>(i), &Expiry::what);
    add(out, static_cast<double>(count), {{"what", std::string(Expiry::kWords[i])}});
  }
  return out;
}

MetricFamily single(std::string name, std::string help, MetricType type, double value) {
  MetricFamily out = family(std::move(name), std::move(help), type);
  add(out, value);
  return out;
}

void add_servers(std::vector<MetricFamily>& out, const trustee::Trustee& trustee) {
  std::array families{
      family("holdfast_server", "1 for each server of this store, with its state.", MetricType::Gauge),
      family("holdfast_follower_entries_behind", "Entries that a linked follower has not seen yet.", MetricType::Gauge),
      family("holdfast_follower_entries_total", "Entries that a follower has submitted.", MetricType::Counter)};
  for (const boost::json::value& server : trustee.servers()) {
    const auto text = [&server](std::string_view member) { return std::string(server.at(member).as_string()); };
    add(families[0], 1, {{"server", text("id")}, {"state", text("state")}, {"version", text("version")}});
    if (!server.as_object().contains("entries-behind")) continue;
    add(families[1], server.at("entries-behind").to_number<double>(), {{"server", text("id")}});
    add(families[2], server.at("entries-handed-in").to_number<double>(), {{"server", text("id")}});
  }
  for (MetricFamily& each : families) {
    if (!each.metric.empty()) out.push_back(std::move(each));
  }
}

void add_trustee(std::vector<MetricFamily>& out, trustee::Trustee& trustee) {
  out.push_back(single("holdfast_log_entries", "Durable entries of the evidence.", MetricType::Gauge,
                       static_cast<double>(trustee.log().size())));
  out.push_back(single("holdfast_agreement_adopted", "1 when an agreement is in force.", MetricType::Gauge,
                       trustee.has_agreement() ? 1 : 0));
  MetricFamily amount = family("holdfast_limit_amount", "What a limit of the agreement allows.", MetricType::Gauge);
  MetricFamily left = family("holdfast_limit_left", "Remaining amount of a limit.", MetricType::Gauge);
  for (const auto& budget : trustee.budgets()) {
    add(amount, static_cast<double>(budget.amount), {{"limit", budget.limit}});
    add(left, static_cast<double>(budget.amount - std::min(budget.spent, budget.amount)), {{"limit", budget.limit}});
  }
  if (!amount.metric.empty()) out.push_back(std::move(amount)), out.push_back(std::move(left));
  MetricFamily ends =
      family("holdfast_ends_timestamp_seconds",
             "When releases stop, according to the last days of the agreement and its flows.", MetricType::Gauge);
  for (const auto& ending : trustee.endings()) {
    add(ends, static_cast<double>(ending.at) / 1000, {{"what", std::string(ending.what)}, {"name", ending.name}});
  }
  if (!ends.metric.empty()) out.push_back(std::move(ends));
  MetricFamily cosigned = family("holdfast_witness_entries",
                                 "Entries in the newest checkpoint that a witness has cosigned.", MetricType::Gauge);
  MetricFamily behind =
      family("holdfast_witness_behind_seconds", "How long a checkpoint has been waiting for a witness's cosignature.",
             MetricType::Gauge);
  const UnixMillis now = SystemClock().now();
  for (const auto& witness : trustee.witnesses()) {
    add(cosigned, static_cast<double>(witness.size), {{"witness", witness.name}});
    add(behind, witness.behind ? static_cast<double>(std::max<UnixMillis>(0, now - *witness.behind)) / 1000 : 0,
        {{"witness", witness.name}});
  }
  if (!cosigned.metric.empty()) out.push_back(std::move(cosigned)), out.push_back(std::move(behind));
  MetricFamily engine = family("holdfast_statistic", "Internal statistics of the server, by name.", MetricType::Gauge);
  for (auto& [name, value] : trustee.statistics()) add(engine, static_cast<double>(value), {{"name", name}});
  if (!engine.metric.empty()) out.push_back(std::move(engine));
}

}  // namespace

Metrics::Metrics(std::span<const Route> routes)
    : routes_(routes.begin(), routes.end()),
      requests_(std::make_unique<std::atomic<std::uint64_t>[]>((routes.size() + 1) * kStatuses)),
      registry_(std::make_unique<prometheus::Registry>()),
      flows_(&prometheus::BuildHistogram()
                  .Name("holdfast_flow_duration_seconds")
                  .Help("Time from a release request to its response, including the log sync, by flow.")
                  .Register(*registry_)) {}

Metrics::~Metrics() = default;

std::size_t Metrics::slot_of(unsigned status) {
  const auto found = std::find(kKnown.begin(), kKnown.end() - 1, status);
  return static_cast<std::size_t>(found - kKnown.begin());
}

void Metrics::count(std::size_t route, unsigned status) {
  requests_[std::min(route, routes_.size()) * kStatuses + slot_of(status)].fetch_add(1, std::memory_order_relaxed);
}

void Metrics::observe_flow(const std::string& flow, std::chrono::microseconds duration) {
  static const prometheus::Histogram::BucketBoundaries kSeconds = {0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01,
                                                                   0.025,  0.05,    0.1,    0.25,  0.5,    1,     5};
  prometheus::Histogram* histogram = nullptr;
  {
    const std::lock_guard lock(mutex_);
    auto& known = by_flow_[flow];
    if (!known) known = &flows_->Add({{"flow", flow}}, kSeconds);
    histogram = known;
  }
  histogram->Observe(std::chrono::duration<double>(duration).count());
}

std::vector<findings::Expiry> Metrics::certificates_due(const trustee::Trustee& trustee) const {
  return certificates.due(SystemClock().now(), [&trustee](const KnownCertificates::Client& each) {
    return trustee.may_connect(each.caller, each.serial, each.issued).has_value();
  });
}

std::string Metrics::text(trustee::Trustee& trustee) const {
  std::vector<MetricFamily> out = registry_->Collect();
  MetricFamily requests = family("holdfast_requests_total", "Requests answered.", MetricType::Counter);
  for (std::size_t r = 0; r <= routes_.size(); ++r) {
    for (std::size_t s = 0; s < kKnown.size(); ++s) {
      const std::uint64_t n = requests_[r * kStatuses + s].load(std::memory_order_relaxed);
      if (n == 0) continue;
      const bool routed = r < routes_.size();
      add(requests, static_cast<double>(n),
          {{"method", routed ? std::string(routes_[r].method) : ""},
           {"route", routed ? std::string(routes_[r].path) : ""},
           {"status", kKnown[s] ? std::to_string(kKnown[s]) : "other"}});
    }
  }
  if (!requests.metric.empty()) out.push_back(std::move(requests));
  out.push_back(
      single("holdfast_connections", "Open connections.", MetricType::Gauge, static_cast<double>(connections.load())));
  out.push_back(single("holdfast_requests_in_flight", "Requests being answered.", MetricType::Gauge,
                       static_cast<double>(in_flight.load())));
  const auto total = [&out](std::string name, std::string help, const std::atomic<std::uint64_t>& value) {
    out.push_back(single(std::move(name), std::move(help), MetricType::Counter, static_cast<double>(value.load())));
  };
  total("holdfast_connections_accepted_total", "Connections accepted.", accepted);
  total("holdfast_handshakes_failed_total", "TLS handshakes that failed.", handshakes_failed);
  total("holdfast_connections_timed_out_total", "Connections closed because the caller was too slow.", timed_out);
  total("holdfast_connections_evicted_total", "Waiting connections closed to make room for new ones.", evicted);
  total("holdfast_connections_cut_off_total",
        "Connections closed because an order stopped the data that they were sending.", cut_off);
  total("holdfast_faults_total",
        "Requests that returned 500 because of damaged data or an internal error, excluding contained module runs.",
        faults);
  out.push_back(single("holdfast_certificate_expires_timestamp_seconds", "When the server's own certificate expires.",
                       MetricType::Gauge, static_cast<double>(certificate_end.load())));
  out.push_back(single("holdfast_client_authority_expires_timestamp_seconds",
                       "When the last client certificate authority expires.", MetricType::Gauge,
                       static_cast<double>(authority_end.load())));
  out.push_back(renewals_family(certificates_due(trustee)));
  add_trustee(out, trustee);
  add_servers(out, trustee);
  std::ostringstream stream;
  prometheus::TextSerializer().Serialize(stream, out);
  return stream.str();
}

}  // namespace holdfast::server
