#include "mirror/sync/file_copies.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/hash.h"
#include "base/media_type.h"
#include "base/plain.h"

namespace holdfast::mirror {
namespace {

constexpr std::uint64_t kCopyPieceBytes = 4u << 20, kCopyBytesMax = std::uint64_t{5} << 30;

}  // namespace

void queue_file_copy(State& state, const CollectionMapping& mapped, const FileMapping& file, const RecordName& record,
                     std::string_view path, std::string_view name, RowChange change) {
  if (name.empty()) name = path;
  const std::string text = fmt::format("{}/{}", path, to_plain(name.substr(name.find_last_of("/\\") + 1, 200)));
  const std::int64_t tag = agreement::tag_of(mapped.name), hash = state.hash(fmt::format("{} {}", file.store, text));
  const auto known =
      state.rows("SELECT id, hash FROM file_copies WHERE subject = ? AND collection = ? AND key = ? AND field = ?",
                 {record.subject, tag, record.key, file.copy_to});
  if (known.empty() && path.empty()) return;
  if (known.empty() || known[0][1].number != hash || change == RowChange::new_record) {
    // The new id keeps a transfer that is under way from counting for this file.
    state.run("REPLACE INTO file_copies (subject, collection, key, field, hash, sealed) VALUES (?, ?, ?, ?, ?, ?)",
              {record.subject, tag, record.key, file.copy_to, hash, state.encrypt(text)});
  } else if (change == RowChange::updated) {
    state.run("UPDATE file_copies SET due = 0 WHERE id = ?", {known[0][0].number});
  }
}

/// With If-Match, neither request can bring back an erased person or a removed record.
Result<void> FileCopies::transfer(FileStore& store, Copy& copy) const {
  const auto found = copy.path.empty() ? Result<std::optional<FileInfo>>(std::nullopt) : store.stat(copy.path);
  if (!found && found.error().code != Code::invalid) return tl::unexpected(found.error());
  const std::optional<FileInfo> info = found.value_or(std::nullopt);
  if (!info || info->size > kCopyBytesMax) {
    // The copy of a replaced file must not stand in for the new one. That of a missing file stays, because its folder
    // may only be unmounted.
    if (!copy.tag) {
      Result<void> cleared = transport_({"PATCH",
                                         copy.record_url,
                                         {{"Content-Type", "application/merge-patch+json"}, {"If-Match", "*"}},
                                         fmt::format(R"({{"{}":null}})", copy.file->copy_to)},
                                        {});
      if (!cleared && cleared.error().code != Code::not_found && cleared.error().code != Code::conflict) return cleared;
      copy.tag = "";
    }
    HF_CHECK(found);
    if (copy.path.empty()) return {};
    return fail(Code::invalid, "mirror.file", "",
                info ? "the file is larger than 5 GiB, so it is not copied"
                     : "the store has no such file; check the row and the mapping's path");
  }
  const std::string tag = to_base64(sha256({copy.path, info->tag}).view());
  if (copy.tag == tag) return {};
  Bytes piece;
  std::uint64_t offset = 0;
  std::size_t used = 0;
  const fetch::BodySource source = [&, file = *info](char* out, std::size_t size) -> Result<std::size_t> {
    if (used == piece.size() && offset < file.size) {
      HF_TRY(piece, store.read(copy.path, file, offset, std::min(kCopyPieceBytes, file.size - offset)));
      offset += piece.size();
      used = 0;
    }
    const std::size_t count = piece.copy(out, size, used);
    used += count;
    return count;
  };
  const std::string type =
      info->content_type.ends_with("/octet-stream") ? media_type_of_file(copy.name) : info->content_type;
  HF_CHECK(
      transport_({"PUT",
                  fmt::format("{}/files/{}?name={}", copy.record_url, copy.file->copy_to, percent_encode(copy.name)),
                  {{"Content-Type", type}, {"If-Match", "*"}},
                  {}},
                 source));
  copy.tag = tag;
  return {};
}

std::vector<FileCopies::Copy> FileCopies::transfer_all(std::vector<Copy> copies) const {
  std::map<std::string, std::unique_ptr<FileStore>> stores;
  for (const StoreAddress& address : mapping_.stores) stores[address.name] = FileStore::open(address);
  for (Copy& copy : copies) {
    if (const Result<void> done = transfer(*stores.at(copy.file->store), copy); !done) copy.problem = done.error().what;
  }
  return copies;
}

Result<void> FileCopies::advance() {
  // A copy under way is due at 1, so a crash repeats it, and a change meanwhile can set it to 0.
  constexpr const char* kRecord = R"(
    UPDATE file_copies SET tag = ?2, problem = ?3, attempts = iif(?3 IS NULL, 0, attempts + 1),
      due = CASE WHEN due = 0 THEN 0 WHEN ?3 IS NOT NULL THEN ?4 + (1000 << min(attempts, 12)) END WHERE id = ?1)";
  if (running_.valid()) {
    if (running_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return {};
    for (const Copy& copy : running_.get())
      state_.run(kRecord,
                 {copy.id, copy.tag ? State::Argument(*copy.tag) : State::Argument(), or_null(copy.problem), now()});
  }
  std::vector<Copy> copies;
  for (const auto& row : state_.rows("SELECT id, subject, collection, key, field, sealed, tag FROM file_copies WHERE "
                                     "due <= ? ORDER BY due LIMIT 64",
                                     {now()})) {
    const auto mapped = std::ranges::find(mapping_.collections, row[2].number,
                                          [](const auto& each) { return std::int64_t{agreement::tag_of(each.name)}; });
    if (mapped == mapping_.collections.end() ||
        std::ranges::count(mapped->files, row[4].text, &FileMapping::copy_to) == 0) {
      state_.run("DELETE FROM file_copies WHERE id = ?", {row[0].number});
      continue;
    }
    const std::string text = state_.decrypt(row[5].text);
    copies.push_back({row[0].number,
                      fmt::format("/v1/collections/{}/subjects/{}{}", mapped->name, percent_encode(row[1].text),
                                  mapped->key.empty() ? "" : "/records/" + percent_encode(row[3].text)),
                      text.substr(0, text.rfind('/')), text.substr(text.rfind('/') + 1),
                      &*std::ranges::find(mapped->files, row[4].text, &FileMapping::copy_to),
                      row[6].is_null ? std::nullopt : std::optional(row[6].text)});
    state_.run("UPDATE file_copies SET due = 1 WHERE id = ?", {row[0].number});
  }
  if (copies.empty()) return {};
  HF_CHECK(state_.commit());
  running_ = std::async(std::launch::async, &FileCopies::transfer_all, this, std::move(copies));
  return {};
}

}  // namespace holdfast::mirror
