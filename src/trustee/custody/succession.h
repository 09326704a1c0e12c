#pragma once

#include <boost/asio/thread_pool.hpp>

#include "evidence/formats/tile.h"
#include "trustee/custody/transfer_stream.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

class Snapshots;

/// Backups for keyholders, and the handover to a successor (docs/operate/succession.md).
class Succession {
 public:
  enum class Recipient : std::uint8_t { keyholder, successor };
  /// Dropping it ends the transfer.
  using Stream = std::shared_ptr<TransferStream>;

  Succession(Trustee::Impl& impl, Snapshots& snapshots) : impl_(&impl), snapshots_(snapshots) {}
  /// Waits for the transfer in progress, whose Stream must have been dropped.
  void join() { thread_.join(); }

  /// Errors, which are logged: refused "caller.keyholder", "handover.successor".
  Result<void> authorise(const Caller& caller, Recipient recipient);
  /// `known_ids` are those of the units that the caller has. Errors: those of authorise; unavailable "escrow.busy".
  Task<Stream> send_store(Caller caller, Recipient recipient, Bytes known_ids);
  /// A private bundle of the log, encrypted. For keyholders and the successor.
  Task<Bytes> sealed_private_bundle(Caller caller, evidence::TileId bundle);
  Task<void> note_stored(Caller caller, std::uint64_t backup);
  /// Only the party that the order names can report its rehearsal.
  Task<void> note_rehearsed(Caller caller, Hash order, std::uint64_t backup, std::string result);

  /// Returns the transfer key, encrypted to the trustee of the signed version. It may be repeated.
  Task<Bytes> start_handover(Caller caller, std::string version, std::string address);
  struct StopState {
    bool is_frozen = false;
    std::vector<std::string> saving{};  ///< the workloads whose final snapshots are not complete
  };
  /// Saves the workloads, closes the log, and has the server open the store again without any writer. The caller
  /// repeats it until that has happened.
  Task<StopState> stop_for_handover(Caller caller);
  /// `checkpoint` must be signed with the successor's log key. Errors: conflict "handover.unconfirmed".
  Task<void> confirm_handover(Caller caller, std::string checkpoint);
  /// unavailable "handover.moved" after the stop. `is_for_handover`: only after the confirmation.
  Result<void> may_serve(bool is_for_handover = false) const;

  /// Returns the party's signing key, if the agreement names one. Errors: refused "handover.stranger" unless it is a
  /// party, and the log shows its use of this certificate.
  Result<std::optional<VerifierKey>> key_of_logged_caller(const std::string& party, const Hash& certificate) const;

  /// The file `lineage`. not_found "evidence.lineage.none" before the first agreement.
  Result<std::string> lineage() const;

 private:
  /// Claims the one stream. The successor displaces a keyholder.
  Result<Stream> claim_stream(const std::shared_ptr<TransferStream>& stream, Recipient recipient);

  Trustee::Impl* impl_;
  Snapshots& snapshots_;
  std::mutex mutex_;  ///< guards `current_`, and is held while the stop is logged
  std::weak_ptr<TransferStream> current_;
  boost::asio::thread_pool thread_{1};
};

/// The successor's address and name on a line each, once it has confirmed the handover of this store.
Result<std::optional<std::string>> confirmed_successor(const storage::Store& store);

}  // namespace holdfast::trustee
