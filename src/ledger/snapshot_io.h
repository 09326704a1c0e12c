// A snapshot is one sequence of bytes. Its lists of subjects can be gigabytes long, so they are encoded after the
// ledger's lock is released, and the sequence is cut into pieces between their items.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "evidence/formats/pieces.h"

namespace holdfast::ledger {

/// Passes encoded bytes to a sink in pieces of about 1 MiB.
class PieceWriter {
 public:
  explicit PieceWriter(const evidence::PieceSink& sink) : sink_(sink) {}

  Bytes& bytes() { return bytes_; }
  /// Writes the count of a list. Exactly that many items must follow.
  void begin_list(std::uint64_t count);
  void end_list();
  /// Where the next item of a list goes. A piece may end here.
  Bytes& next_item() {
    if (bytes_.size() >= kPieceBytes) cut();
    return bytes_;
  }
  /// Ends the current piece, unless it is empty.
  void cut();

 private:
  static constexpr std::size_t kPieceBytes = 1u << 20;
  const evidence::PieceSink& sink_;
  Bytes bytes_;
  bool is_list_long_ = false;
};

/// Collects a snapshot under the ledger's lock: small parts as bytes, and lists as copies that are encoded later.
class SnapshotWriter {
 public:
  using WriteItems = std::function<void(PieceWriter&)>;

  /// Where small parts go. The reference stays valid.
  Bytes& bytes() { return bytes_; }
  /// Adds a list. `write` runs later and must own what it reads. It starts with PieceWriter::begin_list().
  void add_list(WriteItems write) { lists_.push_back({std::exchange(bytes_, {}), std::move(write)}); }
  /// The same for a list whose count is known now, so that `write` only adds the items.
  void add_list(std::size_t count, WriteItems write);
  evidence::FrozenState finish() &&;

 private:
  struct List {
    Bytes before;  ///< everything since the previous list
    WriteItems write;
  };
  std::vector<List> lists_;
  Bytes bytes_;
};

/// Reads a snapshot from one buffer or from pieces.
class SnapshotReader : public ByteReader {
 public:
  explicit SnapshotReader(ByteView whole) : ByteReader(whole) {}
  explicit SnapshotReader(const evidence::PieceSource& source) : ByteReader({}), source_(&source) { next_item(); }

  /// Reads what SnapshotWriter::add_list() wrote, with one call of `read_item` per item. Stops when the reader fails.
  template <class ReadItem>
  void read_list(ReadItem read_item) {
    std::uint64_t count = varint();
    for (next_item(); count > 0 && ok(); --count) {
      read_item();
      next_item();
    }
  }
  /// True if nothing failed, and no byte or piece is left.
  bool is_finished() {
    next_item();
    return done();
  }

 private:
  void next_item() {
    if (done() && source_ != nullptr) next_piece();
  }
  void next_piece();

  const evidence::PieceSource* source_ = nullptr;
};

/// All pieces in one buffer.
Bytes join_pieces(const evidence::FrozenState& state);

}  // namespace holdfast::ledger
