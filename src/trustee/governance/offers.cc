// Collects the signatures of a workload's release, and decides who may use its uploads. An offer has no effect by
// itself: the ledger judges its submission and its release as any other's.
#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <set>

#include "agreement/party_names.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "trustee/governance/governance.h"
#include "trustee/jobs/modules.h"
#include "trustee/workloads/releases.h"
#include "trustee/workloads/requests.h"

namespace holdfast::trustee {
namespace {

constexpr std::size_t kOffersMax = 16;

struct Offer {
  std::string by, agreement, manifests;  ///< `agreement` is the id of a proposal that it waits for, or empty.
  sealed::Envelope envelope;
  sealed::ModuleStatement statement;
  std::set<std::string> shown_to{};
  // The rest is not stored.
  agreement::PlanPtr plan{};  ///< whose quorum applies
  bool is_submitted = false;

  static Result<Offer> parse(const boost::json::value& json) {
    HF_TRY(sealed::Envelope envelope, sealed::Envelope::parse(json_display(json, "envelope")));
    HF_TRY(sealed::ModuleStatement statement, envelope.statement());
    return Offer{json_string(json, "by"), json_string(json, "agreement"), json_string(json, "manifests"),
                 std::move(envelope), std::move(statement)};
  }
  boost::json::object to_json() const {
    return {{"by", by},
            {"agreement", agreement},
            {"manifests", manifests},
            {"envelope", boost::json::parse(envelope.encode())},
            {"shown_to", boost::json::value_from(shown_to)}};
  }

  /// Adds the signatures of the plan's parties that `other` has.
  Result<void> take_signatures(sealed::Envelope other) {
    for (const agreement::Party& party : plan->parties) {
      if (!party.key) continue;
      other.name_signers(std::span(&*party.key, 1));
      HF_CHECK(other.verify(std::span(&*party.key, 1)));
      const std::string id = sealed::key_id_of(*party.key);
      const auto found = std::ranges::find(other.signatures, id, &sealed::EnvelopeSignature::key_id);
      if (found != other.signatures.end() && !is_signed_by(party)) envelope.signatures.push_back(*found);
    }
    return {};
  }
  bool is_signed_by(const agreement::Party& party) const {
    return party.key && std::ranges::count(envelope.signatures, sealed::key_id_of(*party.key),
                                           &sealed::EnvelopeSignature::key_id) > 0;
  }
  std::vector<agreement::PartyIndex> signers() const {
    std::vector<agreement::PartyIndex> out;
    for (std::size_t i = 0; i < plan->parties.size(); ++i) {
      if (is_signed_by(plan->parties[i])) out.push_back(static_cast<agreement::PartyIndex>(i));
    }
    return out;
  }
  /// The parties that must see the release, and have not.
  std::vector<std::string> unseen() const {
    std::vector<std::string> out = agreement::names_of(*plan, plan->release_seen_by(statement.name));
    std::erase_if(out, [this](const std::string& name) { return shown_to.contains(name); });
    return out;
  }

  /// Nothing if the caller may not read it.
  std::optional<boost::json::object> describe(const Caller& caller) const {
    const auto who = caller.kind == Caller::Kind::party ? plan->find_party(caller.name) : std::nullopt;
    const auto& quorum = plan->release_quorum(statement.name);
    if (!who || !quorum || !reads_manifests(*plan, *who, statement.name)) return std::nullopt;
    const agreement::Party& party = plan->parties[*who];
    const bool counts = std::ranges::count(quorum->all, *who) > 0 ||
                        (quorum->any > 0 && party.key && party.role != agreement::Role::recipient);
    return boost::json::object{{"workload", statement.name},
                               {"version", statement.version},
                               {"hash", to_hex(statement.module.view())},
                               {"by", by},
                               {"agreement", agreement},
                               {"state", is_submitted ? "submitted" : "waiting"},
                               {"signed_by", boost::json::value_from(agreement::names_of(*plan, signers()))},
                               {"needs", agreement::describe(*plan, *quorum)},
                               {"to_be_shown_to", boost::json::value_from(unseen())},
                               {"may_sign", counts && !is_signed_by(party)}};
  }
};

/// All offers are in one encrypted blob, because they have private settings. Its user holds Governance::proposing_.
class OfferBook {
 public:
  /// Leaves out the offers that were released, withdrawn or overtaken.
  static Result<OfferBook> open(Trustee::Impl& self, const Caller& caller, std::vector<agreement::PlanPtr> plans) {
    OfferBook out(self, std::move(plans));
    if (const auto active = self.state->active()) HF_CHECK(self.party(*active, caller));
    boost::system::error_code absent;
    const boost::json::value stored = boost::json::parse(self.module_files->get(name()).value_or(""), absent);
    for (const boost::json::value& each : json_items(stored, "offers")) {
      Result<Offer> offer = Offer::parse(each);
      if (!offer) continue;
      for (const auto& party : json_items(each, "shown_to")) offer->shown_to.insert(json_string(party));
      if (out.place(*offer)) out.offers[offer->statement.name] = *offer;
    }
    return out;
  }

  /// Sets the members that are not stored.
  Result<void> place(Offer& offer) const {
    const auto active = self_->state->active();
    const bool is_stale = self_->state->ledger([&offer](const ledger::Ledger& ledger) {
      const auto known = ledger.submitted_modules().find(offer.statement.module);
      offer.is_submitted =
          known != ledger.submitted_modules().end() && known->second.said == sha256(offer.envelope.payload);
      if (offer.is_submitted) offer.shown_to.insert(known->second.shown_to.begin(), known->second.shown_to.end());
      const auto last = ledger.module_releases().find(offer.statement.name);
      return last != ledger.module_releases().end() && offer.statement.version <= last->second.used;
    });
    if (active && (offer.is_submitted || offer.agreement == to_hex(active->plan->hash.view()))) offer.agreement.clear();
    if (active && offer.agreement.empty()) offer.plan = active->plan;
    for (const agreement::PlanPtr& each : plans_) {
      if (offer.agreement == to_hex(each->hash.view())) offer.plan = each;
    }
    if (!offer.plan) return fail(Code::not_found, "proposal.unknown", "", "the release's agreement is not proposed");
    if (!is_stale) return {};
    return fail(Code::conflict, "module.version.stale", offer.statement.name,
                "this version was released or withdrawn; the next statement needs a higher number");
  }

  Result<Offer*> find(const Caller& caller, const std::string& workload) {
    const auto found = offers.find(workload);
    if (found != offers.end() && found->second.describe(caller)) return &found->second;
    return fail(Code::not_found, "module.unknown", "", "no release of this workload is waiting for your signature");
  }

  Result<void> add(const Caller& caller, const std::string& workload, Offer offer) {
    HF_CHECK(place(offer));
    HF_CHECK(check_submission(*offer.plan, offer.statement, !offer.envelope.settings.empty(), offer.manifests));
    offer.by = caller.name;
    const sealed::Envelope given = offer.envelope;
    offer.envelope.signatures.clear();
    HF_CHECK(offer.take_signatures(given));
    const auto who = offer.plan->find_party(caller.name);
    if (offer.statement.name != workload || !who || !offer.is_signed_by(offer.plan->parties[*who]))
      return fail(Code::refused, "module.unsigned", caller.name,
                  "expected a statement of this workload, signed by you");
    if (const auto known = offers.find(workload); known != offers.end()) {
      if (known->second.envelope.payload == given.payload) {
        HF_CHECK(offer.take_signatures(known->second.envelope));
        offer.shown_to = known->second.shown_to;
      }
    } else if (offers.size() >= kOffersMax) {
      return fail(Code::exhausted, "proposal.many", "", "too many releases are waiting for signatures");
    }
    offers[workload] = std::move(offer);
    return {};
  }

  Result<void> save() const {
    boost::json::array all;
    for (const auto& [workload, offer] : offers) all.push_back(offer.to_json());
    const storage::Blob blob = self_->module_files->sealed(
        name(), boost::json::serialize(boost::json::object{{"format", 1}, {"offers", all}}));
    HF_CHECK(self_->store.delete_blobs(std::span(&blob.name, 1)));
    return self_->store.put_blobs(std::span(&blob, 1));
  }

  std::map<std::string, Offer> offers{};

 private:
  OfferBook(Trustee::Impl& self, std::vector<agreement::PlanPtr> plans) : self_(&self), plans_(std::move(plans)) {}
  static Hash name() { return sha256("holdfast offers"); }

  Trustee::Impl* self_;
  std::vector<agreement::PlanPtr> plans_;
};

bool has_role(const agreement::Plan& plan, const Caller& caller, agreement::Role role) {
  const auto who =
      caller.kind == Caller::Kind::party && !caller.is_gateway ? plan.find_party(caller.name) : std::nullopt;
  return who && plan.parties[*who].role == role;
}

/// Before the first agreement, a proposal says who the operator is.
Result<void> require_operator(const Trustee::Impl& self, const Caller& caller,
                              const std::vector<agreement::PlanPtr>& plans) {
  const auto is_named = [&](const auto& plan) { return has_role(*plan, caller, agreement::Role::operator_); };
  const auto active = self.state->active();
  if (active ? is_named(active->plan) : std::ranges::any_of(plans, is_named)) return {};
  return fail(Code::refused, "caller.role", caller.name,
              "only the agreement's operator can send a release's images, secrets and data through the server");
}

/// With several operators, the data is that of the one whose release is in force.
Result<void> require_own_release(const Trustee::Impl& self, const Caller& caller, const std::string& workload) {
  return self.state->ledger([&](const ledger::Ledger& ledger) -> Result<void> {
    const auto* const release = ledger.released_module(workload);
    const auto known = ledger.submitted_modules().find(release ? release->hash : Hash{});
    if (known != ledger.submitted_modules().end() &&
        (known->second.party == caller.name ||
         !has_role(*ledger.plan(), {Caller::Kind::party, known->second.party}, agreement::Role::operator_)))
      return {};
    return fail(Code::refused, "workload.release", "", "data can be sent only once a release of yours is in force");
  });
}

}  // namespace

Task<std::string> Governance::offers(Caller caller) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    const std::scoped_lock lock(proposing_);
    HF_TRY(auto plans, current_plans());
    HF_TRY(const OfferBook book, OfferBook::open(*impl_, caller, std::move(plans)));
    boost::json::array out;
    for (const auto& [workload, offer] : book.offers) {
      if (const auto described = offer.describe(caller)) out.push_back(*described);
    }
    return boost::json::serialize(boost::json::object{{"releases", std::move(out)}});
  });
}

Task<std::string> Governance::show_offer(Caller caller, std::string workload) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    const std::scoped_lock lock(proposing_);
    HF_TRY(auto plans, current_plans());
    HF_TRY(OfferBook book, OfferBook::open(*impl_, caller, std::move(plans)));
    HF_TRY(Offer* const offer, book.find(caller, workload));
    // A submitted release is shown as a module, which is logged at once. This showing is logged after the submission.
    if (!offer->is_submitted && offer->shown_to.insert(caller.name).second) HF_CHECK(book.save());
    boost::json::object out = offer->describe(caller).value_or(boost::json::object());
    if (!offer->is_submitted)
      out.insert({{"envelope", boost::json::parse(offer->envelope.encode())}, {"manifests", offer->manifests}});
    return boost::json::serialize(out);
  });
}

Task<std::string> Governance::put_offer(Caller caller, std::string workload, std::string json, bool is_new,
                                        Modules& modules) {
  const auto store = [&]() -> Result<Offer> {
    boost::system::error_code malformed;
    const boost::json::value given = boost::json::parse(json, malformed);
    if (!given.is_object()) return malformed_workload_request("an object with an envelope");
    const std::scoped_lock lock(proposing_);
    HF_TRY(const auto plans, current_plans());
    HF_TRY(OfferBook book, OfferBook::open(*impl_, caller, plans));
    if (is_new) {
      HF_CHECK(require_operator(*impl_, caller, plans));
      HF_TRY(Offer offer, Offer::parse(given));
      HF_CHECK(book.add(caller, workload, std::move(offer)));
    }
    HF_TRY(Offer* const offer, book.find(caller, workload));
    if (!is_new && json_member(given, "envelope").is_object()) {
      HF_TRY(const Offer signed_copy, Offer::parse(given));
      if (signed_copy.envelope.payload != offer->envelope.payload) {
        return fail(Code::conflict, "module.statement.other", workload,
                    "the operator has replaced this release meanwhile; review the new one");
      }
      HF_CHECK(offer->take_signatures(signed_copy.envelope));
    }
    HF_CHECK(book.save());
    return *offer;
  };
  HF_CO_TRY(Offer offer, co_await await_job(impl_->jobs, store));
  const std::string hash = to_hex(offer.statement.module.view()), envelope = offer.envelope.encode();
  if (offer.agreement.empty() && !std::exchange(offer.is_submitted, true)) {
    const Caller submitter{Caller::Kind::party, offer.by};
    const std::string body = offer.manifests.empty() ? envelope : boost::json::serialize(offer.to_json());
    const auto submitted = co_await modules.submit_workload(submitter, body);
    if (!submitted && submitted.error().slug != "module.known") co_return std::unexpected<Error>(submitted.error());
  }
  boost::json::object out = offer.describe(caller).value_or(boost::json::object());
  if (!offer.is_submitted) co_return boost::json::serialize(out);
  for (const std::string& party : offer.shown_to) {
    const Caller viewer{Caller::Kind::party, party};
    if (offer.plan->find_party(party)) HF_CO_CHECK(co_await modules.show_module(viewer, hash));
  }
  if (offer.unseen().empty() && agreement::check_module_quorum(*offer.plan, offer.signers(), workload)) {
    HF_CO_TRY(const std::uint64_t receipt, co_await modules.release_module(caller, hash, envelope));
    out["state"] = "released";
    out["receipt"] = receipt;
  }
  co_return boost::json::serialize(out);
}

Task<std::string> Governance::use_uploads(Caller caller, std::string workload, UploadUse use,
                                          std::function<Result<std::string>()> work, bool is_of_pack) {
  const auto check = [&]() -> Result<void> {
    const auto active = impl_->state->active();
    if (active) HF_CHECK(impl_->party(*active, caller));
    if (use == UploadUse::prepare && caller.kind == Caller::Kind::party) return {};
    if (use == UploadUse::read || (caller.is_gateway && use != UploadUse::write)) {
      HF_TRY(const auto in_force, impl_->active());
      HF_CHECK(own_workload(*in_force->plan, caller, workload));
      return {};
    }
    if (active && use != UploadUse::write && has_role(*active->plan, caller, agreement::Role::trustee)) return {};
    const std::scoped_lock lock(proposing_);
    HF_TRY(const auto plans, active ? std::vector<agreement::PlanPtr>() : current_plans());
    HF_CHECK(require_operator(*impl_, caller, plans));
    HF_CHECK(impl_->require_unsuspended(caller, "workload"));
    return is_of_pack ? require_own_release(*impl_, caller, workload) : Result<void>();
  };
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    HF_CHECK(check());
    return work();
  });
}

}  // namespace holdfast::trustee
