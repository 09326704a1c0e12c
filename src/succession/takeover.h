#pragma once

#include <boost/json/fwd.hpp>

#include "succession/successor.h"
#include "workdir/client.h"

namespace holdfast::succession {

struct TakeoverOptions {
  std::string address;  ///< of the successor's server
  std::string copy;     ///< a keyholder's; empty in a planned handover
  std::string log;      ///< another copy with newer entries
  std::vector<std::string> shares;
  std::vector<std::string> admitted;  ///< as in pki::Announcement
  bool is_copy_only = false, skips_witness_check = false, skips_damaged_files = false;
  std::string restores_ahead;  ///< the workload whose volumes go to `write_ahead`
  std::function<Result<void>(ByteView)> write_ahead;
  /// Runs after the first copy, with the size of each workload's newest snapshot. A recovery gives no sizes.
  std::function<void(std::map<std::string, std::uint64_t>)> on_copied;
  std::function<void()> before_stop;
  ClientOptions predecessor;
  Reporter reporter;
};

/// Copies the store and adopts the version. It may be repeated. Returns what `takeover --json` prints.
Result<boost::json::object> take_over(const TakeoverOptions& options, const SuccessorDir& own, const SigningKey& key);
/// Returns once the old server has destroyed its keys. `checkpoint` comes from the successor's running server.
Result<void> confirm_takeover(const TakeoverOptions& options, const std::string& checkpoint);

}  // namespace holdfast::succession
