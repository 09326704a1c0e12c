#include "ledger/modules/workloads.h"

#include <algorithm>

#include "evidence/formats/canonical.h"
#include "ledger/limits/window.h"

namespace holdfast::ledger {
namespace {

/// These bound the memory of the server and of a verifier, whatever a gateway logs.
constexpr std::size_t kInstancesMax = 4096, kAttemptsKeptPerWorkload = 200;

void add_capped(std::uint64_t& total, std::uint64_t more) { total = std::min(total + more, evidence::kJsonIntegerMax); }

const agreement::Destination* destination_in(const agreement::Plan& plan, const Workloads::Key& key) {
  const agreement::Workload* workload = plan.find_workload(key.first);
  return workload ? workload->find_destination(key.second) : nullptr;
}

void put_time(Bytes& out, UnixMillis at) { put_u64(out, static_cast<std::uint64_t>(at)); }
UnixMillis take_time(ByteReader& in) { return static_cast<UnixMillis>(in.u64()); }

void put_window_bytes(Bytes& out, const Workloads::WindowBytes& value) {
  put_varint(out, value.bytes);
  put_time(out, value.last_at);
}
Workloads::WindowBytes take_window_bytes(ByteReader& in) { return {in.varint(), take_time(in)}; }

void put_key(Bytes& out, const Workloads::Key& key) {
  put_sized(out, key.first);
  put_sized(out, key.second);
}
Workloads::Key take_key(ByteReader& in) { return {std::string(in.sized()), std::string(in.sized())}; }

Hash take_digest(ByteReader& in) { return Hash::from(in.take(Hash::kSize)).value_or(Hash{}); }

void put_rollout(Bytes& out, const Workloads::Rollout& rollout) {
  for (const std::uint32_t number : {rollout.admitted.version, rollout.failed, rollout.skipped})
    put_varint(out, number);
  out.append(rollout.admitted.hash.view()).append(rollout.admitted.statement.view());
  put_time(out, rollout.admitted.at);
  put_varint(out, rollout.admitted.withdrawn ? 1 : 0);
  put_sized(out, rollout.failed_step);
  put_varint(out, rollout.failure.entry);
  put_time(out, rollout.failure.at);
}
Workloads::Rollout take_rollout(ByteReader& in) {
  Workloads::Rollout out;
  for (std::uint32_t* number : {&out.admitted.version, &out.failed, &out.skipped})
    *number = static_cast<std::uint32_t>(in.varint());
  out.admitted.used = out.admitted.version;
  out.admitted.hash = take_digest(in);
  out.admitted.statement = take_digest(in);
  out.admitted.at = take_time(in);
  out.admitted.withdrawn = in.varint() != 0;
  out.failed_step = in.sized();
  out.failure = {in.varint(), take_time(in)};
  if (!is_entry_time(out.admitted.at) || !is_entry_time(out.failure.at)) in.fail();
  return out;
}

}  // namespace

bool is_about_workload(const evidence::Event& event) {
  using namespace evidence;
  return reservation_of(event) != nullptr || std::holds_alternative<WorkloadStarted>(event) ||
         std::holds_alternative<WorkloadStopped>(event) || std::holds_alternative<WorkloadTraffic>(event) ||
         std::holds_alternative<WorkloadBlocked>(event) || std::holds_alternative<WorkloadLogRead>(event) ||
         std::holds_alternative<WorkloadChecked>(event) || std::holds_alternative<WorkloadSaved>(event) ||
         std::holds_alternative<WorkloadRestored>(event) || std::holds_alternative<WorkloadTested>(event) ||
         std::holds_alternative<WorkloadAccessed>(event) || std::holds_alternative<WorkloadRights>(event) ||
         std::holds_alternative<WorkloadRehearsed>(event) || std::holds_alternative<WorkloadCodeRead>(event);
}

const evidence::Reservation* reservation_of(const evidence::Event& event) {
  if (const auto* connected = std::get_if<evidence::WorkloadConnected>(&event)) return &connected->reserved;
  if (const auto* reserved = std::get_if<evidence::WorkloadReserved>(&event)) return &reserved->reserved;
  return nullptr;
}

bool is_machine_name(std::string_view name) {
  return !name.empty() && name.size() <= 253 && std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ||
           c == '.';
  });
}

std::uint64_t Workloads::WindowBytes::at(const agreement::ByteLimit& limit, UnixMillis now) const {
  return last_at >= calendar_window(limit.window, now).start ? bytes : 0;
}

const Workloads::Instance* Workloads::find(std::uint64_t instance) const {
  const auto found = instances_.find(instance);
  return found == instances_.end() ? nullptr : &found->second;
}

bool Workloads::has_run(std::string_view workload) const {
  return std::ranges::any_of(instances_, [&](const auto& each) { return each.second.workload == workload; });
}

const Workloads::Rollout* Workloads::rollout(std::string_view workload) const {
  const auto found = rollouts_.find(workload);
  return found == rollouts_.end() ? nullptr : &found->second;
}

std::vector<std::uint64_t> Workloads::code_reads(const Hash& release) const {
  const auto found = code_reads_.find(release);
  return found == code_reads_.end() ? std::vector<std::uint64_t>() : found->second;
}

void Workloads::admit(const std::string& workload, const Ledger::ReleasedModule& release, UnixMillis at,
                      const std::function<bool(std::uint64_t, const Instance&)>& replaces) {
  rollouts_[workload].admitted = {release.version, release.version, release.hash, release.statement, at, {}, false};
  for (auto& [index, instance] : instances_) {
    if (instance.workload == workload && instance.version != release.version && replaces(index, instance))
      instance.is_replaced = true;
  }
}

void Workloads::withdraw(const std::string& workload, const Hash& release) {
  const auto own = rollouts_.find(workload);
  if (own != rollouts_.end() && own->second.admitted.hash == release) own->second.admitted.withdrawn = true;
  for (auto& [index, instance] : instances_) {
    if (instance.workload == workload && instance.release == release) instance.is_replaced = true;
  }
}

void Workloads::note_rehearsal(const evidence::WorkloadRehearsed& rehearsed, LogPosition now) {
  Rollout& own = rollouts_[rehearsed.workload];
  if (rehearsed.result == evidence::WorkloadRehearsed::kSkipped) own.skipped = rehearsed.version;
  if (rehearsed.result != evidence::WorkloadRehearsed::kFailed) return;
  own.failed = rehearsed.version;
  own.failed_step = rehearsed.step;
  own.failure = now;
}

Workloads::Usage Workloads::usage(const std::string& workload, const std::string& endpoint) const {
  const auto found = usage_.find({workload, endpoint});
  return found == usage_.end() ? Usage{} : found->second;
}

std::uint64_t Workloads::left(const std::string& workload, const agreement::Destination& destination,
                              UnixMillis now) const {
  const std::uint64_t used = usage(workload, destination.name).reserved.at(destination.limit, now);
  return destination.limit.bytes - std::min(used, destination.limit.bytes);
}

std::uint64_t Workloads::returnable(const Instance& instance, const agreement::Destination& destination,
                                    std::uint64_t sent, UnixMillis now) {
  const auto own = instance.reserved.find(destination.name);
  const std::uint64_t held = own == instance.reserved.end() ? 0 : own->second.at(destination.limit, now);
  return held - std::min(held, sent);
}

void Workloads::apply(std::uint64_t index, const evidence::Entry& entry, const agreement::Plan& plan, UnixMillis at) {
  if (const auto* started = std::get_if<evidence::WorkloadStarted>(&entry.event)) {
    start(index, *started, at);
  } else if (const auto* stopped = std::get_if<evidence::WorkloadStopped>(&entry.event)) {
    instances_.at(stopped->instance).stopped_by = entry.party;
  } else if (const auto* connected = std::get_if<evidence::WorkloadConnected>(&entry.event)) {
    add_capped(usage_[{connected->reserved.workload, connected->reserved.destination}].connections, 1);
  } else if (const auto* read = std::get_if<evidence::WorkloadCodeRead>(&entry.event)) {
    code_reads_[read->hash].push_back(index);
  } else if (entry.is_withheld()) {
    return;
  } else if (const auto* traffic = std::get_if<evidence::WorkloadTraffic>(&entry.event)) {
    count_traffic(*traffic, plan, at);
  } else if (const auto* blocked = std::get_if<evidence::WorkloadBlocked>(&entry.event)) {
    count_attempts(*blocked, at);
  }
}

void Workloads::start(std::uint64_t index, const evidence::WorkloadStarted& started, UnixMillis at) {
  std::erase_if(instances_, [&](const auto& each) {
    return each.second.workload == started.workload && each.second.machine == started.machine;
  });
  if (instances_.size() == kInstancesMax) {
    const auto stopped =
        std::ranges::find_if(instances_, [](const auto& each) { return !each.second.stopped_by.empty(); });
    instances_.erase(stopped == instances_.end() ? instances_.begin() : stopped);
  }
  instances_[index] = {started.workload, started.machine, started.version, started.hash, at, {}, {}};
}

void Workloads::reserve(const evidence::Reservation& reservation, const agreement::Plan& plan, UnixMillis at) {
  const Key key{reservation.workload, reservation.destination};
  const agreement::Destination* destination = destination_in(plan, key);
  if (!destination || instances_.empty()) return;
  const auto add = [&](WindowBytes& counted) {
    counted = {counted.at(destination->limit, at), at};
    add_capped(counted.bytes, reservation.bytes);
  };
  add(usage_[key].reserved);
  if (const auto instance = instances_.find(reservation.instance); instance != instances_.end()) {
    add(instance->second.reserved[reservation.destination]);
  }
}

void Workloads::count_traffic(const evidence::WorkloadTraffic& traffic, const agreement::Plan& plan, UnixMillis at) {
  const Key key{traffic.workload, traffic.endpoint};
  Usage& total = usage_[key];
  add_capped(total.sent, traffic.sent);
  add_capped(total.received, traffic.received);
  const agreement::Destination* destination = destination_in(plan, key);
  if (!destination) return add_capped(total.connections, traffic.connections);
  // What an instance has sent can never be returned, so it keeps only the rest.
  Instance& instance = instances_.at(traffic.instance);
  const std::uint64_t rest = returnable(instance, *destination, traffic.sent + traffic.returned, at);
  instance.reserved[traffic.endpoint].bytes = rest;
  total.reserved.bytes -= std::min(total.reserved.bytes, traffic.returned);
}

void Workloads::count_attempts(const evidence::WorkloadBlocked& blocked, UnixMillis at) {
  for (std::size_t i = 0; i < blocked.attempts.size(); ++i) {
    Attempt& attempt = attempts_.try_emplace({blocked.workload, blocked.attempts[i]}, Attempt{0, at, at}).first->second;
    add_capped(attempt.count, blocked.counts[i]);
    attempt.last_at = at;
  }
  while (true) {
    const auto first = attempts_.lower_bound({blocked.workload, ""});
    const auto last = attempts_.lower_bound({blocked.workload + '\0', ""});
    if (static_cast<std::size_t>(std::distance(first, last)) <= kAttemptsKeptPerWorkload) return;
    attempts_.erase(std::min_element(first, last,
                                     [](const auto& a, const auto& b) { return a.second.last_at < b.second.last_at; }));
  }
}

void Workloads::encode(Bytes& out) const {
  put_varint(out, instances_.size());
  for (const auto& [index, instance] : instances_) {
    put_varint(out, index);
    for (const std::string* text : {&instance.workload, &instance.machine, &instance.stopped_by}) put_sized(out, *text);
    put_varint(out, instance.version);
    out += instance.release.view();
    put_time(out, instance.started_at);
    put_varint(out, instance.is_replaced ? 1 : 0);
    put_varint(out, instance.reserved.size());
    for (const auto& [destination, reserved] : instance.reserved) {
      put_sized(out, destination);
      put_window_bytes(out, reserved);
    }
  }
  put_varint(out, usage_.size());
  for (const auto& [key, total] : usage_) {
    put_key(out, key);
    put_window_bytes(out, total.reserved);
    for (const std::uint64_t number : {total.connections, total.sent, total.received}) put_varint(out, number);
  }
  put_varint(out, attempts_.size());
  for (const auto& [key, attempt] : attempts_) {
    put_key(out, key);
    put_varint(out, attempt.count);
    put_time(out, attempt.first_at);
    put_time(out, attempt.last_at);
  }
  put_varint(out, rollouts_.size());
  for (const auto& [workload, rollout] : rollouts_) {
    put_sized(out, workload);
    put_rollout(out, rollout);
  }
  put_varint(out, code_reads_.size());
  for (const auto& [release, entries] : code_reads_) {
    out += release.view();
    put_varint(out, entries.size());
    for (const std::uint64_t entry : entries) put_varint(out, entry);
  }
}

void Workloads::decode(ByteReader& in) {
  for (std::uint64_t count = in.varint(); count > 0 && in.ok(); --count) {
    Instance& instance = instances_[in.varint()];
    for (std::string* text : {&instance.workload, &instance.machine, &instance.stopped_by}) *text = in.sized();
    instance.version = static_cast<std::uint32_t>(in.varint());
    instance.release = take_digest(in);
    instance.started_at = take_time(in);
    instance.is_replaced = in.varint() != 0;
    for (std::uint64_t destinations = in.varint(); destinations > 0 && in.ok(); --destinations) {
      WindowBytes& reserved = instance.reserved[std::string(in.sized())];
      reserved = take_window_bytes(in);
    }
  }
  for (std::uint64_t count = in.varint(); count > 0 && in.ok(); --count) {
    Usage& total = usage_[take_key(in)];
    total = {take_window_bytes(in), in.varint(), in.varint(), in.varint()};
  }
  for (std::uint64_t count = in.varint(); count > 0 && in.ok(); --count) {
    Attempt& attempt = attempts_[take_key(in)];
    attempt = {in.varint(), take_time(in), take_time(in)};
  }
  for (std::uint64_t count = in.varint(); count > 0 && in.ok(); --count) {
    Rollout& rollout = rollouts_[std::string(in.sized())];
    rollout = take_rollout(in);
  }
  for (std::uint64_t count = in.varint(); count > 0 && in.ok(); --count) {
    std::vector<std::uint64_t>& entries = code_reads_[take_digest(in)];
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) entries.push_back(in.varint());
  }
}

}  // namespace holdfast::ledger
