#include "audit/witness/witness.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "base/file.h"
#include "base/hash.h"
#include "evidence/formats/add_checkpoint.h"
#include "evidence/formats/checkpoint.h"
#include "evidence/formats/tree.h"

namespace holdfast::witness {
namespace {

using evidence::AddCheckpoint;
using evidence::Checkpoint;
using testing::HasSubstr;
using testing::StartsWith;

SigningKey key_of(const std::string& name, char seed) { return SigningKey::from_seed(name, Bytes(32, seed)).value(); }

/// A log with a history of its own choosing.
class FakeLog {
 public:
  explicit FakeLog(std::string what, char seed = 'l') : what_(std::move(what)), key_(key_of("log.example", seed)) {}
  VerifierKey key() const { return key_.verifier(); }
  std::string checkpoint(std::uint64_t size) const {
    Checkpoint tree{"log.example", size, evidence::root_of(size, reader()).value()};
    Note note = Note::create(tree.text()).value();
    note.sign(key_);
    return note.encode();
  }
  std::string request(std::uint64_t old_size, std::uint64_t size) const {
    AddCheckpoint out{old_size, {}, checkpoint(size)};
    if (old_size <= size) out.proof = evidence::consistency_proof(old_size, size, reader()).value();
    return out.encode();
  }

 private:
  /// Entries of the first ten are everybody's, the others this history's.
  evidence::HashReader reader() const {
    return [this](unsigned level, std::uint64_t index) -> Result<Hash> {
      std::vector<Hash> leaves;
      for (std::uint64_t i = index << level; i < (index + 1) << level; ++i) {
        leaves.push_back(evidence::leaf_hash((i < 10 ? "shared " : what_) + std::to_string(i)));
      }
      return evidence::complete_root(leaves);
    };
  }
  std::string what_;
  SigningKey key_;
};

class WitnessTest : public testing::Test {
 protected:
  WitnessTest() {
    std::string path = testing::TempDir() + "holdfast-witness-XXXXXX";
    folder_ = mkdtemp(path.data());
    open({log_.key()});
  }
  ~WitnessTest() override {
    witness_.reset();
    std::filesystem::remove_all(folder_);
  }
  void open(const std::vector<VerifierKey>& logs) {
    witness_.reset();
    std::vector<LogKey> keys;
    for (const VerifierKey& log : logs) keys.push_back({log});
    witness_ = Witness::open(folder_, key_of("witness.example/w1", 'w'), keys, clock_, [this](const std::string& what) {
                 notices_.push_back(what);
               }).value();
  }
  /// Does the answer bear a cosignature over the checkpoint in `request`?
  bool is_signed(const Answer& answer, const std::string& request) {
    if (answer.status != 200) return false;
    const std::string note = AddCheckpoint::parse(request)->checkpoint;
    const WitnessPolicy policy{{{"w", witness_->key()}}, {{"", 1, {0}}}};
    return policy.is_met(policy.cosigners(Note::parse(note + answer.body).value()));
  }

  ManualClock clock_;
  FakeLog log_{"honest "};
  std::string folder_;
  std::vector<std::string> notices_;
  std::unique_ptr<Witness> witness_;
};

TEST_F(WitnessTest, signs_what_goes_on_and_tells_where_it_is) {
  using Sizes = std::pair<std::uint64_t, std::uint64_t>;
  for (const auto& [old_size, size] : {Sizes{0, 3}, {3, 3}, {3, 8}, {8, 300}}) {
    const std::string request = log_.request(old_size, size);
    EXPECT_TRUE(is_signed(witness_->add_checkpoint(request), request)) << size;
  }
  const Answer behind = witness_->add_checkpoint(log_.request(8, 301));
  EXPECT_EQ(behind.status, 409u);
  EXPECT_EQ(behind.body, "300\n");
  EXPECT_EQ(behind.type, "text/x.tlog.size");
  EXPECT_EQ(witness_->add_checkpoint(log_.request(301, 300)).status, 400u);
  EXPECT_EQ(witness_->checkpoint("log.example").body, log_.checkpoint(300));
  EXPECT_EQ(witness_->checkpoint("other.example").status, 404u);
  EXPECT_EQ(notices_.size(), 0u);
}

TEST_F(WitnessTest, remembers_across_starts) {
  const std::string request = log_.request(0, 12);
  const Answer answer = witness_->add_checkpoint(request + "\u2014 stranger AAAAAAA=\n");
  ASSERT_EQ(answer.status, 200u);
  const std::string hash = to_hex(sha256("log.example").view());
  EXPECT_EQ(witness_->checkpoint(hash).body, log_.checkpoint(12) + answer.body);
  clock_.advance(std::chrono::seconds(5));
  open({log_.key()});
  EXPECT_EQ(witness_->checkpoint(hash).body, log_.checkpoint(12) + answer.body);
  EXPECT_EQ(witness_->checkpoint("log.example").body, log_.checkpoint(12));
  EXPECT_EQ(witness_->add_checkpoint(request).body, "12\n");
  EXPECT_EQ(witness_->add_checkpoint(log_.request(12, 13)).status, 200u);
}

TEST_F(WitnessTest, opens_a_file_without_a_cosignature_as_released_versions_wrote_it) {
  const std::string hash = to_hex(sha256("log.example").view()), note = log_.checkpoint(12);
  ASSERT_TRUE(write_file(folder_ + "/" + hash + ".checkpoint", note));
  open({log_.key()});
  const Answer served = witness_->checkpoint(hash);
  ASSERT_THAT(served.body, StartsWith(note));
  EXPECT_TRUE(is_signed({200, served.body.substr(note.size())}, log_.request(0, 12)));
  EXPECT_EQ(witness_->add_checkpoint(log_.request(0, 13)).body, "12\n");
}

TEST_F(WitnessTest, an_empty_tree_has_one_root_and_is_served_to_monitors) {
  const std::string hash = to_hex(sha256("log.example").view());
  Note wrong = Note::create(Checkpoint{"log.example", 0, sha256("not empty")}.text()).value();
  wrong.sign(key_of("log.example", 'l'));
  EXPECT_EQ(witness_->add_checkpoint("old 0\n\n" + wrong.encode()).status, 422u);
  EXPECT_EQ(witness_->checkpoint(hash).status, 404u);
  const Answer answer = witness_->add_checkpoint(log_.request(0, 0));
  open({log_.key()});
  EXPECT_EQ(witness_->checkpoint(hash).body, log_.checkpoint(0) + answer.body);
}

TEST_F(WitnessTest, signs_no_second_history_and_keeps_the_proof) {
  ASSERT_EQ(witness_->add_checkpoint(log_.request(0, 20)).status, 200u);
  const FakeLog other("forged ");
  EXPECT_EQ(witness_->add_checkpoint(other.request(20, 25)).status, 422u);
  const Answer same_size = witness_->add_checkpoint(other.request(20, 20));
  EXPECT_EQ(same_size.status, 422u);
  ASSERT_EQ(notices_.size(), 2u);
  EXPECT_THAT(notices_[1], StartsWith("THIS LOG SHOWS TWO HISTORIES"));
  const std::string proof =
      read_file(folder_ + "/" + to_hex(sha256("log.example").view()) + ".checkpoint.two-histories").value();
  EXPECT_EQ(proof, log_.checkpoint(20) + "\n" + other.checkpoint(20));
  EXPECT_EQ(witness_->add_checkpoint(log_.request(20, 25)).status, 200u);
}

TEST_F(WitnessTest, refuses_strangers_and_what_is_not_whole) {
  const FakeLog stranger("honest ", 's');
  EXPECT_EQ(witness_->add_checkpoint(stranger.request(0, 3)).status, 403u);
  std::string broken = log_.request(0, 3);
  broken[broken.size() - 5] = broken[broken.size() - 5] == 'A' ? 'B' : 'A';  // in the signature
  EXPECT_EQ(witness_->add_checkpoint(broken).status, 403u);
  EXPECT_EQ(
      witness_->add_checkpoint("old 0\n\nelse.example\n0\n" + to_base64(Bytes(32, 'r')) + "\n\n\u2014 x AAAAAAA=\n")
          .status,
      404u);
  for (const std::string body : {"", "old 0\n\n", "old 0\n\nnot a note", "old 0\n\na\nb\nc\n\n\u2014 x AAAAAAA=\n"}) {
    EXPECT_EQ(witness_->add_checkpoint(body).status, 400u) << body;
  }
  std::string with_proof = log_.request(0, 3);
  with_proof.insert(6, to_base64(Bytes(32, 'p')) + "\n");
  EXPECT_EQ(witness_->add_checkpoint(with_proof).status, 422u) << "from nothing there is nothing to prove";
  EXPECT_EQ(witness_->add_checkpoint(log_.request(0, 3)).status, 200u);
}

TEST_F(WitnessTest, takes_a_renewed_key_beside_the_old_one) {
  ASSERT_EQ(witness_->add_checkpoint(log_.request(0, 3)).status, 200u);
  const FakeLog renewed("honest ", 'n');
  open({log_.key(), renewed.key()});
  EXPECT_EQ(witness_->add_checkpoint(renewed.request(3, 5)).status, 200u);
  EXPECT_EQ(witness_->add_checkpoint(log_.request(5, 6)).status, 200u);
}

TEST_F(WitnessTest, signs_nothing_that_it_cannot_write_down) {
  const std::string file = folder_ + "/" + to_hex(sha256("log.example").view()) + ".checkpoint";
  std::filesystem::create_directories(file + "/in the way");
  EXPECT_EQ(witness_->add_checkpoint(log_.request(0, 3)).status, 500u);
  std::filesystem::remove_all(file);
  EXPECT_EQ(witness_->add_checkpoint(log_.request(0, 3)).status, 200u) << "it still knows that it signed nothing";
}

TEST_F(WitnessTest, has_its_folder_to_itself_and_refuses_a_damaged_one) {
  const auto open_second = [&] {
    return Witness::open(folder_, key_of("w", 'x'), {LogKey{log_.key()}}, clock_, [](const std::string&) {});
  };
  EXPECT_EQ(open_second().error().slug, "witness.running");
  ASSERT_EQ(witness_->add_checkpoint(log_.request(0, 3)).status, 200u);
  witness_.reset();
  std::ofstream(folder_ + "/" + to_hex(sha256("log.example").view()) + ".checkpoint") << "nonsense\n";
  EXPECT_EQ(open_second().error().slug, "witness.state");
}

// What Sigsum's own log code made of five leaves, as the witness of FiloSottile/torchwood is tested with: neither tree,
// proofs nor signatures are of our making.
TEST_F(WitnessTest, takes_what_another_implementation_made) {
  const std::string origin = "sigsum.org/v1/tree/4d6d8825a6bb689d459628312889dfbb0bcd41b5211d9e1ce768b0ff0309e562";
  const Bytes key = from_hex("01ffdc2d4d98e4124d3feaf788c0c2f9abfd796083d1f0495437f302ec79cf100f").value();
  open({VerifierKey::parse(origin + "+5202289b+" + to_base64(key)).value()});
  const auto request = [&](const std::string& head, const std::string& tree, const std::string& signature) {
    return head + "\n" + origin + "\n" + tree + "\n\n\u2014 " + origin + " " + signature + "\n";
  };
  const std::string first =
      request("old 0\n", "1\nKgAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=",
              "UgIom7fPZTqpxWWhyjWduBvTvGVqsokMbqTArsQilegKoFBJQjUFAmQ0+YeSPM3wfUQMFSzVnnNuWRTYrajXpNUbIQY=");
  const std::string to_three =
      request("old 1\nKgEAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\nKgIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\n",
              "3\nRcCI1Nk56ZcSmIEfIn0SleqtV7uvrlXNccFx595Iwl0=",
              "UgIom2VbtIcdFbwFAy1n7s6IkAxIY6J/GQOTuZF2ORV39d75cbAj2aQYwyJre36kezNobZs4SUUdrcawfAB8WVrx6go=");
  const std::string to_five = request(
      "old 1\nKgEAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\n+fUDV+k970B4I3uKrqJM4aP1lloPZP8mvr2Z4wRw2LI=\n"
      "KgQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\n",
      "5\nQrtXrQZCCvpIgsSmOsah7HdICzMLLyDfxToMql9WTjY=",
      "UgIomw/EOJmWi0i1FQsOj+etB7F8IccFam/jgd6wzRns4QPVmyEZtdvl1U2KEmLOZ/ASRcWJi0tW90dJWAShei7sDww=");
  EXPECT_TRUE(is_signed(witness_->add_checkpoint(first), first));
  EXPECT_TRUE(is_signed(witness_->add_checkpoint(to_five), to_five));
  EXPECT_EQ(witness_->add_checkpoint(to_three).body, "5\n") << "it was overtaken, and is not signed after that";
}

}  // namespace
}  // namespace holdfast::witness
