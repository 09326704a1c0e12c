#include <algorithm>

#include "agreement/agreement.h"
#include "agreement/signing/quorum.h"
#include "base/hash.h"
#include "ledger/governance/adopted_plan.h"
#include "ledger/state.h"

namespace holdfast::ledger {
namespace {

/// Every key that the entry lists has signed the note; those whose signatures count are listed, and nobody else.
Result<void> check_listed(const std::vector<std::string>& signed_by, const agreement::Plan& in_force,
                          const Note& note) {
  std::vector<VerifierKey> listed;
  for (const std::string& text : signed_by) {
    auto key = VerifierKey::parse(text);
    if (!key || std::find(listed.begin(), listed.end(), *key) != listed.end()) {
      return fail(Code::refused, "agreement.signers.wrong", "",
                  "the entry's list of signers contains an invalid or duplicate verifier key");
    }
    listed.push_back(*std::move(key));
  }
  HF_TRY(const std::vector<std::size_t> standing, note.verify(listed));
  if (standing.size() != listed.size()) {
    return fail(Code::refused, "agreement.signers.wrong", "",
                "the entry lists a signer whose signature is not on the document");
  }
  HF_TRY(const std::vector<agreement::PartyIndex> counted, agreement::signers(in_force, note));
  for (const agreement::PartyIndex party : counted) {
    if (std::find(listed.begin(), listed.end(), *in_force.parties[party].key) == listed.end()) {
      return fail(Code::refused, "agreement.signers.wrong", in_force.parties[party].name,
                  "this party signed the document, but the entry does not list it");
    }
  }
  if (listed.size() == counted.size()) return {};
  return fail(
      Code::refused, "agreement.signers.wrong", "",
      "the entry lists a signer whose key belongs to no party of the agreement in force, regardless of the key's name");
}

/// Does the quorum of `first` stand with the signers among `trusted` alone?
Result<void> check_trusted(const std::vector<VerifierKey>& trusted, const agreement::Plan& first, const Note& note) {
  HF_TRY(std::vector<agreement::PartyIndex> counted, agreement::signers(first, note));
  std::erase_if(counted, [&](agreement::PartyIndex party) {
    return std::find(trusted.begin(), trusted.end(), *first.parties[party].key) == trusted.end();
  });
  const agreement::Quorum& quorum = first.change_agreement;
  const auto missing = std::find_if(quorum.all.begin(), quorum.all.end(), [&](agreement::PartyIndex party) {
    return std::find(counted.begin(), counted.end(), party) == counted.end();
  });
  if (agreement::meets(quorum, first, counted)) return {};
  return fail(Code::refused, "agreement.key.untrusted", missing == quorum.all.end() ? "" : first.parties[*missing].name,
              "the first agreement is not signed with the parties' keys that were given to the verifier; compare the "
              "keys with the parties");
}

}  // namespace

Result<Note> read_version(const DocumentReader& documents, const Hash& hash) {
  const std::string where = document_path(DocumentKind::agreement, hash);
  auto bytes = documents(DocumentKind::agreement, hash);
  if (!bytes && bytes.error().code == Code::not_found) {
    return fail(Code::not_found, "agreement.document.missing", where,
                "the log records the adoption of an agreement, but does not have its document");
  }
  HF_CHECK(bytes);
  HF_TRY(Note note, Note::parse(*bytes));
  if (sha256(note.text) != hash) {
    return fail(Code::corrupt, "agreement.document.forged", where,
                "the document is not the one that was adopted: its hash differs");
  }
  return note;
}

agreement::PackReader stored_packs(const DocumentReader& documents, std::optional<Error>& outage) {
  return [&](const agreement::PackReference& pack) -> Result<std::string> {
    if (!pack.hash) return fail(Code::not_found, "rules.missing", "", "the adoption gives no hash for it");
    auto found = documents(DocumentKind::agreement, *pack.hash);
    if (!found && found.error().code == Code::unavailable) outage = found.error();
    return found;
  };
}

Result<Document> read_document(const DocumentReader& documents, const Hash& hash) {
  HF_TRY(Note note, read_version(documents, hash));
  std::optional<Error> outage;
  auto plan = agreement::compile_adopted(note.text, stored_packs(documents, outage));
  if (outage) return std::unexpected<Error>(*outage);
  HF_CHECK(plan);
  return Document{std::move(note), *std::move(plan)};
}

Result<agreement::PlanPtr> read_adopted_plan(const DocumentReader& documents, const Hash& hash) {
  HF_TRY(Document document, read_document(documents, hash));
  return std::move(document.plan);
}

Result<agreement::PlanPtr> Ledger::State::judge(const evidence::AgreementAdopted& adopted) {
  if (judged && judged->document == adopted.document && judged->version == adopted.version &&
      judged->signed_by == adopted.signed_by && judged->rules == adopted.rules) {
    return judged->plan;
  }
  const auto decide = [&]() -> Result<agreement::PlanPtr> {
    HF_TRY(Document document, read_document(documents, adopted.document));
    const agreement::Plan& proposed = *document.plan;
    if (proposed.agreement != adopted.name || proposed.version != adopted.version) {
      return fail(Code::refused, "agreement.document.other", shown(adopted.name),
                  "the entry's name and version do not match the document");
    }
    if (plan && (proposed.agreement != plan->agreement || proposed.version != plan->version + 1)) {
      return fail(
          Code::refused, "agreement.version.stale", shown(adopted.name),
          "the next agreement must be version " + std::to_string(plan->version + 1) + " of '" + plan->agreement + "'");
    }
    for (const auto& [since, finding] : proposed.objections) {
      if (since > std::max(revision, adopted.rules.value_or(1))) continue;
      return fail(Code::invalid, finding.slug, std::to_string(finding.line) + ":" + std::to_string(finding.column),
                  finding.message);
    }
    const agreement::Plan& in_force = plan ? *plan : proposed;
    HF_CHECK(agreement::check_quorum(in_force, proposed, document.note));
    HF_CHECK(check_listed(adopted.signed_by, in_force, document.note));
    if (!plan && !first_keys.empty()) HF_CHECK(check_trusted(first_keys, proposed, document.note));
    return std::move(document.plan);
  };
  auto next = decide();
  if (next) judged = Judged{adopted.document, adopted.signed_by, adopted.version, adopted.rules, *next};
  return next;
}

const Spending* Ledger::State::predecessor(const agreement::Limit& limit) const {
  if (!plan) return nullptr;
  const auto& limits = plan->limits;
  auto found = std::ranges::find(limits, limit.name, &agreement::Limit::name);
  if (found == limits.end() && limit.of_rule) {
    found = std::ranges::find_if(limits, [&](const agreement::Limit& before) {
      return before.of_rule && before.of_rule->key == limit.of_rule->key &&
             before.of_rule->recipients == limit.of_rule->recipients;
    });
  }
  return found == limits.end() ? nullptr : &spendings[static_cast<std::size_t>(found - limits.begin())];
}

void Ledger::State::put_in_force(agreement::PlanPtr next, UnixMillis at) {
  std::vector<const Spending*> predecessors;
  predecessors.reserve(next->limits.size());
  for (const agreement::Limit& limit : next->limits) predecessors.push_back(predecessor(limit));
  std::vector<Spending> kept;
  kept.reserve(next->limits.size());
  for (const agreement::Limit& limit : next->limits) {
    const Spending* const before = std::exchange(predecessors[kept.size()], nullptr);
    kept.emplace_back(limit);
    if (!before) continue;
    // The last limit to continue it takes it, because a copy costs time in proportion to its subjects.
    if (std::ranges::count(predecessors, before) == 0) {
      kept.back() = std::move(spendings[static_cast<std::size_t>(before - spendings.data())]);
    } else {
      kept.back() = *before;
    }
    kept.back().follow(limit, at);
  }
  tally_of_flow.assign(next->flows.size(), kNoTally);
  spendings = std::move(kept);
  const agreement::PlanPtr before = std::exchange(plan, std::move(next));
  if (before) drop_products(*before);
  judged.reset();
}

}  // namespace holdfast::ledger
