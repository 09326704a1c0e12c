#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/result.h"
#include "audit/witness/witness.h"

namespace holdfast::witness {

/// A witness over HTTP/1.1, in the clear: all that passes is signed and public. One thread, so that looking at the last
/// checkpoint and replacing it are one step.
///   POST /add-checkpoint         C2SP tlog-witness
///   GET  /witness.vkey           its verifier key
///   GET  /ORIGIN-HASH/checkpoint the last that it signed of that log, with its cosignature
///   GET  /ORIGIN/checkpoint      the same, as the log signed it
class Service {
 public:
  /// Listens; answers nobody before run. Port 0: any that is free. unavailable "server.listen".
  static Result<std::unique_ptr<Service>> create(Witness& witness, const std::string& host, std::uint16_t port);
  ~Service();

  std::uint16_t port() const;
  /// Until stop.
  void run();
  /// From any thread.
  void stop();

 private:
  struct Impl;
  explicit Service(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace holdfast::witness
