#pragma once

#include <string>

#include "base/descriptor.h"
#include "base/result.h"

namespace holdfast::succession {

/// A private folder that a child process deletes when this process ends, even by SIGKILL.
class ScratchFolder {
 public:
  ScratchFolder() = default;
  ScratchFolder(const ScratchFolder&) = delete;
  ScratchFolder& operator=(const ScratchFolder&) = delete;
  ~ScratchFolder() { static_cast<void>(remove().has_value()); }

  /// The name is `prefix` and six random characters. It forks, so no other thread may run.
  Result<void> create(const std::string& prefix);
  const std::string& path() const { return path_; }
  Result<void> remove();

 private:
  std::string path_;
  Descriptor lifeline_;  ///< The child waits until this pipe closes.
  pid_t child_ = -1;
};

}  // namespace holdfast::succession
