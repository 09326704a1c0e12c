#pragma once

#include <string>

#include "audit/watch/state.h"

namespace holdfast::watch {

/// In Prometheus's text format, for node_exporter's textfile collector. Each sample has the label `log`.
std::string metrics_text(const State& state, double round_seconds);

}  // namespace holdfast::watch
