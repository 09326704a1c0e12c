#pragma once

#include <cstdint>
#include <memory>

#include "base/clock.h"
#include "base/result.h"
#include "evidence/log.h"
#include "evidence/snapshots.h"
#include "evidence/tail.h"
#include "evidence/tiles.h"
#include "storage/store.h"

namespace holdfast::evidence {

/// The tail as the journal and the sealed tiles hold it. corrupt ("evidence.journal.…") when they do not join.
Result<std::unique_ptr<Tail>> load_tail(const storage::Store& store);
/// The same while another server appends: as far as the journal went when it was read.
Result<std::unique_ptr<Tail>> load_growing_tail(const storage::Store& store);

struct Replayed {
  UnixMillis last_at = 0;  ///< time of the newest entry
  StoredSnapshot snapshot;
};
/// Brings `follower` to the end of the log: `head_start` or the newest good snapshot, then the entries after it.
Result<Replayed> replay(const storage::Store& store, const Tiles& tiles, std::uint64_t size, Follower& follower,
                        std::optional<HeadStart> head_start = {});

}  // namespace holdfast::evidence
