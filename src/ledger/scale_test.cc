// A ledger with many subjects: snapshots in pieces, frozen copies, and the structures that make them cheap.
#include <random>
#include <thread>

#include "ledger/log_test.h"

namespace holdfast::ledger {
namespace {

using namespace evidence;

Pseudonym person(std::uint64_t number) {
  return Pseudonym::from(sha256(std::to_string(number)).view().substr(0, Pseudonym::kSize)).value_or(Pseudonym{});
}

std::vector<Bytes> pieces_of(const FrozenState& state) {
  std::vector<Bytes> out;
  state([&out](ByteView piece) { out.emplace_back(piece); });
  return out;
}

class LargeLedger : public testing::LogTest {
 protected:
  static constexpr std::uint64_t kPeople = 70'000;  ///< each list of them fills more than one piece

  void SetUp() override {
    adopt(1, "subjects: {country: US}\n" + parties("CN") +
                 "collections:\n  profile:\n    from: [app]\n    keep: 5y\n    fields:\n"
                 "      email: {type: text, category: user.contact.email}\nflows:\n"
                 "  mail: {to: acme, use: essential.service, gives: {profile: {email: clear}}, erase-within: 2d,\n"
                 "         limit: 1000000 subjects per day}\nprohibitions:\n"
                 "  - {bulk: user.contact, to: {country: CN}, at-most: 1000000 subjects per 2 days}\n");
  }
  void apply(Event event) { ledger.apply(index++, {now, version, "oak", std::move(event)}); }
  /// Puts each person into every list. A seventh are restricted, and a fifth are erased.
  void add_people(std::uint64_t from, std::uint64_t to) {
    for (std::uint64_t i = from; i < to; ++i, ++now) {
      apply(SubjectConsented{person(i), "marketing"});
      apply(Released{"mail", "acme", person(i), "{}", 1, {}, 9});
      if (i % 7 == 0) apply(SubjectRestricted{person(i)});
      if (i % 5 == 0) apply(ErasureDone{person(i)});
    }
  }
  /// The source fails at the piece `failing`.
  Result<Ledger> restore(const std::vector<Bytes>& pieces, std::size_t failing = ~std::size_t{0}) {
    std::size_t next = 0;
    const PieceSource source = [&]() -> Result<ByteView> {
      if (next == failing) return fail(Code::corrupt, "test.piece", "", "x");
      return next < pieces.size() ? ByteView(pieces[next++]) : ByteView();
    };
    return Ledger::restore(source, reader());
  }
};

TEST_F(LargeLedger, restores_from_all_pieces_and_from_nothing_less) {
  add_people(0, kPeople);
  std::vector<Bytes> pieces = pieces_of(ledger.freeze());
  ASSERT_GT(pieces.size(), 10u);
  for (const Bytes& piece : pieces) EXPECT_LT(piece.size(), (1u << 20) + 64);
  const auto restored = restore(pieces);
  ASSERT_TRUE(restored) << restored.error().text();
  EXPECT_TRUE(restored->snapshot() == ledger.snapshot());
  for (std::uint64_t i = 0; i < kPeople; i += 11) {
    ASSERT_EQ(restored->erased(person(i)), i % 5 == 0);
    ASSERT_EQ(restored->restricted(person(i)), i % 7 == 0 && i % 5 != 0);
    ASSERT_EQ(restored->choices(person(i)).empty(), i % 5 == 0);
  }
  EXPECT_EQ(restored->notices().waiting("acme").size(), kPeople / 5);
  ASSERT_EQ(restored->budgets(now).size(), 2u);
  for (const Ledger::Budget& budget : restored->budgets(now)) EXPECT_EQ(budget.spent, kPeople);
  EXPECT_TRUE(Ledger::restore(ledger.snapshot(), reader())) << "the joined pieces are a snapshot too";

  for (std::size_t failing = 0; failing <= pieces.size(); ++failing) EXPECT_FALSE(restore(pieces, failing)) << failing;
  pieces.emplace_back("more");
  EXPECT_FALSE(restore(pieces));
  pieces.resize(pieces.size() - 2);
  EXPECT_FALSE(restore(pieces));
}

TEST_F(LargeLedger, a_frozen_state_ignores_later_entries) {
  add_people(0, kPeople);
  const Bytes before = ledger.snapshot();
  const FrozenState frozen = ledger.freeze();
  Bytes meanwhile;
  {
    const std::jthread writer([&] { meanwhile = join_pieces(frozen); });
    now += 5000;
    for (std::uint64_t i = 0; i < kPeople; i += 3) {
      apply(SubjectObjected{person(i), "marketing"});
      apply(SubjectUnrestricted{person(i)});
      apply(Released{"mail", "acme", person(i), "{}", 1, {}, 9});
    }
    const NoticeQueue& waiting = ledger.notices().waiting("acme");
    ASSERT_EQ(put("acme", NoticesAcknowledged{waiting[waiting.size() - 1].entry, waiting.size()}), "");
    add_people(kPeople, kPeople + 1000);
  }
  EXPECT_TRUE(meanwhile == before);
  EXPECT_TRUE(join_pieces(frozen) == before);
  EXPECT_EQ(ledger.choices(person(3)).at("marketing"), Choice::objected);
}

TEST_F(LargeLedger, full_pieces_stay_the_same_while_lists_grow) {
  add_people(0, kPeople);
  std::vector<Bytes> before = pieces_of(ledger.freeze());
  add_people(kPeople, kPeople + 200);
  const std::vector<Bytes> after = pieces_of(ledger.freeze());
  std::erase_if(before, [](const Bytes& piece) { return piece.size() < (1u << 20); });
  ASSERT_EQ(before.size(), 4u) << "choices, notices, and the two limits";
  for (const Bytes& piece : before) EXPECT_GT(std::ranges::count(after, piece), 0);
}

TEST(Numbers, FindEverybodyWhileTheTableGrowsAndInACopy) {
  Numbers numbers;
  std::mt19937 random(1);
  for (std::uint32_t i = 0; i < 50'000; ++i) {
    ASSERT_FALSE(numbers.contains(person(i)));
    ASSERT_EQ(numbers.add(person(i)), i);
    const auto earlier = static_cast<std::uint32_t>(random() % (i + 1));
    ASSERT_EQ(numbers.add(person(earlier)), earlier);
    if (i % 499 == 0) numbers = Numbers(numbers);
  }
  for (std::uint32_t i = 0; i < numbers.size(); ++i) ASSERT_EQ(numbers.find(person(i)), i);
}

TEST(Numbers, RefuseASnapshotThatNamesSomebodyTwice) {
  const Bytes twice = "\x02" + Bytes(person(1).view()) + Bytes(person(1).view());
  SnapshotReader in(twice);
  Numbers().decode(in);
  EXPECT_FALSE(in.ok());
}

TEST(NoticeQueue, AgreesWithAPlainListAcrossChunks) {
  NoticeQueue queue;
  std::deque<Notice> model;
  std::mt19937 random(1);
  UnixMillis now = 0;
  for (int round = 0; round < 20; ++round) {
    for (int i = 0; i < 5000; ++i, ++now) {
      model.push_back({static_cast<std::uint64_t>(now) * 2, {}, now, now + (random() % 2 == 0 ? 1000 : 30'000)});
      queue.push_back(model.back());
    }
    const std::size_t count = 1 + (random() % (model.size() - 1));
    const std::uint64_t through = model[count - 1].entry;
    ASSERT_TRUE(queue.contains(through));
    ASSERT_FALSE(queue.contains(through + 1));
    ASSERT_EQ(queue.count_through(through + 1), count);
    queue.pop_through(through);
    model.erase(model.begin(), model.begin() + static_cast<std::ptrdiff_t>(count));
    ASSERT_FALSE(queue.contains(through));
    ASSERT_EQ(queue.size(), model.size());
    ASSERT_EQ(queue.front().entry, model.front().entry);
    ASSERT_EQ(queue.earliest_due(), std::ranges::min(model, {}, &Notice::due).due);
    const auto overdue = std::ranges::count_if(model, [now](const Notice& each) { return each.due <= now; });
    ASSERT_EQ(queue.count_overdue(now), static_cast<std::size_t>(overdue));
  }
}

}  // namespace
}  // namespace holdfast::ledger
