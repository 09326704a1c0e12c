// Which sealed modules are kept loaded, and what they wrote.
#include <algorithm>

#include "trustee/jobs/modules.h"
#include "trustee/read/exit.h"

namespace holdfast::trustee {

Result<Runs::Parts> Trustee::Impl::module_parts(const Loadable& what) const {
  HF_TRY(Bytes module, module_files->get(what.module));
  Runs::Parts out{std::move(module), {}};
  if (!what.product) return out;
  const auto in_force = state->ledger([&](const ledger::Ledger& ledger) -> std::optional<ledger::Ledger::Product> {
    for (const auto& product : ledger.products()) {
      if (product.job == *what.product) return product;
    }
    return std::nullopt;
  });
  if (!in_force) {
    return fail(Code::not_found, "product.missing", std::to_string(*what.product),
                "this job's product is no longer in force");
  }
  HF_TRY(out.context, products->get(in_force->job, in_force->digest));
  return out;
}

Result<Loadable> loadable_of(const ledger::Ledger& ledger, const agreement::Flow& flow) {
  const auto* released = ledger.released_module(flow.module);
  if (!released) {
    return fail(Code::refused, "module.none", flow.module,
                "no module of this name is released, or it was withdrawn; next: holdfast module release");
  }
  Loadable out{released->hash, {}};
  if (!flow.with) return out;
  const auto product = ledger.product(*flow.with);
  if (!product) {
    const agreement::Flow& maker = ledger.plan()->flows[*flow.maker];
    return fail(Code::refused, "product.none", *flow.with,
                "this flow needs the product of the flow '" + maker.name +
                    "', which has not been made yet; the trustee can start the job: holdfast job start " + maker.name);
  }
  out.product = product->job;
  return out;
}

std::vector<Loadable> Trustee::Impl::modules_in_force() const {
  return state->ledger([](const ledger::Ledger& ledger) {
    std::vector<Loadable> out;
    if (!ledger.plan()) return out;
    for (const agreement::Flow& flow : ledger.plan()->flows) {
      if (!flow.runs_module() || flow.makes) continue;  // a job has a worker of its own
      if (const auto what = loadable_of(ledger, flow)) out.push_back(*what);
    }
    return out;
  });
}

void Trustee::Impl::refresh_modules() {
  if (!runs) return;
  boost::asio::post(jobs, [this] { runs->keep([this] { return modules_in_force(); }); });
}

Task<Disclosure> Modules::module_log(Caller caller, std::string module) {
  HF_CO_TRY(const auto active, impl_->active());
  HF_CO_TRY(const auto who, impl_->party(*active, caller));
  const agreement::Plan& plan = *active->plan;
  if (!plan.reads_module_logs(who)) {
    Error error{Code::refused, "caller.role", caller.name, "only the trustee and the overseer can read module logs"};
    impl_->refuse(caller, "module-log", {}, error);
    co_return std::unexpected<Error>(std::move(error));
  }
  const bool known = std::ranges::any_of(plan.flows, [&](const agreement::Flow& flow) { return flow.runs(module); });
  if (!known) {
    co_return fail(Code::not_found, "module.unknown", module, "no flow of the agreement in force runs such a module");
  }
  Prepared out;
  if (impl_->runs) out.formed.payload = impl_->runs->log(module);
  out.entry = impl_->entry(*active, caller.name,
                           evidence::ModuleLogRead{module, salt_payload(out.formed), out.formed.payload.size()});
  co_return co_await Exit::release(*impl_, out);
}

}  // namespace holdfast::trustee
