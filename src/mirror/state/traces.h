// What the mirror must still know of a person after the app has deleted their rows: where their files were, and their
// distinctive values and names. The state keeps these encrypted, until the erasure ends.
#pragma once

#include <set>

#include "agreement/plan.h"
#include "mirror/residue/residue_matcher.h"
#include "mirror/source/mapping.h"
#include "mirror/state/state.h"

namespace holdfast::mirror {

struct KnownFile {
  /// If several locations cover one file, the last of these applies.
  enum class Rule : std::uint8_t {
    outdated,  ///< an earlier mapping named it, perhaps wrongly, so it is only reported
    remove,
    report,
    keep,  ///< for a legal hold
  };
  std::string store;
  FileLocation location;
  Rule rule = Rule::remove;
  const FileMapping* mapped = nullptr;  ///< null if it is outdated
};

/// The locations that must stay although no row may name them: those under a legal hold, and those of people or rows
/// whose deletion waits for confirmation.
struct ProtectedFiles {
  Key256 key;
  std::set<std::int64_t> hashes;

  bool contains(const std::string& store, const FileLocation& location) const;
};

/// Without an agreement, nothing is under a legal hold.
bool is_under_hold(const agreement::Plan* plan, const CollectionMapping& mapped);
KnownFile known_file(const agreement::Plan* plan, const CollectionMapping& mapped, const FileMapping& file,
                     std::string path);
/// "a/b/c" is in "a" and "a/b".
std::vector<std::string> folders_of(const std::string& path);

struct SampledFile {
  FileLocation location;
  std::int64_t position = 0;
  bool is_leaving = false;  ///< Its person is being erased, so it may have been deleted.
};

class Traces {
 public:
  explicit Traces(State& state) : state_(state) {}

  void add_file(const std::string& subject, const FileMapping& file, std::string_view path);
  /// `value` is that of the mapping's expression, and can be a list. Returns false if that is too long.
  bool add_files(const std::string& subject, const FileMapping& file, std::string_view value);
  void add_value(const std::string& subject, std::string_view value);
  /// An empty name shows that the mirror has looked for one.
  void add_name(const std::string& subject, std::string_view name, bool is_user_name);
  void add_intermediate(const std::string& subject, const std::string& table, const std::string& id);
  std::vector<KnownFile> files_of(const std::string& subject, const Mapping& mapping, const agreement::Plan& plan);
  ProtectedFiles protected_files();
  Identifiers identifiers_of(const std::string& subject);
  /// True if the account may stand for deleted people: it has no distinctive value, has a name such as "Ghost", or has
  /// got an erased person's rows.
  bool is_placeholder(const std::string& subject);
  /// Files under a legal hold keep their keyed hashes, which protect them from other people's erasures.
  void forget(const std::string& subject, const Mapping& mapping, const agreement::Plan& plan);

  /// Grows with each trace.
  std::int64_t position();
  /// Locations that were known at that position, after those at the positions in `wanted` that are still known.
  std::vector<SampledFile> sample(const FileMapping& file, std::int64_t position, std::span<const std::int64_t> wanted);

 private:
  void add(const std::string& subject, std::string_view store, std::int64_t origin, const std::string& text);

  State& state_;
};

}  // namespace holdfast::mirror
