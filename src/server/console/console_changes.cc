#include "server/console/console_changes.h"

#include <boost/asio/thread_pool.hpp>
#include <boost/json/serialize.hpp>
#include <functional>
#include <map>

#include "agreement/agreement.h"
#include "analysis/compare.h"
#include "analysis/matrix.h"
#include "base/note.h"
#include "workdir/config/rules_folder.h"
#include "trustee/loops/await.h"
#include "trustee/read/evidence.h"

namespace holdfast::server {
namespace {

constexpr std::size_t kKeptMax = 64;

/// What was analysed or compared, since anybody may ask again and again. One thread works at it, so that no crowd of askers takes
/// the cores from the trustee's other callers.
struct Comparisons {
  boost::asio::thread_pool jobs{1};
  std::map<std::string, std::string> kept;  ///< by the documents' hashes; only that thread uses it
};

Comparisons& comparisons() {
  static Comparisons all;
  return all;
}

Result<agreement::PlanPtr> read_plan(const Service& service, const std::string& hash) {
  const agreement::PackReader packs = [&service](const agreement::PackReference& pack) -> Result<std::string> {
    // Adoption kept the packs beside the agreements.
    auto kept =
        pack.hash ? service.trustee.evidence().agreement_note(to_hex(pack.hash->view())) : Result<std::string>();
    return pack.hash && kept ? kept : packs_in(service.config.rules)(pack);
  };
  HF_TRY(const std::string text, service.trustee.evidence().agreement_note(hash));
  HF_TRY(const Note note, Note::parse(text));
  agreement::Checked checked = agreement::check_adopted(note.text, packs);
  if (checked.plan || checked.broken) return checked.plan ? std::move(checked.plan) : std::move(checked.broken);
  const agreement::Finding& first = checked.findings.front();
  return fail(Code::unsupported, first.slug, hash, first.message);
}

Result<std::string> compare(const Service& service, const std::string& before, const std::string& after) {
  HF_TRY(const agreement::PlanPtr old_plan, read_plan(service, before));
  HF_TRY(const agreement::PlanPtr new_plan, read_plan(service, after));
  return analysis::changes_json(analysis::compare(analysis::analyse(old_plan), analysis::analyse(new_plan)),
                                analysis::dropped(*old_plan, *new_plan));
}

Task<void> answer_kept(Exchange& exchange, const std::string name, const std::function<Result<std::string>()> compute) {
  Comparisons& all = comparisons();
  const auto work = [&]() -> Result<std::string> {
    if (const auto known = all.kept.find(name); known != all.kept.end()) return known->second;
    HF_TRY(std::string out, compute());
    if (all.kept.size() >= kKeptMax) all.kept.clear();
    return all.kept[name] = std::move(out);
  };
  HF_CO_TRY(std::string body, co_await trustee::await_job(all.jobs, work));
  exchange.set_field("Cache-Control", "no-cache");
  exchange.answer(200, kJson, std::move(body));
  co_return Result<void>{};
}

}  // namespace

Task<void> show_changes(Service& service, Exchange& exchange) {
  return answer_kept(exchange, exchange.parameter(0) + "/" + exchange.parameter(1),
                     [&] { return compare(service, exchange.parameter(0), exchange.parameter(1)); });
}

Task<void> show_analysis(Service& service, Exchange& exchange) {
  return answer_kept(exchange, exchange.parameter(0), [&]() -> Result<std::string> {
    HF_TRY(const agreement::PlanPtr plan, read_plan(service, exchange.parameter(0)));
    return boost::json::serialize(analysis::analysis_json(analysis::analyse(plan)));
  });
}

}  // namespace holdfast::server
