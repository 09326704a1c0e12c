#include "mirror/sync/outbox.h"

#include <algorithm>
#include <set>
#include <utility>

#include "mirror/state/people.h"
#include "mirror/sync/file_copies.h"
#include "mirror/sync/generation.h"

namespace holdfast::mirror {
namespace {

constexpr std::size_t kChunkRows = 131'072, kChunkBytes = 8u << 20;

/// The fields of the lookup or index that an error calls "COLLECTION.NAME".
std::vector<std::string> unique_fields(const RowSource& source, const std::string& where) {
  const std::string name = where.substr(where.find('.') + 1);
  std::vector<std::string> out{name};
  for (const agreement::Index& index : source.collection().indexes) {
    if (index.name != name) continue;
    for (const agreement::Index::Term& term : index.by) out.push_back(term.name);
  }
  std::erase_if(out, [&](const std::string& field) { return std::ranges::count(source.fields(), field) == 0; });
  return out;
}

}  // namespace

void reject_row(State& state, std::int64_t collection, std::string_view id, std::int64_t attempts,
                const Rejection& why) {
  const UnixMillis delay =
      attempts == 0 ? 0 : std::min<UnixMillis>(300'000, UnixMillis{125} << std::min<std::int64_t>(attempts, 12));
  state.run("UPDATE rows SET hash = 0 WHERE collection = ? AND row = ?", {collection, id});
  state.run("REPLACE INTO retries VALUES (?, ?, ?, ?, ?, ?)",
            {collection, id, now() + delay, attempts + 1, why.code,
             why.field.empty() ? why.detail : why.field + ": " + why.detail});
}

void note_omission(State& state, std::int64_t collection, std::string_view id, const Rejection& why) {
  state.run("REPLACE INTO retries VALUES (?, ?, ?, 1, ?, ?)",
            {collection, id, std::int64_t{INT64_MAX}, why.code,
             why.field + ": " + why.detail + ". The row is stored without this value"});
}

void recover_sent_rows(State& state) {
  const std::int64_t collection = state.setting("sent collection").number;
  const std::string ids = state.setting("sent rows").text;
  for (std::string_view rest = ids; !rest.empty(); rest.remove_prefix(rest.find('\n') + 1)) {
    const std::string_view id = rest.substr(0, rest.find('\n'));
    state.run("UPDATE rows SET hash = 0 WHERE collection = ? AND row = ?", {collection, id});
    state.run("REPLACE INTO retries VALUES (?, ?, 0, 0, NULL, NULL)", {collection, id});
  }
  state.set("sent rows", {});
}

Result<void> register_people(State& state, VaultClient& vault, const std::string& collection,
                             const std::vector<std::string>& ids) {
  std::map<std::string, std::optional<std::string>> people;
  for (const std::string& id : ids) {
    if (people.contains(id) || !state.person(id).pseudonym.empty()) continue;
    State::Value last = state.value(
        "SELECT coalesce((SELECT pseudonym FROM pseudonyms WHERE subject = ? ORDER BY rowid DESC), "
        "(SELECT '' FROM tombstones WHERE hash = ?))",
        {id, state.hash(id)});
    people[id] = last.is_null ? std::nullopt : std::optional(std::move(last.text));
  }
  HF_CHECK(vault.register_subjects(collection, people));
  for (const auto& [id, given] : people) {
    const std::string pseudonym = given.value_or("");
    if (pseudonym.empty()) continue;
    People(state).set_pseudonym(id, pseudonym);
    state.run("REPLACE INTO pseudonyms VALUES (?, ?)", {pseudonym, id});
  }
  return {};
}

Result<void> Outbox::add(const RowSource& source, OutgoingRow row) {
  open_source_ = &source;
  bytes_ += row.line.size();
  open_.push_back(std::move(row));
  return open_.size() < kChunkRows && bytes_ < kChunkBytes ? Result<void>() : send();
}

Result<void> Outbox::flush() {
  HF_CHECK(send());
  // The response may show that a person without a pseudonym was erased, which decides about their other rows.
  const auto is_unregistered = [this](const OutgoingRow& row) {
    return !row.has_pseudonym && state_.person(row.record.subject).pseudonym.empty();
  };
  return std::ranges::any_of(sent_, is_unregistered) ? settle() : Result<void>();
}

bool Outbox::is_busy_after(std::chrono::milliseconds patience) const {
  return response_.valid() && response_.wait_for(patience) == std::future_status::timeout;
}

Result<void> Outbox::finish() {
  HF_CHECK(send());
  return settle();
}

std::size_t Outbox::rows_per_chunk() const { return 1 + std::min(kChunkRows, kChunkBytes / row_bytes_) * 3 / 4; }

void Outbox::append_subject(std::string& csv, const std::string& id) {
  // No person has this pseudonym, so the server rejects the row, and says so if the id is the cause.
  constexpr std::string_view kNoPseudonym = "______________________";
  const std::string& pseudonym = state_.person(id).pseudonym;
  csv.append("\"").append(pseudonym.empty() ? kNoPseudonym : pseudonym) += ' ';
  for (const char c : id) csv.append(c == '"' ? 2 : 1, c);
  csv += '"';
}

std::string Outbox::to_csv(const std::vector<OutgoingRow>& rows) {
  std::string csv = header_with_file_notes(*sent_source_);
  for (const OutgoingRow& row : rows) {
    append_subject(csv, row.record.subject);
    csv += row.line;
  }
  return csv;
}

Result<void> Outbox::send() {
  if (open_.empty()) return {};
  std::string ids;
  for (const OutgoingRow& row : open_) ids.append(row.id) += '\n';
  if (open_source_ == sent_source_ && is_busy_after({})) {
    // The server would otherwise be idle while this chunk's state is written. A crash has both chunks read again.
    state_.set("sent rows", state_.setting("sent rows").text + ids);
    HF_CHECK(state_.commit());
  }
  HF_CHECK(settle());
  sent_ = std::exchange(open_, {});
  sent_source_ = open_source_;
  row_bytes_ = 1 + std::exchange(bytes_, 0) / sent_.size();
  std::vector<std::string> strangers;
  for (const OutgoingRow& row : sent_) {
    if (!row.has_pseudonym) strangers.push_back(row.record.subject);
    strangers.insert(strangers.end(), row.referenced.begin(), row.referenced.end());
  }
  HF_CHECK(register_people(state_, vault_, sent_source_->collection().name, strangers));
  std::string csv = to_csv(sent_);
  // The vault never has a record or a pseudonym that the state on disk does not know.
  state_.set("sent collection", sent_source_->tag());
  state_.set("sent rows", ids);
  HF_TRY(const std::int64_t generation, advance_generation(state_));
  auto request = [this, generation, csv = std::move(csv), count = sent_.size()]() mutable -> Result<Rejections> {
    HF_CHECK(check_generation(generation, vault_, sent_source_->collection().name));
    return vault_.import(sent_source_->collection().name, std::move(csv), count);
  };
  response_ = std::async(std::launch::async, std::move(request));
  return {};
}

/// People can reference each other before either has a record, and rows can swap unique values. A row that wants
/// another value no longer has its stored one, so that is cleared.
Result<void> Outbox::clear_obstacles(const Rejections& rejections) {
  std::set<std::string> referenced;
  std::map<std::string, std::vector<RecordName>> blocked;
  for (const auto& [place, why] : rejections) {
    const OutgoingRow& row = sent_[place];
    if (why.code == "vault.reference.unknown") referenced.insert(row.referenced.begin(), row.referenced.end());
    if (why.code == "vault.find.taken") blocked[why.field].push_back(row.record);
  }
  for (const auto& [where, records] : blocked) {
    if (const auto fields = unique_fields(*sent_source_, where); !fields.empty())
      HF_CHECK(vault_.remove(sent_source_->collection(), records, fields));
  }
  std::string csv = "subject\n";
  for (const std::string& id : referenced) {
    append_subject(csv, id);
    csv += '\n';
  }
  if (!referenced.empty())
    HF_CHECK(vault_.import(sent_source_->collection().name, std::move(csv), referenced.size(), true));
  return {};
}

Result<void> Outbox::settle() {
  if (!response_.valid()) return {};
  HF_TRY(const Rejections rejections, response_.get());
  HF_CHECK(clear_obstacles(rejections));
  for (const auto& [place, why] : rejections) {
    const OutgoingRow& row = sent_[place];
    reject_row(state_, sent_source_->tag(), row.id, row.attempts, why);
    if (!why.is_absent()) continue;
    // They were erased before the mirror first met them. The server remembers that only for a day.
    if (state_.run("INSERT OR IGNORE INTO tombstones SELECT ?, 0 WHERE NOT EXISTS (SELECT 1 FROM pseudonyms WHERE "
                   "subject = ?)",
                   {state_.hash(row.record.subject), row.record.subject}) > 0) {
      state_.forget(row.record.subject);
    }
    People(state_).set_pseudonym(row.record.subject, "");
  }
  state_.set("sent rows", {});
  sent_.clear();
  return {};
}

}  // namespace holdfast::mirror
