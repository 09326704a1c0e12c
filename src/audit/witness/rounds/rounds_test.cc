#include "audit/witness/rounds/rounds.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <thread>

#include "base/hash.h"
#include "evidence/log_test.h"
#include "audit/witness/service.h"

namespace holdfast::witness {
namespace {

using evidence::Sight;
using testing::HasSubstr;

SigningKey key_of(const std::string& name) { return SigningKey::from_seed(name, sha256(name).view()).value(); }
WitnessKey witness_key(const std::string& name) { return WitnessKey::of(key_of(name).verifier()); }

/// A witness that runs, on a port of its own choice or a given one.
class Running {
 public:
  explicit Running(const std::string& name, std::uint16_t port = 0, std::string folder = {})
      : folder_(std::move(folder)) {
    if (folder_.empty()) {
      std::string path = testing::TempDir() + "holdfast-rounds-XXXXXX";
      folder_ = mkdtemp(path.data());
    }
    witness_ = Witness::open(folder_, key_of(name), {LogKey{evidence::log_key().verifier()}}, clock_, [](const auto&) {
               }).value();
    service_ = Service::create(*witness_, "127.0.0.1", port).value();
    thread_ = std::thread([this] { service_->run(); });
  }
  ~Running() {
    service_->stop();
    thread_.join();
  }
  std::uint16_t port() const { return service_->port(); }
  const std::string& folder() const { return folder_; }
  WitnessAddress address() const { return {witness_->key(), "http://127.0.0.1:" + std::to_string(port())}; }

 private:
  std::string folder_;
  SystemClock clock_;
  std::unique_ptr<Witness> witness_;
  std::unique_ptr<Service> service_;
  std::thread thread_;
};

/// Where sights come back to.
class Back final : public ChainReturns<Sight> {
 public:
  void take_back(Sight* chain) override {
    const std::lock_guard lock(mutex_);
    for (; chain; chain = chain->next) ++count_;
    wake_.notify_all();
  }
  void wait_for(std::size_t count) {
    std::unique_lock lock(mutex_);
    wake_.wait(lock, [&] { return count_ >= count; });
  }

 private:
  std::mutex mutex_;
  std::condition_variable wake_;
  std::size_t count_ = 0;
};

Result<void> see(Rounds& rounds, std::uint64_t index, const WitnessPolicy* policy) {
  Back back;
  Sight sight{index, policy, {}, nullptr, nullptr};
  rounds.append(&sight, back);
  back.wait_for(1);
  return sight.result;
}

WitnessPolicy all_of(std::initializer_list<const char*> names) {
  WitnessPolicy out;
  WitnessPolicy::Group quorum{"", static_cast<std::uint32_t>(names.size()), {}};
  for (const char* name : names) {
    quorum.members.push_back(static_cast<std::uint16_t>(out.witnesses.size()));
    out.witnesses.push_back({name, witness_key(name)});
  }
  out.groups.push_back(quorum);
  return out;
}

RoundsOptions quick() {
  RoundsOptions out;
  out.retry = std::chrono::milliseconds(20);
  out.retry_max = std::chrono::milliseconds(40);
  return out;
}

const Rounds::Notice kSilent = [](const std::string&, bool) {};

TEST(Rounds, a_thousand_share_one_checkpoint_that_all_cosigned) {
  evidence::Bench bench;
  ASSERT_TRUE(bench.open());
  bench.grow(1000);
  const Running a("a"), b("b");
  Rounds rounds(*bench.log, {a.address(), b.address()}, bench.clock, kSilent);
  const WitnessPolicy policy = all_of({"a", "b"});
  EXPECT_TRUE(rounds.ready(policy));
  Back back;
  std::vector<Sight> sights(1000);
  for (std::size_t i = 0; i < sights.size(); ++i) {
    sights[i].index = i;
    sights[i].policy = &policy;
    sights[i].next = i + 1 < sights.size() ? &sights[i + 1] : nullptr;
  }
  rounds.append(sights.data(), back);
  back.wait_for(sights.size());
  for (const Sight& sight : sights) ASSERT_TRUE(sight.result) << sight.result.error().text();
  const Note note = Note::parse(rounds.checkpoint(1000).value()).value();
  EXPECT_TRUE(policy.is_met(policy.cosigners(note)));
  EXPECT_EQ(evidence::open_checkpoint(note.encode(), bench.log->key())->size, 1000u);
  EXPECT_FALSE(rounds.checkpoint(1001));

  bench.grow(7);
  EXPECT_TRUE(see(rounds, 1006, &policy));
  EXPECT_TRUE(see(rounds, 3, &policy)) << "of an old entry the newest checkpoint is one over it";
  for (const auto& standing : rounds.standing()) {
    EXPECT_EQ(standing.size, 1007u);
    EXPECT_FALSE(standing.behind);
    EXPECT_EQ(standing.problem, "");
  }
}

TEST(Rounds, a_log_that_grows_is_shown_without_being_asked_for) {
  evidence::Bench bench;
  ASSERT_TRUE(bench.open());
  bench.grow(3);
  const Running a("a");
  RoundsOptions options = quick();
  options.idle = std::chrono::milliseconds(10);
  const Rounds rounds(*bench.log, {a.address()}, bench.clock, kSilent, options);
  while (rounds.standing().front().size < 3) std::this_thread::yield();
}

TEST(Rounds, who_is_away_is_named_and_comes_back) {
  evidence::Bench bench;
  ASSERT_TRUE(bench.open());
  bench.grow(3);
  const Running a("a");
  auto b = std::make_unique<Running>("b");
  const WitnessAddress address = b->address();
  const std::uint16_t port = b->port();
  const std::string folder = b->folder();
  b.reset();
  Rounds rounds(*bench.log, {a.address(), address}, bench.clock, kSilent, quick());
  const WitnessPolicy both = all_of({"a", "b"});
  WitnessPolicy one = both;
  one.groups.back().need = 1;

  const auto refused = see(rounds, 2, &both);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().slug, "witness.away");
  EXPECT_EQ(refused.error().code, Code::unavailable);
  EXPECT_THAT(refused.error().what, HasSubstr("'b' (http.connect.refused)"));
  EXPECT_THAT(refused.error().what, Not(HasSubstr("'a'")));
  EXPECT_EQ(rounds.ready(both).error().slug, "witness.away");
  EXPECT_TRUE(rounds.ready(one));
  EXPECT_TRUE(see(rounds, 2, &one)) << "a quorum without it goes on";
  EXPECT_TRUE(see(rounds, 2, nullptr)) << "and so do those who want whoever is there";
  EXPECT_TRUE(rounds.standing()[1].behind);
  EXPECT_EQ(rounds.ready(all_of({"a", "nobody"})).error().slug, "witness.away");

  const Running again("b", port, folder);
  while (!rounds.ready(both)) std::this_thread::yield();
  EXPECT_TRUE(see(rounds, 2, &both));
}

TEST(Rounds, of_two_histories_under_one_key_witnesses_see_one) {
  evidence::Bench honest, forked;
  ASSERT_TRUE(honest.open());
  ASSERT_TRUE(forked.open());
  honest.grow(10);
  forked.grow(10);
  const Running a("a"), b("b");
  const WitnessPolicy policy = all_of({"a", "b"});
  Rounds rounds(*honest.log, {a.address(), b.address()}, honest.clock, kSilent, quick());
  ASSERT_TRUE(see(rounds, 9, &policy));
  honest.grow(5);
  ASSERT_TRUE(see(rounds, 14, &policy));

  std::atomic<int> urgent = 0;
  const auto notice = [&](const std::string& what, bool is_urgent) {
    EXPECT_THAT(what, HasSubstr("witness.history"));
    if (is_urgent) ++urgent;
  };
  for (const int more : {3, 2, 9}) {  // fewer entries than the other history, as many, and more
    for (int i = 0; i < more; ++i) ASSERT_TRUE(forked.log->append_and_wait(evidence::entry_by("forger")));
    Rounds other(*forked.log, {a.address(), b.address()}, forked.clock, notice, quick());
    const auto seen = see(other, forked.log->size() - 1, &policy);
    ASSERT_FALSE(seen) << forked.log->size();
    EXPECT_EQ(seen.error().slug, "witness.away");
  }
  EXPECT_GE(urgent, 3);
  honest.grow(1);
  EXPECT_TRUE(see(rounds, 15, &policy)) << "the one that they know goes on";
}

}  // namespace
}  // namespace holdfast::witness
