// What people chose about uses of their data: objections (GDPR 21), and consents where the agreement asks for them.
#include "ledger/subjects/choices.h"

#include "agreement/taxonomy.h"
#include "ledger/state.h"

namespace holdfast::ledger {

std::string_view to_string(Choice choice) {
  switch (choice) {
    case Choice::objected:
      return "objected";
    case Choice::consented:
      return "consented";
    case Choice::none:
      break;
  }
  return {};
}

void Choices::set(const Pseudonym& subject, const std::string& use, Choice choice) {
  if (choice == Choice::none && !of(subject).contains(use)) return;
  const std::uint32_t person = people_.add(subject);
  if (choice == Choice::objected) {
    for (auto& [other, chosen] : uses_) {
      if (agreement::covers(use, other) && at(chosen, person) != Choice::none) chosen.set(person, Choice::none);
    }
  }
  ByPerson& chosen = uses_[use];
  chosen.reach(person + std::size_t{1});
  chosen.set(person, choice);
}

void Choices::forget(const Pseudonym& subject) {
  const std::uint32_t person = people_.find(subject);
  if (person == Numbers::kNone) return;
  for (auto& [use, chosen] : uses_) {
    if (at(chosen, person) != Choice::none) chosen.set(person, Choice::none);
  }
}

Choice Choices::in_force(const Pseudonym& subject, std::string_view use) const {
  const std::uint32_t person = people_.find(subject);
  while (person != Numbers::kNone) {
    const auto chosen = uses_.find(use);
    const Choice choice = chosen == uses_.end() ? Choice::none : at(chosen->second, person);
    const std::size_t dot = use.rfind('.');
    if (choice != Choice::none || dot == std::string_view::npos) return choice;
    use = use.substr(0, dot);
  }
  return Choice::none;
}

std::map<std::string, Choice> Choices::of(const Pseudonym& subject) const {
  std::map<std::string, Choice> out;
  const std::uint32_t person = people_.find(subject);
  if (person == Numbers::kNone) return out;
  for (const auto& [use, chosen] : uses_) {
    if (at(chosen, person) != Choice::none) out.emplace(use, at(chosen, person));
  }
  return out;
}

void Choices::encode(SnapshotWriter& out) const {
  people_.encode(out);
  put_varint(out.bytes(), uses_.size());
  for (const auto& [use, chosen] : uses_) {
    put_sized(out.bytes(), use);
    out.add_list(chosen.size(), [frozen = chosen](PieceWriter& items) {
      frozen.each([&items](std::size_t, Choice choice) { items.next_item().push_back(static_cast<char>(choice)); });
    });
  }
}

void Choices::decode(SnapshotReader& in) {
  people_.decode(in);
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const auto [place, is_new] = uses_.try_emplace(std::string(in.sized()));
    if (!is_new) return in.fail();
    ByPerson& chosen = place->second;
    in.read_list([&] {
      const std::uint8_t choice = in.u8();
      if (choice > static_cast<std::uint8_t>(Choice::consented) || chosen.size() == people_.size()) return in.fail();
      chosen.push_back(static_cast<Choice>(choice));
    });
  }
  if (uses_.empty()) in.fail();  // then there are none, and the snapshot has no place for them
}

Result<void> Ledger::State::as_chosen(const agreement::Flow& flow, const Pseudonym& subject) const {
  if (choices.empty() && !flow.needs_consent()) return {};
  const Choice choice = choices.in_force(subject, flow.use);
  if (flow.needs_consent()) {
    if (choice == Choice::consented) return {};
    return fail(Code::refused, "subject.unconsented", flow.name,
                "this flow releases only the data of subjects who consented to " + flow.use +
                    ", and this subject has not consented or has withdrawn consent");
  }
  if (choice != Choice::objected || !flow.yields_to_objection()) return {};
  return fail(Code::refused, "subject.objected", flow.name, "the subject objected to " + flow.use + " (GDPR 21)");
}

Result<void> Ledger::State::may_choose(std::string_view use) const {
  if (plan->knows_use(use)) return {};
  return fail(
      Code::not_found, "choice.use.unknown", shown(use),
      "neither Fideslang nor the agreement in force defines this use; a flow's use is the value of its 'use' key");
}

void Ledger::State::take_choice(const Pseudonym& subject, const std::string& use, Choice choice) {
  // A log of forgeries could name any number of uses; no flow is for one that the agreement does not know.
  if (choice == Choice::none || (plan && plan->knows_use(use))) choices.set(subject, use, choice);
}

}  // namespace holdfast::ledger
