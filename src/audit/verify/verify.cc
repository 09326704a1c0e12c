#include "audit/verify/verify.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>

#include "agreement/errors.h"
#include "base/file.h"
#include "audit/verify/auditor.h"
#include "audit/verify/lineage.h"
#include "audit/verify/pipeline.h"
#include "audit/verify/run.h"

namespace holdfast::verify {

using evidence::Checkpoint;
using evidence::kTileWidth;

namespace {

Result<std::string> read_checkpoint(Source& source) {
  auto fetched = source.get("checkpoint", kCheckpointBytesMax);
  if (fetched || fetched.error().code != Code::not_found) return fetched;
  return fail(Code::unavailable, "verify.checkpoint.missing", fetched.error().where,
              "there is no checkpoint, so this is not a log; check that the URL or directory is the log's prefix");
}

/// A checkpoint file, or the checkpoint of a log elsewhere.
Result<std::string> read_other_checkpoint(const std::string& place, const fetch::HttpOptions& http) {
  std::error_code ignored;
  if (std::filesystem::is_regular_file(place, ignored)) return read_file(place, kCheckpointBytesMax);
  HF_TRY(const auto source, Source::open(place, http));
  return read_checkpoint(*source);
}

/// The log's first entry, nothing when it is nowhere. Where the bundle of this size is missing it is looked for under
/// every other width: the size may be what is not true, and only the key that the entry leads to can tell.
Result<std::optional<evidence::Entry>> first_entry(Source& source, std::uint64_t size) {
  HF_TRY(Bundle bundle, fetch_bundle(source, 0, static_cast<std::uint16_t>(std::min(size, kTileWidth))));
  if (bundle.slots[0].entry) return std::move(bundle.slots[0].entry);
  for (std::uint16_t width = kTileWidth; width > 0; --width) {
    const auto bytes = source.get(evidence::TileId{true, 0, 0, width}.path(), evidence::kBundleBytesMax);
    if (!bytes && bytes.error().code == Code::not_found) continue;
    HF_CHECK(bytes);
    const auto entries = evidence::split_bundle(*bytes, width);
    if (!entries) continue;
    HF_CHECK(ledger::check_revision_known(stated_revision(entries->front())));
    if (auto entry = evidence::Entry::decode(entries->front())) return *std::move(entry);
  }
  return std::nullopt;
}

/// The log's key as the first agreement pins it. Sound before the log is checked, since the parties' signatures stand
/// under the agreement, and wherever a signed agreement came from it says the same.
Result<VerifierKey> pinned_key(Source& source, std::uint64_t size, const Options& options) {
  const auto unknown = [&options](std::string what) {
    return fail(Code::invalid, "verify.log-key.unknown", options.log, what + "; give the log's public key (--log-key)");
  };
  if (size == 0) return unknown("the log is empty, so no agreement names its key");
  HF_TRY(const auto first, first_entry(source, size));
  if (!first) return unknown("the log's first entry, which should name its key, is missing");
  ledger::Ledger ledger(documents_of(source), options.parties);
  HF_CHECK(ledger.admit(*first));
  ledger.apply(0, *first);
  if (!ledger.plan()->log) return unknown("the agreement does not name the log's key");
  return *ledger.plan()->log;
}

unsigned threads_for(const Options& options, const Source& source) {
  if (options.threads > 0) return std::min(options.threads, 64u);
  const unsigned cores = std::max(1u, std::thread::hardware_concurrency());
  return source.is_remote() ? std::max(4u, 2 * cores) : cores;  // remote: some of them wait for answers
}

constexpr std::size_t kPlacesMax = 16;

/// As the state file names it.
std::string place_of(std::string log) {
  if (log.starts_with("http://") || log.starts_with("https://")) {
    while (log.ends_with('/')) log.pop_back();
    return log;
  }
  std::error_code unknown;
  return std::filesystem::weakly_canonical(std::filesystem::absolute(log, unknown), unknown).string();
}

/// A log may sign any size, and would be asked for ever for what it does not serve.
constexpr std::size_t kUnservedMax = 1000;

Result<void> audit_entries(const Options& options, Source& source, Auditor& auditor, const Report& report) {
  const std::uint64_t size = report.checkpoint.size;
  const std::uint64_t first = report.from / kTileWidth, end = size / kTileWidth + (size % kTileWidth != 0 ? 1 : 0);
  if (size <= report.from) return {};
  Pipeline pipeline(threads_for(options, source), first, end, [&source, size](std::uint64_t number) {
    const auto width = static_cast<std::uint16_t>(std::min(size - number * kTileWidth, kTileWidth));
    return fetch_bundle(source, number, width);
  });
  std::size_t unserved = 0;  // in a row
  for (std::uint64_t number = first; number < end; ++number) {
    HF_TRY(const Bundle bundle, pipeline.next());
    HF_CHECK(auditor.take(bundle));
    unserved = bundle.served ? 0 : unserved + 1;
    if (unserved == kUnservedMax) {
      auditor.give_up((number + 1) * kTileWidth);
      return {};
    }
    if (options.progress) {
      options.progress(
          {std::min(size, (number + 1) * kTileWidth) - report.from, size - report.from, report.findings_total});
    }
  }
  return {};
}

}  // namespace

Result<bool> Run::open() {
  if (!options.state_file.empty()) {
    HF_TRY(memory, Memory::load(options.state_file));
    if (memory) remembered.emplace_back(memory->place, memory->checkpoint);
    if (!options.forget.empty()) HF_CHECK(forget(place_of(options.forget)));
  }
  // The others' first: what they have seen, this log must show by now.
  for (const std::string& place : options.also) {
    HF_TRY(std::string other, read_other_checkpoint(place, options.http));
    others.emplace_back(place, std::move(other));
  }
  const std::string place = (std::filesystem::path(options.log) / "checkpoint").string();
  HF_TRY(note, read_checkpoint(source));
  if (options.log_key) {
    key = *options.log_key;
  } else if (memory) {
    key = memory->log_key;
  } else {
    const auto parsed = Note::parse(note);
    auto unproven = parsed ? Checkpoint::parse(parsed->text) : std::unexpected<Error>(parsed.error());
    if (!unproven) {
      unproven.error().where = place;
      if (unproven.error().code == Code::corrupt) return give_up(unproven.error(), Verdict::violations);
      return std::unexpected<Error>(std::move(unproven).error());
    }
    auto pinned = pinned_key(source, unproven->size, options);
    if (!pinned) {
      const Error& error = pinned.error();
      if (error.code == Code::refused || error.code == Code::corrupt || agreement::is_of_agreement(error)) {
        return give_up(error, Verdict::violations, 0);
      }
      return std::unexpected(std::move(pinned).error());
    }
    key = *std::move(pinned);
  }
  follow_lineage();
  if (memory && std::ranges::count(keys, memory->log_key) == 0) {
    return fail(Code::invalid, "verify.state.other", options.state_file,
                "this state file belongs to a log with a different key; use a separate state file for this log");
  }
  auto checkpoint = evidence::open_checkpoint(note, key);
  if (!checkpoint) {
    return give_up({Code::corrupt, "evidence.checkpoint.signature", place,
                    "the checkpoint does not carry the log's signature: " + checkpoint.error().what, 0},
                   Verdict::inconsistent);
  }
  report.checkpoint = *std::move(checkpoint);
  report.log_key = key.text();
  return true;
}

/// The audit checks afterwards that the entries have these changes of the key, and these gaps.
void Run::follow_lineage() {
  const ledger::Lineage lineage = read_lineage(source);
  keys = std::ranges::count(lineage.log_keys(), key) > 0 ? lineage.log_keys() : std::vector{key};
  key = keys.back();
  gaps = lineage.gaps();
  std::erase_if(gaps, [&](const agreement::Gap& gap) { return !memory || std::ranges::count(memory->gaps, gap) > 0; });
}

/// Nothing else that the state file knows stops to count.
Result<void> Run::forget(const std::string& place) {
  const auto refused = [&](std::string what) {
    return fail(Code::invalid, "verify.state.forget", options.state_file, std::move(what));
  };
  if (!memory) return refused("there is no such state file, so there is nothing to forget");
  std::string places = memory->place;
  for (const auto& seen : memory->elsewhere) places += ", " + seen.first;
  const bool is_last = memory->place == place;
  if (std::erase_if(memory->elsewhere, [&](const auto& seen) { return seen.first == place; }) == 0 && !is_last) {
    return refused("the state file has no record of the log at " + place + "; it has records for " + places);
  }
  if (!is_last) return {};
  if (memory->elsewhere.empty()) {
    return refused(
        "the state file has no record of the log at any other location, so it would be left empty; use an earlier copy "
        "of the state file");
  }
  remembered = memory->elsewhere;
  forgotten = true;
  return {};
}

/// A copy of the store that is restored to rehearse, and served, signs a history of its own from then on, with the same
/// key. Only people can tell it from a log with two faces, so they are told both.
Result<void> Run::hold_to_state(Auditor& auditor) {
  const std::string here = place_of(options.log);
  for (const auto& [place, seen] : remembered) {
    HF_TRY(const Checkpoint old, open_with_any(seen, keys));
    if (std::ranges::any_of(gaps, [&](const auto& gap) { return gap.from < old.size && gap.covers(old.size); })) {
      crosses_gap = true;
      continue;
    }
    const std::size_t before = report.findings.size();
    HF_CHECK(auditor.extends(old, "the state file"));
    if (report.findings.size() == before || place.empty() || place == here) continue;
    const std::size_t told = before;
    const auto own = std::ranges::find(memory->elsewhere, here, &std::pair<std::string, std::string>::first);
    bool is_steady = own != memory->elsewhere.end();
    if (is_steady) {
      HF_TRY(const Checkpoint shown, open_with_any(own->second, keys));
      HF_CHECK(auditor.extends(shown, "the state file, for this same location,"));
      is_steady = report.findings.size() == told + 1;
    }
    report.findings[told].text = "the state file last saw this log at " + place + ", with " + std::to_string(old.size) +
                                 " entries, and the log here does not extend them" +
                                 (is_steady ? ", although it extends everything that was seen here before" : "") +
                                 ". A copy that was restored for a rehearsal diverges once it is served: " +
                                 (is_steady ? "if that was such a copy, run this again with --forget " + place
                                            : "if the log here is such a copy, check it with a separate state file") +
                                 ". If no copy was restored, the log's key has signed two histories: keep the state "
                                 "file and a copy of each as proof";
    return {};
  }
  return {};
}

Memory Run::next_memory(const Auditor& auditor) const {
  Memory out = auditor.memory(note);
  if (options.resumes) {
    out.ledger = auditor.state().snapshot();
  } else {
    out.parties = {};  // No later run takes it for a state to resume from.
  }
  out.place = place_of(options.log);
  if (!memory || crosses_gap) return out;
  out.elsewhere = memory->elsewhere;
  if (!memory->place.empty() && !forgotten) out.elsewhere.emplace_back(memory->place, memory->checkpoint);
  std::erase_if(out.elsewhere, [&](const auto& seen) { return seen.first == out.place; });
  if (out.elsewhere.size() > kPlacesMax) out.elsewhere.erase(out.elsewhere.begin());
  return out;
}

Result<void> Run::check_history(Auditor& auditor) {
  HF_CHECK(hold_to_state(auditor));
  for (const auto& [holder, other_note] : others) {
    auto other = open_with_any(other_note, keys);
    if (!other) {
      return fail(Code::invalid, "verify.also.unsigned", holder,
                  "this checkpoint is not signed by the log's key, so it proves nothing about this log; give another "
                  "holder's checkpoint or copy of the same log");
    }
    HF_CHECK(auditor.extends(*other, "'" + holder + "'"));
  }
  return {};
}

Result<void> Run::check_entries(Auditor& auditor) {
  HF_CHECK(audit_entries(options, source, auditor, report));
  HF_CHECK(auditor.finish());
  if (!auditor.known_rules()) return {};
  auditor.check_lineage(gaps);
  HF_TRY(const Note signed_by, Note::parse(note));
  auditor.hold_to_witnesses(signed_by);
  return {};
}

Result<void> Run::audit() {
  Auditor auditor(options, source, keys, report);
  HF_CHECK(check_history(auditor));
  if (report.verdict == Verdict::inconsistent) return {};
  if (options.resumes && memory && !forgotten && !crosses_gap && memory->parties == parties_digest(options.parties)) {
    if (auto resumed = auditor.resume(*memory); !resumed) {
      if (resumed.error().code == Code::unavailable) return resumed;
      auditor.find(resumed.error().slug, {}, resumed.error().what);
      return {};
    }
  }
  HF_CHECK(check_entries(auditor));
  // A claim of newer rules must not hide the violations before it.
  if (report.findings_total == 0) HF_CHECK(auditor.known_rules());
  // A history with a violation must not vanish either.
  const bool is_worth_keeping = options.resumes ? report.findings_total == 0 : report.verdict != Verdict::inconsistent;
  if (!is_worth_keeping || options.state_file.empty() || options.keep_state) return {};
  // The former state is the only proof of what the lost history was.
  if (crosses_gap) HF_CHECK(memory->save(options.state_file + ".before-gap-" + std::to_string(gaps.back().from)));
  return next_memory(auditor).save(options.state_file);
}

Result<Report> verify(const Options& options) {
  if (options.parties.empty()) {
    return fail(Code::invalid, "verify.parties.none", "",
                "no party's public key was given; without the keys, the agreement's signers cannot be identified");
  }
  const auto start = std::chrono::steady_clock::now();
  HF_TRY(const auto source, Source::open(options.log, options.http, options.auditor));
  Run run{options, *source, {}, {}, {}, {}, {}, {}};
  HF_TRY(const bool opened, run.open());
  if (opened) HF_CHECK(run.audit());
  run.report.seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
  return std::move(run.report);
}

}  // namespace holdfast::verify
