#include "trustee/rights/legal_holds.h"

#include <algorithm>
#include <boost/json.hpp>

#include "trustee/held.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace {

vault::HoldRule hold_rule(const agreement::Collection& collection, const agreement::LegalHold& hold) {
  vault::HoldRule out{retention_of(collection), hold.duration, {}};
  for (const agreement::Field& field : collection.fields) {
    if (field.is_reference() && field.on_erasure == agreement::OnErasure::keep)
      out.kept_references.push_back(field.tag);
  }
  return out;
}

}  // namespace

Result<std::vector<std::string>> place_holds(Trustee::Impl& self, std::span<const vault::Erasure> erasures) {
  std::vector<std::string> out(erasures.size());
  HF_TRY(const auto active, self.active());
  for (const agreement::Collection& collection : active->plan->collections) {
    if (!collection.legal_hold || erasures.empty()) continue;
    const agreement::LegalHold& agreed = *collection.legal_hold;
    const auto record = [&](const vault::Hold& hold) -> Result<void> {
      HF_CHECK(self.append_now(self.own_name(),
                               evidence::HoldPlaced{collection.name, hold.pseudonym, hold.records, hold.until}));
      return {};
    };
    self.vault->wait_for_commits();
    for (std::size_t i = 0; i < erasures.size(); ++i) {
      HF_TRY(const auto hold, self.vault->lifecycle().place_hold(erasures[i], hold_rule(collection, agreed), record));
      if (!hold) continue;
      const boost::json::object kept{{"collection", collection.name},    {"records", hold->records},
                                     {"until", to_rfc3339(hold->until)}, {"basis", agreed.basis},
                                     {"reason", agreed.reason},          {"hold", hold->id}};
      out[i] += (out[i].empty() ? "" : ",") + boost::json::serialize(kept);
    }
  }
  return out;
}

Result<void> end_holds(Trustee::Impl& self, std::span<const vault::Hold> holds) {
  const UnixMillis over = self.clock.look().ended();
  std::vector<vault::Erasure> ending;
  for (const vault::Hold& hold : holds) {
    if (hold.is_empty || hold.until <= over) ending.push_back({hold.locker, hold.pseudonym});
  }
  if (ending.empty()) return {};
  return self.role.leader().erasures.run_between_batches([&]() -> Result<void> {
    const auto begun = self.vault->lifecycle().begin_erasures(ending);
    std::vector<Trustee::Impl::Said> asked;
    for (std::size_t i = 0; i < ending.size(); ++i) {
      if (!begun[i] && !vault::is_unknown(begun[i].error())) return begun[i];
      if (begun[i]) asked.push_back({self.own_name(), evidence::ErasureAsked{ending[i].pseudonym}});
    }
    for (const auto& appended : self.append_all(asked)) HF_CHECK(appended);
    return self.finish_erasures();
  });
}

}  // namespace holdfast::trustee
