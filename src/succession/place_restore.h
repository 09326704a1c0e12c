// Turns the backup at a place into a store.
#pragma once

#include <boost/json/fwd.hpp>

#include "succession/reporter.h"
#include "trustee/place/reader.h"
#include "workdir/config/config.h"

namespace holdfast::succession {

enum class StoreState : std::uint8_t {
  absent,     ///< or an interrupted restore has left it
  unstarted,  ///< It is restored, and no server has run on it.
  in_use,
};
Result<StoreState> examine_store_for_restore(const server::Config& config);

/// Fills an absent store from the reader's downloads, and marks it as restored. No server opens it before it is whole.
/// Returns `entries`, `log_until`, `missing_writes` and `snapshots`.
Result<boost::json::object> restore_store(const place::Reader& reader, const server::Config& config,
                                          const Reporter& reporter);

}  // namespace holdfast::succession
