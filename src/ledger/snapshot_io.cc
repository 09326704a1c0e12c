#include "ledger/snapshot_io.h"

namespace holdfast::ledger {

void PieceWriter::cut() {
  if (!bytes_.empty()) sink_(bytes_);
  bytes_.clear();
}

// A long list has pieces of its own. While it only grows they stay the same, and need not be stored again.
void PieceWriter::begin_list(std::uint64_t count) {
  constexpr std::uint64_t kLongListItems = 65'536;
  put_varint(bytes_, count);
  is_list_long_ = count >= kLongListItems;
  if (is_list_long_) cut();
}

void PieceWriter::end_list() {
  if (is_list_long_) cut();
}

void SnapshotWriter::add_list(std::size_t count, WriteItems write) {
  add_list([count, write_items = std::move(write)](PieceWriter& out) {
    out.begin_list(count);
    write_items(out);
  });
}

evidence::FrozenState SnapshotWriter::finish() && {
  return [lists = std::move(lists_), rest = std::move(bytes_)](const evidence::PieceSink& sink) {
    PieceWriter out(sink);
    for (const List& list : lists) {
      out.bytes() += list.before;
      list.write(out);
      out.end_list();
    }
    out.bytes() += rest;
    out.cut();
  };
}

void SnapshotReader::next_piece() {
  const auto piece = (*source_)();
  if (!piece) return fail();
  if (piece->empty()) source_ = nullptr;
  static_cast<ByteReader&>(*this) = ByteReader(*piece);
}

Bytes join_pieces(const evidence::FrozenState& state) {
  Bytes out;
  state([&out](ByteView piece) { out += piece; });
  return out;
}

}  // namespace holdfast::ledger
