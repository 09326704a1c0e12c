// Jobs: a module of a flow that makes a product runs over all subjects. Only the trustee starts and cancels them.
#include <boost/json.hpp>

#include "base/near.h"
#include "trustee/impl.h"
#include "trustee/jobs/modules.h"
#include "trustee/upkeep/recovery.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;
using Job = ledger::Ledger::Job;

Result<agreement::FlowIndex> find_job_flow(const agreement::Plan& plan, const std::string& name) {
  const auto found = plan.find_flow(name);
  if (found && plan.flows[*found].makes) return *found;
  std::vector<std::string_view> known;
  for (const agreement::Flow& flow : plan.flows) {
    if (flow.makes) known.push_back(flow.name);
  }
  const std::string where = plan.agreement + " version " + std::to_string(plan.version);
  if (found) return fail(Code::refused, "job.undeclared", name, where + " declares this flow, but it makes no product");
  return fail(Code::refused, "flow.unknown", name, where + " declares no such flow" + did_you_mean(name, known));
}

/// What it is to run, now.
Result<evidence::ModuleRun> run_of(const ledger::Ledger& ledger, const agreement::Flow& flow) {
  HF_TRY(const Loadable what, loadable_of(ledger, flow));
  return evidence::ModuleRun{what.module, what.product, new_run_seed(), 0};
}

std::string_view state_of(const Job& job, const std::optional<JobProgress>& progress) {
  if (!job.end) return progress && progress->job == job.id ? to_string(progress->phase) : "waiting";
  if (std::holds_alternative<evidence::JobFinished>(*job.end)) return "finished";
  return std::holds_alternative<evidence::JobFailed>(*job.end) ? "failed" : "cancelled";
}

/// The number by which callers name a job. It is the index of the job's entry, unless a history that was lost in a
/// restore may have used that index. Then it comes from the clock, and stays below 2^53 for JavaScript clients.
std::uint64_t job_number(const Job& job, std::optional<std::uint64_t> first_reused) {
  constexpr std::uint64_t kNumbersPerMillisecond = 1000;
  if (!first_reused || job.id < *first_reused) return job.id;
  return (static_cast<std::uint64_t>(job.at) * kNumbersPerMillisecond) + (job.id % kNumbersPerMillisecond);
}

json::object job_json(const Job& job, std::uint64_t number, const std::optional<JobProgress>& progress,
                      std::chrono::microseconds run_max) {
  json::object out{{"job", number},
                   {"flow", job.started.flow},
                   {"product", job.product},
                   {"state", state_of(job, progress)},
                   {"started", to_rfc3339(job.at)},
                   {"module", to_hex(job.started.run.module.view())}};
  if (number != job.id) out["entry"] = job.id;
  if (job.started.run.product) out["with"] = *job.started.run.product;
  if (!job.end && progress && progress->job == job.id) {
    const auto since = std::chrono::steady_clock::now() - progress->since;
    out["subjects"] = progress->subjects;
    out["subjects_in_all"] = progress->subjects_in_all;
    out["records"] = progress->records;
    out["bytes"] = progress->bytes;
    out["phase_ms"] = std::chrono::duration_cast<std::chrono::milliseconds>(since).count();
    out["run_max_ms"] = std::chrono::duration_cast<std::chrono::milliseconds>(run_max).count();
  }
  if (!job.end) return out;
  out["ended"] = to_rfc3339(job.end_at);
  out["receipt"] = job.end_index;
  if (const auto* finished = std::get_if<evidence::JobFinished>(&*job.end)) {
    out["subjects"] = finished->subjects;
    out["records"] = finished->records;
    out["size"] = finished->size_bytes;
  }
  if (const auto* failed = std::get_if<evidence::JobFailed>(&*job.end)) out["reason"] = failed->reason;
  return out;
}

std::unexpected<Error> unknown_job(std::uint64_t id) {
  return fail(Code::not_found, "job.unknown", std::to_string(id),
              "there is no such job among the running jobs and the last " + std::to_string(ledger::Ledger::kJobsKept) +
                  "; the evidence log records every job: holdfast log entry " + std::to_string(id));
}

/// The index of the entry that started the job of this number.
Result<std::uint64_t> find_job_to_cancel(const ledger::Ledger& ledger, std::uint64_t number,
                                         std::optional<std::uint64_t> first_reused) {
  for (const Job& job : ledger.jobs()) {
    const std::uint64_t own = job_number(job, first_reused);
    if (own == number) return job.id;
    if (job.id != number) continue;
    return fail(Code::conflict, "job.stale", std::to_string(number),
                "nothing was cancelled: the server was restored from a backup, so this number may be that of an "
                "earlier job. The job that this entry started has the number " +
                    std::to_string(own));
  }
  return unknown_job(number);
}

/// The trustee and the overseer look at jobs.
Result<void> may_look(const Trustee::Impl& self, const Caller& caller) {
  HF_TRY(const auto active, self.active());
  HF_TRY(const auto who, self.party(*active, caller));
  const agreement::Role role = active->plan->parties[who].role;
  if (role == agreement::Role::trustee || role == agreement::Role::overseer) return {};
  return fail(Code::refused, "caller.role", caller.name, "only the trustee and the overseer can view jobs");
}

}  // namespace

Task<std::uint64_t> Modules::start_job(Caller caller, std::string flow_name) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::uint64_t> {
    HF_CHECK(impl_->require_trustee(caller, "job"));
    HF_TRY(const auto active, impl_->active());
    HF_CHECK(require_log_confirmed(*impl_));
    auto started = [&]() -> Result<evidence::Appended> {
      HF_TRY(const auto index, find_job_flow(*active->plan, flow_name));
      const agreement::Flow& flow = active->plan->flows[index];
      if (!impl_->runs) {
        return fail(Code::unsupported, "flow.kind.unavailable", flow.name,
                    "this server cannot run sealed modules: the worker program is not installed beside it");
      }
      HF_TRY(auto run, impl_->state->ledger([&](const ledger::Ledger& ledger) { return run_of(ledger, flow); }));
      run.started = impl_->clock.now();
      return impl_->append_now(caller.name, evidence::JobStarted{flow.name, flow.gives_json, run});
    }();
    if (!started) {
      impl_->refuse(caller, "job", flow_name, started.error());
      return std::unexpected<Error>(std::move(started).error());
    }
    impl_->role.leader().job_runner->wake();
    return started->index;
  });
}

Task<std::uint64_t> Modules::cancel_job(Caller caller, std::uint64_t id) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::uint64_t> {
    HF_CHECK(impl_->require_trustee(caller, "job"));
    HF_TRY(const auto first_reused, first_reused_index(impl_->store));
    HF_TRY(const std::uint64_t started, impl_->state->ledger([&](const ledger::Ledger& ledger) {
      return find_job_to_cancel(ledger, id, first_reused);
    }));
    HF_TRY(const auto cancelled, impl_->append_now(caller.name, evidence::JobCancelled{started}));
    impl_->role.leader().job_runner->wake();
    return cancelled.index;
  });
}

Result<std::string> Modules::jobs(const Caller& caller) const {
  HF_CHECK(may_look(*impl_, caller));
  const auto progress = impl_->role.leader().job_runner->progress();
  const auto run_max = impl_->runs ? impl_->runs->options().job_run_max : std::chrono::microseconds(0);
  HF_TRY(const auto first_reused, first_reused_index(impl_->store));
  json::array out;
  impl_->state->ledger([&](const ledger::Ledger& ledger) {
    for (const Job& job : ledger.jobs()) out.push_back(job_json(job, job_number(job, first_reused), progress, run_max));
  });
  return json::serialize(json::object{{"jobs", std::move(out)}});
}

Result<std::string> Modules::job(const Caller& caller, std::uint64_t id) const {
  HF_CHECK(may_look(*impl_, caller));
  const auto progress = impl_->role.leader().job_runner->progress();
  const auto run_max = impl_->runs ? impl_->runs->options().job_run_max : std::chrono::microseconds(0);
  HF_TRY(const auto first_reused, first_reused_index(impl_->store));
  return impl_->state->ledger([&](const ledger::Ledger& ledger) -> Result<std::string> {
    for (const Job& job : ledger.jobs()) {
      // Released clients follow a job by its receipt, and reading changes nothing.
      const std::uint64_t number = job_number(job, first_reused);
      if (number == id || job.id == id) return json::serialize(job_json(job, number, progress, run_max));
    }
    return unknown_job(id);
  });
}

bool Trustee::Impl::end_job(std::uint64_t id, const evidence::Event& end) {
  auto ended = append_now(own_name(), end);
  if (!ended && ended.error().code != Code::unavailable) {
    // What it read or ran with was right when it began, and is not now.
    ended = append_now(own_name(), evidence::JobFailed{id, std::string(ended.error().slug)});
  }
  keep_products();
  return ended.has_value() || ledger::is_job_over(ended.error());
}

void Trustee::Impl::keep_products() {
  const auto list = state->ledger([](const ledger::Ledger& ledger) {
    std::set<std::uint64_t> out;
    for (const auto& product : ledger.products()) out.insert(product.job);
    return out;
  });
  // What is left over this time goes the next time.
  if (const auto kept = products->keep(list); !kept) watch(kept.error());
}

}  // namespace holdfast::trustee
