#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/cosignature.h"
#include "base/note.h"
#include "base/result.h"
#include "audit/witness/followed.h"
#include "base/service_status.h"

namespace holdfast::witness {

/// What goes back over HTTP.
struct Answer {
  unsigned status = 200;
  std::string body;
  std::string_view type = "text/plain; charset=utf-8";
};

/// A key that a witness trusts for the log with this origin.
struct LogKey {
  VerifierKey key;
  std::string origin = key.name();
};

/// A witness of other people's logs: C2SP tlog-witness. It signs that a checkpoint goes on from the one that it signed
/// last, and remembers in a folder which that is: on disk before anybody sees a signature. Not for two threads at once.
class Witness {
 public:
  using Notice = std::function<void(const std::string&)>;

  /// `logs`: the keys of those that it knows; several of one origin are of one log. `notice` hears what its operator
  /// should know. Errors: conflict "witness.running" when another one has the folder; corrupt "witness.state" when a
  /// file there is no checkpoint; those of files.
  static Result<std::unique_ptr<Witness>> open(const std::string& folder, SigningKey key,
                                               const std::vector<LogKey>& logs, const Clock& clock, Notice notice);
  ~Witness();
  Witness(const Witness&) = delete;

  WitnessKey key() const { return WitnessKey::of(key_.verifier()); }
  /// "add-checkpoint". The checks are the specification's, in its order.
  Answer add_checkpoint(std::string_view body);
  /// The last checkpoint that it signed of a log. By the SHA-256 of the origin in lower-case hex, it has the
  /// cosignature too, as the specification's monitors expect. By the origin itself, it has the log's signatures alone.
  Answer checkpoint(std::string_view origin_or_hash) const;

  /// Follows a signed agreement from this version on, for the log whose key it names. Giving the same version again
  /// changes nothing. Errors: invalid "witness.agreement"; those of the document.
  Result<void> trust_agreement(std::string_view document);
  /// Follows later versions and gap orders (evidence/formats/add_lineage.h).
  Answer add_lineage(std::string_view body);
  /// The number of the version that it follows.
  Answer lineage_version(std::string_view origin_hash) const;

 private:
  struct Seen {
    std::uint64_t size = 0;
    Hash root;
    std::string note;         ///< with the log's signatures
    std::string cosignature;  ///< our signature line for it
  };
  struct Log {
    std::vector<VerifierKey> keys;
    std::string file;
    Seen last;  ///< an empty tree's until something was signed
    Followed followed;
  };

  Witness(int lock, SigningKey key, const Clock& clock, Notice notice)
      : lock_(lock), key_(std::move(key)), clock_(clock), notice_(std::move(notice)) {}
  Result<void> load(const std::string& origin, Log& log) const;
  std::string cosignature_line(const std::string& text) const;
  /// Stores `next` after adding the gaps to it, and applies it.
  Result<void> follow(Log& log, Followed next, std::span<const agreement::Gap> gaps) const;
  static void apply_followed(Log& log);
  void keep_proof(const Log& log, const std::string& other) const;

  const int lock_;  ///< the file that keeps a second one out of the folder, while it is open
  const SigningKey key_;
  const Clock& clock_;
  const Notice notice_;
  WaitStatus waiting_;
  std::map<std::string, Log, std::less<>> logs_;            ///< by origin
  std::map<std::string, const Log*, std::less<>> by_hash_;  ///< the same, by the origin's hash
};

}  // namespace holdfast::witness
