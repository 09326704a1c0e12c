#pragma once

#include <boost/describe/class.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "protocol/review.h"

namespace holdfast::protocol {

struct Canary {
  std::string address, token;
  std::uint16_t port = 0;
};
BOOST_DESCRIBE_STRUCT(Canary, (), (address, token, port))

/// A read of the workload's output, which the server has authorised.
struct OutputRequest {
  std::string id, pod, container;
  std::uint64_t lines = 0;                ///< 0: all
  bool is_previous = false;               ///< of the container's run before its last restart
  std::optional<Canary> canary{};         ///< set: the findings of a check are wanted instead
  std::optional<ReviewRequest> review{};  ///< set: a ReleaseComparison or FileDifferences is wanted instead
};
BOOST_DESCRIBE_STRUCT(OutputRequest, (), (id, pod, container, lines, is_previous, canary, review))

struct OutputDelivery {
  std::string output;  ///< or the error, if it has failed
  bool failed = false;
};
BOOST_DESCRIBE_STRUCT(OutputDelivery, (), (output, failed))

}  // namespace holdfast::protocol
