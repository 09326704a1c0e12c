#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/result.h"
#include "vault/records/record.h"

namespace holdfast::vault {

/// Rows of one subject and append-only collection are stored some hundred together: one encryption and one item of
/// the store serve them all. A chunk takes no more rows once it has this many bytes.
inline constexpr std::size_t kChunkBytes = 4096;

/// By length, then by bytes: so decimal numbers without leading zeros ascend as numbers do.
bool key_less(ByteView a, ByteView b);

/// What is known of a chunk without decrypting it. Authenticated with the chunk.
struct ChunkHeader {
  std::uint32_t number = 0;  ///< counts up without gaps within subject and collection
  std::uint32_t count = 0;   ///< rows
  UnixMillis first = 0;      ///< when the oldest and the newest row were deposited
  UnixMillis last = 0;
};

/// The plaintext of a chunk, taking rows at its end:
///   sized running maximum, sized smallest key, sized largest key
///   varint count of shapes; each: varint count of fields, their tags (u32)
///   rows, each: sized key, varint milliseconds since `first`, varint shape, its values (sized)
///   gaps between and after rows, each: an empty sized key, varint count of the rows that were removed there
/// Gaps give each row an ordinal that never changes, so a page cursor stays valid when other rows are removed.
/// A shape is the list of tags that rows have in common; rows of one import share one.
class Chunk {
 public:
  Chunk() = default;
  explicit Chunk(std::uint32_t number) { header_.number = number; }
  /// Rows are not looked at here, but by RowReader. Errors: corrupt "vault.chunk.malformed".
  static Result<Chunk> decode(const ChunkHeader& header, ByteView plaintext);
  Bytes encode() const;

  /// `record` is encoded and has passed check_encoded, `deposited` is not before header().last. No row of
  /// the collection has that key and is within its keep.
  void add(ByteView key, UnixMillis deposited, ByteView record);
  /// Adds the rows of a chunk without gaps. False if they are malformed.
  [[nodiscard]] bool extend(const Chunk& later);
  /// An empty chunk with the same number, for rows that `extend` adds later.
  Chunk continuation() const;
  /// An empty chunk that goes on where this one ends.
  Chunk successor() const;
  /// The same without the rows deposited at `cutoff` or before. Errors: as decode.
  Result<Chunk> after(UnixMillis cutoff) const;

  /// The same with row number `row` saying `record`, or gone; others keep their order and times. The largest key stays
  /// what it was. Errors: as decode.
  Result<Chunk> with(std::uint32_t row, std::optional<ByteView> record) const;

  /// The same with `change` saying what becomes of each record. Errors: as decode.
  Result<Chunk> changed(const std::function<ByteView(ByteView record)>& change) const;

  const ChunkHeader& header() const { return header_; }
  std::size_t row_bytes() const { return rows_.size(); }
  bool full() const { return rows_.size() >= kChunkBytes; }
  /// The largest key that the collection ever had, up to this chunk.
  ByteView running_max() const { return running_max_; }
  /// Could one of the rows have a key from `low` to `high`?
  bool covers(ByteView low, ByteView high) const {
    return header_.count > 0 && !key_less(high, min_key_) && !key_less(max_key_, low);
  }

 private:
  friend class RowReader;
  using Shape = std::vector<FieldTag>;
  /// Of each row what `choose(number, deposited, record)` answers: a record, or nothing.
  template <class Choose>
  Result<Chunk> rewritten(const Choose& choose) const;
  void begin_row(ByteView key, UnixMillis deposited);
  void add_gap(std::uint64_t rows);
  std::size_t shape_of(ByteView record);
  bool add_values(ByteView record, const Shape& shape);

  ChunkHeader header_;
  Bytes running_max_, min_key_, max_key_;
  std::vector<Shape> shapes_;
  Bytes rows_;
};

/// Goes through a chunk's rows. The chunk must outlive it.
class RowReader {
 public:
  explicit RowReader(const Chunk& chunk) : chunk_(chunk), rest_(chunk.rows_) {}
  /// False at the end, and when the bytes are no row: then ok() is false.
  bool next();
  /// Every row was there, and nothing else.
  bool ok() const { return ok_; }

  ByteView key() const { return key_; }
  /// How many rows of the chunk precede this one, removed rows included. At the end: how many it ever had.
  std::uint64_t ordinal() const { return ordinal_; }
  UnixMillis deposited() const { return deposited_; }
  /// Is this the row's record? Encoded.
  bool holds(ByteView record) const;
  /// Into `out`, whose memory is used again.
  void copy_to(Record& out) const;

 private:
  friend class Chunk;
  const Chunk& chunk_;
  ByteReader rest_;
  std::uint32_t seen_ = 0;
  std::uint64_t ordinal_ = 0;
  bool ok_ = true;
  ByteView key_;
  UnixMillis deposited_ = 0;
  const Chunk::Shape* shape_ = nullptr;
  std::vector<ByteView> values_;
};

}  // namespace holdfast::vault
