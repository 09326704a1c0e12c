// The subject index's stored formats and blob names, as pure functions. README.md describes the design.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace holdfast::evidence::subjects {

inline constexpr unsigned kLevels = 5;
inline constexpr unsigned kKeyBits = 40;
inline constexpr unsigned kOffsetBits = 20;  ///< enough for the bundles of a run of the top level
inline constexpr std::string_view kStatePrefix = "subject-index/state/";

/// A hash of a pseudonym. Two subjects may share a key, so a reader checks the entries themselves.
using Key = std::uint64_t;
/// States that a key occurs in a bundle. The key is in the upper bits, and the bundle's offset in its run in the lower.
using Posting = std::uint64_t;

constexpr Posting posting_of(Key key, std::uint64_t offset) { return key << kOffsetBits | offset; }
constexpr Key key_in(Posting posting) { return posting >> kOffsetBits; }
constexpr std::uint64_t offset_in(Posting posting) { return posting & ((std::uint64_t{1} << kOffsetBits) - 1); }

Key key_of(const Pseudonym& subject);
/// Appends a posting for the subject that `record` names, in its leaf or its private part. It does not decode the
/// record, so a field that is called "subject" can add a needless posting.
void add_postings(ByteView record, std::uint64_t offset, std::vector<Posting>& out);

/// The postings of an aligned range of bundles. The runs of each level are numbered from the start of the log.
struct Run {
  unsigned level = 0;
  std::uint64_t number = 0;
  auto operator<=>(const Run&) const = default;
};

/// The sizes of runs and parts. The defaults are part of the stored format. Only tests use smaller ones.
struct Shape {
  unsigned base_bits = 8;               ///< a run of level 0 has 256 bundles
  unsigned fan_bits = 3;                ///< 8 runs are merged into one
  std::uint64_t repair_parts = 1024;    ///< rebuilt in one pass over a run's bundles; a power of two
  std::size_t postings_max = 4u << 20;  ///< in one part

  std::uint64_t fan() const { return std::uint64_t{1} << fan_bits; }
  std::uint64_t bundles(unsigned level) const { return std::uint64_t{1} << (base_bits + fan_bits * level); }
  std::uint64_t first_bundle(Run run) const { return run.number * bundles(run.level); }
  std::uint64_t end_bundle(Run run) const { return (run.number + 1) * bundles(run.level); }
  /// A run is split by the leading bits of the key, so that an average part has at most 4,096 postings.
  unsigned part_bits(unsigned level) const { return 4 + fan_bits * level; }
  std::uint64_t parts(unsigned level) const { return std::uint64_t{1} << part_bits(level); }
  std::uint64_t part_of(Key key, unsigned level) const { return key >> (kKeyBits - part_bits(level)); }
};

/// The content of one blob.
struct Part {
  std::vector<Posting> postings;  ///< ascending and distinct
  /// True if there were more than Shape::postings_max. The part then has none, and stands for all bundles of its run.
  bool is_overfull = false;
  bool operator==(const Part&) const = default;
};

/// On Ceph a folder is one object, which never forgets a subfolder. Only the runs of the top level are permanent, so
/// only they get folders of their own.
std::string part_name(Run run, std::uint64_t part);
/// The checksum covers `name` and `binding`, so a part is valid only in its own place and for its own log.
Bytes encode_part(const Part& part, std::string_view name, const Hash& binding);
/// Returns nothing if `stored` is damaged, misplaced or of another log. Takes any bytes.
std::optional<Part> decode_part(ByteView stored, std::string_view name, const Hash& binding);

/// How far the index has been built. The parts of a level are written and deleted in order, so two counters describe
/// it. Both count from the first part of run 0.
struct Progress {
  std::array<std::uint64_t, kLevels> written{}, deleted{};
  Hash binding;  ///< of the bundles that the runs of level 0 have covered

  std::uint64_t complete_runs(const Shape& shape, unsigned level) const { return written[level] / shape.parts(level); }
  /// The runs below this number have been merged into a complete run of the next level.
  std::uint64_t merged_runs(const Shape& shape, unsigned level) const {
    return level + 1 < kLevels ? complete_runs(shape, level + 1) * shape.fan() : 0;
  }
  bool is_live(const Shape& shape, Run run) const {
    return run.number >= merged_runs(shape, run.level) && run.number < complete_runs(shape, run.level);
  }
  /// The live runs in the order of the log. They cover the first `bundles()` bundles without a gap.
  std::vector<Run> live_runs(const Shape& shape) const;
  std::uint64_t bundles(const Shape& shape) const { return complete_runs(shape, 0) * shape.bundles(0); }
  bool operator==(const Progress&) const = default;
};

Bytes encode_progress(const Progress& progress);
/// Returns nothing if `stored` is damaged or its counters contradict each other. Takes any bytes.
std::optional<Progress> decode_progress(ByteView stored, const Shape& shape);

}  // namespace holdfast::evidence::subjects
