#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <memory>
#include <span>
#include <vector>

namespace holdfast::ledger {

/// An array that grows without moving: a vector of tens of millions would hold twice its size while it does. New
/// elements are zero.
///
/// A copy shares the chunks, and whoever writes to a shared chunk first copies it. A copy is therefore cheap, and
/// another thread can read it while the original changes. Copying counts as a write to the original for locking.
template <class T>
class Chunked {
 public:
  Chunked() = default;
  ~Chunked() = default;
  Chunked(Chunked&&) noexcept = default;
  Chunked& operator=(Chunked&&) noexcept = default;
  Chunked(const Chunked& other) : width_(other.width_), size_(other.size_) {
    for (const Chunk& chunk : other.chunks_) chunk.is_shared = true;
    chunks_ = other.chunks_;
  }
  Chunked& operator=(const Chunked& other) {
    if (this != &other) *this = Chunked(other);
    return *this;
  }

  std::size_t size() const { return size_; }
  const T& operator[](std::size_t i) const { return chunks_[i / kChunk].items.get()[i % kChunk]; }
  void set(std::size_t i, const T& value) {
    Chunk& chunk = chunks_[i / kChunk];
    if (chunk.is_shared) chunk = copy_of(chunk, width_);
    chunk.items.get()[i % kChunk] = value;
  }
  void push_back(const T& value) {
    reach(size_ + 1);
    set(size_ - 1, value);
  }
  /// Makes it at least `size` long.
  void reach(std::size_t size) {
    if (size <= size_) return;
    if (size > width_ && width_ < kChunk) {
      const std::size_t width = std::clamp(std::bit_ceil(size), kBlock, kChunk);
      if (!chunks_.empty()) chunks_.front() = copy_of(chunks_.front(), width);
      width_ = width;
    }
    while (chunks_.size() * kChunk < size) chunks_.push_back({std::make_shared<T[]>(width_)});
    size_ = size;
  }
  /// Frees the chunks that lie wholly before `first`. The elements before it must not be read or visited again.
  void release_before(std::size_t first) {
    for (std::size_t chunk = first / kChunk; chunk > 0 && chunks_[chunk - 1].items; --chunk) chunks_[chunk - 1] = {};
  }
  std::size_t size_bytes() const { return chunks_.size() * width_ * sizeof(T); }

  /// Calls `visit(index, value)` for all, a chunk at a time.
  template <class Visit>
  void each(Visit visit) const {
    for (std::size_t start = 0; start < size_; start += kChunk) {
      const T* const items = &(*this)[start];
      const std::size_t count = std::min(size_ - start, kChunk);
      for (std::size_t i = 0; i < count; ++i) visit(start + i, items[i]);
    }
  }

  static constexpr std::size_t kBlock = 64;
  /// Calls `visit` with span after span of kBlock elements, in order; the last may go on with zeros past the end.
  template <class Visit>
  void each_block(Visit visit) const {
    for (std::size_t start = 0; start < size_; start += kBlock) {
      visit(std::span<const T, kBlock>(&(*this)[start], kBlock));
    }
  }

 private:
  static constexpr std::size_t kChunk = 1u << 14;
  struct Chunk {
    std::shared_ptr<T[]> items;
    /// Stays set after the other owner is gone, because use_count() would not order that owner's reads.
    mutable bool is_shared = false;
  };
  Chunk copy_of(const Chunk& chunk, std::size_t width) const {
    Chunk out{std::make_shared<T[]>(width)};
    std::copy_n(chunk.items.get(), width_, out.items.get());
    return out;
  }

  std::vector<Chunk> chunks_;
  std::size_t width_ = 0;  ///< elements per chunk; below kChunk only while there is one, so short arrays stay small
  std::size_t size_ = 0;
};

}  // namespace holdfast::ledger
