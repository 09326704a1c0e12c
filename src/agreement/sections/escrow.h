#pragma once

#include "agreement/syntax/draft.h"

namespace holdfast::agreement {

/// The parties and the log's key must have been read.
void read_escrow(const Node& node, Draft& draft);
void read_gap(const Node& node, Draft& draft);
/// Reports `term` unless the document names the log's key. Only then can a later version replace that key.
void require_log_key(std::string_view term, Position at, Draft& draft);

}  // namespace holdfast::agreement
