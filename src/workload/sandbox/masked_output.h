// Turns what a container prints into lines without secrets.
#pragma once

#include "base/stream.h"
#include "workload/sandbox/substitution.h"

namespace holdfast::workload {

using LineSink = std::function<void(std::string_view)>;

/// Handles one stream. runc copies standard output and standard error separately, so in a shared stream one of them
/// could interrupt a secret of the other.
class MaskedLines {
 public:
  MaskedLines(const SecretMask& mask, LineSink take) : mask_(mask), take_(std::move(take)) {}

  /// A line of over 16 KiB is passed on in parts.
  void append(ByteView bytes);
  /// Passes on a last line that has no line break.
  void finish();

 private:
  const SecretMask& mask_;
  LineSink take_;
  std::string pending_;
};

/// Reads both pipes to their ends.
void relay_masked(int output, int errors, const SecretMask& mask, const LineSink& take);

/// As stream_command, but the messages are masked before their beginning is dropped. `on_message` is not called.
Result<CommandEnd> stream_masked(const Command& command, Streams streams, const SecretMask& mask,
                                 const std::function<void()>& abort = {});

}  // namespace holdfast::workload
