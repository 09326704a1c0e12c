// Agreements on their way to being signed, so that parties who sit apart sign one text without mailing files around.
// Nothing here decides anything: adoption judges the signatures again, and puts them on record.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "agreement/agreement.h"
#include "agreement/party_names.h"
#include "agreement/signing/quorum.h"
#include "agreement/signing/succession.h"
#include "agreement/signing/waived_signer.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "trustee/governance/governance.h"
#include "trustee/impl.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;
using Parties = std::vector<agreement::PartyIndex>;

constexpr std::string_view kPrefix = "proposal/";
constexpr std::size_t kProposalsMax = 32;
constexpr std::size_t kSignaturesMax = 999'999;  ///< that one may get, one after the other
constexpr std::size_t kDeclineReasonBytesMax = 500;
/// For each party and proposal. Without it, one party could use up the revisions that signatures need.
constexpr std::int64_t kDeclinesMax = 10;

/// A party's statement that it will not sign. It is not signed itself, and is no veto.
struct Decline {
  std::string party, at, reason;
  std::int64_t times = 1;  ///< how many reasons the party has given
};

/// What lies in its blob, "proposal/<id>/<revision>": blobs are put once, so each signature or decline makes a new
/// one and removes the one before. After a crash between the two the newer counts.
struct Proposal {
  std::string id, by, at;
  std::size_t revision = 0;
  Note note;
  std::vector<Decline> declines{};  ///< at most one for each party, the oldest first
  bool adopts = false;              ///< The proposer asks the last signer to adopt it.

  std::string blob() const {
    std::string number = std::to_string(revision);
    number.insert(0, 6 - number.size(), '0');
    return std::string(kPrefix) + id + "/" + number;
  }
  std::string bytes() const {
    json::array declined;
    for (const Decline& each : declines) {
      declined.push_back(
          json::object{{"party", each.party}, {"at", each.at}, {"reason", each.reason}, {"times", each.times}});
    }
    return json::serialize(json::object{
        {"at", at}, {"by", by}, {"note", text()}, {"declined", std::move(declined)}, {"adopts", adopts}});
  }
  /// The note; without signatures the document alone, which is no note yet.
  std::string text() const { return note.signatures.empty() ? note.text : note.encode(); }
};

Result<Note> read_text(std::string text) {
  if (auto note = Note::parse(text)) return std::move(*note);
  auto bare = Note::create(std::move(text));
  if (bare) return bare;
  return fail(
      Code::invalid, bare.error().slug, "",
      bare.error().what +
          "; send the file as it is, with LF at the end of each line (curl: --data-binary, since -d drops them)");
}

/// A proposal that an earlier release stored has no such member.
std::vector<Decline> stored_declines(const json::object& members) {
  std::vector<Decline> out;
  const json::value* const all = members.if_contains("declined");
  if (!all || !all->is_array()) return out;
  for (const json::value& each : all->get_array()) {
    const json::object* const one = each.if_object();
    if (!one) continue;
    const json::value* const times = one->if_contains("times");
    out.push_back({json_string(*one, "party"), json_string(*one, "at"), json_string(*one, "reason"),
                   times && times->is_int64() ? times->get_int64() : 1});
  }
  return out;
}

Result<Proposal> read_proposal(const std::string& name, const std::string& bytes) {
  boost::system::error_code wrong;
  const json::value parsed = json::parse(bytes, wrong);
  const json::object* const members = wrong ? nullptr : parsed.if_object();
  const std::size_t slash = name.rfind('/');
  if (!members || slash <= kPrefix.size()) {
    return fail(Code::corrupt, "proposal.damaged", name,
                "the stored proposal is damaged; withdraw it and propose it again");
  }
  const auto text = [members](std::string_view key) { return json_string(*members, key); };
  Proposal out{name.substr(kPrefix.size(), slash - kPrefix.size()), text("by"), text("at"), 0, {}};
  out.revision = static_cast<std::size_t>(std::stoul("0" + name.substr(slash + 1)));
  HF_TRY(out.note, read_text(text("note")));
  out.declines = stored_declines(*members);
  out.adopts = json_member(*members, "adopts") == true;
  return out;
}

/// All of them as they are signed now; `id` empty: of every one.
Result<std::vector<Proposal>> read_proposals(const storage::Store& store, const std::string& id) {
  HF_TRY(const std::vector<std::string> names,
         store.list_blobs(std::string(kPrefix) + (id.empty() ? "" : id + "/"), "", 2 * kProposalsMax));
  std::vector<Proposal> out;
  for (const std::string& name : names) {
    HF_TRY(const auto bytes, store.get_blob(name));
    if (!bytes) continue;  // withdrawn just now
    HF_TRY(Proposal read, read_proposal(name, *bytes));
    if (!out.empty() && out.back().id == read.id) out.pop_back();
    out.push_back(std::move(read));
  }
  return out;
}

Result<Proposal> find_proposal(const storage::Store& store, const std::string& id) {
  const auto raw = from_hex(id);
  HF_TRY(std::vector<Proposal> found, raw && raw->size() == 32 ? read_proposals(store, id) : std::vector<Proposal>());
  if (found.empty()) {
    return fail(Code::not_found, "proposal.unknown", "", "there is no such proposal; it was withdrawn or is in force");
  }
  return std::move(found.front());
}

/// Deletes the stored revisions of the proposal `id`, except the blob `kept`. A crash can leave more than one.
Result<void> delete_revisions(storage::Store& store, const std::string& id, const std::string& kept) {
  HF_TRY(std::vector<std::string> names, store.list_blobs(std::string(kPrefix) + id + "/", "", 2 * kProposalsMax));
  std::erase(names, kept);
  return names.empty() ? Result<void>() : store.delete_blobs(names);
}

Result<void> store_next_revision(storage::Store& store, Proposal& proposal) {
  ++proposal.revision;
  const storage::Blob blob{proposal.blob(), proposal.bytes()};
  HF_CHECK(store.put_blobs(std::span(&blob, 1)));
  return delete_revisions(store, proposal.id, proposal.blob());
}

/// Those who may still help it into force.
std::vector<agreement::PartyIndex> to_sign(const agreement::Plan& plan,
                                           const std::vector<agreement::PartyIndex>& signed_by,
                                           const std::optional<agreement::WaivedSigner>& waived) {
  const agreement::Quorum& quorum = waived ? waived->quorum : plan.change_agreement;
  std::vector<agreement::PartyIndex> out;
  for (std::size_t i = 0; i < plan.parties.size(); ++i) {
    const auto party = static_cast<agreement::PartyIndex>(i);
    if (waived && waived->party == party) continue;
    const bool counts = quorum.all.empty() ? plan.parties[i].role != agreement::Role::recipient
                                           : std::ranges::find(quorum.all, party) != quorum.all.end();
    if (counts && std::ranges::find(signed_by, party) == signed_by.end()) out.push_back(party);
  }
  return out;
}

/// The parties whose signature counts and is missing. A party that would be replaced, or whose key would be, is one
/// of them, so that it can object.
Parties may_decline(const agreement::Plan& plan, const Parties& signed_by,
                    const std::optional<agreement::WaivedSigner>& waived) {
  Parties out = to_sign(plan, signed_by, std::nullopt);
  if (!waived) return out;
  std::ranges::copy(to_sign(plan, signed_by, waived), std::back_inserter(out));
  if (!std::ranges::binary_search(signed_by, waived->party)) out.push_back(waived->party);
  std::ranges::sort(out);
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

/// True if no quorum can be met without the signature of a party that has declined.
bool is_blocked(const Proposal& proposal, const agreement::Plan& plan, const Parties& signed_by,
                const std::optional<agreement::WaivedSigner>& waived) {
  Parties willing;
  for (std::size_t i = 0; i < plan.parties.size(); ++i) {
    const auto party = static_cast<agreement::PartyIndex>(i);
    const bool has_declined = std::ranges::count(proposal.declines, plan.parties[i].name, &Decline::party) > 0;
    if (!has_declined || std::ranges::binary_search(signed_by, party)) willing.push_back(party);
  }
  if (agreement::meets(plan.change_agreement, plan, willing)) return false;
  if (!waived) return true;
  std::erase(willing, waived->party);
  return !agreement::meets(waived->quorum, plan, willing);
}

/// Errors: invalid "request.json", "proposal.reason".
Result<std::string> read_decline_reason(std::string_view text) {
  boost::system::error_code wrong;
  const json::value parsed = json::parse(text, wrong);
  const json::object* const members = wrong ? nullptr : parsed.if_object();
  const json::value* const given = members && json_members(text) == 1 ? members->if_contains("reason") : nullptr;
  if (!given || !given->is_string())
    return fail(Code::invalid, "request.json", "", "expected {\"reason\": \"…\"} in UTF-8");
  std::string reason(given->get_string());
  if (reason.find_first_not_of(' ') == std::string::npos || reason.size() > kDeclineReasonBytesMax ||
      !is_plain_line(reason)) {
    return fail(Code::invalid, "proposal.reason", "",
                fmt::format("say why you decline, on one line of at most {} bytes without control characters",
                            kDeclineReasonBytesMax));
  }
  return reason;
}

/// Errors: conflict "proposal.decline.signed", refused "proposal.decline.party", and those of a stale version.
Result<void> check_may_decline(const Proposal& proposal, agreement::PartyIndex who, const agreement::Plan& in_force,
                               bool is_adopted, const agreement::PackReader& packs) {
  HF_TRY(const agreement::PlanPtr plan, agreement::compile(proposal.note.text, packs));
  if (is_adopted && plan->hash == in_force.hash) {
    return fail(Code::conflict, "agreement.version.stale", plan->agreement, "this agreement is already in force");
  }
  HF_CHECK(agreement::check_next(in_force, *plan));
  HF_TRY(const Parties signed_by, agreement::signers(in_force, proposal.note));
  const std::string& name = in_force.parties[who].name;
  if (std::ranges::binary_search(signed_by, who)) {
    return fail(Code::conflict, "proposal.decline.signed", name,
                "you have signed this proposal, and a signature cannot be revoked; ask the other parties not to adopt "
                "it");
  }
  const auto waived = agreement::waived_signer(in_force, *plan, proposal.note.text);
  if (std::ranges::binary_search(may_decline(in_force, signed_by, waived), who)) return {};
  return fail(Code::refused, "proposal.decline.party", name,
              fmt::format("only a party whose signature counts can decline; a change needs {}",
                          agreement::describe(in_force, in_force.change_agreement)));
}

/// Says how far it is; `packs` read its rules.
json::object describe(const Proposal& proposal, const agreement::Plan& in_force, const agreement::PackReader& packs) {
  json::object out{{"id", proposal.id}, {"at", proposal.at}, {"by", proposal.by}};
  if (proposal.adopts) out["adopt-when-signed"] = true;
  const auto plan = agreement::compile(proposal.note.text, packs);
  const auto signed_by = agreement::signers(in_force, proposal.note);
  if (plan) {
    out["name"] = (*plan)->agreement;
    out["version"] = (*plan)->version;
    if (agreement::changes_log_key(in_force, **plan))
      out["adopted-by"] = agreement::is_succession(in_force, **plan) ? "takeover" : "offline";
  }
  out["signed-by"] = json::value_from(agreement::names_of(in_force, signed_by.value_or(Parties())));
  Result<void> complete =
      plan ? agreement::check_quorum(in_force, **plan, proposal.note) : std::unexpected(plan.error());
  if (complete && !signed_by) complete = std::unexpected(signed_by.error());
  out["complete"] = complete.has_value();
  const auto waived = plan ? agreement::waived_signer(in_force, **plan, proposal.note.text) : std::nullopt;
  const Parties left = complete || !signed_by ? Parties() : to_sign(in_force, *signed_by, waived);
  out["to-sign"] = json::value_from(agreement::names_of(in_force, left));
  const Parties signers = signed_by.value_or(Parties());
  out["may-decline"] = json::value_from(agreement::names_of(in_force, may_decline(in_force, signers, waived)));
  json::array declined;
  for (const Decline& each : proposal.declines) {
    declined.push_back(json::object{{"party", each.party}, {"at", each.at}, {"reason", each.reason}});
  }
  out["declined"] = std::move(declined);
  out["blocked"] = is_blocked(proposal, in_force, signers, waived);
  if (!complete) out["missing"] = complete.error().what;
  return out;
}

/// The signatures of `from` that are by keys of either agreement. Errors: note.signature.wrong, proposal.signature.
Result<std::vector<NoteSignature>> good_signatures(const Note& from, const agreement::Plan& in_force,
                                                   const agreement::Plan& proposed) {
  std::vector<VerifierKey> keys;
  for (const agreement::Plan* const plan : {&in_force, &proposed}) {
    for (const agreement::Party& party : plan->parties) {
      if (party.key) keys.push_back(*party.key);
    }
  }
  auto good = from.verify(keys);
  if (!good) {
    good.error().code = Code::invalid;  // the caller's, not ours
    return std::unexpected(std::move(good).error());
  }
  std::vector<NoteSignature> out;
  for (const NoteSignature& signature : from.signatures) {
    const bool known = std::ranges::any_of(*good, [&](const std::size_t key) {
      return keys[key].id() == signature.key_id && keys[key].name() == signature.name;
    });
    if (known) out.push_back(signature);
  }
  if (out.empty() && !from.signatures.empty()) {
    return fail(
        Code::invalid, "proposal.signature", "",
        "none of the signatures was made with a party's key; sign with the key that the agreement names for you");
  }
  return out;
}

/// What an agreement in force has overtaken goes.
Result<void> drop_stale(storage::Store& store, const agreement::Plan& in_force, const agreement::PackReader& packs) {
  HF_TRY(const std::vector<Proposal> all, read_proposals(store, ""));
  std::vector<std::string> stale;
  for (const Proposal& proposal : all) {
    const auto plan = agreement::compile(proposal.note.text, packs);
    if (plan && (*plan)->version <= in_force.version) stale.push_back(proposal.blob());
  }
  return stale.empty() ? Result<void>() : store.delete_blobs(stale);
}

/// The agreement whose parties and quorum apply to `document`: the one in force, or before the first, the document's
/// own.
Result<std::shared_ptr<const Active>> governing_document(const Trustee::Impl& self, const std::string& document) {
  if (auto active = self.state->active()) return active;
  HF_TRY(auto plan, agreement::compile(document, [&self](const auto& pack) { return self.find_pack(pack); }));
  return std::make_shared<const Active>(Active{std::move(plan), {}, {}});
}

/// The same for a stored proposal. Before the first agreement, it exists only for the parties that it names.
Result<std::shared_ptr<const Active>> governing_proposal(const Trustee::Impl& self, std::mutex& proposing,
                                                         const Caller& caller, const std::string& id) {
  if (auto active = self.state->active()) return active;
  const std::lock_guard lock(proposing);
  HF_TRY(const Proposal proposal, find_proposal(self.store, id));
  HF_TRY(auto own, governing_document(self, proposal.note.text));
  if (self.party(*own, caller)) return own;
  return std::unexpected(find_proposal(self.store, "").error());
}

}  // namespace

Result<std::vector<agreement::PlanPtr>> Governance::current_plans() const {
  std::vector<agreement::PlanPtr> out;
  const auto active = impl_->state->active();
  if (active) out.push_back(active->plan);
  HF_TRY(const std::vector<Proposal> all, read_proposals(impl_->store, ""));
  for (const Proposal& each : all) {
    const auto plan = agreement::compile(each.note.text, [this](const auto& pack) { return impl_->find_pack(pack); });
    if (plan && (!active || (*plan)->version > active->plan->version)) out.push_back(*plan);
  }
  return out;
}

Task<std::string> Governance::propose(Caller caller, std::string text, bool adopts) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    const auto adopted = impl_->state->active();
    if (adopted) HF_CHECK(impl_->party(*adopted, caller));
    const agreement::PackReader packs = [this](const auto& pack) { return impl_->find_pack(pack); };
    HF_TRY(Note note, read_text(std::move(text)));
    HF_TRY(const agreement::PlanPtr plan, agreement::compile(note.text, packs));
    const agreement::Plan& in_force = adopted ? *adopted->plan : *plan;
    if (!adopted && (caller.kind != Caller::Kind::party || !plan->find_party(caller.name))) {
      return fail(Code::refused, "caller.party", "", "only a party that the first agreement names can propose it");
    }
    if (adopted && plan->hash == in_force.hash) {
      return fail(Code::conflict, "agreement.version.stale", plan->agreement, "this agreement is already in force");
    }
    HF_CHECK(agreement::check_next(in_force, *plan));
    HF_CHECK(impl_->check_decided(adopted ? &in_force : nullptr, *plan, note.text));
    HF_TRY(note.signatures, good_signatures(note, in_force, *plan));
    const std::lock_guard lock(proposing_);
    if (adopted) HF_CHECK(drop_stale(impl_->store, in_force, packs));
    Proposal made{to_hex(plan->hash.view()), caller.name, to_rfc3339(impl_->clock.now()), 0, std::move(note)};
    made.adopts = adopts;
    HF_TRY(const std::vector<Proposal> there, read_proposals(impl_->store, ""));
    const auto same = std::ranges::find(there, made.id, &Proposal::id);
    if (same != there.end()) return json::serialize(describe(*same, in_force, packs));
    // Before the first agreement, the trustee cannot withdraw a draft that does not name it, so no party may fill the
    // list.
    const auto own = static_cast<std::size_t>(std::ranges::count(there, caller.name, &Proposal::by));
    if (there.size() >= kProposalsMax || (!adopted && own >= kProposalsMax / 8)) {
      return fail(Code::exhausted, "proposal.many", "",
                  "too many proposals are pending; withdraw those that are no longer needed");
    }
    const storage::Blob blob{made.blob(), made.bytes()};
    HF_CHECK(impl_->store.put_blobs(std::span(&blob, 1)));
    return json::serialize(describe(made, in_force, packs));
  });
}

Task<std::string> Governance::proposals(Caller caller) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    const auto active = impl_->state->active();
    if (active) HF_CHECK(impl_->party(*active, caller));
    const agreement::PackReader packs = [this](const auto& pack) { return impl_->find_pack(pack); };
    std::unique_lock lock(proposing_);  // Without it, a proposal can be missing while its next revision is stored.
    HF_TRY(std::vector<Proposal> all, read_proposals(impl_->store, ""));
    lock.unlock();
    std::ranges::sort(all, std::greater<>(), &Proposal::at);
    json::array list;
    for (const Proposal& proposal : all) {
      if (!active) {
        const auto own = governing_document(*impl_, proposal.note.text);
        if (own && impl_->party(**own, caller)) list.push_back(describe(proposal, *(*own)->plan, packs));
        continue;
      }
      json::object told = describe(proposal, *active->plan, packs);
      const json::value* const version = told.if_contains("version");
      if (version && version->to_number<std::uint32_t>() <= active->plan->version) continue;  // adopted, or overtaken
      list.push_back(std::move(told));
    }
    return json::serialize(json::object{{"proposals", std::move(list)}});
  });
}

Task<std::string> Governance::proposal_note(Caller caller, std::string id) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    HF_TRY(const auto active, governing_proposal(*impl_, proposing_, caller, id));
    HF_CHECK(impl_->party(*active, caller));
    const std::lock_guard lock(proposing_);
    HF_TRY(const Proposal proposal, find_proposal(impl_->store, id));
    return proposal.text();
  });
}

Task<std::string> Governance::sign_proposal(Caller caller, std::string id, std::string text) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    HF_TRY(const auto active, governing_proposal(*impl_, proposing_, caller, id));
    HF_TRY(const agreement::PartyIndex who, impl_->party(*active, caller));
    const agreement::PackReader packs = [this](const auto& pack) { return impl_->find_pack(pack); };
    const auto given = Note::parse(text);
    if (!given) {
      return fail(Code::invalid, "proposal.signature", "",
                  "this text has no signature; fetch the proposal, sign it with 'holdfast agreement sign', and send "
                  "the signed file unchanged (curl: --data-binary)");
    }
    const std::lock_guard lock(proposing_);
    HF_TRY(Proposal proposal, find_proposal(impl_->store, id));
    if (given->text != proposal.note.text) {
      return fail(Code::invalid, "agreement.document.other", "",
                  "these signatures are for a different text; sign the text that the proposal shows");
    }
    HF_TRY(const agreement::PlanPtr plan, agreement::compile(given->text, packs));
    HF_TRY(const std::vector<NoteSignature> good, good_signatures(*given, *active->plan, *plan));
    HF_CHECK(agreement::check_next(*active->plan, *plan));
    bool is_new = false;
    for (const NoteSignature& signature : good) {
      if (std::ranges::find(proposal.note.signatures, signature) != proposal.note.signatures.end()) continue;
      proposal.note.signatures.push_back(signature);
      is_new = true;
    }
    // Only the party itself withdraws its decline. Another party could hide it with a signature that it got earlier.
    HF_TRY(const Parties signed_by, agreement::signers(*active->plan, *given));
    if (std::ranges::binary_search(signed_by, who)) {
      is_new |= std::erase_if(proposal.declines, [&](const Decline& each) { return each.party == caller.name; }) > 0;
    }
    if (is_new && proposal.revision < kSignaturesMax) HF_CHECK(store_next_revision(impl_->store, proposal));
    return json::serialize(describe(proposal, *active->plan, packs));
  });
}

Task<std::string> Governance::decline_proposal(Caller caller, std::string id, std::string text) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    HF_TRY(const auto active, governing_proposal(*impl_, proposing_, caller, id));
    HF_TRY(const agreement::PartyIndex who, impl_->party(*active, caller));
    const agreement::PackReader packs = [this](const auto& pack) { return impl_->find_pack(pack); };
    HF_TRY(std::string reason, read_decline_reason(text));
    const std::lock_guard lock(proposing_);
    HF_TRY(Proposal proposal, find_proposal(impl_->store, id));
    HF_CHECK(check_may_decline(proposal, who, *active->plan, impl_->state->active() != nullptr, packs));
    Decline decline{caller.name, to_rfc3339(impl_->clock.now()), std::move(reason)};
    const auto earlier = std::ranges::find(proposal.declines, caller.name, &Decline::party);
    if (earlier != proposal.declines.end()) {
      if (earlier->reason == decline.reason) return json::serialize(describe(proposal, *active->plan, packs));
      if (earlier->times >= kDeclinesMax) {
        return fail(Code::conflict, "proposal.decline.many", caller.name,
                    fmt::format("you have given {} reasons for this proposal, which is the limit; the last one is kept",
                                kDeclinesMax));
      }
      decline.times = earlier->times + 1;
      proposal.declines.erase(earlier);
    }
    proposal.declines.push_back(std::move(decline));
    HF_CHECK(store_next_revision(impl_->store, proposal));
    return json::serialize(describe(proposal, *active->plan, packs));
  });
}

Task<void> Governance::withdraw_proposal(Caller caller, std::string id) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<void> {
    HF_TRY(const auto active, governing_proposal(*impl_, proposing_, caller, id));
    HF_TRY(const agreement::PartyIndex who, impl_->party(*active, caller));
    const std::lock_guard lock(proposing_);
    HF_TRY(const Proposal proposal, find_proposal(impl_->store, id));
    if (proposal.by != caller.name && active->plan->parties[who].role != agreement::Role::trustee) {
      return fail(Code::refused, "proposal.other", caller.name,
                  "only the party that made a proposal, or the trustee, can withdraw it");
    }
    return delete_revisions(impl_->store, proposal.id, "");
  });
}

}  // namespace holdfast::trustee
