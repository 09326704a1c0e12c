// holdfast_ledger works on the store of a stopped server, and prints one line of JSON.
//
//   holdfast_ledger DATA LOG_KEY --people 10000000             appends a consent of each person to the log
//   holdfast_ledger DATA LOG_KEY --people 10000000 --memory    measures the ledger's memory per item; writes nothing
#include "ledger/ledger.h"

#include <malloc.h>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <ctime>
#include <future>
#include <iostream>
#include <stdexcept>

#include "base/hash.h"
#include "evidence/log.h"
#include "storage/rocksdb/store.h"

namespace holdfast::bench {
namespace {

using namespace evidence;

struct Options {
  std::string data, log_key;
  std::uint64_t people = 1'000'000;
  bool memory = false;
};

template <class T>
T value_of(Result<T> result) {
  if (!result) throw std::runtime_error(result.error().text());
  return std::move(*result);
}

Pseudonym person(std::uint64_t number) {
  return Pseudonym::from(sha256(std::to_string(number)).view().substr(0, Pseudonym::kSize)).value_or(Pseudonym{});
}

double thread_cpu_ms() {
  timespec now{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return (static_cast<double>(now.tv_sec) * 1e3) + (static_cast<double>(now.tv_nsec) / 1e6);
}

/// The server's ledger without the server.
struct LedgerFollower final : Follower {
  explicit LedgerFollower(const storage::Store& store)
      : documents([&store](ledger::DocumentKind kind, const Hash& hash) -> Result<std::string> {
          return value_of(store.get_blob(ledger::document_path(kind, hash))).value_or("");
        }) {}
  Result<void> admit(const Entry& entry) const override { return ledger.admit(entry); }
  Result<void> follow(std::uint64_t index, const Entry& entry) override {
    ledger.apply(index, entry);
    return {};
  }
  FrozenState snapshot() const override {
    const double before = thread_cpu_ms();
    FrozenState out = ledger.freeze();
    freeze_ms_max = std::max(freeze_ms_max, thread_cpu_ms() - before);
    ++snapshots;
    return out;
  }
  Result<void> restore(const PieceSource& pieces) override {
    HF_TRY(ledger, ledger::Ledger::restore(pieces, documents));
    return {};
  }

  ledger::DocumentReader documents;
  ledger::Ledger ledger{documents};
  mutable double freeze_ms_max = 0;
  mutable std::uint64_t snapshots = 0;
};

boost::json::object append_consents(const Options& options) {
  constexpr std::uint64_t kAtOnce = 16'384;
  const SystemClock clock;
  const auto store = value_of(storage::open_rocksdb(options.data));
  LedgerFollower follower(*store);
  auto log = value_of(Log::open(*store, value_of(SigningKey::load(options.log_key)), clock, follower));
  const std::uint32_t version = follower.ledger.adoptions().at(0).version;
  for (std::uint64_t first = 0; first < options.people; first += kAtOnce) {
    std::vector<Entry> entries;
    for (std::uint64_t i = first; i < std::min(first + kAtOnce, options.people); ++i) {
      entries.push_back({0, version, "app-us", SubjectConsented{person(i), "marketing"}});
    }
    const auto done = std::make_shared<std::promise<std::vector<Result<Appended>>>>();
    log->append_many(std::move(entries), [done](auto results) { done->set_value(std::move(results)); });
    for (auto& result : done->get_future().get()) value_of(std::move(result));
  }
  const std::uint64_t entries = log->size();
  log.reset();
  return {{"entries", entries}, {"snapshots", follower.snapshots}, {"freeze_ms_max", follower.freeze_ms_max}};
}

double allocated_bytes() {
  const auto now = mallinfo2();
  return static_cast<double>(now.uordblks + now.hblkhd);
}

/// The flow "account" must have `erase-within`, and "support" a limit on subjects.
boost::json::object measure_memory(const Options& options) {
  const auto store = value_of(storage::open_rocksdb(options.data, {.read_only = true}));
  LedgerFollower follower(*store);
  std::uint64_t index = value_of(Log::read_prefix(*store, follower));
  const UnixMillis now = follower.ledger.time(0);
  const auto per_person = [&](const std::function<Event(const Pseudonym&)>& event) {
    const double before = allocated_bytes();
    for (std::uint64_t i = 0; i < options.people; ++i) {
      follower.ledger.apply(index++, {now, 1, "app-us", event(person(i))});
    }
    return (allocated_bytes() - before) / static_cast<double>(options.people);
  };
  boost::json::object out;
  out["consent"] = per_person([](const auto& who) { return SubjectConsented{who, "marketing"}; });
  out["further_use"] = per_person([](const auto& who) { return SubjectConsented{who, "analytics"}; });
  out["restriction"] = per_person([](const auto& who) { return SubjectRestricted{who}; });
  out["counted"] = per_person([](const auto& who) { return Released{"support", "bytedance", who, "{}", 1, {}, 1}; });
  out["recipient"] = per_person([](const auto& who) { return Released{"account", "app-us", who, "{}", 1, {}, 1}; });
  const double with_notice = per_person([](const auto& who) { return ErasureDone{who}; });
  const double before = allocated_bytes();
  follower.ledger.apply(index, {now, 1, "app-us", NoticesAcknowledged{index - 1, options.people}});
  const double notice = (before - allocated_bytes()) / static_cast<double>(options.people);
  out["erasure"] = with_notice - notice;
  out["notice"] = notice;
  return out;
}

int main_of(int argc, char** argv) {
  Options options;
  CLI::App program("Fills the log of a stopped server with consents, or measures the ledger's memory");
  program.add_option("DATA", options.data, "The server's data folder")->required();
  program.add_option("LOG_KEY", options.log_key, "The log's key, without a passphrase")->required();
  program.add_option("--people", options.people)->check(CLI::PositiveNumber)->capture_default_str();
  program.add_flag("--memory", options.memory, "Measure bytes per item instead");
  CLI11_PARSE(program, argc, argv);
  std::cout << boost::json::serialize(options.memory ? measure_memory(options) : append_consents(options)) << '\n';
  return 0;
}

}  // namespace
}  // namespace holdfast::bench

int main(int argc, char** argv) {
  try {
    return holdfast::bench::main_of(argc, argv);
  } catch (const std::exception& thrown) {
    std::cerr << "holdfast_ledger: " << thrown.what() << '\n';
    return 1;
  }
}
