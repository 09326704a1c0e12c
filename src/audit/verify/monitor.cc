#include "audit/verify/monitor.h"

#include <algorithm>
#include <array>

#include "audit/verify/run.h"
#include "base/dated_note.h"

namespace holdfast::verify {
namespace {

/// The writing that one entry pays for is constant, however many people the ledger has.
std::uint64_t next_snapshot_size(const Memory& saved) {
  constexpr std::uint64_t kEntriesMin = 16'384, kBytesPerEntry = 256;
  return saved.tree.size() + std::max<std::uint64_t>(kEntriesMin, saved.ledger.size() / kBytesPerEntry);
}

/// True if serving the right files would remove the finding.
bool is_damage(const Finding& finding) {
  const std::string& code = finding.slug;
  constexpr std::array<std::string_view, 7> kCodes{
      "evidence.entry.missing",     "evidence.entry.surplus",   "evidence.tile.missing", "evidence.private.missing",
      "agreement.document.missing", "module.statement.missing", "order.missing"};
  return code.ends_with(".forged") || std::ranges::count(kCodes, code) > 0;
}

void add_finding(Round& round, const Finding& finding, Verdict verdict, std::uint64_t first_unreported) {
  if (verdict == Verdict::inconsistent) {
    if (!round.inconsistency) round.inconsistency = finding;
  } else if (finding.slug == "witness.quorum") {
    round.lacks_cosignatures = true;
  } else if (is_damage(finding) || finding.index.value_or(first_unreported) >= first_unreported) {
    if (!round.damage && is_damage(finding)) round.damage = finding;
    Round::Violations& group = round.violations[finding.slug];
    if (group.count++ == 0) group.first = finding;
    group.last_index = finding.index;
  }
}

/// After a start, the entries between the snapshot and the position are read a second time.
struct NewEntries final : Listener {
  explicit NewEntries(Listener& target) : listener(target) {}
  void on_entry(std::uint64_t index, const evidence::Entry& entry, const ledger::Ledger& before) override {
    if (index >= first) listener.on_entry(index, entry, before);
  }
  void on_end(const ledger::Ledger& ledger) override { listener.on_end(ledger); }

  Listener& listener;
  std::uint64_t first = 0;
};

Result<void> check_date(const std::string& dated, const Run& run, Auditor& auditor, Round& round) {
  const auto stated = evidence::open_checkpoint(dated, run.key);
  // A statement about entries that are not served yet does not make the served ones current.
  if (!stated || stated->size > run.report.checkpoint.size) return {};
  round.dated_at = date_of_checkpoint(dated, run.key);
  return auditor.extends(*stated, "the log's dated statement");
}

/// Two checkpoints of different sizes prove a fork only with the hashes that lead from one size to the other.
std::map<std::string, Bytes> collect_proof(const Run& run, const std::string& dated) {
  std::map<std::string, Bytes> out{{"checkpoint", run.note}};
  if (!dated.empty()) out.emplace(kDatedCheckpointPath, dated);
  if (!run.memory) return out;
  out["verified-checkpoint"] = run.memory->checkpoint;
  const std::uint64_t verified = run.memory->tree.size(), size = run.report.checkpoint.size;
  if (verified == 0 || verified >= size) return out;
  const auto recording = evidence::read_hashes(size, [&](const evidence::TileId& id) -> Result<Bytes> {
    HF_TRY(const std::vector<Hash> hashes, fetch_tile(run.source, id));
    Bytes tile;
    for (const Hash& hash : hashes) tile += hash.view();
    return out[id.path()] = tile;
  });
  // If the log withholds a tile, the others are still kept.
  static_cast<void>(evidence::consistency_proof(verified, size, recording).has_value());
  static_cast<void>(evidence::root_of(size, recording).has_value());
  return out;
}

}  // namespace

Monitor::Monitor(Options options, std::string folder) : options_(std::move(options)), folder_(std::move(folder)) {}

std::string Monitor::snapshot_path() const {
  return folder_ + (source_->has_private_parts() ? "/ledger-private" : "/ledger-public");
}

Result<void> Monitor::resume(const Run& run, Auditor& auditor) {
  const auto fits = [&](const Memory& memory) {
    return run.memory && !run.crosses_gap && memory.gaps == run.memory->gaps &&
           memory.tree.size() <= run.memory->tree.size() && memory.parties == parties_digest(options_.parties);
  };
  if (auto live = std::exchange(live_, std::nullopt); live && fits(live->memory)) {
    auditor.resume(live->memory, std::move(live->ledger));
    return {};
  }
  snapshot_due_ = 0;
  const std::optional<Memory> saved = Memory::load(snapshot_path()).value_or(std::nullopt);
  if (!saved || !fits(*saved)) return {};
  auto restored = ledger::Ledger::restore(saved->ledger, documents_of(*source_), options_.parties);
  if (!restored && restored.error().code == Code::unavailable) return std::unexpected(restored.error());
  if (!restored) return {};
  auditor.resume(*saved, *std::move(restored));
  snapshot_due_ = next_snapshot_size(*saved);
  return {};
}

Result<void> Monitor::read_entries(Run& run, Auditor& auditor, Round& round, bool skips_damage) {
  HF_CHECK(resume(run, auditor));
  HF_CHECK(run.check_entries(auditor));
  round.from = run.report.from;
  // A claim of newer rules must not hide the violations before it.
  if (!auditor.known_rules())
    return round.violations.empty() && !round.inconsistency ? auditor.known_rules() : Result<void>();
  if (round.inconsistency || !auditor.has_whole_tree() || (round.damage && !skips_damage)) return {};
  if (round.damage || !run.gaps.empty()) snapshot_due_ = 0;
  Memory memory = auditor.memory(run.note);
  round.reached = Position{memory.encode(), source_->has_private_parts()};
  live_ = Live{std::move(memory), auditor.take_state()};
  return {};
}

Result<Round> Monitor::advance(const Position& position, Listener& listener, bool skips_damage) {
  if (!source_) {
    HF_TRY(source_, Source::open(options_.log, options_.http, options_.auditor));
  }
  NewEntries news(listener);
  Options options = options_;
  options.listener = &news;
  Run run{options, *source_, {}, Memory::decode(position.memory), {}, {}, {}, {}};
  HF_ASSERT(run.memory || position.memory.empty());
  if (run.memory) {
    run.remembered.emplace_back("", run.memory->checkpoint);
    news.first = run.memory->tree.size();
  }
  // The statement is fetched first, so that an honest log's checkpoint extends it.
  const std::string dated = source_->get(kDatedCheckpointPath, kCheckpointBytesMax).value_or("");
  HF_TRY(const bool is_signed, run.open());
  Round round;
  round.checkpoint = run.report.checkpoint;
  if (is_signed) {
    // With the private parts or with other keys, entries that passed before can turn out to be violations.
    const bool checks_more = (source_->has_private_parts() && !position.had_private_parts) ||
                             (run.memory && run.memory->parties != parties_digest(options.parties));
    Auditor auditor(options, *source_, run.keys, run.report);
    auditor.on_finding = [&](const Finding& finding, Verdict verdict) {
      add_finding(round, finding, verdict, checks_more ? 0 : news.first);
    };
    HF_CHECK(run.check_history(auditor));
    if (run.crosses_gap) round.gap_from = news.first = std::ranges::min(run.gaps, {}, &agreement::Gap::from).from;
    if (!round.inconsistency) HF_CHECK(check_date(dated, run, auditor, round));
    if (!round.inconsistency) HF_CHECK(read_entries(run, auditor, round, skips_damage));
  } else {
    round.inconsistency = run.report.findings.front();
  }
  if (round.inconsistency || round.gap_from) round.proof = collect_proof(run, dated);
  return round;
}

Result<void> Monitor::save_if_due() {
  if (!live_ || live_->memory.tree.size() < snapshot_due_) return {};
  Memory whole = live_->memory;
  whole.ledger = live_->ledger.snapshot();
  snapshot_due_ = next_snapshot_size(whole);
  return whole.save(snapshot_path());
}

}  // namespace holdfast::verify
