#pragma once

#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "ledger/findings/renewals.h"
#include "trustee/loops/task.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

struct Adoption {
  std::uint64_t receipt = 0;
  std::string consequences;  ///< members of a JSON object: consequences_json
};

struct TicketOpened {
  std::uint64_t ticket = 0, receipt = 0;
  std::string staff;  ///< as in evidence::TicketAsked; empty for other tickets
};

/// An order with its signatures has no more.
inline constexpr std::size_t kOrderNoteBytesMax = 16u << 10;
/// An order that is on record.
struct OrderTaken {
  std::string hash, says;              ///< in hex; "suspend party bytedance"
  std::vector<std::string> signed_by;  ///< parties
  UnixMillis at = 0;
  std::uint64_t receipt = 0;
};

/// Agreements, proposals, orders and tickets.
class Governance {
 public:
  Governance(Trustee::Impl& impl, Workloads& workloads) : impl_(&impl), workloads_(&workloads) {}

  /// `note` is the signed agreement. conflict "agreement.unconfirmed" if it destroys data that is held, unless
  /// `confirmed`.
  Task<Adoption> adopt(Caller caller, std::string note, bool confirmed = false);
  // Agreements that wait for signatures, and drafts of them; for every party of the one in force. Proposals lie beside
  // the evidence and are none: what holds is on record when one is adopted.
  /// `text`: a document, signed or not. Answers what `proposals` says of it. invalid: its first finding; conflict
  /// agreement.version.stale, agreement.name.other; exhausted proposal.many.
  /// `adopts` asks the last signer to adopt it.
  Task<std::string> propose(Caller caller, std::string text, bool adopts = false);
  /// {"proposals":[{"id","name","version","at","by","signed-by","to-sign","declined","blocked","missing",
  /// "complete"}]}, the newest first.
  Task<std::string> proposals(Caller caller);
  /// The findings that the caller may see: {"attention":[…]}, with "attention-partial" if it lacks some kinds.
  Task<std::string> attention(Caller caller, std::vector<findings::Expiry> certificates);
  /// Logs and stores {"revision","note"} for one of those findings. Only the caller's own list shows it. Errors:
  /// invalid finding.note; conflict finding.changed, finding.acknowledged.
  Task<std::string> acknowledge(Caller caller, std::vector<findings::Expiry> certificates, std::string request);
  /// As it is signed so far. not_found proposal.unknown.
  Task<std::string> proposal_note(Caller caller, std::string id);
  /// Adds the signatures of parties that stand on `text`, which signs the same document. invalid
  /// agreement.document.other, note.signature.wrong, proposal.signature.
  Task<std::string> sign_proposal(Caller caller, std::string id, std::string text);
  /// Stores that the caller will not sign, and why. `json`: {"reason":"…"}. The party's signature withdraws it again.
  /// invalid proposal.reason; refused proposal.decline.party; conflict proposal.decline.signed.
  Task<std::string> decline_proposal(Caller caller, std::string id, std::string json);
  /// By who proposed it, or the trustee. refused proposal.other.
  Task<void> withdraw_proposal(Caller caller, std::string id);
  /// What is wrong with a draft, and what it would change; nothing of it is kept. analysis::draft_json.
  Task<std::string> check_draft(Caller caller, std::string text);
  /// `json`: {"question":"can …"} and, to ask of another than the agreement in force, "draft". Answers as
  /// analysis::answer_json, unless the question is not whole yet, with "completions". invalid draft.question.
  Task<std::string> ask_draft(Caller caller, std::string json);

  // ---- offers (offers.cc): a workload's release whose signatures the server collects, also before its agreement is
  // in force. A workload has one at most. docs/openapi.yaml describes the JSON.
  Task<std::string> offers(Caller caller);
  /// Adds the envelope, unless the release is submitted. Errors: not_found "module.unknown".
  Task<std::string> show_offer(Caller caller, std::string workload);
  /// Stores the operator's offer if `is_new`, and otherwise adds signatures. Then it submits and releases the offer, as
  /// far as the agreement in force allows.
  Task<std::string> put_offer(Caller caller, std::string workload, std::string json, bool is_new, Modules& modules);

  enum class UploadUse : std::uint8_t { prepare, list, read, write, remove };
  /// Runs `work` on a job thread, if the caller may use the workload's uploads in this way. Errors: refused
  /// "caller.role", "caller.gateway", "party.suspended", "workload.release".
  Task<std::string> use_uploads(Caller caller, std::string workload, UploadUse use,
                                std::function<Result<std::string>()> work, bool is_of_pack = false);

  // Orders, by which parties stop something with their signature alone: ledger/governance/order.h.
  /// `text`: the signed order, from whoever carries it; `caller` may be nobody. From its entry on it holds. Errors,
  /// nothing being written: those of Ledger::judge_order.
  /// A delegation needs `staff_name`, as ledger::StaffName encodes it.
  Task<OrderTaken> give_order(Caller caller, std::string text, std::string staff_name = {});
  /// What stands that orders stopped, for anybody, as all of it is in the log: {"agreement","version","suspended":[…]}.
  Result<std::string> orders() const;
  /// The signed note of an order that was given, by its hash in hex.
  Result<std::string> order_note(std::string_view hash_hex) const;

  // ---- tickets of flows that give by request alone; an order approves or refuses them
  /// `wanted`: {"flow":"support","purpose":"…","for":"2h","subjects":5}. Answers the ticket's number, which no other
  /// ticket had. Refusals: flow.unknown, flow.party; ticket.needless, ticket.large, ticket.many; invalid
  /// ticket.purpose.
  Task<TicketOpened> ask_ticket(Caller caller, std::string wanted);
  /// By who asked, who approves, or the trustee. Answers the entry's index. not_found ticket.unknown.
  Task<std::uint64_t> end_ticket(Caller caller, std::uint64_t ticket);
  /// All that the evidence tells anybody of them, as JSON: those that wait or are open, and the last others.
  Result<std::string> tickets() const;

  /// Logs a party's certificate, unless the log has it. Returns false if the agreement in force does not name the
  /// party, so that it cannot be logged yet. A follower fails instead of logging, and so forwards the request.
  Task<bool> log_certificate(std::string party, evidence::CertificateUsed used);

 private:
  /// The agreement in force, if there is one, and then the proposed ones. The caller holds `proposing_`.
  Result<std::vector<agreement::PlanPtr>> current_plans() const;

  Trustee::Impl* impl_;
  Workloads* workloads_;
  std::mutex proposing_;          ///< guards the stored proposals, so that a signer finds all earlier signatures
  std::mutex acknowledging_;      ///< held until an acknowledgement is stored, so that it is logged once
  std::mutex numbering_tickets_;  ///< held until a ticket is in the log, so that the next gets another number
};

}  // namespace holdfast::trustee
