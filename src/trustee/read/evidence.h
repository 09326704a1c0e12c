#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "trustee/loops/task.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

/// What verifiers and auditors read besides the tiles of Trustee::log(). Only the leader has it.
class Evidence {
 public:
  explicit Evidence(Trustee::Impl& impl) : impl_(&impl) {}

  /// The newest checkpoint, with the cosignatures that the agreement wants, or of whom there is; waits for them a
  /// moment.
  Task<std::string> checkpoint();
  /// A checkpoint with the log's statement of when it was the newest (base/dated_note.h), a few seconds old at most.
  /// The caller checks Trustee::ready() first.
  Task<std::string> dated_checkpoint();
  /// `.tlog-proof` for an entry, against such a checkpoint.
  Task<evidence::TlogProof> proof(std::uint64_t index);
  /// The private part of an entry: for an auditor, the party that made the entry, the recipient of its notice, and
  /// its subject. Errors: refused "caller.auditor"; not_found "evidence.private.none".
  Task<Bytes> private_part(Caller caller, std::uint64_t index);
  /// The private parts of a bundle, for an auditor. Errors: refused "caller.auditor".
  Task<Bytes> private_bundle(Caller caller, evidence::TileId bundle);
  /// The signed note of an agreement that was adopted, by its hash in hex; and the one in force.
  Result<std::string> agreement_note(std::string_view hash_hex) const;
  Result<std::string> agreement_note() const;

 private:
  struct Dated {
    UnixMillis at = 0;
    Result<std::string> note;
  };

  Trustee::Impl* impl_;
  std::shared_ptr<Dated> dated_ = std::make_shared<Dated>();  ///< only the leader's signing thread uses its content
};

}  // namespace holdfast::trustee
