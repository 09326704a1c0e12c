#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/chain.h"
#include "base/clock.h"
#include "base/cosignature.h"
#include "base/result.h"

namespace holdfast::evidence {

/// An entry that waits until strangers have seen it, and then what became of that. Whoever sends it keeps it where it
/// is, and leaves it alone, until it comes back.
struct Sight {
  std::uint64_t index = 0;
  /// Whose cosignatures a checkpoint over the entry needs; null: those of all whom the server has an address of, but of
  /// who is away.
  const WitnessPolicy* policy = nullptr;
  Result<void> result;
  Sight* next = nullptr;                ///< the next in a chain, there and back
  ChainReturns<Sight>* back = nullptr;  ///< the witnesses' own note of where it goes back to
};

inline bool lacks_witnesses(const Error& error) { return error.slug == "witness.away"; }

/// How a witness is getting on.
struct WitnessStanding {
  std::string name, url;
  std::uint64_t size = 0;              ///< of the newest checkpoint that it cosigned
  std::optional<UnixMillis> behind{};  ///< since when there has been a newer one
  std::string problem{};               ///< why, when it is away; and what to do
  std::optional<std::uint64_t> other_size{};  ///< set if the log does not extend the entries that it has seen
  WitnessKey key{};
};

/// What a log tells the witnesses that follow its agreement (formats/add_lineage.h). Both may be empty.
struct LineageSource {
  std::function<std::size_t()> length;
  /// The signed request for a witness that is at this version.
  std::function<Result<std::string>(std::uint32_t version)> request;
};

/// Those who cosign a log's checkpoints, as a server sees them. Thread-safe.
class Witnesses {
 public:
  virtual ~Witnesses() = default;
  /// Gives each back once the quorum of its policy has cosigned one checkpoint over it: all that wait share a round of
  /// cosignatures. unavailable "witness.away" as soon as too many are away, and names them.
  virtual void append(Sight* chain, ChainReturns<Sight>& back) = 0;
  /// Is the quorum there, as far as is known? Errors: as append.
  virtual Result<void> ready(const WitnessPolicy& policy) const = 0;
  /// The newest checkpoint that they are shown, with the cosignatures that it has so far, if it is over `size` entries.
  virtual std::optional<std::string> checkpoint(std::uint64_t size) const = 0;
  virtual std::vector<WitnessStanding> standing() const = 0;
};

}  // namespace holdfast::evidence
