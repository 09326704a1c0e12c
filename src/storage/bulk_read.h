#pragma once

#include <utility>

namespace holdfast::storage {

/// While one exists, this thread reads much data once. An engine then keeps it out of its cache, where it would add to
/// the server's memory and displace what requests read often.
class BulkRead {
 public:
  BulkRead() : was_active_(std::exchange(is_on_this_thread, true)) {}
  BulkRead(const BulkRead&) = delete;
  BulkRead& operator=(const BulkRead&) = delete;
  ~BulkRead() { is_on_this_thread = was_active_; }

  static bool is_active() { return is_on_this_thread; }

 private:
  static inline thread_local bool is_on_this_thread = false;
  bool was_active_;
};

}  // namespace holdfast::storage
