#include <algorithm>

#include "agreement/sections/files.h"
#include "agreement/sections/indexes.h"
#include "agreement/sections/references.h"
#include "base/plain.h"
#include "ledger/state.h"
#include "ledger/subjects/mail_sign_in.h"

namespace holdfast::ledger {

using namespace evidence;

std::unexpected<Error> wrong_party(std::string_view party, std::string_view kind) {
  return fail(Code::refused, "party.wrong", shown(party),
              "the agreement in force does not allow this party to log an entry of kind " + std::string(kind));
}

std::string shown(std::string_view name) { return to_plain(name.substr(0, 64)); }

/// One overload a kind of entry: is it right, now?
class Rules {
 public:
  Rules(Ledger::State& state, const Entry& entry) : state_(state), entry_(entry) {}

  Result<void> operator()(const AgreementAdopted& adopted) const {
    if (entry_.agreement != adopted.version) {
      return fail(Code::refused, "agreement.version.stale", shown(adopted.name),
                  "the entry of an adoption must carry the version adopted");
    }
    HF_CHECK(revision_holds(adopted.rules));
    HF_TRY(const agreement::PlanPtr next, state_.judge(adopted));
    if (!state_.knows(entry_.party) && !next->find_party(entry_.party)) return wrong_party(entry_.party, entry_.kind());
    return {};
  }
  Result<void> operator()(const ServerStarted& started) const {
    HF_CHECK(revision_holds(started.rules));
    return by_trustee();
  }
  Result<void> operator()(const RetentionSwept&) const { return by_trustee(); }
  Result<void> operator()(const RootKeyRotated&) const { return by_trustee(); }
  Result<void> operator()(const BackupTaken&) const { return by_trustee(); }
  /// Whoever was turned away: it may be a party that the agreement does not know.
  Result<void> operator()(const Refused&) const { return version_not_ahead(); }

  Result<void> operator()(const Deposited& deposited) const {
    HF_CHECK(by_depositor(deposited.collection));
    return deposited.subject ? not_erased(*deposited.subject) : Result<void>();
  }
  Result<void> operator()(const SubjectsRecreated& recreated) const {
    HF_CHECK(by_depositor(recreated.collection));
    return {};
  }
  Result<void> operator()(const RecordCorrected& corrected) const {
    HF_CHECK(changes_one_of_many(corrected.collection));
    return not_erased(corrected.subject);
  }
  Result<void> operator()(const RecordRemoved& removed) const {
    HF_CHECK(changes_one_of_many(removed.collection));
    return not_erased(removed.subject);
  }
  Result<void> operator()(const SubjectsListed& listed) const {
    HF_CHECK(by_depositor(listed.collection));
    return may_receive();
  }

  Result<void> operator()(const Released& released) const {
    HF_CHECK(version_in_force());
    HF_TRY(const agreement::Flow* const declared_flow, declared(released.flow));
    const agreement::Flow& flow = *declared_flow;
    if (!entry_.is_withheld()) HF_CHECK(state_.by_ticket(flow, released.ticket, entry_.at));
    HF_CHECK(by_recipient(flow, released.to));
    HF_CHECK(state_.may_run(flow, released.run ? &*released.run : nullptr));
    HF_CHECK(given_as_declared(flow, released.gives));
    if (released.collection) HF_CHECK(gives_many_of(flow, *released.collection));
    if (!entry_.is_withheld() && flow.size_max_bytes && released.size_bytes > *flow.size_max_bytes) {
      return fail(Code::exhausted, "release.size", flow.name,
                  "the payload is larger than the " + std::to_string(*flow.size_max_bytes) +
                      " bytes that the flow allows per release");
    }
    if (!entry_.is_withheld()) HF_CHECK(devices_as_declared(flow, released));
    if (released.lookup) HF_CHECK(state_.may_look_up(flow, *released.lookup, entry_.at));
    if (released.query) HF_CHECK(may_query(flow, flow.queries, *released.query));
    if (released.reference && !find_reference(*state_.plan, flow, *released.reference)) {
      return fail(Code::refused, "release.reference", flow.name,
                  "the flow releases no collection with this field of type subject");
    }
    if (released.file || released.link || released.linked) HF_CHECK(file_as_declared(flow, released));
    if (is_partial()) return {};
    HF_CHECK(state_.may_give(flow, released.subject, released.reference.has_value()));
    HF_CHECK(state_.within_ticket(released.ticket, released.subject));
    const auto& devices = released.devices;
    return state_.within_limits(flow, released.subject, devices ? &*devices : nullptr, released.records, entry_.at);
  }
  Result<void> operator()(const LookupMissed& missed) const {
    HF_CHECK(version_in_force());
    HF_TRY(const agreement::Flow* const flow, declared(missed.flow));
    HF_CHECK(state_.by_ticket(*flow, missed.ticket, entry_.at));
    HF_CHECK(by_recipient(*flow, entry_.party));
    return state_.may_look_up(*flow, missed.lookup, entry_.at);
  }
  Result<void> operator()(const QueryAnswered& answered) const {
    HF_CHECK(version_in_force());
    HF_TRY(const agreement::Flow* const flow, declared(answered.flow));
    HF_CHECK(state_.by_ticket(*flow, answered.ticket, entry_.at));
    HF_CHECK(by_recipient(*flow, entry_.party));
    if (answered.is_count()) return may_query(*flow, flow->counts, answered.query);
    return may_query(*flow,
                     answered.result == "none" ? std::span(flow->queries) : std::span<const agreement::IndexGrant>(),
                     answered.query);
  }
  Result<void> operator()(const HoldPlaced& placed) const {
    HF_CHECK(by_trustee());
    HF_CHECK(version_in_force());
    const auto index = state_.plan->find_collection(placed.collection);
    const auto hold = index ? state_.plan->collections[*index].legal_hold : std::nullopt;
    if (hold && placed.until <= entry_.at + std::chrono::milliseconds(hold->duration).count()) return {};
    return fail(Code::refused, "hold.undeclared", shown(placed.collection),
                "the agreement in force has no legal hold on this collection, or a shorter one");
  }
  Result<void> operator()(const AggregateReleased& released) const {
    HF_CHECK(version_in_force());
    HF_TRY(const agreement::Flow* const flow, declared(released.flow));
    HF_CHECK(by_recipient(*flow, released.to));
    HF_CHECK(given_as_declared(*flow, released.gives));
    return state_.may_aggregate(*flow, released, entry_.at);
  }
  /// Judged as a release is, and spends like one: how a run ended tells its caller something of the subject.
  Result<void> operator()(const RunFailed& failed) const {
    HF_CHECK(version_in_force());
    HF_TRY(const agreement::Flow* const declared_flow, declared(failed.flow));
    const agreement::Flow& flow = *declared_flow;
    HF_CHECK(by_recipient(flow, entry_.party));
    HF_CHECK(state_.may_run(flow, &failed.run));
    if (is_partial()) return {};
    HF_CHECK(state_.may_give(flow, failed.subject));
    return state_.within_limits(flow, failed.subject, nullptr, failed.records, entry_.at);
  }
  /// Who reads what modules write to their stderr sees what they were given.
  Result<void> operator()(const ModuleLogRead&) const {
    HF_CHECK(version_in_force());
    HF_CHECK(state_.in_term(entry_.at));
    const auto party = state_.plan->find_party(entry_.party);
    if (party && state_.plan->reads_module_logs(*party)) return may_receive();
    return wrong_party(entry_.party, entry_.kind());
  }

  Result<void> operator()(const ModuleSubmitted& submitted) const {
    HF_CHECK(version_in_force());
    return state_.may_submit(entry_.party, submitted);
  }
  Result<void> operator()(const ModuleShown& event) const {
    HF_CHECK(version_in_force());
    return state_.may_be_shown(entry_.party, event);
  }
  Result<void> operator()(const ModuleReleased& released) const {
    HF_CHECK(version_in_force());
    return state_.may_release(entry_.party, released);
  }
  Result<void> operator()(const ModuleWithdrawn& withdrawn) const {
    HF_CHECK(version_in_force());
    return state_.may_withdraw(entry_.party, withdrawn);
  }

  Result<void> operator()(const JobStarted& started) const {
    HF_CHECK(version_in_force());
    HF_CHECK(by_trustee());
    if (const auto flow = state_.find_flow(started.flow)) {
      HF_CHECK(state_.may_flow(state_.plan->flows[*flow], entry_.at));
    }
    return state_.may_start(started);
  }
  Result<void> operator()(const JobFinished& finished) const {
    HF_CHECK(by_trustee());
    HF_CHECK(version_in_force());
    HF_TRY(const agreement::FlowIndex index, state_.may_finish(finished.started));
    const agreement::Flow& flow = state_.plan->flows[index];
    HF_CHECK(state_.may_flow(flow, entry_.at));
    if (finished.product != flow.makes) {
      return fail(Code::refused, "job.product", shown(finished.product), "this is not the product that the flow makes");
    }
    if (finished.size_bytes > flow.size_max_bytes.value_or(0)) {
      return fail(Code::exhausted, "job.size", flow.name,
                  "the product is larger than the " + std::to_string(flow.size_max_bytes.value_or(0)) +
                      " bytes of output that the flow allows its module");
    }
    return {};
  }
  Result<void> operator()(const JobFailed& failed) const { return ends(failed.started); }
  Result<void> operator()(const JobCancelled& cancelled) const { return ends(cancelled.started); }

  Result<void> operator()(const SubjectExported& exported) const {
    HF_CHECK(version_in_force());
    HF_CHECK(for_subject());
    HF_CHECK(may_receive());
    return not_erased(exported.subject);
  }
  Result<void> operator()(const SubjectRestricted& restricted) const {
    HF_CHECK(for_subject());
    return not_erased(restricted.subject);
  }
  Result<void> operator()(const SubjectUnrestricted&) const {
    HF_CHECK(for_subject());
    return may_weaken();
  }
  Result<void> operator()(const SubjectObjected& objected) const { return chooses(objected.subject, objected.use); }
  Result<void> operator()(const SubjectConsented& consented) const {
    HF_CHECK(chooses(consented.subject, consented.use));
    return may_weaken();
  }
  /// Also of a use that an agreement had and the one in force has not.
  Result<void> operator()(const ChoiceWithdrawn& withdrawn) const {
    HF_CHECK(for_subject());
    HF_CHECK(may_weaken());
    if (is_partial()) return {};
    HF_CHECK(not_erased(withdrawn.subject));
    if (state_.choices.of(withdrawn.subject).contains(withdrawn.use)) return {};
    return state_.may_choose(withdrawn.use);
  }
  /// A party comes as itself. A subject does too, unless a party that serves it let it in.
  Result<void> operator()(const SessionOpened& opened) const {
    HF_CHECK(version_in_force());
    if (opened.key || opened.staff) return state_.orders.delegations().may_sign_in(entry_, opened);
    const std::string_view how = opened.how;
    if (!entry_.has_private_members()) {
      const auto party = state_.plan->find_party(entry_.party);
      const bool is_own = how == "certificate" || (how == "key" && party && state_.plan->parties[*party].key);
      return party && is_own ? Result<void>() : wrong_party(entry_.party, entry_.kind());
    }
    HF_CHECK(for_subject());
    if (!is_partial()) HF_CHECK(not_erased(*opened.subject));
    HF_CHECK(may_receive());
    if (entry_.party == "subject" && how == "mail") return may_sign_in_by_mail(*state_.plan, state_, entry_.at);
    const bool is_itself = entry_.party == "subject" && (how == "certificate" || how == "openid");
    return is_itself || (entry_.party != "subject" && how == "link") ? Result<void>()
                                                                     : wrong_party(entry_.party, entry_.kind());
  }
  /// Of an erasure that a crash left without its entry, the trustee itself says at the next start that it was asked
  /// for.
  Result<void> operator()(const ErasureAsked& asked) const {
    HF_CHECK(state_.is_trustee(entry_.party) ? version_not_ahead() : for_subject());
    if (is_partial() || !state_.erased.contains(asked.subject)) return {};
    return fail(Code::conflict, "subject.erased", "", "this subject has already been erased");
  }
  Result<void> operator()(const ErasureDone& done) const {
    HF_CHECK(by_trustee());
    if (is_partial() || state_.erasing.contains(done.subject)) return {};
    return fail(Code::conflict, "erasure.unasked", "",
                "the entry completes an erasure that was never requested or is already complete");
  }

  Result<void> operator()(const OrderGiven& given) const {
    HF_CHECK(version_in_force());
    return state_.may_order(entry_, given);
  }
  Result<void> operator()(const CertificateUsed& used) const {
    HF_CHECK(version_not_ahead());
    if (!state_.knows(entry_.party)) return wrong_party(entry_.party, entry_.kind());
    const auto blocks = [&](const Ledger::Suspension& each) {
      return each.stands(entry_.at) && names_certificate(each.says, entry_.party, used.serial, used.issued);
    };
    if (std::ranges::any_of(state_.orders.certificates(), blocks))
      return fail(Code::refused, "certificate.blocked", entry_.party,
                  "an order has revoked or suspended this certificate");
    if (!state_.certificates.knows(entry_.party, used.certificate)) return {};
    return fail(Code::conflict, "certificate.known", entry_.party, "the log already has this certificate");
  }
  Result<void> operator()(const EmergencyEnded& ended) const {
    HF_CHECK(by_trustee());
    return state_.may_end(ended);
  }
  Result<void> operator()(const TicketAsked& asked) const {
    HF_CHECK(version_in_force());
    return state_.may_ask(asked, entry_);
  }
  Result<void> operator()(const TicketEnded& ended) const {
    HF_CHECK(version_not_ahead());
    return state_.may_end(ended, entry_.party, entry_.at);
  }
  /// A party that is suspended, or has left the agreement, still has its copies and so may say that they are gone.
  Result<void> operator()(const NoticesAcknowledged& acknowledged) const {
    HF_CHECK(version_not_ahead());
    if (is_partial()) return {};
    return state_.notices.may_acknowledge(entry_.party, acknowledged);
  }
  Result<void> operator()(const NoticesReported& reported) const {
    HF_CHECK(version_not_ahead());
    if (!is_partial()) return state_.notices.may_report(entry_.party, reported);
    HF_CHECK(parse_outcome(reported.outcome));
    return {};
  }

  Result<void> operator()(const WorkloadStarted&) const { return of_workload(); }
  Result<void> operator()(const WorkloadStopped&) const { return of_workload(); }
  Result<void> operator()(const WorkloadConnected&) const { return of_workload(); }
  Result<void> operator()(const WorkloadReserved&) const { return of_workload(); }
  Result<void> operator()(const WorkloadTraffic&) const { return of_workload(); }
  Result<void> operator()(const WorkloadBlocked&) const { return of_workload(); }
  Result<void> operator()(const WorkloadLogRead&) const { return of_workload(); }
  Result<void> operator()(const WorkloadChecked&) const { return of_workload(); }
  Result<void> operator()(const WorkloadSaved&) const { return of_workload(); }
  Result<void> operator()(const WorkloadRestored&) const { return of_workload(); }
  Result<void> operator()(const WorkloadTested&) const { return of_workload(); }
  Result<void> operator()(const WorkloadAccessed&) const { return of_workload(); }
  Result<void> operator()(const WorkloadRights&) const { return of_workload(); }
  Result<void> operator()(const WorkloadRehearsed&) const { return of_workload(); }
  Result<void> operator()(const WorkloadCodeRead&) const { return of_workload(); }
  Result<void> operator()(const SignInMailed& mailed) const {
    HF_CHECK(version_in_force());
    HF_CHECK(by_trustee());
    HF_CHECK(may_sign_in_by_mail(*state_.plan, state_, entry_.at));
    if (state_.plan->find_party(mailed.to) == state_.plan->mail_sign_in->relay) return not_erased(mailed.subject);
    return fail(Code::refused, "sign-in.relay", shown(mailed.to), "the agreement in force names another mail relay");
  }
  Result<void> operator()(const RecoverySettled&) const { return by_trustee(); }

  Result<void> operator()(const EscrowFetched&) const {
    HF_CHECK(version_in_force());
    HF_CHECK(state_.in_term(entry_.at));
    return state_.plan->is_keyholder(entry_.party) ? may_receive() : wrong_party(entry_.party, entry_.kind());
  }
  Result<void> operator()(const EscrowStored& stored) const {
    HF_CHECK(version_not_ahead());
    const auto holder = state_.custody.keyholders.find(entry_.party);
    if (holder == state_.custody.keyholders.end()) return wrong_party(entry_.party, entry_.kind());
    if (stored.backup != 0 && stored.backup == holder->second.fetched.entry) return {};
    return fail(Code::conflict, "escrow.backup.stale", std::to_string(stored.backup),
                "this is not the newest backup that this keyholder fetched; fetch again");
  }
  Result<void> operator()(const EscrowRehearsed& rehearsed) const {
    HF_CHECK(version_not_ahead());
    return state_.may_report_rehearsal(entry_, rehearsed);
  }
  Result<void> operator()(const HandoverStarted& started) const {
    HF_CHECK(by_trustee());
    // Earlier releases logged this start for a suspended party of the agreement, and refused only its copy.
    if (!state_.knows(started.successor.to)) HF_CHECK(state_.check_unsuspended(started.successor.to, entry_.at));
    return state_.may_hand_over(started.successor);
  }
  Result<void> operator()(const HandoverStopped& stopped) const {
    HF_CHECK((*this)(HandoverStarted{stopped.successor}));
    return state_.check_unsuspended(stopped.successor.to, entry_.at);
  }

  /// An entry about a person is split exactly if the agreement in force names auditors.
  Result<void> split_as_agreed() const {
    const bool is_split = entry_.salt || entry_.commitment;
    const bool has_auditors = state_.plan && !state_.plan->auditors.empty();
    if (is_split == (has_auditors && entry_.has_private_members())) return {};
    if (is_split) {
      return fail(Code::refused, "evidence.private.undeclared", "",
                  "the entry has a private part, but the agreement in force names no auditors who could check it");
    }
    return fail(Code::refused, "evidence.private.exposed", "",
                "the agreement in force names auditors, but the entry shows its private members in public");
  }

 private:
  /// True if the rules about single people cannot be applied, because private parts are not known.
  bool is_partial() const { return state_.partial || entry_.is_withheld(); }
  Result<void> of_workload() const {
    HF_CHECK(version_in_force());
    return state_.judge_workload(entry_);
  }
  Result<void> revision_holds(const std::optional<std::uint32_t>& stated) const {
    const std::uint32_t revision = stated.value_or(1);
    if (revision < state_.revision) {
      return fail(Code::refused, "evidence.rules.backwards", "",
                  "the entry states revision " + std::to_string(revision) + " of the rules after revision " +
                      std::to_string(state_.revision) + "; the revision never decreases");
    }
    return check_revision_known(revision);
  }
  Result<void> has_credentials() const {
    if (!state_.logs_certificates() || !state_.certificates.is_blocked(entry_.party, state_.orders, entry_.at))
      return {};
    return fail(Code::refused, "certificate.blocked", shown(entry_.party),
                "orders have revoked or suspended this party's certificates, and the log has no other one");
  }
  Result<void> may_receive() const {
    HF_CHECK(has_credentials());
    return state_.may_receive(entry_.party, entry_.at);
  }
  /// Since revision 2, a suspended party cannot lift a restriction, give consent or withdraw a choice.
  Result<void> may_weaken() const {
    return state_.revision < 2 ? Result<void>() : state_.may_receive(entry_.party, entry_.at);
  }
  Result<const agreement::Flow*> declared(std::string_view flow) const {
    if (const auto index = state_.find_flow(flow)) return &state_.plan->flows[*index];
    return fail(Code::refused, "release.undeclared", shown(flow), "the agreement in force declares no such flow");
  }
  /// Once the misses are spent, hits are refused too. Otherwise the refusal would show that nothing matches.
  Result<void> may_query(const agreement::Flow& flow, std::span<const agreement::IndexGrant> grants,
                         std::string_view index) const {
    if (find_grant(grants, index)) return state_.within_misses(flow, entry_.at);
    return fail(Code::refused, "release.query", flow.name,
                "the agreement in force does not let this flow use this index in this way");
  }
  /// The collection, if whoever made the entry may deposit into it.
  Result<const agreement::Collection*> by_depositor(std::string_view collection) const {
    HF_CHECK(version_in_force());
    const auto found = state_.plan->find_collection(collection);
    if (!found) {
      return fail(Code::refused, "deposit.undeclared", shown(collection),
                  "the agreement in force declares no such collection");
    }
    const agreement::Collection& declared = state_.plan->collections[*found];
    const auto party = state_.plan->find_party(entry_.party);
    if (!party || std::ranges::find(declared.depositors, *party) == declared.depositors.end()) {
      return fail(Code::refused, "deposit.party", shown(entry_.party),
                  "the agreement in force does not let this party deposit in '" + declared.name + "'");
    }
    return &declared;
  }
  Result<void> changes_one_of_many(std::string_view collection) const {
    HF_TRY(const agreement::Collection* const declared, by_depositor(collection));
    if (declared->append_only()) return {};
    return fail(Code::refused, "deposit.single", declared->name,
                "this collection holds one record per subject, but the entry is about a keyed record");
  }
  /// Records are given one by one of a collection that has many a subject, and that the flow gives.
  Result<void> gives_many_of(const agreement::Flow& flow, std::string_view collection) const {
    for (const agreement::GivenCollection& given : flow.gives) {
      const agreement::Collection& declared = state_.plan->collections[given.collection];
      if (declared.name == collection && declared.append_only()) return {};
    }
    return fail(Code::refused, "release.collection", flow.name,
                "the flow releases no collection of this name with many records per subject");
  }
  static Result<void> given_as_declared(const agreement::Flow& flow, std::string_view gives) {
    if (gives == flow.gives_json) return {};
    return fail(Code::refused, "release.form", flow.name,
                "the released fields or their forms do not match the flow's declaration");
  }
  Result<void> file_as_declared(const agreement::Flow& flow, const Released& released) const {
    const auto is_given = [&](std::string_view name) { return find_given_file(*state_.plan, flow, name).has_value(); };
    const auto& linked = released.linked;
    if (linked && (linked->empty() || released.file || !released.link))
      return fail(Code::refused, "release.link", flow.name, "links in bulk need fields and a lifetime, and no 'file'");
    if (linked ? !std::ranges::all_of(*linked, is_given) : !is_given(released.file.value_or(""))) {
      return fail(Code::refused, "release.file", flow.name, "the flow releases no file of this name in the clear");
    }
    const std::chrono::seconds most = flow.links.value_or(std::chrono::minutes(0));
    if (!released.link || (flow.links && std::cmp_less_equal(*released.link, most.count()))) return {};
    return fail(Code::refused, "release.link", flow.name, "the flow allows no links, or none that lasts this long");
  }
  static Result<void> devices_as_declared(const agreement::Flow& flow, const Released& released) {
    const bool named = released.devices.has_value();
    const auto unordered = [](const Pseudonym& a, const Pseudonym& b) { return !(a < b); };
    if (named == !flow.devices.empty() &&
        (!named || std::ranges::adjacent_find(*released.devices, unordered) == released.devices->end())) {
      return {};
    }
    return fail(Code::refused, "release.devices", flow.name,
                named && !flow.devices.empty()
                    ? "a release must list its devices in ascending order, without duplicates"
                : named ? "this flow's devices are not counted, so its releases must not list any"
                        : "this flow's devices are counted, but the release does not list them");
  }
  /// Personal data comes and goes under the agreement in force, and under no other.
  Result<void> version_in_force() const {
    if (entry_.agreement == state_.plan->version) return {};
    return fail(Code::conflict, "agreement.version.stale", "",
                "version " + std::to_string(state_.plan->version) +
                    " of the agreement is in force, but the entry carries version " + std::to_string(entry_.agreement) +
                    "; try again under the version in force");
  }
  /// The server's own doings, begun under one version, may be recorded under the next.
  Result<void> version_not_ahead() const {
    return entry_.agreement > state_.plan->version ? version_in_force() : Result<void>();
  }
  Result<void> by_recipient(const agreement::Flow& flow, std::string_view to) const {
    if (flow.makes) {
      return fail(Code::refused, "release.product", flow.name,
                  "this flow's product stays in custody, so the flow cannot release anything");
    }
    const std::string& recipient = state_.plan->parties[flow.to].name;
    if (to == recipient && entry_.party == recipient) {
      HF_CHECK(has_credentials());
      return state_.may_flow(flow, entry_.at);
    }
    return fail(
        Code::refused, "release.recipient", flow.name,
        "the recipient of this flow is '" + recipient + "', and no other party may request or receive its data");
  }
  Result<void> by_trustee() const {
    HF_CHECK(version_not_ahead());
    if (state_.is_trustee(entry_.party)) return {};
    return wrong_party(entry_.party, entry_.kind());
  }
  /// By the subject, or by a party that serves it. The trustee is none of these by being the trustee.
  Result<void> for_subject() const {
    HF_CHECK(version_not_ahead());
    if (entry_.party == "subject") return {};
    for (const agreement::PartyIndex party : state_.plan->served_by) {
      if (state_.plan->parties[party].name == entry_.party) return {};
    }
    return wrong_party(entry_.party, entry_.kind());
  }
  Result<void> chooses(const Pseudonym& subject, std::string_view use) const {
    HF_CHECK(for_subject());
    HF_CHECK(not_erased(subject));
    return entry_.is_withheld() ? Result<void>() : state_.may_choose(use);
  }
  Result<void> ends(std::uint64_t job) const {
    HF_CHECK(by_trustee());
    HF_CHECK(state_.open_job(job));
    return {};
  }
  Result<void> not_erased(const Pseudonym& subject) const {
    if (is_partial() || (!state_.erasing.contains(subject) && !state_.erased.contains(subject))) return {};
    return fail(Code::refused, "subject.erased", "", "the subject's erasure has been requested");
  }

  Ledger::State& state_;
  const Entry& entry_;
};

Result<void> Ledger::admit(const Entry& entry) const {
  if (entry.at < state_->newest_at) {
    return fail(Code::refused, "evidence.time.backwards", "", "the entry is older than the one before it");
  }
  HF_CHECK(state_->judge(entry));
  return Rules(*state_, entry).split_as_agreed();
}

Result<void> Ledger::State::judge(const Entry& entry) {
  if (!plan && !std::holds_alternative<AgreementAdopted>(entry.event)) {
    return fail(Code::refused, "agreement.none", "", "no agreement is in force yet, so nothing can be recorded");
  }
  if (custody.is_stopped && !std::holds_alternative<AgreementAdopted>(entry.event))
    return service_moved(custody.successor->address);
  return std::visit(Rules(*this, entry), entry.event);
}

Result<void> Ledger::State::readable(const Pseudonym& subject) const {
  if (erasing.contains(subject) || erased.contains(subject)) {
    return fail(Code::refused, "subject.erased", "", "the subject's erasure has been requested");
  }
  if (restricted.contains(subject)) {
    return fail(Code::refused, "subject.restricted", "",
                "the processing of this subject's data is restricted; until the restriction is lifted, only flows that "
                "release fields to the subject, or have 'legal-hold: true', are allowed");
  }
  return {};
}

Result<void> Ledger::State::may_give(const agreement::Flow& flow, const Pseudonym& subject, bool is_referenced) const {
  // What is restricted is stored, and not used (GDPR 18(2)). That people see it themselves is no use of it, and nobody
  // could otherwise look at what they dispute. A module would use it, for whomever.
  // A person who is only referenced is not the one who looks. A legal hold is an exception that 18(2) names.
  const bool ignores_restriction = (flow.shows_own_data() && !is_referenced) || flow.legal_hold;
  if (!ignores_restriction || erasing.contains(subject) || erased.contains(subject)) HF_CHECK(readable(subject));
  return as_chosen(flow, subject);
}

}  // namespace holdfast::ledger
