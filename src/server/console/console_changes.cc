#include "server/console/console_changes.h"

#include <boost/asio/thread_pool.hpp>
#include <map>
#include <mutex>

#include "agreement/agreement.h"
#include "analysis/compare.h"
#include "base/note.h"
#include "workdir/config/rules_folder.h"
#include "trustee/loops/await.h"
#include "trustee/read/evidence.h"

namespace holdfast::server {
namespace {

constexpr std::size_t kKeptMax = 64;

/// What was compared, since anybody may ask again and again. One thread works at it, so that no crowd of askers takes
/// the cores from the trustee's other callers.
struct Comparisons {
  boost::asio::thread_pool jobs{1};
  std::mutex mutex;
  std::map<std::string, std::string> kept;  ///< by both hashes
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
  Comparisons& all = comparisons();
  const std::string name = before + after;
  {
    const std::lock_guard lock(all.mutex);
    if (const auto known = all.kept.find(name); known != all.kept.end()) return known->second;
  }
  HF_TRY(const agreement::PlanPtr old_plan, read_plan(service, before));
  HF_TRY(const agreement::PlanPtr new_plan, read_plan(service, after));
  std::string out = analysis::changes_json(analysis::compare(analysis::analyse(old_plan), analysis::analyse(new_plan)),
                                           analysis::dropped(*old_plan, *new_plan));
  const std::lock_guard lock(all.mutex);
  if (all.kept.size() >= kKeptMax) all.kept.clear();
  all.kept[name] = out;
  return out;
}

}  // namespace

Task<void> show_changes(Service& service, Exchange& exchange) {
  const auto work = [&] { return compare(service, exchange.parameter(0), exchange.parameter(1)); };
  HF_CO_TRY(std::string body, co_await trustee::await_job(comparisons().jobs, work));
  exchange.set_field("Cache-Control", "no-cache");
  exchange.answer(200, kJson, std::move(body));
  co_return Result<void>{};
}

}  // namespace holdfast::server
