// Answers the trustee's questions about waiting erasures, which arrive in the server's replies.
#pragma once

#include <future>

#include "mirror/status.h"

namespace holdfast::mirror {

class Inquiries {
 public:
  Inquiries(State& state, const Mapping& mapping) : state_(state), mapping_(mapping) {}
  /// Takes `health.question`, and sets `health.answer` when it has one. It does not wait for a preview.
  void advance(Health& health, const agreement::PlanPtr& plan);

 private:
  State& state_;
  const Mapping& mapping_;
  std::future<protocol::ErasureAnswer> preview_;
};

}  // namespace holdfast::mirror
