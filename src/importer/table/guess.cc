#include "importer/table/guess.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>

#include "disclosure/unicode.h"
#include "importer/table/column_names.h"
#include "importer/table/table.h"

namespace holdfast::importer {
namespace {

using Words = std::vector<std::string_view>;

/// What columns are called that hold a category, spelt as `plain` has it.
struct Named {
  std::string_view category;
  Words words;
};
const std::array<Named, 11> kNamed{{
    {"user.contact.email", {"email", "mail", "emailaddress", "mailaddress", "emailadresse"}},
    {"user.contact.phone_number",
     {"phone", "phonenumber", "telephone", "telephonenumber", "tel", "mobile", "mobilephone", "cellphone", "telefon"}},
    {"user.contact.address.postal_code", {"zip", "zipcode", "postcode", "postalcode", "plz", "postleitzahl"}},
    {"user.contact.address.city", {"city", "town", "ort", "stadt"}},
    {"user.contact.address.street", {"street", "streetaddress", "strasse"}},
    {"user.contact.address.country", {"country", "land"}},
    {"user.demographic.date_of_birth", {"birthdate", "birthday", "dateofbirth", "dob", "geburtsdatum"}},
    {"user.demographic.gender", {"gender", "sex", "geschlecht"}},
    {"user.demographic.language", {"language", "sprache"}},
    {"user.name", {"name", "fullname"}},
    {"user.account.username", {"username", "login", "handle", "nickname"}},
}};
const Words kPersons{"subject",        "subjectid",   "user",     "userid",   "customer", "customerid", "customerno",
                     "customernumber", "member",      "memberid", "personid", "account",  "accountid",  "uid",
                     "kunde",          "kundennummer"};

/// "E-Mail" and "e_mail" are "email".
std::string plain(std::string_view name) {
  std::string out = disclosure::fold_case(name);
  std::erase_if(out, [](char c) {
    const bool letter = (c >= 'a' && c <= 'z') || static_cast<unsigned char>(c) >= 0x80;
    return !letter && !(c >= '0' && c <= '9');
  });
  return out;
}

/// Columns are taken off as they are understood.
class Columns {
 public:
  explicit Columns(const std::vector<std::string>& header) {
    for (const std::string& name : header) {
      if (!plain(name).empty()) left_.push_back(name);
    }
  }
  /// The one column that is called so; nothing when there are several. What no --map could name is none.
  std::optional<std::string> take(std::span<const std::string_view> words) {
    const auto called = [words](const std::string& name) {
      return std::ranges::find(words, plain(name)) != words.end() && name.find(',') == std::string::npos;
    };
    const auto found = std::ranges::find_if(left_, called);
    if (found == left_.end() || std::any_of(found + 1, left_.end(), called)) return std::nullopt;
    std::string out = std::move(*found);
    left_.erase(found);
    return out;
  }
  std::optional<std::string> take(std::string_view word) { return take(std::span(&word, 1)); }
  const std::vector<std::string>& left() const { return left_; }

 private:
  std::vector<std::string> left_;
};

bool is_one_of_its_category(const agreement::Collection& collection, std::string_view category) {
  return std::ranges::count(collection.fields, category, &agreement::Field::category) == 1;
}

}  // namespace

ColumnGuess guess_columns(const agreement::Collection& collection, const std::vector<std::string>& header,
                          const std::string& subject) {
  ColumnGuess out;
  Columns columns(header);
  auto person = columns.take(plain(subject));
  if (!person) person = columns.take(kPersons);
  std::vector<const agreement::Field*> missing;
  for (const agreement::Field& field : collection.fields) {
    if (const auto column = columns.take(plain(field.name))) {
      out.maps.push_back(field.name + "=" + *column);
    } else {
      missing.push_back(&field);
    }
  }
  if (collection.key) {
    const std::string key = plain(*collection.key), with_id = key + "id";
    auto column = columns.take(key);
    if (!column) column = columns.take(with_id);
    if (!column && person) column = columns.take("id");
    out.lacks_key = !column;
    if (column) out.maps.push_back(*collection.key + "=" + *column);
  }
  // A table of people has their id alone; beside another one it is that of the row.
  if (!person) person = columns.take("id");
  for (const agreement::Field* field : missing) {
    const auto named = std::ranges::find(kNamed, field->category, &Named::category);
    const bool certain = named != kNamed.end() && is_one_of_its_category(collection, field->category);
    const auto column = certain ? columns.take(named->words) : std::nullopt;
    if (column) {
      out.maps.push_back(field->name + "=" + *column);
    } else {
      out.without.push_back(field->name);
    }
  }
  out.subject = person.value_or("");
  out.left_out = columns.left();
  return out;
}

bool is_usual_column_name(std::string_view name) {
  const std::string word = plain(name);
  const auto has_it = [&word](const Words& words) { return std::ranges::find(words, word) != words.end(); };
  return word == "id" || has_it(kPersons) || std::ranges::any_of(kNamed, has_it, &Named::words);
}

Result<std::vector<std::string>> read_header(const std::string& path, const MappingOptions& options) {
  HF_TRY(const std::unique_ptr<Table> table, open_table(path, options, {}));
  std::vector<std::string> header;
  HF_CHECK(table->preview([&](TableRow& row) {
    if (row.number > table->rows_above()) header = std::move(row.cells);
    return header.empty();
  }));
  if (std::ranges::any_of(header, looks_like_value)) {
    return fail(Code::invalid, "cli.import.header", path,
                "the first row holds values; add a row that names the columns");
  }
  if (!header.empty()) return header;
  return fail(Code::invalid, "cli.import.header", path, "the file is empty; its first row must name the columns");
}

}  // namespace holdfast::importer
