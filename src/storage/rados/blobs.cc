#include "storage/rados/blobs.h"

#include <map>

namespace holdfast::storage {
namespace {

constexpr std::size_t kUsualBytes = 64u << 10;  // of a tile or bundle of the evidence

std::string blob_object(std::string_view name) { return "blob/" + std::string(name); }

}  // namespace

Result<void> RadosBlobs::put(std::span<const Blob> blobs) {
  std::map<std::string_view, const Blob*> all;
  std::vector<std::string> names;
  for (const Blob& blob : blobs) {
    HF_CHECK(check_bounds(blob));
    const auto [there, is_new] = all.emplace(blob.name, &blob);
    if (!is_new && there->second->bytes != blob.bytes) return blob_conflict(blob.name);
    if (is_new) names.push_back(blob.name);
  }
  if (all.empty()) return {};
  const std::shared_lock lock(removing_);
  HF_CHECK(names_.add(names));
  const Patience patience(cluster_);
  while (!all.empty()) {
    std::map<std::string_view, Write> writes;
    for (const auto& [name, blob] : all) {
      writes[name].create().bytes(blob->bytes).start(cluster_, blob_object(name));
    }
    for (auto& [name, write] : writes) {
      const int result = write.wait();
      if (result == -ETIMEDOUT && !patience.is_over()) continue;  // again: if it was done, it is there now
      if (result < 0 && result != -EEXIST) return cluster_.error(result, blob_object(name), true);
      if (result == -EEXIST) {
        HF_TRY(const std::optional<Bytes> there, get(name));
        if (!there) continue;  // removed by another process meanwhile
        if (*there != all[name]->bytes) return blob_conflict(name);
      }
      all.erase(name);
    }
  }
  return {};
}

Result<std::optional<Bytes>> RadosBlobs::get(std::string_view name) const {
  HF_CHECK(check_name(name));
  for (std::size_t room = kUsualBytes;;) {
    Read read;
    read.bytes(room).start(cluster_, blob_object(name));
    const int result = read.wait();
    if (result == -ENOENT) return std::optional<Bytes>();
    if (result < 0) return cluster_.error(result, blob_object(name));
    if (read.size() > kBlobBytesMax) {
      return fail(Code::corrupt, "storage.corrupt", blob_object(name),
                  "this object exceeds the maximum size of a blob; restore the pool from a backup");
    }
    if (read.size() > room) {
      room = read.size();
      continue;
    }
    read.content().resize(read.size());
    return std::optional<Bytes>(std::move(read.content()));
  }
}

Result<std::vector<std::string>> RadosBlobs::list(std::string_view prefix, std::string_view after,
                                                  std::size_t count) const {
  return names_.list(prefix, after, count, [this](std::span<const std::string> names) -> Result<std::vector<bool>> {
    std::vector<Read> reads(names.size());
    for (std::size_t i = 0; i < names.size(); ++i) reads[i].stat().start(cluster_, blob_object(names[i]));
    std::vector<bool> out;
    for (std::size_t i = 0; i < names.size(); ++i) {
      const int result = reads[i].wait();
      if (result < 0 && result != -ENOENT) return cluster_.error(result, blob_object(names[i]));
      out.push_back(result == 0);
    }
    return out;
  });
}

Result<void> RadosBlobs::remove(std::span<const std::string> names) {
  for (const std::string& name : names) HF_CHECK(check_name(name));
  if (names.empty()) return {};
  const std::unique_lock lock(removing_);
  std::vector<Write> writes(names.size());
  for (std::size_t i = 0; i < names.size(); ++i) writes[i].remove().start(cluster_, blob_object(names[i]));
  for (std::size_t i = 0; i < names.size(); ++i) {
    const int result = writes[i].wait();
    if (result < 0 && result != -ENOENT) return cluster_.error(result, blob_object(names[i]), true);
  }
  return names_.remove(names);
}

}  // namespace holdfast::storage
