#include "mirror/sync/file_copies.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/hash.h"
#include "base/media_type.h"
#include "base/plain.h"
#include "importer/ingest/missing_file.h"
#include "mirror/source/row_source.h"

namespace holdfast::mirror {
namespace {

constexpr std::uint64_t kCopyPieceBytes = 4u << 20, kCopyBytesMax = std::uint64_t{5} << 30;

void append_note_cell(std::string& line, std::string_view text) {
  line.back() = ',';
  if (!text.empty()) line += '"';
  for (const char c : text) line.append(c == '"' ? 2 : 1, c);
  line += text.empty() ? "\n" : "\"\n";
}

}  // namespace

std::string header_with_file_notes(const RowSource& source) {
  std::string out = source.header();
  for (const FileMapping& file : source.mapping().files) {
    if (source.copies(file)) append_note_cell(out, file.copy_to + std::string(ingest::kMissingSuffix));
  }
  return out;
}

bool queue_file_copy(State& state, const CollectionMapping& mapped, const FileMapping& file, const RecordName& record,
                     std::string_view path, std::string_view name, RowChange change, std::string& line) {
  if (name.empty()) name = path;
  const std::string text = fmt::format("{}/{}", path, to_plain(name.substr(name.find_last_of("/\\") + 1, 200)));
  const std::int64_t tag = agreement::tag_of(mapped.name), hash = state.hash(fmt::format("{} {}", file.store, text));
  const auto known =
      state.rows("SELECT id, hash FROM file_copies WHERE subject = ? AND collection = ? AND key = ? AND field = ?",
                 {record.subject, tag, record.key, file.copy_to});
  const bool is_new = known.empty() ? !path.empty() : known[0][1].number != hash || change == RowChange::new_record;
  if (is_new) {
    // The new id keeps a transfer that is under way from counting for this file.
    state.run("REPLACE INTO file_copies (subject, collection, key, field, hash, sealed) VALUES (?, ?, ?, ?, ?, ?)",
              {record.subject, tag, record.key, file.copy_to, hash, state.encrypt(text)});
  } else if (!known.empty() && change == RowChange::updated) {
    state.run("UPDATE file_copies SET due = 0 WHERE id = ?", {known[0][0].number});
  }
  const bool has_note = is_new && !path.empty();
  append_note_cell(line, has_note ? "queued " + text.substr(path.size() + 1) : "");
  return has_note;
}

Result<void> FileCopies::note_missing(const Copy& copy, std::string_view reason, bool removes_copy) const {
  boost::json::object patch;
  if (removes_copy) patch[copy.file->copy_to] = nullptr;
  boost::json::value& note = patch[copy.file->copy_to + std::string(ingest::kMissingSuffix)];
  if (!reason.empty() && !copy.path.empty()) note = fmt::format("{} {}", reason, copy.name);
  const fetch::Headers headers{{"Content-Type", "application/merge-patch+json"}, {"If-Match", "*"}};
  Result<void> noted = transport_({"PATCH", copy.record_url, headers, boost::json::serialize(patch)}, {});
  if (!noted && (noted.error().code == Code::not_found || noted.error().code == Code::conflict)) return {};
  return noted;
}

/// With If-Match, no request can bring back an erased person or a removed record.
Result<void> FileCopies::transfer(FileStore& store, Copy& copy) const {
  const auto found = copy.path.empty() ? Result<std::optional<FileInfo>>(std::nullopt) : store.stat(copy.path);
  if (!found && found.error().code != Code::invalid) return std::unexpected(found.error());
  const std::optional<FileInfo> info = found.value_or(std::nullopt);
  copy.is_too_large = info && info->size > kCopyBytesMax;
  if (!info || copy.is_too_large) {
    // The copy of a replaced file must not stand in for the new one. That of a missing file stays, because its folder
    // may only be unmounted.
    if (!copy.tag) {
      HF_CHECK(note_missing(copy, copy.is_too_large ? "too-large" : "failed", true));
      copy.tag = "";
    }
    HF_CHECK(found);
    if (copy.path.empty()) return {};
    return fail(Code::invalid, "mirror.file", "",
                info ? "the file is larger than 5 GiB, so it is not copied"
                     : "the store has no such file; check the row and the mapping's path");
  }
  const std::string tag = to_base64(sha256({copy.path, info->tag}).view());
  if (copy.tag == tag) return copy.problem.empty() ? Result<void>() : note_missing(copy, "");
  // The path has new content, which its row could not show. The upload removes the note.
  if (copy.tag && copy.problem.empty()) HF_CHECK(note_missing(copy, "queued"));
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

void FileCopies::attempt(FileStore& store, Copy& copy) const {
  Result<void> done = transfer(store, copy);
  // Each note is a log entry, so a retry does not repeat it.
  if (!done && !(copy.is_retry && copy.problem == done.error().what)) {
    if (!note_missing(copy, copy.is_too_large ? "too-large" : "failed"))
      done.error().what += "; the vault could not be told";
  }
  copy.problem = done ? "" : done.error().what;
}

/// Returns those that it has attempted. It starts none after a second, so that the results are recorded soon.
std::vector<FileCopies::Copy> FileCopies::transfer_all(std::vector<Copy> copies) const {
  std::map<std::string, std::unique_ptr<FileStore>> stores;
  for (const StoreAddress& address : mapping_.stores) stores[address.name] = FileStore::open(address);
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  auto next = copies.begin();
  do {
    attempt(*stores.at(next->file->store), *next);
  } while (++next != copies.end() && std::chrono::steady_clock::now() < until);
  copies.erase(next, copies.end());
  return copies;
}

Result<void> FileCopies::record_result(Copy copy) {
  // A copy under way is due at 1, so a crash repeats it, and a change meanwhile can set it to 0.
  constexpr const char* kRecord = R"(
    UPDATE file_copies SET tag = ?2, problem = ?3, attempts = iif(?3 IS NULL, 0, attempts + 1),
      due = CASE WHEN due = 0 THEN 0 WHEN ?3 IS NOT NULL THEN ?4 + (1000 << min(attempts, 12)) END WHERE id = ?1)";
  const State::Argument tag = copy.tag ? State::Argument(*copy.tag) : State::Argument();
  if (state_.run(kRecord, {copy.id, tag, or_null(copy.problem), now()}) > 0) return {};
  // The row has got another file meanwhile, and this transfer may have removed the note on it.
  const State::Value sealed =
      state_.value("SELECT sealed FROM file_copies WHERE subject = ? AND collection = ? AND key = ? AND field = ?",
                   {copy.record.subject, copy.collection, copy.record.key, copy.file->copy_to});
  if (sealed.is_null) return {};
  const std::string text = state_.decrypt(sealed.text);
  copy.path = text.substr(0, text.rfind('/'));
  copy.name = text.substr(text.rfind('/') + 1);
  return note_missing(copy, "queued");
}

Result<void> FileCopies::advance() {
  if (running_.valid()) {
    if (running_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return {};
    for (Copy& copy : running_.get()) HF_CHECK(record_result(std::move(copy)));
  }
  std::vector<Copy> copies;
  for (const auto& row : state_.rows("SELECT id, subject, collection, key, field, sealed, tag, problem, due "
                                     "FROM file_copies WHERE due <= ? ORDER BY due LIMIT 64",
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
                      row[6].is_null ? std::nullopt : std::optional(row[6].text), RecordName{row[1].text, row[3].text},
                      row[2].number, row[7].text, row[8].number > 1});
    state_.run("UPDATE file_copies SET due = 1 WHERE id = ?", {row[0].number});
  }
  if (copies.empty()) return {};
  HF_CHECK(state_.commit());
  running_ = std::async(std::launch::async, &FileCopies::transfer_all, this, std::move(copies));
  return {};
}

}  // namespace holdfast::mirror
