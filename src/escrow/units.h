#pragma once

#include "escrow/crypto.h"
#include "storage/store.h"

namespace holdfast::escrow {

/// The first byte of a row's name. The rest is a locker's id and an item's key, a blob's name, or a file's id and an
/// offset. A locker's own row has no key, and its value is the version. A file's value is its size and the piece.
enum class Part : std::uint8_t { keys, key_tree, records, blobs, files };
inline Part part_of(ByteView name) { return static_cast<Part>(name.front()); }
storage::Shelf shelf_of(Part part);

struct Unit {
  Digest id;
  Bytes first;  ///< the name of its first row
  std::uint32_t rows = 0;
};
/// Returns the unit's encoded rows. A file is read only if this is called.
using UnitReader = std::function<Result<ByteView>()>;
using UnitVisitor = std::function<Result<void>(const Unit&, const UnitReader&)>;

/// Visits the units of a snapshot in order, and returns the digest of their ids. It leaves out the log, its documents
/// and what the server derives from it.
Result<Hash> scan_units(storage::Store& store, const Key256& transfer_key, const UnitVisitor& visit);

struct Row {
  Bytes name;
  ByteView value;
};
/// At least one row, with ascending, well-formed names. The values point into `encoded`. corrupt "escrow.damaged".
Result<std::vector<Row>> decode_rows(ByteView encoded);

}  // namespace holdfast::escrow
