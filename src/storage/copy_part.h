#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "storage/copy.h"
#include "storage/movable.h"

// The inside of copy_store.
namespace holdfast::storage {

/// A part of a store on its way into another: the lockers of a shelf, the files or the blobs. What it is made of are
/// things with a name and a version, listed in the order of their names.
class CopyPart {
 public:
  struct Thing {
    Bytes name;
    Version version = 0;
    bool operator==(const Thing&) const = default;
  };
  struct Size {
    std::uint64_t all = 0, there = 0;
  };
  /// Hears of each batch; an error stops all.
  using Done = std::function<Result<void>(std::uint64_t things)>;

  CopyPart(const MovableStore& source, MovableStore& target) : source_(source), target_(target) {}
  virtual ~CopyPart() = default;
  CopyPart(const CopyPart&) = delete;
  CopyPart& operator=(const CopyPart&) = delete;

  Result<Size> size() const;
  /// Removes from the target what the source does not have, or not in this version. Answers as size() does.
  Result<Size> clear();
  /// Copies what the target lacks.
  Result<void> fill(const Done& done);
  /// Reads all of both. What differs goes from the target, and is told in `differing`: then fill() once more.
  Result<PartSum> compare(const Done& done, std::uint64_t& differing);
  /// Of what fill() copied.
  std::uint64_t bytes() const { return bytes_; }

 protected:
  /// How many things are copied or compared at once.
  virtual std::size_t batch_size() const;
  virtual Result<std::vector<Thing>> list(const MovableStore& store, const Thing* after) const = 0;
  virtual Result<void> copy(std::span<const Thing> things) = 0;
  virtual Result<void> drop(std::span<const Thing> things) = 0;
  virtual Result<Hash> digest(const Store& store, const Thing& thing) const = 0;

  const MovableStore& source_;
  MovableStore& target_;
  std::atomic<std::uint64_t> bytes_ = 0;

 private:
  class Listing;
  /// What stands on both sides under one name; null: nothing does.
  using Visit = std::function<Result<void>(const Thing* source, const Thing* target)>;
  Result<void> walk(const Visit& visit) const;
};

std::unique_ptr<CopyPart> copy_lockers(const MovableStore& source, MovableStore& target, Shelf shelf);
std::unique_ptr<CopyPart> copy_uploads(const MovableStore& source, MovableStore& target);
std::unique_ptr<CopyPart> copy_blobs(const MovableStore& source, MovableStore& target);

}  // namespace holdfast::storage
