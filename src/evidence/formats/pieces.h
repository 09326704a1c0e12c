// How the state that is derived from the log passes to and from its snapshot: in pieces, so that neither side holds
// all of it twice.
#pragma once

#include <functional>

#include "base/bytes.h"
#include "base/result.h"

namespace holdfast::evidence {

/// Takes the next piece, which is not empty.
using PieceSink = std::function<void(ByteView piece)>;
/// Returns the pieces as the sink received them, and then an empty one. A view is valid until the next call.
using PieceSource = std::function<Result<ByteView>()>;
/// The state of one moment. It can be written on any thread, while the original keeps changing.
using FrozenState = std::function<void(const PieceSink& sink)>;

}  // namespace holdfast::evidence
