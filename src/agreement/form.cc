#include "agreement/form.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>

#include "agreement/syntax/spelling.h"
#include "base/result.h"

namespace holdfast::agreement {
namespace {

using Kind = Form::Kind;

constexpr std::array<std::string_view, 5> kLevels{"nothing", "aggregate", "token", "generalised", "clear"};

/// A type that a form can be made of; `least` is the least argument for it where that is not the form's own.
struct Takes {
  FieldType type;
  std::int64_t least = 0;
  std::string_view note = "";  ///< what messages say of that
};
constexpr Takes kTakesAny[] = {
    {FieldType::text},   {FieldType::integer},  {FieldType::decimal}, {FieldType::boolean},   {FieldType::date},
    {FieldType::time},   {FieldType::duration}, {FieldType::bytes},   {FieldType::text_list}, {FieldType::json},
    {FieldType::float_}, {FieldType::raw_text}, {FieldType::subject}, {FieldType::file}};
/// A file has no token.
constexpr auto kTakesValues = std::span<const Takes>(kTakesAny).first(std::size(kTakesAny) - 1);
constexpr Takes kText[] = {{FieldType::text}};
constexpr Takes kDates[] = {{FieldType::date}};
constexpr Takes kCalendar[] = {{FieldType::date}, {FieldType::time}};
/// A range of 1 is the whole number itself under another name.
constexpr Takes kNumbers[] = {
    {FieldType::decimal}, {FieldType::integer, 2, " (2 or more)"}, {FieldType::duration, 2, " (seconds, 2 or more)"}};

struct Row {
  Kind kind;
  Level level;
  std::string_view before, after;  ///< how it is spelled, around its argument
  std::int64_t least, most;        ///< of the argument; a form that has none: 0 and 0
  std::span<const Takes> takes;
  std::string_view example;  ///< as somebody may write it
};

/// Every form, in the order of Form::Kind, which is that of messages. How a form is made and how it is looked at before
/// it leaves is not here: each has code of its own (disclosure/form.cc, disclosure/inspect.cc).
constexpr Row kForms[] = {
    {Kind::clear, Level::clear, "clear", "", 0, 0, kTakesAny, "clear"},
    {Kind::month, Level::generalised, "month", "", 0, 0, kCalendar, "month"},
    {Kind::year, Level::generalised, "year", "", 0, 0, kCalendar, "year"},
    {Kind::first, Level::generalised, "first ", "", 1, 1000, kText, "first 3"},
    {Kind::range, Level::generalised, "range of ", "", 1, 1'000'000'000'000, kNumbers, "range of 10"},
    {Kind::age_band, Level::generalised, "age band of ", "", 2, 50, kDates, "age band of 10"},
    // 4 decimals are 11 metres; more would be the place itself.
    {Kind::place, Level::generalised, "place to ", " decimals", 0, 4, kText, "place to 1 decimal"},
    {Kind::token, Level::token, "token", "", 0, 0, kTakesValues, "token"},
    {Kind::redacted, Level::nothing, "redacted", "", 0, 0, kTakesAny, "redacted"},
};

constexpr bool is_in_order() {
  for (std::size_t i = 0; i < std::size(kForms); ++i) {
    if (kForms[i].kind != static_cast<Kind>(i)) return false;
  }
  return std::size(kForms) == static_cast<std::size_t>(Kind::redacted) + 1;
}
static_assert(is_in_order());

const Row& row_of(Kind kind) {
  HF_ASSERT(static_cast<std::size_t>(kind) < std::size(kForms));
  return kForms[static_cast<std::size_t>(kind)];
}

const Takes* find_type(const Row& row, FieldType type) {
  const auto found = std::ranges::find(row.takes, type, &Takes::type);
  return found == row.takes.end() ? nullptr : &*found;
}

/// "first N".
std::string pattern_of(const Row& row) { return fmt::format("{}{}{}", row.before, row.most > 0 ? "N" : "", row.after); }

/// "clear, token or redacted".
std::string listed(const std::vector<std::string>& forms) {
  std::string out;
  for (std::size_t i = 0; i < forms.size(); ++i) {
    out += (i == 0 ? "" : i + 1 < forms.size() ? ", " : " or ") + forms[i];
  }
  return out;
}

}  // namespace

std::string_view to_string(Level level) { return kLevels[static_cast<std::size_t>(level)]; }

std::optional<Level> parse_level(std::string_view text) {
  for (const Level level : {Level::aggregate, Level::token, Level::generalised}) {
    if (text == to_string(level)) return level;
  }
  return std::nullopt;
}

Level level_of(const Form& form) { return row_of(form.kind).level; }

std::string Form::text() const {
  const Row& row = row_of(kind);
  if (row.most == 0) return std::string(row.before);
  const bool one = argument == 1 && row.after.ends_with('s');
  return fmt::format("{}{}{}", row.before, argument, row.after.substr(0, row.after.size() - (one ? 1 : 0)));
}

std::optional<Form> parse_form(std::string_view text) {
  for (const Row& row : kForms) {
    if (!text.starts_with(row.before)) continue;
    Form form{row.kind};
    if (row.most > 0) {
      const std::string_view rest = text.substr(row.before.size());
      const std::string_view digits = rest.substr(0, rest.find(' '));
      const auto argument = digits == "0" ? std::optional<std::uint64_t>(0) : parse_count(digits);
      if (!argument || *argument > static_cast<std::uint64_t>(row.most)) return std::nullopt;
      form.argument = static_cast<std::int64_t>(*argument);
      if (form.argument < row.least) return std::nullopt;
    }
    return form.text() == text ? std::optional(form) : std::nullopt;
  }
  return std::nullopt;
}

bool fits(const Form& form, FieldType type) {
  const Takes* const takes = find_type(row_of(form.kind), type);
  return takes && form.argument >= takes->least;
}

std::string forms_of(FieldType type) {
  std::vector<std::string> out;
  for (const Row& row : kForms) {
    if (const Takes* const takes = find_type(row, type)) out.push_back(pattern_of(row).append(takes->note));
  }
  return listed(out);
}

std::string forms_from(Level least) {
  std::vector<std::string> out;
  for (const Row& row : kForms) {
    if (row.level >= least) out.push_back(pattern_of(row));
  }
  return listed(out);
}

std::vector<std::string_view> form_examples(Level least) {
  std::vector<std::string_view> out;
  for (const Row& row : kForms) {
    if (row.level >= least) out.push_back(row.example);
  }
  return out;
}

}  // namespace holdfast::agreement
