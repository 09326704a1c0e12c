#include "trustee/trustee.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/json.hpp>
#include <future>
#include <memory>
#include <mutex>
#include <set>
#include <thread>

#include "base/hash.h"
#include "storage/memory.h"
#include "trustee/agreement_test.h"
#include "trustee/governance/governance.h"
#include "trustee/governance/unfit.h"
#include "trustee/read/reads.h"
#include "trustee/rights/rights.h"
#include "trustee/upkeep/upkeep.h"
#include "trustee/write/batch.h"
#include "trustee/write/writes.h"
#include "vault/records/drafts.h"

namespace holdfast::trustee {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;
using std::chrono::hours;
using testing::HasSubstr;
using testing::Not;

/// Root keys that live in memory, for tests.
class TestRoots final : public vault::RootKeys {
 public:
  TestRoots() {
    std::string path = testing::TempDir() + "holdfast-roots-XXXXXX";
    directory_ = mkdtemp(path.data());
    file_ = std::move(*vault::FileRootKeys::create(directory_ + "/root.keys"));
  }
  ~TestRoots() override {
    ::unlink((directory_ + "/root.keys").c_str());
    ::rmdir(directory_.c_str());
  }
  std::vector<vault::RootKeyId> ids() const override { return file_->ids(); }
  Result<Bytes> wrap(ByteView secret, ByteView context) const override { return file_->wrap(secret, context); }
  Result<Bytes> unwrap(ByteView wrapped, ByteView context) const override { return file_->unwrap(wrapped, context); }
  std::vector<vault::RootKey> copy_keys() const override { return file_->copy_keys(); }
  Result<void> add_new() override { return file_->add_new(); }
  Result<void> drop_old() override { return file_->drop_old(); }

 private:
  std::string directory_;
  std::unique_ptr<vault::FileRootKeys> file_;
};

const Caller kApp{Caller::Kind::party, "app-us"};
const Caller kOperator{Caller::Kind::party, "bytedance"};
const Caller kTrustee{Caller::Kind::party, "oracle"};

/// Requests of one write each.
struct SingleWrites {
  Writes& writes;
  using Key = std::optional<std::string>;

  Task<Deposit> put_record(Caller caller, std::string collection, std::string subject, std::string json,
                           vault::Expect expect, Key idempotency_key, std::optional<PartialView> seen = std::nullopt,
                           std::vector<KnownVersion> alternatives = {}) {
    return writes.write(caller, subject, {{Write::Op::put, collection, {}, json, {expect, seen, alternatives}}},
                        idempotency_key);
  }
  Task<Deposit> merge_record(Caller caller, std::string collection, std::string subject, std::string json,
                             vault::Expect expect, Key idempotency_key, std::vector<KnownVersion> alternatives = {}) {
    return writes.write(caller, subject, {{Write::Op::merge, collection, {}, json, {expect, {}, alternatives}}},
                        idempotency_key);
  }
  Task<Deposit> append_row(Caller caller, std::string collection, std::string subject, std::string key,
                           std::string json, Key idempotency_key = {}, Whom whom = Whom::anybody) {
    const vault::Expect expect = whom == Whom::held ? vault::Expect::present() : vault::Expect::anything();
    return writes.write(caller, subject, {{Write::Op::create, collection, key, json, {expect}}}, idempotency_key);
  }
  Task<Deposit> merge_row(Caller caller, std::string collection, std::string subject, std::string key, std::string json,
                          Key idempotency_key = {}) {
    return writes.write(caller, subject, {{Write::Op::merge, collection, key, json}}, idempotency_key);
  }
  Task<Deposit> remove_row(Caller caller, std::string collection, std::string subject, std::string key,
                           Key idempotency_key = {}) {
    return writes.write(caller, subject, {{Write::Op::remove, collection, key, {}}}, idempotency_key);
  }
};

class TrusteeTest : public testing::Test {
 protected:
  void SetUp() override {
    for (const char* name : {"bytedance", "oracle", "treasury"})
      keys_.push_back(std::move(*SigningKey::generate(name)));
    open();
  }
  void TearDown() override { trustee_.reset(); }

  void open(TrusteeOptions options = {}) {
    trustee_.reset();
    auto log_key = SigningKey::from_seed("example.org/log", Bytes(32, 'l'));
    auto opened = Trustee::open(*store_, roots_, std::move(*log_key), clock_, std::move(options));
    ASSERT_TRUE(opened) << opened.error().text();
    trustee_ = std::move(*opened);
  }

  /// Runs one operation to its end on an event loop of its own.
  template <class T>
  T run(Async<T> task) {
    std::unique_ptr<asio::io_context> loop = take_loop();
    std::optional<T> out;
    // Asio needs a default constructor for a result that it passes on, and a Disclosure has none.
    const auto keep = [&]() -> Async<void> { out = co_await std::move(task); };
    asio::co_spawn(*loop, keep(), [](std::exception_ptr thrown) {
      if (thrown) std::rethrow_exception(thrown);
    });
    loop->run();
    const std::lock_guard lock(loops_mutex_);
    loops_.push_back(std::move(loop));
    return std::move(*out);
  }
  /// Loops outlive the operations: the thread that let one go on may not have left its loop yet.
  std::unique_ptr<asio::io_context> take_loop() {
    const std::lock_guard lock(loops_mutex_);
    if (loops_.empty()) return std::make_unique<asio::io_context>();
    std::unique_ptr<asio::io_context> out = std::move(loops_.back());
    loops_.pop_back();
    out->restart();
    return out;
  }

  std::string agreement(int version, std::string extra = {}) const { return test_agreement(version, keys_) + extra; }
  std::string signed_by(std::string text, std::size_t signers) const {
    auto note = Note::create(std::move(text));
    for (std::size_t i = 0; i < signers; ++i) note->sign(keys_[i]);
    return note->encode();
  }
  void adopt() {
    const auto adopted = run(trustee_->governance().adopt(kTrustee, signed_by(agreement(1), 3)));
    ASSERT_TRUE(adopted) << adopted.error().text();
    EXPECT_EQ(adopted->receipt, 0u);
  }
  void deposit(const std::string& subject) {
    const auto put = run(SingleWrites{trustee_->writes()}.put_record(
        kApp, "profile", subject, R"({"email":"zoe@example.org","zip":"94105","birthdate":"1990-04-01"})",
        vault::Expect::anything(), std::nullopt));
    ASSERT_TRUE(put) << put.error().text();
  }
  /// Expects the id to be refused until a write asks to recreate it.
  void sign_up_again(const std::string& subject) {
    Write sign_up{Write::Op::put, "profile", {}, R"({"zip":"94105"})"};
    EXPECT_EQ(run(trustee_->writes().write(kApp, subject, {sign_up}, std::nullopt)).error().slug, "subject.erased");
    sign_up.recreates = true;
    EXPECT_TRUE(run(trustee_->writes().write(kApp, subject, {sign_up}, std::nullopt)));
  }
  /// What a start says of `store`.
  Result<void> start_on(storage::Store& store) {
    trustee_.reset();
    auto log_key = SigningKey::from_seed("example.org/log", Bytes(32, 'l'));
    HF_CHECK(Trustee::open(store, roots_, std::move(*log_key), clock_, {}));
    return {};
  }
  evidence::Entry entry(std::uint64_t index) {
    const auto raw = trustee_->log().entry(index);
    return std::move(*evidence::Entry::decode(*raw));
  }

  storage::MemoryFaults faults_;
  std::unique_ptr<storage::Store> store_ = storage::open_memory(&faults_);
  TestRoots roots_;
  ManualClock clock_{1'790'000'000'000};
  std::vector<SigningKey> keys_;
  std::mutex loops_mutex_;
  std::vector<std::unique_ptr<asio::io_context>> loops_;
  std::unique_ptr<Trustee> trustee_;
};

TEST_F(TrusteeTest, an_emergency_ends_though_the_clock_is_turned_back) {
  ManualClock running{5'000};
  std::mutex told_mutex;
  std::vector<std::string> told;
  TrusteeOptions options;
  options.running = &running;
  std::atomic<bool> vouched = false;
  options.is_synchronised = [&](UnixMillis) { return vouched.load(); };
  options.sweep_every = std::chrono::seconds(3600);
  options.notice = [&](const ClockNotice& notice) {
    const std::lock_guard lock(told_mutex);
    told.emplace_back(notice.name);
  };
  open(options);
  std::string text = agreement(1, "  emergency: {signed-by: any 2, for-at-most: 4h}\n");
  replace(text, "    limit: 2 subjects per day", "    limit: 2 subjects per day\n    by: emergency");
  ASSERT_TRUE(run(trustee_->governance().adopt(kTrustee, signed_by(text, 3))));
  deposit("u1");
  const auto given = [&] {
    const auto out = run(trustee_->reads().disclose(kOperator, "support", "u1"));
    return out ? std::string() : std::string(out.error().slug);
  };
  const auto go_on = [&](std::chrono::milliseconds time) {
    clock_.advance(time);
    running.advance(time);
  };
  const auto declare = [&](const std::string& says) {
    Note note = *Note::create("Holdfast order\nagreement: us-users\norder: " + says +
                              "\nsigned: " + to_rfc3339(clock_.now()) + "\nreason: a person is missing\n");
    note.sign(keys_[1]);
    note.sign(keys_[2]);
    const auto taken = run(trustee_->governance().give_order(kTrustee, note.encode()));
    return taken ? taken->hash : std::string(taken.error().slug);
  };
  const auto look = [&] { EXPECT_EQ(declare("revoke certificate 1A of oracle").size(), 64u); };  // as each order does
  EXPECT_EQ(given(), "flow.shut");
  EXPECT_EQ(declare("open flow support for 4h").size(), 64u);
  EXPECT_EQ(given(), "");
  EXPECT_THAT(*trustee_->status(kOperator), HasSubstr(R"("state":"open","purpose":"a person is missing")"));

  // A time service says that the clock was ahead: nobody can say how long it has been open.
  vouched = true;
  clock_.advance(-hours(2));
  look();
  EXPECT_EQ(given(), "flow.shut");
  EXPECT_THAT(*trustee_->status(kOperator), HasSubstr(R"("state":"unreviewed")"));

  // It was ahead before: the log's time stands still, and the time counts that the server lives through.
  go_on(hours(5));
  deposit("u2");
  clock_.advance(-hours(2));
  EXPECT_EQ(declare("open flow support for 1h").size(), 64u);
  go_on(std::chrono::minutes(59));
  look();
  EXPECT_EQ(given(), "");
  go_on(std::chrono::minutes(1));
  look();
  EXPECT_EQ(given(), "flow.shut");
  std::size_t on_record = 0;
  for (std::uint64_t i = 0; i < trustee_->log().size(); ++i) on_record += entry(i).kind() == "emergency.ended" ? 1 : 0;
  EXPECT_EQ(on_record, 2u);
  open(options);
  EXPECT_EQ(given(), "flow.shut") << "also after a start";
  trustee_.reset();  // it has the clock
  EXPECT_EQ(std::ranges::count(told, "emergency.opened"), 2);
  EXPECT_EQ(std::ranges::count(told, "emergency.ended"), 2);
}

TEST_F(TrusteeTest, a_ticket_ends_though_the_clock_is_turned_back) {
  ManualClock running{5'000};
  TrusteeOptions options;
  options.running = &running;
  options.sweep_every = std::chrono::seconds(3600);
  open(options);
  std::string text = agreement(1);
  replace(text, "    limit: 2 subjects per day",
          "    limit: 2 subjects per day\n    by: request\n    approved-by: trustee\n    for-at-most: 4h\n"
          "    subjects-at-most: 20");
  ASSERT_TRUE(run(trustee_->governance().adopt(kTrustee, signed_by(text, 3))));
  deposit("u1");
  const auto sign = [&](const std::string& says) {
    Note note = *Note::create("Holdfast order\nagreement: us-users\norder: " + says +
                              "\nsigned: " + to_rfc3339(clock_.now()) + "\n");
    note.sign(keys_[1]);
    const auto taken = run(trustee_->governance().give_order(kTrustee, note.encode()));
    return taken ? std::string() : taken.error().text();
  };
  const auto ticket =
      run(trustee_->governance().ask_ticket(kOperator, R"({"flow":"support","purpose":"a lost login"})"));
  ASSERT_TRUE(ticket) << ticket.error().text();
  const auto given = [&] {
    const auto out = run(trustee_->reads().disclose(kOperator, "support", "u1", std::nullopt, ticket->ticket));
    return out ? std::string() : std::string(out.error().slug);
  };
  EXPECT_EQ(given(), "ticket.waits");
  for (ManualClock* clock : {&clock_, &running}) clock->advance(std::chrono::hours(5));
  deposit("u2");
  clock_.advance(-std::chrono::hours(4));  // the log's time stands still for four hours
  ASSERT_EQ(sign("approve ticket " + std::to_string(ticket->ticket) + " of flow support with 1 subjects for 1h"), "");
  EXPECT_EQ(given(), "");
  for (ManualClock* clock : {&clock_, &running}) clock->advance(std::chrono::hours(1));
  EXPECT_EQ(sign("revoke certificate 1A of oracle"), "") << "each order has the server look";
  EXPECT_EQ(given(), "ticket.ended");
  trustee_.reset();  // it has the clock
}

TEST_F(TrusteeTest, without_an_agreement_nothing_moves) {
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "account", "u1")).error().slug, "agreement.none");
  EXPECT_EQ(run(trustee_->governance().adopt(kTrustee, signed_by(agreement(1), 2))).error().slug, "agreement.quorum");
  EXPECT_EQ(trustee_->log().size(), 0u);
}

TEST_F(TrusteeTest, each_recipient_gets_its_own_form_and_every_release_its_entry) {
  adopt();
  deposit("u1");
  const auto clear = run(trustee_->reads().disclose(kApp, "account", "u1"));
  ASSERT_TRUE(clear) << clear.error().text();
  EXPECT_EQ(clear->payload, R"({"profile":{"email":"zoe@example.org","zip":"94105","birthdate":"1990-04-01"}})");
  const auto support = run(trustee_->reads().disclose(kOperator, "support", "u1"));
  ASSERT_TRUE(support) << support.error().text();
  EXPECT_THAT(support->payload, HasSubstr(R"("birthdate":"1990","zip":"941")"));
  EXPECT_THAT(support->payload, HasSubstr(R"("email":"tok_)"));

  const evidence::Entry recorded = entry(support->receipt);
  const auto& released = std::get<evidence::Released>(recorded.event);
  EXPECT_EQ(recorded.party, "bytedance");
  EXPECT_EQ(released.digest, sha256({support->salt, support->payload}));
  EXPECT_EQ(released.size_bytes, support->payload.size());
  EXPECT_THAT(recorded.encode(), Not(HasSubstr("u1\"")));
}

TEST_F(TrusteeTest, what_is_past_its_keep_does_not_leave_though_no_sweep_has_removed_it) {
  adopt();
  deposit("u1");
  const auto appended = run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", "u1", "1", R"({"video":"v"})"));
  ASSERT_TRUE(appended) << appended.error().text();
  EXPECT_THAT(run(trustee_->reads().disclose(kApp, "history", "u1"))->payload, HasSubstr("\"v\""));
  clock_.advance(std::chrono::hours(24 * 400));
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "history", "u1")).error().slug, "vault.record.unknown");
  EXPECT_TRUE(run(trustee_->reads().disclose(kApp, "account", "u1")));
  clock_.advance(std::chrono::hours(24 * 365 * 4));
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "account", "u1")).error().slug, "vault.record.unknown");
}

TEST_F(TrusteeTest, a_clock_years_ahead_at_a_start_ends_nothing_and_leaves_no_entry_behind) {
  adopt();
  deposit("u1");
  const UnixMillis before = clock_.now();
  trustee_.reset();
  clock_.advance(hours(24 * 365 * 6));
  open();
  EXPECT_EQ(trustee_->ready().error().slug, "clock.unknown");
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "account", "u1")).error().slug, "clock.unknown");
  const auto put = run(SingleWrites{trustee_->writes()}.put_record(kApp, "profile", "u2", "{}",
                                                                   vault::Expect::anything(), std::nullopt));
  EXPECT_EQ(put.error().slug, "clock.unknown");
  EXPECT_TRUE(run(trustee_->rights().export_subject(kApp, "u1")))
      << "what is held is shown to its subject all the same";
  EXPECT_LT(entry(trustee_->log().size() - 1).at, before + 60'000);

  trustee_.reset();
  clock_.set(before + 10'000);
  open();
  EXPECT_TRUE(trustee_->ready());
  EXPECT_TRUE(run(trustee_->reads().disclose(kApp, "account", "u1")));
}

TEST_F(TrusteeTest, a_quiet_store_of_an_earlier_release_is_served_and_nothing_is_removed_at_once) {
  adopt();
  deposit("u1");
  trustee_.reset();
  ASSERT_TRUE(store_->delete_blobs(*store_->list_blobs("lived/", "", 100)));
  clock_.advance(hours(24 * 300));
  for (int start = 0; start < 2; ++start) {
    open();
    EXPECT_TRUE(run(trustee_->reads().disclose(kApp, "account", "u1")));
    EXPECT_THAT(*trustee_->status(kTrustee), HasSubstr("clock.absence"));
  }
  trustee_.reset();
  clock_.advance(hours(24 * 5));
  open();
  EXPECT_FALSE(trustee_->ready()) << "from now on an absence is known";
}

TEST_F(TrusteeTest, the_trustee_confirms_the_clock_that_it_was_shown) {
  adopt();
  deposit("u1");
  trustee_.reset();
  clock_.advance(hours(24 * 365));
  open();
  EXPECT_FALSE(trustee_->ready());
  EXPECT_EQ(run(trustee_->upkeep().confirm_clock(kApp, clock_.now())).error().slug, "caller.trustee");
  EXPECT_EQ(run(trustee_->upkeep().confirm_clock(kTrustee, clock_.now() - 3'600'000)).error().slug, "clock.other");
  const auto confirmed = run(trustee_->upkeep().confirm_clock(kTrustee, clock_.now()));
  ASSERT_TRUE(confirmed) << confirmed.error().text();
  EXPECT_THAT(std::get<evidence::ServerStarted>(entry(*confirmed).event).software, HasSubstr("clock confirmed"));
  EXPECT_TRUE(run(trustee_->reads().disclose(kApp, "account", "u1")));
  open();
  EXPECT_TRUE(trustee_->ready()) << "the word is kept";
}

TEST_F(TrusteeTest, a_field_changes_its_type_once_all_that_is_held_can) {
  adopt();
  for (const auto& [event, video] : {std::pair("1", "7"), {"2", "none"}}) {
    ASSERT_TRUE(run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", event, "1",
                                                                R"({"video":")" + std::string(video) + "\"}")));
  }
  std::string next = agreement(2);
  replace(next, "video: {type: text", "video: {type: integer");
  const auto refused = run(trustee_->governance().adopt(kTrustee, signed_by(next, 3)));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().slug, "agreement.type.held");
  EXPECT_EQ(refused.error().where, "views.video");
  EXPECT_THAT(refused.error().what, HasSubstr("1 of 2 stored values cannot"));
  EXPECT_THAT(refused.error().what, Not(HasSubstr("none")));
  EXPECT_THAT(run(trustee_->reads().disclose(kApp, "history", "1"))->payload, HasSubstr(R"("video":"7")"));

  ASSERT_TRUE(run(trustee_->rights().erase(kApp, "2")));
  const auto adopted = run(trustee_->governance().adopt(kTrustee, signed_by(next, 3)));
  ASSERT_TRUE(adopted) << adopted.error().text();
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "history", "1"))->payload, R"({"views":[{"video":7}]})");
}

TEST_F(TrusteeTest, what_is_held_is_converted_as_the_agreement_says) {
  adopt();
  deposit("u1");
  for (const auto& [key, video] : {std::pair("1", "7"), {"2", "None"}, {"3", "?"}}) {
    ASSERT_TRUE(run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", "u1", key,
                                                                R"({"video":")" + std::string(video) + "\"}")));
  }
  const auto version = run(trustee_->reads().disclose(kApp, "account", "u1"))->version;
  std::string next = agreement(2);
  replace(next, "video: {type: text", "video: {convert: {values: {none: 0}}, type: integer");
  replace(next, "zip: {type: text", "zip: {convert: {}, type: list of text");
  replace(next, "zip: first 3", "zip: token");
  EXPECT_THAT(run(trustee_->governance().adopt(kTrustee, signed_by(next, 3))).error().what,
              HasSubstr("1 of 3 stored values"));
  replace(next, "{none: 0}}", "{none: 0}, else: 9}");
  EXPECT_THAT(*run(trustee_->governance().check_draft(kTrustee, signed_by(next, 3))),
              HasSubstr(R"({"field":"views.video","held":3,"removed":0,"replaced":1,"unfit":0})"));
  replace(next, "else: 9", "else: removed");
  EXPECT_THAT(*run(trustee_->governance().check_draft(kTrustee, signed_by(next, 2))), Not(HasSubstr(R"("converted":)")))
      << "whoever could count by any draft would learn who has what";
  EXPECT_THAT(*run(trustee_->governance().check_draft(kTrustee, signed_by(next, 3))),
              testing::AllOf(HasSubstr(R"({"field":"views.video","held":3,"removed":1,"replaced":0,"unfit":0})"),
                             HasSubstr(R"({"field":"profile.zip","held":1,"removed":0,"replaced":0,"unfit":0})")));
  EXPECT_EQ(run(trustee_->governance().adopt(kTrustee, signed_by(next, 3))).error().slug, "agreement.unconfirmed");
  const auto adopted = run(trustee_->governance().adopt(kTrustee, signed_by(next, 3), true));
  ASSERT_TRUE(adopted) << adopted.error().text();
  const auto is_read = [&] {
    EXPECT_EQ(run(trustee_->reads().disclose(kApp, "history", "u1"))->payload,
              R"({"views":[{"video":7},{"video":0},{}]})");
    const auto account = run(trustee_->reads().disclose(kApp, "account", "u1"));
    EXPECT_THAT(account->payload, HasSubstr(R"("zip":["94105"])"));
    EXPECT_EQ(account->version, version) << "it says the same";
  };
  is_read();
  const auto held = [&] { return run(trustee_->rights().export_subject(kApp, "u1"))->payload; };
  for (int i = 0; i < 600 && held().find(R"("94105")") != held().find(R"("94105"])"); ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  EXPECT_THAT(held(),
              testing::AllOf(HasSubstr(R"("zip":["94105"])"), HasSubstr(R"("video":0)"), Not(HasSubstr("None"))));
  is_read();
  open();
  is_read();

  std::string last = agreement(3);
  replace(last, "video: {type: text", "video: {type: integer");
  replace(last, "zip: {type: text", "zip: {type: list of text");
  replace(last, "zip: first 3", "zip: token");
  const auto forgotten = run(trustee_->governance().adopt(kTrustee, signed_by(last, 3)));
  ASSERT_TRUE(forgotten) << "nothing is left to be converted: " << forgotten.error().text();
  is_read();
}

TEST_F(TrusteeTest, a_value_that_a_new_type_cannot_read_is_refused_during_its_adoption) {
  const std::string pack =
      "holdfast-rules: 1\nrules-of: none\nversion: 1\ntitle: T\ncovered: {cite: C, countries: {Cuba: CU}}\n"
      "rules:\n  r: {cite: C, says: S, basis: memory, never: user}\n";
  const auto write = [this](const std::string& subject, const std::string& video) {
    const std::string record = R"({"video":")" + video + "\"}";
    return run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", subject, "1", record));
  };
  // An adoption reads its packs for the last time after it has counted the stored values.
  std::string_view refusal;
  TrusteeOptions options;
  options.packs = [&](const agreement::PackReference& wanted) -> Result<std::string> {
    if (wanted.version != 1) return fail(Code::not_found, "rules.missing", wanted.name, "");
    EXPECT_TRUE(write("fits", "7"));
    const auto written = write("unfit", "seven");
    refusal = written ? "" : written.error().slug;
    if (written) {
      EXPECT_TRUE(run(SingleWrites{trustee_->writes()}.remove_row(kApp, "views", "unfit", "1")));
    }
    return pack;
  };
  open(std::move(options));
  adopt();
  std::string next = agreement(2, "under: [{rules: none@1, sha256: " + to_hex(sha256(pack).view()) + "}]\n");
  replace(next, "video: {type: text", "video: {type: integer");
  ASSERT_TRUE(write("early", "none"));
  EXPECT_EQ(run(trustee_->governance().adopt(kTrustee, signed_by(next, 3))).error().slug, "agreement.type.held");
  EXPECT_TRUE(write("after a refusal", "none"));
  for (const char* subject : {"early", "after a refusal"})
    ASSERT_TRUE(run(SingleWrites{trustee_->writes()}.remove_row(kApp, "views", subject, "1")));

  const auto adopted = run(trustee_->governance().adopt(kTrustee, signed_by(next, 3)));
  ASSERT_TRUE(adopted) << adopted.error().text();
  EXPECT_EQ(refusal, "agreement.adopting");
  EXPECT_THAT(run(trustee_->reads().disclose(kApp, "history", "fits"))->payload, HasSubstr(R"("video":7)"));
}

TEST_F(TrusteeTest, who_keeps_an_agreement_from_being_adopted_is_listed_and_no_value) {
  adopt();
  std::set<std::string> wrong;
  for (int i = 0; i < 30; ++i) {
    const std::string id = "u" + std::to_string(i), video = i % 3 == 0 ? "seven" : "7";
    if (i % 3 == 0) wrong.insert(id);
    ASSERT_TRUE(
        run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", id, "1", R"({"video":")" + video + "\"}")));
  }
  ASSERT_TRUE(run(trustee_->rights().restrict(kApp, "u0")));
  wrong.erase("u0");
  std::string next = agreement(2);
  replace(next, "video: {type: text", "video: {type: integer");
  const std::string note = signed_by(next, 3);
  const std::string first(kUnfitCursor);
  EXPECT_EQ(run(trustee_->reads().list_subjects(kApp, {"views", 4, first})).error().slug, "agreement.unfit.none");
  EXPECT_EQ(run(trustee_->governance().adopt(kTrustee, note)).error().slug, "agreement.type.held");
  EXPECT_EQ(run(trustee_->reads().list_subjects(kOperator, {"views", 4, first})).error().slug, "collection.party");

  std::set<std::string> listed;
  std::uint64_t restricted = 0;
  SubjectsWanted wanted{"views", 4, first};
  do {
    const auto page = run(trustee_->reads().list_subjects(kApp, wanted));
    ASSERT_TRUE(page) << page.error().text();
    EXPECT_EQ(std::get<evidence::SubjectsListed>(entry(page->receipt).event).collection, "views");
    EXPECT_THAT(page->payload, Not(HasSubstr("seven")));
    const json::object told = json::parse(page->payload).as_object();
    EXPECT_LE(told.at("subjects").as_array().size(), 4u);
    for (const json::value& id : told.at("subjects").as_array()) listed.insert(std::string(id.as_string()));
    restricted += told.at("restricted").to_number<std::uint64_t>();
    const json::value* const more = told.if_contains("next");
    wanted.cursor = more ? first + std::string(more->as_string()) : std::string();
  } while (!wanted.cursor.empty());
  EXPECT_EQ(listed, wrong);
  EXPECT_EQ(restricted, 1u);
}

TEST_F(TrusteeTest, of_two_rows_with_what_only_one_may_have_the_first_counts) {
  std::string text = agreement(1);
  replace(text, "  views:\n", "    find-by: {email: {as: email, unique: true}}\n  views:\n");
  ASSERT_TRUE(run(trustee_->governance().adopt(kTrustee, signed_by(text, 3))));
  const auto import = [&](std::string rows) {
    auto stream = trustee_->writes().import(kApp, "profile", ImportFormat::csv, std::nullopt);
    EXPECT_TRUE(run((*stream)->write("subject,email\n" + std::move(rows))));
    return *run((*stream)->finish());
  };
  // Lockers lie in an order that has nothing to do with ids: of so many pairs the second would come first in half.
  std::string rows;
  for (int i = 0; i < 40; ++i) rows += fmt::format("first{0},Same{0}@example.org\nsecond{0},same{0}@example.org\n", i);
  const ImportSummary pairs = import(rows);
  EXPECT_EQ(pairs.accepted, 40u);
  EXPECT_EQ(pairs.rejected, 40u);
  ASSERT_EQ(pairs.problems.size(), 40u);
  for (const auto& problem : pairs.problems) {
    EXPECT_EQ(problem.code, "vault.find.taken");
    EXPECT_EQ(problem.line % 2, 1u);
    EXPECT_THAT(problem.detail, HasSubstr("line " + std::to_string(problem.line - 1) + " already has this value"));
  }
  for (int i = 0; i < 40; ++i) {
    EXPECT_TRUE(run(trustee_->reads().disclose(kApp, "account", "first" + std::to_string(i)))) << i;
  }

  // Who gives a value up makes room for the next row; who keeps one does not, and no row of this import has it then.
  const ImportSummary moved = import(
      "first0,new@example.org\nthird,same0@example.org\nfourth,same1@example.org\nfifth,SAME0@example.org\n"
      "fourth,fourth@example.org\n");
  EXPECT_EQ(moved.accepted, 3u);
  ASSERT_EQ(moved.problems.size(), 2u);
  EXPECT_EQ(moved.problems[0].line, 4u);
  EXPECT_THAT(moved.problems[0].detail, HasSubstr("another subject has this value"));
  EXPECT_EQ(moved.problems[1].line, 5u);
  EXPECT_THAT(moved.problems[1].detail, HasSubstr("line 3 already has this value"));
  EXPECT_THAT(run(trustee_->reads().disclose(kApp, "account", "fourth"))->payload, HasSubstr("fourth@example.org"));
}

TEST_F(TrusteeTest, an_export_tells_each_form_in_which_data_went) {
  adopt();
  deposit("u1");
  ASSERT_TRUE(run(trustee_->reads().disclose(kOperator, "support", "u1")));
  std::string next = agreement(2);
  replace(next, "zip: first 3", "zip: first 1");
  ASSERT_TRUE(run(trustee_->governance().adopt(kTrustee, signed_by(next, 3))));
  ASSERT_TRUE(run(trustee_->reads().disclose(kOperator, "support", "u1")));
  ASSERT_TRUE(run(trustee_->reads().disclose(kOperator, "support", "u1")));
  const auto held = run(trustee_->rights().export_subject(kApp, "u1"));
  ASSERT_TRUE(held);
  EXPECT_THAT(held->payload, testing::AllOf(HasSubstr(R"("zip":"first 3")"), HasSubstr(R"("zip":"first 1")")));
  EXPECT_THAT(held->payload, testing::AllOf(HasSubstr(R"("times":1)"), HasSubstr(R"("times":2)")));
}

TEST_F(TrusteeTest, what_is_held_in_a_dropped_collection_keeps_its_names_and_ends) {
  adopt();
  deposit("u1");
  ASSERT_TRUE(run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", "u1", "1", R"({"video":"v"})")));
  std::string next = agreement(2);
  const auto cut = [&next](std::string_view from, std::string_view to) {
    const std::size_t at = next.find(from);
    next.erase(at, next.find(to, at) - at);
  };
  cut("  views:\n", "flows:");
  cut("  history:\n", "  support:");
  const auto adopted = run(trustee_->governance().adopt(kTrustee, signed_by(next, 3)));
  ASSERT_TRUE(adopted) << adopted.error().text();
  {  // The export must not outlive the trustee, which is opened again below.
    const auto held = run(trustee_->rights().export_subject(kApp, "u1"));
    ASSERT_TRUE(held);
    EXPECT_THAT(held->payload, HasSubstr(R"("views":{"categories":{"video":"user.behavior.media_consumption"})"));
    EXPECT_THAT(held->payload, HasSubstr(R"("fields":{"video":"v"})"));
  }
  EXPECT_THAT(*trustee_->status(kTrustee), HasSubstr(R"("dropped":[{"collection":"views","held-until":")"));

  clock_.advance(hours(24 * 401));
  TrusteeOptions options;
  options.sweep_every = std::chrono::seconds(1);
  options.is_synchronised = [](UnixMillis) { return true; };
  open(options);
  const auto rest = [&] { return run(trustee_->rights().export_subject(kApp, "u1"))->payload; };
  for (int i = 0; i < 600 && rest().find(R"("views":)") != std::string::npos; ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  EXPECT_THAT(rest(), Not(HasSubstr(R"("views":)")));
  EXPECT_THAT(rest(), HasSubstr("94105"));
  EXPECT_THAT(*trustee_->status(kTrustee), Not(HasSubstr("dropped")));
}

struct Parts {
  bool records = true, keys = true, log = true;
};

void copy_shelf(storage::Store& from, storage::Store& to, storage::Shelf shelf) {
  const std::vector<LockerId> lockers = *from.list(shelf, std::nullopt, 1000);
  for (const LockerId& locker : lockers) {
    storage::LockerChange change{shelf, locker, storage::kAnyVersion, {}, {}};
    ASSERT_TRUE(from.scan(shelf, locker, {}, {}, [&](ByteView key, ByteView value) {
      change.puts.push_back({Bytes(key), Bytes(value)});
      return true;
    }));
    ASSERT_TRUE(to.apply({&change, 1}).front());
  }
}

void copy_log(storage::Store& from, storage::Store& to) {
  const std::vector<std::string> names = *from.list_blobs("", "", 1000);
  for (const std::string& name : names) {
    const storage::Blob blob{name, **from.get_blob(name)};
    ASSERT_TRUE(to.put_blobs({&blob, 1}));
  }
  const auto lease = to.acquire("log", "copy", std::chrono::seconds(1));
  ASSERT_TRUE(from.read("log", 0, [&](std::uint64_t position, std::uint32_t count, ByteView packed) {
    EXPECT_TRUE(to.append("log", position, count, packed, *lease));
    return true;
  }));
  ASSERT_TRUE(to.release("log", *lease));
}

/// What is left of a store when parts of it are lost.
std::unique_ptr<storage::Store> left_of(storage::Store& whole, Parts parts) {
  auto out = storage::open_memory();
  if (parts.records) copy_shelf(whole, *out, storage::Shelf::records);
  if (parts.keys) copy_shelf(whole, *out, storage::Shelf::keys);
  if (parts.keys) copy_shelf(whole, *out, storage::Shelf::key_tree);
  if (parts.log) copy_log(whole, *out);
  return out;
}

TEST_F(TrusteeTest, records_keys_and_evidence_are_served_together_only) {
  ASSERT_TRUE(start_on(*store_)) << "nothing is missing from an empty store";
  open();
  adopt();
  for (const bool held : {false, true}) {
    if (held) open(), deposit("u1");
    trustee_.reset();
    EXPECT_TRUE(start_on(*left_of(*store_, {})));
    EXPECT_EQ(start_on(*left_of(*store_, {.log = false})).error().slug, "evidence.log.missing");
    EXPECT_EQ(start_on(*left_of(*store_, {.records = false, .log = false})).error().slug, "evidence.log.missing");
    EXPECT_EQ(start_on(*left_of(*store_, {.keys = false})).error().slug, "vault.keys.missing");
    EXPECT_EQ(start_on(*left_of(*store_, {.records = false, .keys = false})).error().slug, "vault.keys.missing");
    EXPECT_EQ(start_on(*left_of(*store_, {.records = false})).error().slug, "vault.records.missing");
  }
}

TEST_F(TrusteeTest, what_was_held_before_shelves_said_their_history_is_missed_too_and_bound_at_a_start) {
  adopt();
  deposit("u1");
  trustee_.reset();
  for (const storage::Shelf shelf : {storage::Shelf::records, storage::Shelf::keys}) {
    const std::vector<LockerId> lockers = *store_->list(shelf, std::nullopt, 1000);
    for (const LockerId& locker : lockers) {
      const storage::LockerChange change{shelf, locker, storage::kAnyVersion, {}, {"history"}};
      ASSERT_TRUE(store_->apply({&change, 1}).front());
    }
  }
  const auto before = *vault::Vault::holdings(*store_);
  EXPECT_FALSE(before.keys_history || before.records_history);
  EXPECT_EQ(start_on(*left_of(*store_, {.log = false})).error().slug, "evidence.log.missing");
  ASSERT_TRUE(start_on(*store_));
  const auto after = *vault::Vault::holdings(*store_);
  EXPECT_TRUE(after.keys_history && after.keys_history == after.records_history);
}

TEST_F(TrusteeTest, the_log_of_another_history_under_the_same_key_is_refused) {
  adopt();
  deposit("u1");
  trustee_.reset();
  const auto mixed = left_of(*store_, {.log = false});
  clock_.advance(std::chrono::hours(1));
  store_ = storage::open_memory();
  open();
  adopt();
  trustee_.reset();
  copy_log(*store_, *mixed);
  EXPECT_EQ(start_on(*mixed).error().slug, "evidence.log.other");
}

TEST_F(TrusteeTest, is_not_ready_while_the_store_takes_no_writes) {
  adopt();
  deposit("u1");
  ASSERT_TRUE(trustee_->ready());
  faults_.fail_write(2);  // after the evidence of the next deposit, its record
  EXPECT_FALSE(run(SingleWrites{trustee_->writes()}.put_record(kApp, "profile", "u1", R"({"zip":"94106"})",
                                                               vault::Expect::anything(), {})));
  const auto ready = trustee_->ready();
  ASSERT_FALSE(ready);
  EXPECT_EQ(ready.error().slug, "storage.failed");
  EXPECT_THAT(ready.error().what, HasSubstr("restart the server"));
  EXPECT_TRUE(run(trustee_->reads().disclose(kOperator, "support", "u1"))) << "what is there is still given";
}

TEST_F(TrusteeTest, what_the_agreement_does_not_declare_is_refused_and_recorded) {
  adopt();
  deposit("u1");
  const auto unknown = run(trustee_->reads().disclose(kOperator, "suport", "u1"));
  EXPECT_EQ(unknown.error().slug, "flow.unknown");
  EXPECT_THAT(unknown.error().what, HasSubstr("did you mean 'support'"));
  EXPECT_EQ(run(trustee_->reads().disclose(kOperator, "account", "u1")).error().slug, "flow.party");
  EXPECT_EQ(run(trustee_->reads().disclose({Caller::Kind::party, "stranger"}, "account", "u1")).error().slug,
            "caller.party");
  EXPECT_EQ(run(trustee_->reads().disclose({}, "account", "u1")).error().code, Code::unauthenticated);
  EXPECT_EQ(
      run(SingleWrites{trustee_->writes()}.put_record(kOperator, "profile", "u2", "{}", {}, std::nullopt)).error().slug,
      "collection.party");
  EXPECT_EQ(run(trustee_->rights().export_subject(kOperator, "u1")).error().slug, "caller.serves");
  EXPECT_EQ(run(trustee_->rights().export_subject({Caller::Kind::subject, "u2"}, "u1")).error().slug, "caller.subject");
  ASSERT_TRUE(run(trustee_->reads().disclose(kApp, "account", "u1")));  // by then the refusals above are durable
  std::map<std::string, int> reasons;
  for (std::uint64_t i = 0; i < trustee_->log().size(); ++i) {
    const evidence::Entry at = entry(i);
    if (const auto* refused = std::get_if<evidence::Refused>(&at.event)) ++reasons[refused->reason];
  }
  EXPECT_EQ(reasons["flow.unknown"], 1);
  EXPECT_EQ(reasons["flow.party"], 1);
  EXPECT_EQ(reasons["collection.party"], 1);
  EXPECT_EQ(reasons["caller.serves"], 1);
  EXPECT_EQ(reasons["caller.subject"], 1);
}

TEST_F(TrusteeTest, a_limit_holds_across_restarts_and_a_clock_that_goes_back) {
  adopt();
  for (const char* subject : {"u1", "u2", "u3"}) deposit(subject);
  EXPECT_TRUE(run(trustee_->reads().disclose(kOperator, "support", "u1")));
  EXPECT_TRUE(run(trustee_->reads().disclose(kOperator, "support", "u1")));  // the same subject is not counted twice
  EXPECT_TRUE(run(trustee_->reads().disclose(kOperator, "support", "u2")));
  const auto third = run(trustee_->reads().disclose(kOperator, "support", "u3"));
  EXPECT_EQ(third.error().slug, "limit.exceeded");
  EXPECT_GT(third.error().retry_after_s, 0);
  open();
  EXPECT_EQ(run(trustee_->reads().disclose(kOperator, "support", "u3")).error().slug, "limit.exceeded");
  clock_.advance(-hours(72));
  EXPECT_EQ(run(trustee_->reads().disclose(kOperator, "support", "u3")).error().slug, "limit.exceeded");
  clock_.advance(hours(72 + 24));
  EXPECT_TRUE(run(trustee_->reads().disclose(kOperator, "support", "u3")));
}

TEST_F(TrusteeTest, a_batch_answers_for_each_and_spends_no_more_than_allowed) {
  adopt();
  for (const char* subject : {"u1", "u2", "u3"}) deposit(subject);
  const auto items = run(trustee_->reads().disclose_batch(kOperator, "support", {"u1", "nobody", "u2", "u3"}));
  ASSERT_EQ(items.size(), 4u);
  EXPECT_TRUE(items[0].disclosure);
  EXPECT_EQ(items[1].disclosure.error().slug, "vault.subject.unknown");
  EXPECT_TRUE(items[2].disclosure);
  EXPECT_EQ(items[3].disclosure.error().slug, "limit.exceeded");
}

TEST_F(TrusteeTest, a_restricted_subject_is_kept_and_not_given) {
  adopt();
  deposit("u1");
  ASSERT_TRUE(run(trustee_->rights().restrict({Caller::Kind::subject, "u1"}, "u1")));
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "account", "u1")).error().slug, "subject.restricted");
  ASSERT_TRUE(run(trustee_->rights().unrestrict(kApp, "u1")));
  EXPECT_TRUE(run(trustee_->reads().disclose(kApp, "account", "u1")));
}

TEST_F(TrusteeTest, who_is_restricted_still_sees_their_own) {
  std::string text = agreement(1);
  replace(text, "  account:\n    to: app-us", "  account:\n    to: subject via app-us");
  ASSERT_TRUE(run(trustee_->governance().adopt(kTrustee, signed_by(text, 3))));
  deposit("u1");
  ASSERT_TRUE(run(trustee_->rights().restrict(kApp, "u1")));
  EXPECT_TRUE(run(trustee_->reads().disclose(kApp, "account", "u1")));
  EXPECT_EQ(run(trustee_->reads().disclose(kOperator, "support", "u1")).error().slug, "subject.restricted");
  deposit("u1");
}

TEST_F(TrusteeTest, what_a_person_chose_is_kept_to_and_told) {
  std::string text = agreement(1);
  replace(text, "  support:\n    to: bytedance", "  support:\n    basis: consent\n    to: bytedance");
  ASSERT_TRUE(run(trustee_->governance().adopt(kTrustee, signed_by(text, 3))));
  deposit("u1");
  const Caller me{Caller::Kind::subject, "u1"};
  EXPECT_EQ(run(trustee_->reads().disclose(kOperator, "support", "u1")).error().slug, "subject.unconsented");
  ASSERT_TRUE(run(trustee_->rights().choose(kApp, "u1", "essential.service.operations", R"({"choice":"consented"})")));
  EXPECT_TRUE(run(trustee_->reads().disclose(kOperator, "support", "u1")));
  ASSERT_TRUE(run(trustee_->rights().choose(me, "u1", "essential", R"({"choice":"objected"})")));
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "account", "u1")).error().slug, "subject.objected");
  EXPECT_EQ(run(trustee_->reads().disclose(kOperator, "support", "u1")).error().slug, "subject.unconsented");
  EXPECT_EQ(*run(trustee_->rights().choices(me, "u1")), R"({"choices":{"essential":"objected"}})");
  EXPECT_THAT(run(trustee_->rights().export_subject(me, "u1"))->payload,
              HasSubstr(R"("choices":[{"use":"essential","choice":"objected","since":")"));
  ASSERT_TRUE(run(trustee_->rights().withdraw_choice(me, "u1", "essential")));
  EXPECT_TRUE(run(trustee_->reads().disclose(kApp, "account", "u1")));
  for (const char* wrong : {"", "{}", R"("objected")", R"({"choice":"no"})", R"({"choice":"objected","use":"x"})",
                            R"({"choice":"consented","choice":"objected"})"}) {
    EXPECT_EQ(run(trustee_->rights().choose(me, "u1", "essential", wrong)).error().slug, "choice.value") << wrong;
  }
  EXPECT_EQ(run(trustee_->rights().choose(kOperator, "u1", "essential", R"({"choice":"consented"})")).error().slug,
            "caller.serves");
  EXPECT_EQ(run(trustee_->rights().choices(kOperator, "u1")).error().slug, "caller.serves");
}

TEST_F(TrusteeTest, an_export_tells_all_and_an_erasure_leaves_nothing) {
  adopt();
  deposit("u1");
  ASSERT_TRUE(run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", "u1", "e1", R"({"video":"v1"})")));
  ASSERT_TRUE(run(trustee_->reads().disclose(kOperator, "support", "u1")));
  const auto exported = run(trustee_->rights().export_subject({Caller::Kind::subject, "u1"}, "u1"));
  ASSERT_TRUE(exported) << exported.error().text();
  const json::value told = json::parse(exported->payload);
  EXPECT_EQ(told.at_pointer("/collections/profile/records/0/fields/email").as_string(), "zoe@example.org");
  EXPECT_EQ(told.at_pointer("/collections/profile/categories/email").as_string(), "user.contact.email");
  EXPECT_EQ(told.at_pointer("/collections/views/records/0/key").as_string(), "e1");
  EXPECT_EQ(told.at_pointer("/recipients/0/to").as_string(), "bytedance");
  EXPECT_EQ(told.at_pointer("/recipients/0/gives/profile/email").as_string(), "token");

  const auto erased = run(trustee_->rights().erase({Caller::Kind::subject, "u1"}, "u1"));
  ASSERT_TRUE(erased) << erased.error().text();
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "account", "u1")).error().slug, "vault.subject.unknown");
  EXPECT_TRUE(std::holds_alternative<evidence::ErasureAsked>(entry(erased->asked).event));
  EXPECT_TRUE(std::holds_alternative<evidence::ErasureDone>(entry(erased->done).event));
  sign_up_again("u1");  // The evidence sees somebody new.
  const auto again = run(trustee_->rights().export_subject(kApp, "u1"));
  EXPECT_NE(json::parse(again->payload).at_pointer("/pseudonym"), told.at_pointer("/pseudonym"));
}

TEST_F(TrusteeTest, an_erasure_that_keeps_failing_blocks_no_start_and_is_finished_later) {
  adopt();
  deposit("u1");
  deposit("u2");
  faults_.fail_shreds(true);
  EXPECT_FALSE(run(trustee_->rights().erase(kApp, "u1")));
  std::promise<std::string> first_notice;
  std::once_flag once;
  TrusteeOptions options;
  options.notice = [&](const ClockNotice& notice) {
    std::call_once(once, [&] { first_notice.set_value(std::string(notice.name)); });
  };
  open(options);
  EXPECT_EQ(first_notice.get_future().get(), "erasure.unfinished");
  EXPECT_FALSE(run(trustee_->reads().disclose(kApp, "account", "u1")));
  EXPECT_FALSE(run(trustee_->rights().export_subject(kApp, "u1")));
  EXPECT_EQ(run(trustee_->rights().erase(kApp, "u1")).error().code, Code::unavailable) << "not 'erased or never here'";
  EXPECT_TRUE(run(trustee_->reads().disclose(kApp, "account", "u2")));
  const auto is_done = [&] {
    return std::holds_alternative<evidence::ErasureDone>(entry(trustee_->log().size() - 1).event);
  };
  EXPECT_FALSE(is_done());
  faults_.fail_shreds(false);
  open();
  EXPECT_TRUE(is_done());
  sign_up_again("u1");
}

TEST_F(TrusteeTest, an_erasure_whose_first_write_fails_is_finished_without_a_retry_or_a_restart) {
  adopt();
  deposit("u1");
  deposit("u2");
  const auto followed = run(trustee_->reads().follow(kApp, {"profile", ""}, {}));
  ASSERT_TRUE(followed) << followed.error().text();
  faults_.fail_write(1, storage::MemoryFaults::Mode::before, 1000);
  const std::uint64_t entries = trustee_->log().size();
  EXPECT_FALSE(run(trustee_->rights().erase(kApp, "u1")));
  const std::pair<std::string, std::uint64_t> unfinished{"erasures_unfinished", 1};
  EXPECT_EQ(std::ranges::count(trustee_->statistics(), unfinished), 1);
  EXPECT_EQ(json::parse(trustee_->status(kTrustee).value()).at("erasures-unfinished"), 1);
  EXPECT_EQ(trustee_->log().size(), entries);
  faults_.fail_write(1, storage::MemoryFaults::Mode::before, 0);

  const auto next = run(trustee_->reads().follow(kApp, {"profile", followed->cursor}, std::chrono::minutes(1)));
  ASSERT_TRUE(next && next->missed) << "a follower must learn that its copy is outdated";
  // This request waits in the same queue, so the erasure has finished when it returns.
  EXPECT_EQ(run(trustee_->rights().erase(kApp, "u1")).error().slug, "vault.subject.unknown");
  EXPECT_TRUE(std::holds_alternative<evidence::ErasureDone>(entry(trustee_->log().size() - 1).event));
  EXPECT_TRUE(run(trustee_->reads().disclose(kApp, "account", "u2")));
  sign_up_again("u1");
}

TEST_F(TrusteeTest, an_export_gives_each_value_as_it_was_deposited_whatever_its_field_became) {
  adopt();
  deposit("u1");
  std::string next = agreement(2);
  replace(next, "zip: {type: text,", "zip: {type: integer,");
  replace(next, "      birthdate: {type: date, category: user.demographic.date_of_birth}\n", "");
  replace(next, "birthdate: clear", "email: clear");
  replace(next, "email: clear, zip: clear, email: clear", "email: clear, zip: clear");
  replace(next, "birthdate: year, zip: first 3", "email: token");
  replace(next, "email: token, email: token", "email: token");
  const auto adopted = run(trustee_->governance().adopt(kTrustee, signed_by(next, 3)));
  ASSERT_TRUE(adopted) << adopted.error().text();
  const auto told = run(trustee_->rights().export_subject({Caller::Kind::subject, "u1"}, "u1"));
  ASSERT_TRUE(told) << told.error().text();
  EXPECT_THAT(told->payload, HasSubstr(R"("zip":"94105")"));
  EXPECT_THAT(told->payload, HasSubstr(R"("birthdate":"1990-04-01")"));
}

TEST_F(TrusteeTest, a_retry_with_its_key_is_told_the_same_and_another_request_is_not) {
  adopt();
  const auto put = [&](const char* zip) {
    return run(SingleWrites{trustee_->writes()}.put_record(
        kApp, "profile", "u1", std::string(R"({"zip":")") + zip + "\"}", vault::Expect::absent(), "key-1"));
  };
  const auto first = put("94105");
  ASSERT_TRUE(first) << first.error().text();
  const auto retried = put("94105");
  ASSERT_TRUE(retried) << retried.error().text();
  EXPECT_EQ(retried->receipt, first->receipt);
  EXPECT_EQ(retried->version, first->version);
  EXPECT_EQ(put("10001").error().slug, "idempotency.reused");
}

TEST_F(TrusteeTest, an_expected_version_is_compared_and_set) {
  adopt();
  deposit("u1");
  const auto current = run(trustee_->reads().disclose(kApp, "account", "u1"));
  ASSERT_TRUE(current->version);
  const auto put = [&](std::uint64_t version) {
    return run(SingleWrites{trustee_->writes()}.put_record(kApp, "profile", "u1", R"({"zip":"1"})",
                                                           vault::Expect::at(version), std::nullopt));
  };
  EXPECT_EQ(put(*current->version + 1).error().slug, "vault.record.version");
  EXPECT_TRUE(put(*current->version));
  EXPECT_EQ(put(*current->version).error().slug, "vault.record.version");
}

TEST_F(TrusteeTest, one_field_changes_and_the_others_stay) {
  adopt();
  deposit("u1");
  const auto merge = [&](const std::string& subject, const char* json, vault::Expect expect = {},
                         std::optional<std::string> key = {}) {
    return run(SingleWrites{trustee_->writes()}.merge_record(kApp, "profile", subject, json, expect, std::move(key)));
  };
  const auto held = [&] { return run(trustee_->reads().disclose(kApp, "account", "u1"))->payload; };
  const auto changed = merge("u1", R"({"zip":"10001","email":null})", {}, "k");
  ASSERT_TRUE(changed) << changed.error().text();
  EXPECT_EQ(changed->outcome, Deposit::Outcome::replaced);
  EXPECT_EQ(held(), R"({"profile":{"zip":"10001","birthdate":"1990-04-01"}})");
  EXPECT_EQ(entry(changed->receipt).kind(), "deposited");
  EXPECT_EQ(merge("u1", R"({"zip":"10001","email":null})", {}, "k")->receipt, changed->receipt);
  EXPECT_EQ(merge("u1", R"({"zip":"10001"})")->outcome, Deposit::Outcome::unchanged);
  EXPECT_EQ(merge("u1", "{}")->outcome, Deposit::Outcome::unchanged);
  EXPECT_EQ(merge("u1", R"({"zip":"2"})", vault::Expect::at(changed->version + 1)).error().slug,
            "vault.record.version");
  EXPECT_EQ(merge("u1", R"({"zip":"2"})", vault::Expect::absent()).error().slug, "vault.record.version");
  EXPECT_TRUE(merge("u1", R"({"zip":"2"})", vault::Expect::at(changed->version)));
  EXPECT_EQ(merge("u1", R"({"birthdate":"soon"})").error().slug, "disclosure.value.date");
  // The same bytes and key as of a whole record are another request.
  EXPECT_EQ(run(SingleWrites{trustee_->writes()}.put_record(kApp, "profile", "u1", R"({"zip":"10001","email":null})",
                                                            {}, "k"))
                .error()
                .slug,
            "idempotency.reused");

  EXPECT_EQ(merge("u2", R"({"zip":"3"})")->outcome, Deposit::Outcome::created);
  EXPECT_EQ(merge("nobody", R"({"zip":null})").error().slug, "vault.record.unknown");
  EXPECT_EQ(merge("nobody", R"({"zip":"1"})", vault::Expect::present()).error().slug, "vault.record.version");
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "account", "nobody")).error().slug, "vault.subject.unknown");
  ASSERT_TRUE(run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", "u3", "e1", R"({"video":"v"})")));
  EXPECT_EQ(merge("u3", R"({"zip":null})").error().slug, "vault.record.unknown");
  EXPECT_EQ(merge("u3", R"({"zip":null})", vault::Expect::present()).error().slug, "vault.record.version");
}

TEST_F(TrusteeTest, some_of_many_records_are_a_release_of_their_own) {
  adopt();
  for (int i = 0; i < 5; ++i) {
    ASSERT_TRUE(
        run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", "u1", std::to_string(i), R"({"video":"v"})")));
  }
  const auto page = [&](const char* flow, RecordsWanted wanted) {
    wanted.collection = wanted.collection.empty() ? "views" : wanted.collection;
    return run(trustee_->reads().disclose(kApp, flow, "u1", std::move(wanted)));
  };
  const auto first = page("history", {.collection = {}, .newest = 2});
  ASSERT_TRUE(first) << first.error().text();
  const json::value told = json::parse(first->payload);
  EXPECT_EQ(told.at_pointer("/records/0/key").as_string(), "4");
  EXPECT_EQ(told.at_pointer("/records/1/fields/video").as_string(), "v");
  const auto released = std::get<evidence::Released>(entry(first->receipt).event);
  EXPECT_EQ(released.collection, "views");
  EXPECT_EQ(released.records, 2u);
  const auto rest = page("history", {.collection = {}, .cursor = std::string(told.at("next").as_string())});
  ASSERT_TRUE(rest) << rest.error().text();
  EXPECT_EQ(json::parse(rest->payload).at("records").as_array().size(), 3u);
  EXPECT_FALSE(json::parse(rest->payload).as_object().contains("next"));
  EXPECT_EQ(page("history", {.collection = {}, .cursor = "AAAA"}).error().slug, "page.cursor");
  EXPECT_EQ(page("account", {}).error().slug, "flow.collection");
  EXPECT_EQ(page("account", {.collection = "profile"}).error().slug, "collection.single");
}

TEST_F(TrusteeTest, one_of_many_records_is_corrected_or_removed) {
  adopt();
  for (const char* key : {"a", "b"}) {
    ASSERT_TRUE(run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", "u1", key, R"({"video":"v"})")));
  }
  const auto corrected = run(SingleWrites{trustee_->writes()}.merge_row(kApp, "views", "u1", "a", R"({"video":"w"})"));
  ASSERT_TRUE(corrected) << corrected.error().text();
  EXPECT_EQ(entry(corrected->receipt).kind(), "record.corrected");
  const auto removed = run(SingleWrites{trustee_->writes()}.remove_row(kApp, "views", "u1", "b", "k"));
  ASSERT_TRUE(removed) << removed.error().text();
  EXPECT_EQ(removed->outcome, Deposit::Outcome::removed);
  EXPECT_EQ(entry(removed->receipt).kind(), "record.removed");
  EXPECT_EQ(run(SingleWrites{trustee_->writes()}.remove_row(kApp, "views", "u1", "b", "k"))->receipt, removed->receipt);
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "history", "u1"))->payload, R"({"views":[{"video":"w"}]})");
  EXPECT_EQ(run(SingleWrites{trustee_->writes()}.remove_row(kApp, "views", "u1", "b")).error().slug,
            "vault.record.unknown");
  EXPECT_EQ(run(SingleWrites{trustee_->writes()}.remove_row(kApp, "views", "nobody", "b")).error().slug,
            "vault.record.unknown");
  EXPECT_EQ(run(SingleWrites{trustee_->writes()}.remove_row(kOperator, "views", "u1", "a")).error().slug,
            "collection.party");
  EXPECT_EQ(run(SingleWrites{trustee_->writes()}.remove_row(kApp, "profile", "u1", "a")).error().slug,
            "collection.single");
}

TEST_F(TrusteeTest, who_deposits_is_told_on_whom_something_is_held) {
  adopt();
  for (const char* subject : {"u1", "u2", "u3"}) deposit(subject);
  ASSERT_TRUE(run(trustee_->rights().restrict(kApp, "u2")));
  const auto listed = run(trustee_->reads().list_subjects(kApp, {.collection = "profile"}));
  ASSERT_TRUE(listed) << listed.error().text();
  EXPECT_THAT(listed->payload, testing::AllOf(HasSubstr("\"u1\""), HasSubstr("\"u3\""), Not(HasSubstr("\"u2\""))));
  const auto event = std::get<evidence::SubjectsListed>(entry(listed->receipt).event);
  EXPECT_EQ(event.subjects, 2u);
  EXPECT_EQ(run(trustee_->reads().list_subjects(kOperator, {.collection = "profile"})).error().slug,
            "collection.party");
  EXPECT_EQ(run(trustee_->reads().list_subjects(kApp, {.collection = "profile", .cursor = "x"})).error().slug,
            "page.cursor");
}

TEST_F(TrusteeTest, what_was_not_seen_is_not_replaced) {
  std::string text = agreement(1);
  replace(text, "    from: [app-us]\n    keep: 5y", "    from: [app-us, bytedance]\n    keep: 5y");
  const std::size_t prohibitions = text.find("prohibitions:");  // A depositor can learn the whole collection.
  text.erase(prohibitions, text.find("changes:") - prohibitions);
  ASSERT_TRUE(run(trustee_->governance().adopt(kTrustee, signed_by(text, 3))));
  deposit("u1");
  EXPECT_FALSE(run(trustee_->reads().disclose(kApp, "account", "u1"))->view);
  const auto seen = run(trustee_->reads().disclose(kOperator, "support", "u1"));
  ASSERT_TRUE(seen) << seen.error().text();
  EXPECT_EQ(seen->view, (PartialView{1, "support"}));
  const auto put = [&](const Caller& caller, const std::string& subject, std::uint64_t version,
                       std::optional<PartialView> view) {
    return run(SingleWrites{trustee_->writes()}.put_record(caller, "profile", subject, R"({"zip":"941"})",
                                                           vault::Expect::at(version), std::nullopt, std::move(view)));
  };
  const auto refused = put(kOperator, "u1", *seen->version, seen->view);
  EXPECT_EQ(refused.error().slug, "record.unseen");
  EXPECT_EQ(refused.error().where, "email, zip, birthdate");
  EXPECT_EQ(put(kOperator, "u1", *seen->version + 1, seen->view).error().slug, "vault.record.version");
  EXPECT_EQ(put(kOperator, "u1", *seen->version, PartialView{0, "support"}).error().slug, "record.unseen");
  EXPECT_EQ(put(kOperator, "u1", *seen->version, PartialView{1, "gone"}).error().slug, "record.unseen");
  EXPECT_TRUE(run(SingleWrites{trustee_->writes()}.merge_record(kOperator, "profile", "u1", R"({"zip":"10001"})",
                                                                vault::Expect::at(*seen->version), std::nullopt)));
  // Whoever has nothing in those fields loses nothing, and an empty text is nothing.
  const auto empty =
      run(SingleWrites{trustee_->writes()}.put_record(kApp, "profile", "u2", R"({"email":""})", {}, std::nullopt));
  ASSERT_TRUE(empty) << empty.error().text();
  EXPECT_TRUE(put(kOperator, "u2", empty->version, seen->view));
}

TEST_F(TrusteeTest, an_import_takes_good_rows_tells_bad_ones_and_may_be_repeated) {
  adopt();
  const std::string csv =
      "\xef\xbb\xbfsubject,email,birthdate\r\nu1,a@example.org,1990-01-01\r\nu2,\"b, c\",not a date\r\n,x,\r\nu3,c\r\n"
      "u4,d@example.org,\r\n";
  for (int round = 0; round < 2; ++round) {
    auto stream = trustee_->writes().import(kApp, "profile", ImportFormat::csv, std::nullopt);
    ASSERT_TRUE(stream) << stream.error().text();
    for (const char c : csv) ASSERT_TRUE(run((*stream)->write(std::string(1, c))));  // cut anywhere
    const auto summary = run((*stream)->finish());
    ASSERT_TRUE(summary) << summary.error().text();
    EXPECT_EQ(summary->rows, 5u);
    EXPECT_EQ(summary->accepted, round == 0 ? 2u : 0u);
    EXPECT_EQ(summary->unchanged, round == 0 ? 0u : 2u);
    EXPECT_EQ(summary->rejected, 3u);
    ASSERT_EQ(summary->problems.size(), 3u);
    EXPECT_EQ(summary->problems[0].line, 3u);
    EXPECT_EQ(summary->problems[0].field, "birthdate");
    EXPECT_EQ(summary->problems[1].code, "record.subject");
    EXPECT_EQ(summary->problems[2].code, "record.cells");
  }
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "account", "u1"))->payload,
            R"({"profile":{"email":"a@example.org","birthdate":"1990-01-01"}})");
}

TEST_F(TrusteeTest, a_deposit_that_is_refused_leaves_nobody_in_custody) {
  adopt();
  const auto put = run(SingleWrites{trustee_->writes()}.put_record(kApp, "profile", "u1", R"({"zip":"1"})",
                                                                   vault::Expect::at(5), std::nullopt));
  EXPECT_EQ(put.error().slug, "vault.record.version");
  const auto row =
      run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", "u1", std::string(513, 'k'), R"({"video":"v"})"));
  EXPECT_EQ(row.error().slug, "vault.row.key");
  EXPECT_EQ(row.error().where, "event");
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "account", "u1")).error().slug, "vault.subject.unknown");
}

TEST_F(TrusteeTest, what_names_a_row_has_to_fit_into_a_path) {
  adopt();
  const auto import = [&](ImportFormat format, std::string text) {
    auto stream = trustee_->writes().import(kApp, "views", format, std::nullopt);
    EXPECT_TRUE(run((*stream)->write(std::move(text))));
    return *run((*stream)->finish());
  };
  const ImportSummary csv = import(ImportFormat::csv, "subject,event,video\nJ\xfcrgen,1,v\nu1,\xff,v\nu1,2,v\n");
  EXPECT_EQ(csv.accepted, 1u);
  ASSERT_EQ(csv.problems.size(), 2u);
  EXPECT_EQ(csv.problems[0].code, "vault.subject.id");
  EXPECT_EQ(csv.problems[0].field, "subject");
  EXPECT_EQ(csv.problems[1].code, "vault.row.key");
  EXPECT_EQ(csv.problems[1].field, "event");
  const std::string long_key(513, 'k');
  const ImportSummary json =
      import(ImportFormat::ndjson, "{\"subject\":\"u\\u0000\",\"event\":\"1\"}\n{\"subject\":\"u1\",\"event\":\"" +
                                       long_key + "\"}\n{\"subject\":\"u1\",\"event\":\"3\"}\n");
  EXPECT_EQ(json.accepted, 1u) << "one bad key is no reason to refuse the others of its subject";
  ASSERT_EQ(json.problems.size(), 2u);
  EXPECT_EQ(json.problems[1].line, 2u);
}

TEST_F(TrusteeTest, an_import_again_under_its_key_is_told_the_same_and_another_body_is_refused) {
  adopt();
  const auto import = [&](const std::string& text) {
    auto stream = trustee_->writes().import(kApp, "views", ImportFormat::ndjson, "k");
    for (const char c : text) EXPECT_TRUE(run((*stream)->write(std::string(1, c))));
    return run((*stream)->finish());
  };
  const std::string rows = "{\"subject\":\"u1\",\"event\":\"1\"}\n{\"subject\":\"u1\"}\n";
  const auto first = import(rows), again = import(rows);
  EXPECT_EQ(first->accepted, 1u);
  EXPECT_EQ(again->accepted, 1u);
  EXPECT_EQ(again->last_receipt, first->last_receipt);
  ASSERT_EQ(again->problems.size(), 1u);
  EXPECT_EQ(again->problems[0].detail, first->problems[0].detail);
  EXPECT_EQ(import("{\"subject\":\"u2\",\"event\":\"1\"}\n").error().slug, "idempotency.reused");
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "history", "u2")).error().slug, "vault.subject.unknown");
}

TEST_F(TrusteeTest, an_import_of_what_is_held_already_keeps_it_anew) {
  adopt();
  const auto import = [&] {
    auto stream = trustee_->writes().import(kApp, "profile", ImportFormat::csv, std::nullopt);
    EXPECT_TRUE(run((*stream)->write("subject,zip\nu1,1\n")));
    return *run((*stream)->finish());
  };
  EXPECT_EQ(import().accepted, 1u);
  clock_.advance(std::chrono::hours(24 * 365 * 4));
  const ImportSummary again = import();
  EXPECT_EQ(again.unchanged, 1u);
  EXPECT_GT(again.last_receipt, 0u) << "it is written, so it is on record";
  clock_.advance(std::chrono::hours(24 * 365 * 4));
  EXPECT_TRUE(run(trustee_->reads().disclose(kApp, "account", "u1")));
}

TEST_F(TrusteeTest, an_import_that_merges_changes_what_its_rows_say) {
  adopt();
  const auto import = [&](ImportFormat format, const std::string& text, bool merge = true) {
    auto stream = trustee_->writes().import(kApp, "profile", format, std::nullopt, {.merge = merge});
    EXPECT_TRUE(run((*stream)->write(text)));
    return *run((*stream)->finish());
  };
  const auto held = [&] { return run(trustee_->reads().disclose(kApp, "account", "u1"))->payload; };
  EXPECT_EQ(import(ImportFormat::csv, "subject,email,zip\nu1,a@example.org,1\n").created, 1u);
  EXPECT_EQ(import(ImportFormat::csv, "subject,zip\nu1,2\n").changed, 1u);
  EXPECT_EQ(held(), R"({"profile":{"email":"a@example.org","zip":"2"}})");
  const ImportSummary twice =
      import(ImportFormat::ndjson, "{\"subject\":\"u1\",\"zip\":\"3\"}\n{\"subject\":\"u1\",\"zip\":null}\n");
  EXPECT_EQ(twice.changed, 1u);
  EXPECT_EQ(twice.replaced, 1u);
  EXPECT_EQ(held(), R"({"profile":{"email":"a@example.org"}})");
  clock_.advance(std::chrono::hours(24 * 365 * 6));
  EXPECT_EQ(import(ImportFormat::csv, "subject,zip\nu1,4\n").created, 1u);
  EXPECT_EQ(held(), R"({"profile":{"zip":"4"}})") << "what is past its keep does not come back";
  const ImportSummary nobody = import(ImportFormat::csv, "subject,zip\nu2,\n");
  EXPECT_EQ(nobody.without_values, 1u);
  EXPECT_EQ(nobody.last_receipt, 0u);
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "account", "u2")).error().slug, "vault.subject.unknown");
  import(ImportFormat::csv, "subject,email\nu1,b@example.org\n", false);
  EXPECT_EQ(held(), R"({"profile":{"email":"b@example.org"}})");
}

TEST_F(TrusteeTest, a_row_is_passed_over_with_its_place) {
  adopt();
  const auto import = [&](ImportFormat format, const std::string& text) {
    auto stream = trustee_->writes().import(kApp, "views", format, std::nullopt);
    if (auto taken = run((*stream)->write(text)); !taken) return Result<ImportSummary>(std::unexpected(taken.error()));
    return run((*stream)->finish());
  };
  const auto long_line =
      import(ImportFormat::ndjson, "\xef\xbb\xbf{\"subject\":\"u1\",\"event\":\"1\"}\n{\"subject\":\"" +
                                       std::string(2u << 20, 'x') + "\n{\"subject\":\"u1\",\"event\":\"3\"}\n");
  ASSERT_TRUE(long_line) << long_line.error().text();
  EXPECT_EQ(long_line->accepted, 2u);
  ASSERT_EQ(long_line->problems.size(), 1u);
  EXPECT_EQ(long_line->problems[0].line, 2u);
  EXPECT_EQ(import(ImportFormat::csv, "subject,video\nu1,v\n").error().where, "event");
  EXPECT_EQ(import(ImportFormat::csv, "").error().slug, "record.header");
  ASSERT_TRUE(import(ImportFormat::csv, "subject,event,video\nu1,4, v \n"));
  EXPECT_THAT(run(trustee_->reads().disclose(kApp, "history", "u1"))->payload, HasSubstr("\" v \"")) << "as it came";
  for (const auto& [text, where] : {std::pair<const char*, const char*>{"{\"zip\":\"1\",}", "byte 12"},
                                    {"{\"zip\":\"1\",\"zip\":\"1\"}", "zip"},
                                    {"{\"zip\":\"1\"} x", "byte 13"},
                                    {"{\"zip\":", "byte 8"},
                                    {"{\"subject\":\"u1\"}", "subject"}}) {
    const auto put = run(SingleWrites{trustee_->writes()}.put_record(kApp, "profile", "u1", text,
                                                                     vault::Expect::anything(), std::nullopt));
    EXPECT_EQ(put.error().where, where) << put.error().text();
  }
}

TEST_F(TrusteeTest, an_import_of_many_subjects_is_recorded_some_at_a_time) {
  adopt();
  constexpr std::size_t kSubjects = 4097;  // more than two entries hold
  std::string rows;
  for (std::size_t i = 0; i < 2 * kSubjects; ++i) {
    rows += "{\"subject\":\"u" + std::to_string(i % kSubjects) + "\",\"event\":\"" + std::to_string(i) +
            "\",\"video\":\"v\"}\n";
  }
  auto stream = trustee_->writes().import(kApp, "views", ImportFormat::ndjson, std::nullopt);
  ASSERT_TRUE(run((*stream)->write(rows)));
  const auto summary = run((*stream)->finish());
  ASSERT_TRUE(summary) << summary.error().text();
  EXPECT_EQ(summary->accepted, 2 * kSubjects);
  EXPECT_EQ(summary->last_receipt, summary->first_receipt + 2);
  for (const std::size_t i : {std::size_t{0}, std::size_t{2500}, 2 * kSubjects - 1}) {
    const std::string subject = "u" + std::to_string(i % kSubjects);
    EXPECT_EQ(
        run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", subject, std::to_string(i), R"({"video":"v"})"))
            ->outcome,
        Deposit::Outcome::unchanged);
  }
}

TEST_F(TrusteeTest, no_writer_stores_under_an_erased_key_that_an_old_copy_has_brought_back) {
  adopt();
  for (const char* subject : {"u1", "u2", "u3"}) deposit(subject);
  std::vector<storage::LockerChange> old_keys;
  for (const storage::Shelf shelf : {storage::Shelf::keys, storage::Shelf::key_tree}) {
    const auto lockers = store_->list(shelf, std::nullopt, 1000);
    for (const LockerId& locker : *lockers) {
      const storage::LockerRead all{locker, std::nullopt};
      old_keys.push_back({shelf, locker, storage::kAnyVersion, store_->fetch(shelf, {&all, 1}).front()->items, {}});
    }
  }
  ASSERT_TRUE(run(trustee_->rights().erase(kApp, "u1")));
  // An unfinished erasure delays the background scan that would erase u1 again.
  faults_.fail_shreds(true);
  ASSERT_FALSE(run(trustee_->rights().erase(kApp, "u2")));
  trustee_.reset();
  for (const auto& applied : store_->apply(old_keys)) ASSERT_TRUE(applied);
  open();

  const Write write{Write::Op::create, "views", "1", R"({"video":"v"})"};
  const auto single = run(trustee_->writes().write(kApp, "u1", {write}, std::nullopt));
  ASSERT_FALSE(single);
  EXPECT_EQ(single.error().slug, "subject.erased");

  WriteBatch batch{kApp, {}, 0, {}, [&](std::string_view id) {
                     SubjectWrite out;
                     out.subject = id;
                     out.write = write;
                     return out;
                   }};
  batch.lines = {"u1", "u3"};
  const auto outcomes = run(trustee_->writes().write_batch(batch));
  ASSERT_TRUE(outcomes && !outcomes->lines[0] && outcomes->lines[1]);
  EXPECT_EQ(outcomes->lines[0].error().slug, "subject.erased");

  const auto stream = std::move(*trustee_->writes().import(kApp, "views", ImportFormat::csv, std::nullopt));
  ASSERT_TRUE(run(stream->write("subject,event,video\nu1,2,v\nu3,2,v\n")));
  const auto summary = run(stream->finish());
  ASSERT_TRUE(summary) << summary.error().text();
  EXPECT_EQ(summary->accepted, 1u);
  ASSERT_EQ(summary->problems.size(), 1u);
  EXPECT_EQ(summary->problems[0].code, "subject.erased");
}

TEST_F(TrusteeTest, rows_that_came_before_an_erasure_do_not_bring_the_subject_back) {
  adopt();
  const auto begin = [&](std::optional<std::string> key) {
    return std::move(*trustee_->writes().import(kApp, "views", ImportFormat::ndjson, std::move(key)));
  };
  const auto row = [](const char* subject, const char* event) {
    return std::string("{\"subject\":\"") + subject + "\",\"event\":\"" + event + "\",\"video\":\"v\"}\n";
  };
  const auto erase = [&](const char* subject) {
    const auto done = run(trustee_->rights().erase(kApp, subject));
    ASSERT_TRUE(done) << done.error().text();
  };
  const auto is_there = [&](const char* subject) {
    return run(trustee_->reads().disclose(kApp, "history", subject)).has_value();
  };
  for (const char* subject : {"u1", "u2"}) deposit(subject);

  auto waiting = begin(std::nullopt);
  ASSERT_TRUE(run(waiting->write(row("u1", "1") + row("u2", "1"))));
  erase("u1");
  const auto summary = run(waiting->finish());
  ASSERT_TRUE(summary) << summary.error().text();
  EXPECT_EQ(summary->accepted, 1u);
  ASSERT_EQ(summary->problems.size(), 1u);
  EXPECT_EQ(summary->problems[0].code, "subject.erased");
  EXPECT_EQ(summary->problems[0].line, 1u);
  EXPECT_FALSE(is_there("u1"));
  EXPECT_TRUE(is_there("u2"));
  waiting.reset();  // An import must not outlive its trustee, which is opened again below.

  // One that broke off, and is sent again under its key: it began before the erasure.
  {
    auto broken = begin("k");
    ASSERT_TRUE(run(broken->write(row("u2", "2"))));
  }
  erase("u2");
  for (const bool restarted : {false, true}) {
    if (restarted) open();
    auto again = begin("k");
    ASSERT_TRUE(run(again->write(row("u2", "2"))));
    EXPECT_EQ(run(again->finish())->rejected, 1u);
    EXPECT_FALSE(is_there("u2"));
  }
  auto later = begin("k2");
  ASSERT_TRUE(run(later->write(row("u2", "2"))));
  EXPECT_EQ(run(later->finish())->rejected, 1u) << "another request, after the erasure";
}

TEST_F(TrusteeTest, a_row_that_is_sent_again_after_an_erasure_does_not_bring_the_subject_back) {
  adopt();
  const auto append = [&](const char* video, const char* key) {
    return run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", "u1", "1",
                                                           std::string("{\"video\":\"") + video + "\"}", key));
  };
  const auto first = append("v", "k");
  ASSERT_TRUE(first) << first.error().text();
  EXPECT_EQ(append("v", "k")->receipt, first->receipt) << "what the first call answered";
  EXPECT_EQ(append("other", "k").error().slug, "idempotency.reused");
  ASSERT_TRUE(run(trustee_->rights().erase(kApp, "u1")));
  EXPECT_EQ(append("v", "k").error().slug, "idempotency.erased");
  EXPECT_EQ(append("v", "k2").error().slug, "subject.erased");
}

TEST_F(TrusteeTest, a_damaged_agreement_keeps_the_server_from_starting) {
  adopt();
  trustee_.reset();
  const std::vector<std::string> names = *store_->list_blobs("agreement/", "", 10);
  ASSERT_EQ(names.size(), 1u);
  ASSERT_TRUE(store_->delete_blobs(names));
  const auto started = start_on(*store_);
  ASSERT_FALSE(started) << "it would answer that no agreement was ever adopted";
  EXPECT_EQ(started.error().slug, "agreement.document.missing");
  EXPECT_EQ(started.error().where, names[0]);
}

TEST_F(TrusteeTest, imports_share_the_room_for_what_waits) {
  TrusteeOptions options;
  options.import_bytes_max = 1000;
  open(std::move(options));
  adopt();
  const auto begin = [&] {
    return std::move(*trustee_->writes().import(kApp, "views", ImportFormat::ndjson, std::nullopt));
  };
  const auto row = [](const std::string& event) {
    return "{\"subject\":\"u1\",\"event\":\"" + event + "\",\"video\":\"" + std::string(600, 'v') + "\"}\n";
  };
  const auto entries = [&] { return trustee_->log().size(); };
  auto first = begin(), second = begin();
  const std::uint64_t before = entries();
  ASSERT_TRUE(run(first->write(row("1"))));
  EXPECT_EQ(entries(), before) << "there is room: rows wait for more";
  ASSERT_TRUE(run(second->write(row("2"))));
  EXPECT_EQ(entries(), before + 1) << "there is none";
  auto third = begin();
  ASSERT_TRUE(run(third->write(row("3"))));
  EXPECT_EQ(entries(), before + 2);
  ASSERT_EQ(run(first->finish())->accepted, 1u);
  first.reset();
  ASSERT_TRUE(run(third->write(row("4"))));
  EXPECT_EQ(entries(), before + 3) << "the first's room is free, and the row waits";
  ASSERT_EQ(run(second->finish())->accepted, 1u);
  ASSERT_EQ(run(third->finish())->accepted, 2u);
}

TEST_F(TrusteeTest, rows_are_appended_once) {
  adopt();
  auto stream = trustee_->writes().import(kApp, "views", ImportFormat::ndjson, "file-1");
  ASSERT_TRUE(
      run((*stream)->write("{\"subject\":\"u1\",\"event\":\"e1\",\"video\":\"v1\"}\n"
                           "{\"subject\":\"u1\",\"event\":\"e2\",\"video\":\"v2\"}\n{\"subject\"")));
  ASSERT_TRUE(run((*stream)->write(":\"u1\",\"event\":\"e1\",\"video\":\"other\"}\nnot json")));
  const auto summary = run((*stream)->finish());
  ASSERT_TRUE(summary) << summary.error().text();
  EXPECT_EQ(summary->accepted, 2u);
  EXPECT_EQ(summary->rejected, 2u);
  EXPECT_EQ(run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", "u1", "e1", R"({"video":"v1"})"))->outcome,
            Deposit::Outcome::unchanged);
  EXPECT_EQ(
      run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", "u1", "e1", R"({"video":"v9"})")).error().slug,
      "vault.record.exists");
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "history", "u1"))->payload,
            R"({"views":[{"video":"v1"},{"video":"v2"}]})");
}

TEST_F(TrusteeTest, the_next_agreement_takes_effect_at_once_and_needs_the_old_quorum) {
  adopt();
  deposit("u1");
  EXPECT_EQ(run(trustee_->governance().adopt(kTrustee, signed_by(agreement(3), 3))).error().slug,
            "agreement.version.stale");
  EXPECT_EQ(run(trustee_->governance().adopt(kTrustee, signed_by(agreement(2), 1))).error().slug, "agreement.quorum");
  std::string narrowed = agreement(2);
  replace(narrowed, "zip: first 3", "zip: first 1");
  ASSERT_TRUE(run(trustee_->governance().adopt(kTrustee, signed_by(narrowed, 3))));
  EXPECT_THAT(run(trustee_->reads().disclose(kOperator, "support", "u1"))->payload, HasSubstr(R"("zip":"9")"));
}

TEST_F(TrusteeTest, of_two_that_bring_the_same_version_at_once_the_one_on_record_has_its_document_kept) {
  adopt();
  for (int version = 2; version <= 25; ++version) {
    Note first = *Note::create(agreement(version)), second = *Note::create(agreement(version));
    for (const std::size_t i : {0u, 1u, 2u}) first.sign(keys_[i]);
    for (const std::size_t i : {2u, 1u, 0u}) second.sign(keys_[i]);  // as good, and another text
    const std::string notes[] = {first.encode(), second.encode()};
    ASSERT_NE(notes[0], notes[1]);
    std::array<bool, 2> adopted{};
    {
      std::jthread other([&] { adopted[1] = run(trustee_->governance().adopt(kTrustee, notes[1])).has_value(); });
      adopted[0] = run(trustee_->governance().adopt(kTrustee, notes[0])).has_value();
    }
    ASSERT_NE(adopted[0], adopted[1]);
    const auto kept = store_->get_blob("agreement/" + to_hex(sha256(agreement(version)).view()));
    ASSERT_TRUE(kept && *kept);
    EXPECT_EQ(**kept, notes[adopted[0] ? 0 : 1]) << version;
  }
}

TEST_F(TrusteeTest, an_import_ends_when_another_agreement_comes_into_force) {
  adopt();
  auto stream = trustee_->writes().import(kApp, "profile", ImportFormat::csv, std::nullopt);
  ASSERT_TRUE(run((*stream)->write("subject,zip\nu1,1\n")));
  ASSERT_TRUE(run(trustee_->governance().adopt(kTrustee, signed_by(agreement(2), 3))));
  EXPECT_EQ(run((*stream)->finish()).error().slug, "agreement.version.stale") << "its rows were read by the other";
  EXPECT_EQ(run(trustee_->reads().disclose(kApp, "account", "u1")).error().slug, "vault.subject.unknown");
}

TEST_F(TrusteeTest, a_tampered_agreement_is_the_callers_error_and_on_record) {
  adopt();
  deposit("u1");
  std::string tampered = signed_by(agreement(2), 3);
  replace(tampered, "zip: first 3", "zip: first 4");
  const auto refused = run(trustee_->governance().adopt(kOperator, tampered));
  EXPECT_EQ(refused.error().slug, "note.signature.wrong");
  EXPECT_EQ(refused.error().code, Code::invalid);
  ASSERT_TRUE(run(trustee_->reads().disclose(kApp, "account", "u1")));  // by then the refusal above is durable
  const auto recorded = std::get<evidence::Refused>(entry(trustee_->log().size() - 2).event);
  EXPECT_EQ(recorded.reason, "note.signature.wrong");
  EXPECT_EQ(recorded.operation, "adopt");
}

TEST_F(TrusteeTest, a_deposit_that_an_adoption_overtakes_is_judged_anew) {
  adopt();
  std::vector<std::string> notes;
  for (int version = 2; version <= 12; ++version) notes.push_back(signed_by(agreement(version), 3));
  std::atomic<bool> adopting = true;
  std::atomic<int> deposited = 0;
  std::jthread adopter([&](const std::stop_token& stop) {
    for (std::string& note : notes) {
      const int before = deposited;
      EXPECT_TRUE(run(trustee_->governance().adopt(kTrustee, std::move(note))));
      // One that is overtaken again and again is refused in the end, and rightly.
      while (deposited == before && !stop.stop_requested()) std::this_thread::yield();
    }
    adopting = false;
  });
  for (int i = 0; adopting; ++i, ++deposited) {
    const auto row =
        run(SingleWrites{trustee_->writes()}.append_row(kApp, "views", "u1", std::to_string(i), R"({"video":"v1"})"));
    ASSERT_TRUE(row) << row.error().text();
    const auto record =
        run(SingleWrites{trustee_->writes()}.put_record(kApp, "profile", "u1", R"({"zip":"94105"})", {}, std::nullopt));
    ASSERT_TRUE(record) << record.error().text();
  }
}

TEST_F(TrusteeTest, root_key_rotation_leaves_everything_readable) {
  adopt();
  deposit("u1");
  EXPECT_EQ(run(trustee_->upkeep().rotate_root_key(kOperator)).error().slug, "caller.trustee");
  const auto before = roots_.ids();
  ASSERT_TRUE(run(trustee_->upkeep().rotate_root_key(kTrustee)));
  EXPECT_NE(roots_.ids(), before);
  EXPECT_TRUE(run(trustee_->reads().disclose(kApp, "account", "u1")));
}

}  // namespace
}  // namespace holdfast::trustee
