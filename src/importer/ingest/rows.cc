#include "importer/ingest/rows.h"

#include <csv.h>

#include <array>
#include <boost/json.hpp>
#include <deque>
#include <unordered_map>

#include "base/hash.h"
#include "base/json.h"
#include "base/near.h"
#include "disclosure/value.h"
#include "vault/names.h"
#include "importer/ingest/missing_file.h"

namespace holdfast::ingest {
namespace {

namespace json = boost::json;

const agreement::Field* find_field(const agreement::Collection& collection, std::string_view name) {
  for (const agreement::Field& field : collection.fields) {
    if (field.name == name) return &field;
  }
  return nullptr;
}

bool has_json(const agreement::Collection& collection) {
  return std::ranges::count(collection.fields, agreement::FieldType::json, &agreement::Field::type) > 0;
}

/// `aside`: what a row names beside its fields. A single record has that in its path.
std::unexpected<Error> unknown_field(const agreement::Collection& collection, std::string_view name, bool aside) {
  if (!aside && (name == "subject" || name == collection.key)) {
    return fail(Code::invalid, "record.field.unknown", std::string(name),
                "this value belongs in the request's path; a record contains only its fields");
  }
  std::vector<std::string_view> known;
  if (aside) known.emplace_back("subject");
  if (aside && collection.key) known.push_back(*collection.key);
  for (const agreement::Field& field : collection.fields) known.push_back(field.name);
  // The name is the sender's own spelling and may be anything, so only a short one is repeated.
  return fail(Code::invalid, "record.field.unknown", std::string(name.substr(0, 64)),
              "collection '" + collection.name + "' has no such field" + did_you_mean(name, known));
}

Result<void> set_field(const agreement::Field& field, Result<Bytes> value, vault::Record& record) {
  if (!value) {
    Error error = std::move(value).error();
    error.where = field.name;
    return std::unexpected<Error>(std::move(error));
  }
  record.set(field.tag, std::move(*value));
  return {};
}

/// The file field whose note is called `name`, or null.
const agreement::Field* find_noted_field(const agreement::Collection& collection, std::string_view name) {
  if (!name.ends_with(kMissingSuffix)) return nullptr;
  const agreement::Field* const field = find_field(collection, name.substr(0, name.size() - kMissingSuffix.size()));
  return field && field->is_file() ? field : nullptr;
}

Result<void> set_missing_file(const agreement::Field& field, std::string_view text, vault::Record& record) {
  if (!MissingFile::parse(text)) {
    return fail(Code::invalid, "record.file.missing", field.name,
                "expected 'queued', 'failed' or 'too-large', a space and the file's name, in at most 4096 bytes");
  }
  HF_TRY(Bytes value, disclosure::value_from_text(agreement::FieldType::raw_text, text));
  record.set(missing_file_tag(field), std::move(value));
  return {};
}

constexpr std::string_view kOneObject = "a record must be one JSON object, {\"field\": value, …}";

/// Says where and why; read once more, so that what is well-formed does not pay for it.
std::unexpected<Error> not_json(std::string_view text, const json::parse_options& options) {
  json::parser parser({}, options);
  boost::system::error_code error;
  const std::size_t good = parser.write_some(text.data(), text.size(), error);
  // The parser stops behind the zero of 0170, and at the sign of +49.
  const bool digit_behind = good > 0 && text[good - 1] == '0' && text.substr(good, 1).find_first_of("0123456789") == 0;
  if (error && (digit_behind || text.substr(good, 1) == "+")) {
    return fail(Code::invalid, "record.json", "byte " + std::to_string(good + 1),
                "a JSON number cannot begin with + or with a leading zero; a telephone number or a postcode is text, "
                "so put it in quotes");
  }
  if (!error && good < text.size()) error = json::error::extra_data;
  if (!error) error = json::error::incomplete;
  return fail(Code::invalid, "record.json", "byte " + std::to_string(good + 1),
              std::string(kOneObject).append("; here: ").append(error.message()));
}

/// In `memory`, which must outlive the object.
Result<json::object> parse_object(std::string_view text, json::storage_ptr memory) {
  json::parse_options options;
  options.max_depth = disclosure::kJsonDepthMax + 1;
  boost::system::error_code error;
  json::value value = json::parse(text, error, std::move(memory), options);
  if (error) return not_json(text, options);
  if (!value.is_object()) return fail(Code::invalid, "record.json", "", std::string(kOneObject));
  return std::move(value.as_object());
}

/// Members named in `aside` (subject, key) go to their string; all others are fields.
using Aside = std::vector<std::pair<std::string_view, std::string*>>;
/// All that is wrong with a row, so that it is mended in one go. Empty: nothing.
using Faults = std::vector<Error>;

/// The id in the object that a read gives for a file.
std::optional<std::string> file_id_in(const agreement::Field& field, const json::value& value) {
  const json::value* const id = field.is_file() && value.is_object() ? value.get_object().if_contains("id") : nullptr;
  if (!id || !id->is_string() || id->get_string().empty()) return std::nullopt;
  return std::string(id->get_string());
}

/// Fields go into `out`, whose memory is used again.
Faults read_object(const agreement::Collection& collection, std::string_view text, const json::object& object,
                   const Aside& aside, NoValue no_value, vault::Record& out) {
  Faults faults;
  out.values.clear();
  out.values.reserve(object.size());
  const bool needs_text =
      has_json(collection) || std::ranges::any_of(object, [](const auto& each) { return each.value().is_double(); });
  const auto written = needs_text ? json_member_values(text) : std::vector<std::string_view>();
  std::size_t next = 0;
  for (const auto& [name, value] : object) {
    const std::string_view digits = needs_text ? written[next++] : "";
    if (needs_text && written.size() != object.size()) continue;  // check_each_once refuses the repeated name
    const std::string_view member(name.data(), name.size());
    bool taken = false;
    for (const auto& [wanted, into] : aside) {
      if (member != wanted) continue;
      if (value.is_string()) {
        into->assign(value.get_string().data(), value.get_string().size());
      } else if (value.is_int64()) {
        *into = std::to_string(value.get_int64());
      } else {
        faults.push_back({Code::invalid, "record.name", std::string(wanted), "expected a string"});
      }
      taken = true;
    }
    if (taken || (value.is_null() && no_value == NoValue::left_out)) continue;
    const agreement::Field* field = find_field(collection, member);
    if (const agreement::Field* const noted = field ? nullptr : find_noted_field(collection, member)) {
      const std::string_view note = value.is_string() ? std::string_view(value.get_string()) : "";
      if (value.is_null()) {
        out.set(missing_file_tag(*noted), {});
      } else if (auto stored = set_missing_file(*noted, note, out); !stored) {
        faults.push_back(std::move(stored).error());
      }
    } else if (field == nullptr) {
      faults.push_back(unknown_field(collection, member, !aside.empty()).error());
    } else if (value.is_null()) {
      out.set(field->tag, {});
      if (field->is_file() && !out.find(missing_file_tag(*field))) out.set(missing_file_tag(*field), {});
    } else if (const auto id = aside.empty() ? file_id_in(*field, value) : std::nullopt) {
      out.set(field->tag, *id);
    } else if (auto set = set_field(*field, disclosure::value_from_json(field->type, value, digits), out); !set) {
      faults.push_back(std::move(set).error());
    }
  }
  return faults;
}

/// Only the record's own members count. Those within a `json` value are the depositor's concern.
Result<void> check_each_once(std::string_view text, const json::object& object) {
  if (json_members(text) == object.size() || json_member_values(text).size() == object.size()) return {};
  return fail(Code::invalid, "record.json", std::string(json_repeated_member(text).substr(0, 64)),
              "a record must not repeat a field");
}

Result<void> check_names(const agreement::Collection& collection, const IncomingRow& row) {
  if (row.subject.empty()) return fail(Code::invalid, "record.subject", "subject", "a row must name its subject");
  HF_CHECK(vault::check_subject_id(row.subject));
  if (!collection.key) return {};
  if (row.key.empty()) {
    return fail(Code::invalid, "record.key", *collection.key,
                "a row of this collection must have a key with this name");
  }
  return check_key(collection, row.key);
}

/// The first, with a sentence on each of the others, so that a record is mended in one go.
Error with_others(Faults faults) {
  constexpr std::size_t told = 32;
  Error out = std::move(faults.front());
  for (std::size_t i = 1; i < std::min(faults.size(), told); ++i) {
    out.what += "; " + faults[i].where + ": " + faults[i].what;
  }
  if (faults.size() > told) out.what += "; and " + std::to_string(faults.size() - told) + " more";
  return out;
}

constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

std::unexpected<Error> too_long() { return fail(Code::invalid, "record.large", "", "a row may have at most 1 MiB"); }

class NdjsonReader final : public RowReader {
 public:
  NdjsonReader(const agreement::Collection& collection, OnRow row, OnProblem problem, NoValue no_value)
      : collection_(collection), row_(std::move(row)), problem_(std::move(problem)), no_value_(no_value) {
    aside_.emplace_back("subject", &incoming_.subject);
    if (collection_.key) aside_.emplace_back(*collection_.key, &incoming_.key);
  }

  Result<void> feed(std::string_view bytes) override {
    while (!bytes.empty()) {
      const std::size_t end = bytes.find('\n');
      const std::string_view piece = bytes.substr(0, end);
      if (!too_long_ && held_.size() + piece.size() > kRowBytesMax) {
        too_long_ = true;
        problem_(line_ + 1, too_long().error());
      }
      if (end == std::string_view::npos) {
        if (!too_long_) held_ += piece;
        return {};
      }
      if (too_long_) {
        ++line_;
        too_long_ = false;
        held_.clear();
      } else if (held_.empty()) {
        line(piece);
      } else {
        held_ += piece;
        line(held_);
        held_.clear();
      }
      bytes.remove_prefix(end + 1);
    }
    return {};
  }

  Result<void> finish() override {
    if (!held_.empty() && !too_long_) line(held_);
    held_.clear();
    return {};
  }

 private:
  void line(std::string_view text) {
    if (line_++ == 0 && text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
    if (!text.empty() && text.back() == '\r') text.remove_suffix(1);
    if (text.empty()) return;
    incoming_.subject.clear();
    incoming_.key.clear();
    Faults faults;
    const auto read = [&]() -> Result<void> {
      // A line's values are gone once its fields are made of them, so they need no allocation each.
      json::monotonic_resource memory(scratch_.data(), scratch_.size());
      HF_TRY(const json::object object, parse_object(text, &memory));
      faults = read_object(collection_, text, object, aside_, no_value_, incoming_.record);
      HF_CHECK(check_each_once(text, object));
      const auto named = [](const Error& error) { return error.slug == "record.name"; };
      return std::ranges::any_of(faults, named) ? Result<void>() : check_names(collection_, incoming_);
    }();
    if (!read) faults.push_back(read.error());
    incoming_.line = line_;
    if (faults.empty()) row_(std::move(incoming_));
    for (const Error& fault : faults) problem_(line_, fault);
  }

  const agreement::Collection& collection_;
  OnRow row_;
  OnProblem problem_;
  NoValue no_value_;
  Aside aside_;
  IncomingRow incoming_;
  std::string held_;
  bool too_long_ = false;  ///< the line that is being passed over
  std::array<unsigned char, 4096> scratch_;
  std::uint64_t line_ = 0;
};

class CsvReader final : public RowReader {
 public:
  CsvReader(const agreement::Collection& collection, OnRow row, OnProblem problem, NoValue no_value,
            QuotedEmpty quoted_empty)
      : collection_(collection),
        row_(std::move(row)),
        problem_(std::move(problem)),
        no_value_(no_value),
        quoted_empty_(quoted_empty) {
    // With CSV_EMPTY_IS_NULL, an empty cell without quotes arrives as a null pointer.
    HF_ASSERT(csv_init(&parser_, CSV_STRICT | CSV_STRICT_FINI | CSV_EMPTY_IS_NULL) == 0);
    csv_set_blk_size(&parser_, 16 * 1024);  // The default of 128 bytes reallocates a long cell thousands of times.
    // RFC 4180 §2: spaces are part of a cell. The library would cut them off.
    csv_set_space_func(&parser_, [](unsigned char) { return 0; });
  }
  ~CsvReader() override { csv_free(&parser_); }
  CsvReader(const CsvReader&) = delete;
  CsvReader& operator=(const CsvReader&) = delete;

  Result<void> feed(std::string_view bytes) override {
    if (at_start_) {
      held_ += bytes;
      if (held_.size() < kByteOrderMark.size()) return {};
      at_start_ = false;
      if (held_.starts_with(kByteOrderMark)) held_.erase(0, kByteOrderMark.size());
      const std::string first = std::exchange(held_, {});
      return parse(first);
    }
    return parse(bytes);
  }

  Result<void> finish() override {
    if (at_start_) HF_CHECK(parse(std::exchange(held_, {})));
    if (csv_fini(&parser_, &CsvReader::cell, &CsvReader::row_end, this) != 0) return malformed();
    if (failed_ && line_ == 0) failed_ = no_column("subject");
    return std::move(failed_);
  }

 private:
  static constexpr std::size_t kSubject = ~std::size_t{0}, kKey = kSubject - 1;

  static void cell(void* text, std::size_t size, void* self) {
    static_cast<CsvReader*>(self)->take_cell({static_cast<const char*>(text), size});
  }
  static void row_end(int, void* self) { static_cast<CsvReader*>(self)->take_row(); }

  Result<void> parse(std::string_view bytes) {
    if (!failed_) return failed_;
    // Piece by piece, so that an endless cell is noticed before it fills the memory.
    while (!bytes.empty()) {
      const std::string_view piece = bytes.substr(0, 65536);
      row_bytes_ += piece.size();
      if (csv_parse(&parser_, piece.data(), piece.size(), &CsvReader::cell, &CsvReader::row_end, this) !=
          piece.size()) {
        return malformed();
      }
      if (!failed_) return failed_;
      if (row_bytes_ > kRowBytesMax + piece.size()) {
        auto error = too_long();
        error.error().where = std::to_string(line_ + 1);
        return error;
      }
      bytes.remove_prefix(piece.size());
    }
    return {};
  }

  static std::unexpected<Error> no_column(const std::string& name) {
    return fail(Code::invalid, "record.header", name, "the first line must name the columns, including '" + name + "'");
  }

  std::unexpected<Error> malformed() const {
    return fail(Code::invalid, "record.csv", std::to_string(line_ + 1),
                "invalid CSV (RFC 4180): a quote is misplaced or not closed");
  }

  void take_cell(std::string_view text) {
    if (line_ == 0) {
      header_cell(text);
      return;
    }
    const std::size_t at = cells_++;
    if (at >= columns_.size()) return;
    const std::size_t column = columns_[at];
    if (column >= collection_.fields.size() && column < kKey) {
      if (text.empty()) return;  // The stored note stays.
      const auto set = set_missing_file(collection_.fields[column - collection_.fields.size()], text, incoming_.record);
      if (!set) faults_.push_back(set.error());
      return;
    }
    if (text.empty() && (text.data() == nullptr || quoted_empty_ == QuotedEmpty::no_value)) {
      const bool told = no_value_ == NoValue::told && column != kSubject && column != kKey;
      if (told) incoming_.record.set(collection_.fields[column].tag, {});
      return;
    }
    if (column == kSubject) {
      incoming_.subject = text;
    } else if (column == kKey) {
      incoming_.key = text;
    } else {
      const agreement::Field& field = collection_.fields[column];
      const auto set = set_field(field, disclosure::value_from_text(field.type, text), incoming_.record);
      if (!set) faults_.push_back(set.error());
    }
  }

  void header_cell(std::string_view name) {
    if (!failed_) return;
    if (name == "subject") {
      columns_.push_back(kSubject);
    } else if (collection_.key && name == *collection_.key) {
      columns_.push_back(kKey);
    } else if (const agreement::Field* field = find_field(collection_, name)) {
      columns_.push_back(static_cast<std::size_t>(field - collection_.fields.data()));
    } else if (const agreement::Field* noted = find_noted_field(collection_, name)) {
      columns_.push_back(collection_.fields.size() + static_cast<std::size_t>(noted - collection_.fields.data()));
    } else {
      failed_ = unknown_field(collection_, name, true);
    }
    for (std::size_t i = 0; failed_ && i + 1 < columns_.size(); ++i) {
      if (columns_[i] == columns_.back()) {
        failed_ = fail(Code::invalid, "record.header", std::string(name), "this column appears twice in the header");
      }
    }
  }

  void take_row() {
    row_bytes_ = 0;
    if (line_++ == 0) {
      const auto there = [this](std::size_t column) { return std::ranges::find(columns_, column) != columns_.end(); };
      if (failed_ && !there(kSubject)) failed_ = no_column("subject");
      if (failed_ && collection_.key && !there(kKey)) failed_ = no_column(*collection_.key);
      return;
    }
    if (cells_ != columns_.size()) {
      // Its cells may stand under other columns than their own, so what they say is no fault of theirs.
      faults_.assign(
          1, {Code::invalid, "record.cells", "",
              "has " + std::to_string(cells_) + " cells where the header has " + std::to_string(columns_.size())});
    } else if (const auto named = check_names(collection_, incoming_); !named) {
      faults_.push_back(named.error());
    }
    incoming_.line = line_;
    if (faults_.empty()) row_(std::move(incoming_));
    for (const Error& fault : faults_) problem_(line_, fault);
    incoming_.subject.clear();  // what they hold of memory is used again
    incoming_.key.clear();
    incoming_.record.values.clear();
    faults_.clear();
    cells_ = 0;
  }

  const agreement::Collection& collection_;
  OnRow row_;
  OnProblem problem_;
  csv_parser parser_{};
  bool at_start_ = true;
  std::string held_;
  std::vector<std::size_t> columns_;  ///< by cell: index of the field (plus their number for a note), kSubject or kKey
  NoValue no_value_;
  QuotedEmpty quoted_empty_;
  IncomingRow incoming_;
  Faults faults_;
  Result<void> failed_;
  std::size_t cells_ = 0, row_bytes_ = 0;
  std::uint64_t line_ = 0;  ///< rows seen, the header too
};

}  // namespace

Result<void> check_key(const agreement::Collection& collection, std::string_view key) {
  auto fine = vault::check_row_key(key);
  if (!fine) fine.error().where = *collection.key;
  return fine;
}

Result<void> check_addressing(const agreement::Collection& collection, const std::optional<std::string>& key) {
  if (collection.key && !key) {
    return fail(Code::invalid, "collection.append_only", collection.name,
                "this collection holds many records per subject; address one by its key, as in …/records/{" +
                    *collection.key + "}, or with \"key\" in a write");
  }
  if (!collection.key && key) {
    return fail(Code::invalid, "collection.single", collection.name,
                "this collection holds one record per subject; address it without a key");
  }
  return key ? check_key(collection, *key) : Result<void>();
}

Result<const agreement::Field*> find_file_field(const agreement::Collection& collection, std::string_view name) {
  const agreement::Field* const field = find_field(collection, name);
  if (field == nullptr) return unknown_field(collection, name, false);
  if (field->is_file()) return field;
  return fail(
      Code::invalid, "file.field", field->name,
      "this field is of type " + std::string(to_string(field->type)) + "; only a field of type file can hold a file");
}

Result<vault::Record> record_from_json(const agreement::Collection& collection, std::string_view text,
                                       NoValue no_value) {
  std::array<unsigned char, 2048> scratch;
  json::monotonic_resource memory(scratch.data(), scratch.size());
  HF_TRY(const json::object object, parse_object(text, &memory));
  vault::Record out;
  Faults faults = read_object(collection, text, object, {}, no_value, out);
  if (!faults.empty()) return std::unexpected<Error>(with_others(std::move(faults)));
  HF_CHECK(check_each_once(text, object));
  HF_CHECK(vault::check_record(out));
  return out;
}

std::unique_ptr<RowReader> RowReader::ndjson(const agreement::Collection& collection, OnRow row, OnProblem problem,
                                             NoValue no_value) {
  return std::make_unique<NdjsonReader>(collection, std::move(row), std::move(problem), no_value);
}

std::unique_ptr<RowReader> RowReader::csv(const agreement::Collection& collection, OnRow row, OnProblem problem,
                                          NoValue no_value, QuotedEmpty quoted_empty) {
  return std::make_unique<CsvReader>(collection, std::move(row), std::move(problem), no_value, quoted_empty);
}

std::string value_digest(ByteView value) { return to_base64url(sha256(value).view().substr(0, 9)); }

}  // namespace holdfast::ingest
