#include "vault/records/chunk.h"

#include <algorithm>
#include <limits>

namespace holdfast::vault {
namespace {

/// Room for the rows of a head.
constexpr std::size_t kRowsReserved = 512;

std::unexpected<Error> malformed() {
  return fail(Code::corrupt, "vault.chunk.malformed", "", "stored rows are malformed");
}

}  // namespace

bool key_less(ByteView a, ByteView b) { return a.size() != b.size() ? a.size() < b.size() : a < b; }

Result<Chunk> Chunk::decode(const ChunkHeader& header, ByteView plaintext) {
  ByteReader reader(plaintext);
  Chunk out;
  out.header_ = header;
  out.running_max_ = reader.sized();
  out.min_key_ = reader.sized();
  out.max_key_ = reader.sized();
  const std::uint64_t shapes = reader.varint();
  // A shape takes a byte at least, so the input bounds what is reserved.
  if (!reader.ok() || shapes > reader.left() || header.last < header.first) return malformed();
  out.shapes_.reserve(shapes);
  for (std::uint64_t i = 0; i < shapes; ++i) {
    const std::uint64_t fields = reader.varint();
    if (!reader.ok() || fields > kFieldsMax || fields * sizeof(FieldTag) > reader.left()) return malformed();
    Shape shape(fields);
    for (std::size_t j = 0; j < fields; ++j) {
      shape[j] = reader.u32();
      if (j > 0 && shape[j] <= shape[j - 1]) return malformed();
    }
    out.shapes_.push_back(std::move(shape));
  }
  out.rows_.reserve(reader.left() + kRowsReserved);
  out.rows_ = reader.take(reader.left());
  return out;
}

Bytes Chunk::encode() const {
  Bytes out;
  std::size_t shape_bytes = 0;
  for (const Shape& shape : shapes_) shape_bytes += 2 + shape.size() * sizeof(FieldTag);
  out.reserve(rows_.size() + shape_bytes + running_max_.size() + min_key_.size() + max_key_.size() + 16);
  put_sized(out, running_max_);
  put_sized(out, min_key_);
  put_sized(out, max_key_);
  put_varint(out, shapes_.size());
  for (const Shape& shape : shapes_) {
    put_varint(out, shape.size());
    for (const FieldTag tag : shape) put_u32(out, tag);
  }
  out.append(rows_);
  return out;
}

/// Appends the record's values; false, and nothing, if it is of another shape.
bool Chunk::add_values(ByteView record, const Shape& shape) {
  const std::size_t start = rows_.size();
  FieldReader field(record);
  bool same = field.count() == shape.size();
  for (std::size_t i = 0; same && i < shape.size(); ++i) {
    same = field.next() && field.tag() == shape[i];
    if (same) put_sized(rows_, field.value());
  }
  if (!same) rows_.resize(start);
  return same;
}

std::size_t Chunk::shape_of(ByteView record) {
  const auto same = [&](const Shape& shape) {
    FieldReader field(record);
    if (field.count() != shape.size()) return false;
    for (const FieldTag tag : shape) {
      if (!field.next() || field.tag() != tag) return false;
    }
    return true;
  };
  // The newest shapes first: rows come in runs of one shape.
  for (std::size_t i = shapes_.size(); i-- > 0;) {
    if (same(shapes_[i])) return i;
  }
  Shape shape;
  FieldReader field(record);
  shape.reserve(field.count());
  while (field.next()) shape.push_back(field.tag());
  shapes_.push_back(std::move(shape));
  return shapes_.size() - 1;
}

void Chunk::begin_row(ByteView key, UnixMillis deposited) {
  if (header_.count == 0) {
    header_.first = deposited;
    rows_.reserve(kRowsReserved);
  }
  header_.last = deposited;
  if (header_.count == 0 || key_less(key, min_key_)) min_key_ = key;
  if (header_.count == 0 || key_less(max_key_, key)) max_key_ = key;
  if (key_less(running_max_, key)) running_max_ = key;
  ++header_.count;
  put_sized(rows_, key);
  put_varint(rows_, static_cast<std::uint64_t>(deposited - header_.first));
}

bool Chunk::extend(const Chunk& later) {
  RowReader row(later);
  while (row.next()) {
    begin_row(row.key(), std::max(row.deposited(), header_.last));
    const auto shape = static_cast<std::size_t>(std::ranges::find(shapes_, *row.shape_) - shapes_.begin());
    if (shape == shapes_.size()) shapes_.push_back(*row.shape_);
    put_varint(rows_, shape);
    for (const ByteView value : row.values_) put_sized(rows_, value);
  }
  return row.ok();
}

void Chunk::add(ByteView key, UnixMillis deposited, ByteView record) {
  begin_row(key, deposited);
  // Rows come in runs of one shape, so it is most likely the newest.
  const std::size_t start = rows_.size();
  if (!shapes_.empty()) {
    put_varint(rows_, shapes_.size() - 1);
    if (add_values(record, shapes_.back())) return;
    rows_.resize(start);
  }
  const std::size_t shape = shape_of(record);
  put_varint(rows_, shape);
  HF_ASSERT(add_values(record, shapes_[shape]));
}

void Chunk::add_gap(std::uint64_t rows) {
  if (rows == 0) return;
  put_sized(rows_, {});
  put_varint(rows_, rows);
}

Chunk Chunk::successor() const {
  Chunk out = continuation();
  ++out.header_.number;
  return out;
}

Chunk Chunk::continuation() const {
  Chunk out(header_.number);
  out.header_.first = out.header_.last = header_.last;
  out.running_max_ = running_max_;
  return out;
}

template <class Choose>
Result<Chunk> Chunk::rewritten(const Choose& choose) const {
  Chunk out(header_.number);
  out.header_.first = out.header_.last = header_.last;
  Record record;
  Bytes encoded;
  RowReader row(*this);
  std::uint64_t next_ordinal = 0;
  for (std::uint32_t number = 0; row.next(); ++number) {
    row.copy_to(record);
    encoded.clear();
    HF_CHECK(encode_record(record, encoded));
    if (const std::optional<ByteView> chosen = choose(number, row.deposited(), encoded)) {
      out.add_gap(row.ordinal() - next_ordinal);
      out.add(row.key(), row.deposited(), *chosen);
      next_ordinal = row.ordinal() + 1;
    }
  }
  if (!row.ok()) return malformed();
  out.add_gap(row.ordinal() - next_ordinal);
  out.running_max_ = running_max_;  // those that went count on, so that later ones need no search
  return out;
}

Result<Chunk> Chunk::after(UnixMillis cutoff) const {
  return rewritten([cutoff](std::uint32_t, UnixMillis deposited, ByteView record) {
    return deposited > cutoff ? std::optional(record) : std::nullopt;
  });
}

Result<Chunk> Chunk::with(std::uint32_t row, std::optional<ByteView> record) const {
  // Most changes leave the chunk's bounds and shapes as they are, so the other rows are copied without decoding.
  RowReader reader(*this);
  bool is_there = true;
  for (std::uint32_t number = 0; is_there && number <= row; ++number) is_there = reader.next();
  if (is_there) {
    const ByteView key = reader.key();
    const std::size_t key_end = static_cast<std::size_t>(key.data() - rows_.data()) + key.size();
    ByteReader in(ByteView(rows_).substr(key_end));
    in.varint();  // the time
    const Shape& shape = shapes_[in.varint()];
    Chunk out = *this;
    out.rows_.resize(rows_.size() - in.left());
    for (std::size_t i = 0; i < shape.size(); ++i) in.sized();
    const bool leaves_gap =
        !record && row > 0 && row + 1 < header_.count && key != min_key_ && key != max_key_ && shapes_.size() == 1;
    if (leaves_gap) {
      Bytes sized_key;
      put_sized(sized_key, key);
      out.rows_.resize(key_end - sized_key.size());
      out.add_gap(1);
      --out.header_.count;
    }
    if (leaves_gap || (record && out.add_values(*record, shape))) {
      out.rows_ += in.take(in.left());
      return out;
    }
  }
  return rewritten([row, record](std::uint32_t number, UnixMillis, ByteView held) {
    return number == row ? record : std::optional(held);
  });
}

Result<Chunk> Chunk::changed(const std::function<ByteView(ByteView record)>& change) const {
  return rewritten([&change](std::uint32_t, UnixMillis, ByteView held) { return std::optional(change(held)); });
}

bool RowReader::next() {
  if (!key_.empty()) ++ordinal_;
  key_ = {};
  while (rest_.ok() && rest_.left() > 0 && (key_ = rest_.sized()).empty()) ordinal_ += rest_.varint();
  if (seen_ == chunk_.header_.count || key_.empty()) {
    ok_ = seen_ == chunk_.header_.count && key_.empty() && rest_.done();
    return false;
  }
  ++seen_;
  const std::uint64_t since = rest_.varint();
  const std::uint64_t shape = rest_.varint();
  const ChunkHeader& header = chunk_.header_;
  // Unsigned, so that no pair of times overflows.
  const std::uint64_t span = static_cast<std::uint64_t>(header.last) - static_cast<std::uint64_t>(header.first);
  ok_ = rest_.ok() && since <= span && shape < chunk_.shapes_.size();
  if (!ok_) return false;
  deposited_ = static_cast<UnixMillis>(static_cast<std::uint64_t>(header.first) + since);
  shape_ = &chunk_.shapes_[shape];
  values_.resize(shape_->size());
  for (ByteView& value : values_) value = rest_.sized();
  ok_ = rest_.ok();
  return ok_;
}

bool RowReader::holds(ByteView record) const {
  FieldReader field(record);
  if (field.count() != values_.size()) return false;
  for (std::size_t i = 0; i < values_.size(); ++i) {
    if (!field.next() || field.tag() != (*shape_)[i] || field.value() != values_[i]) return false;
  }
  return true;
}

void RowReader::copy_to(Record& out) const {
  out.values.resize(values_.size());
  for (std::size_t i = 0; i < values_.size(); ++i) {
    out.values[i].tag = (*shape_)[i];
    out.values[i].value = values_[i];
  }
}

}  // namespace holdfast::vault
