#include "importer/table/workbook.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <map>
#include <utility>

#include "importer/table/table_row.h"

namespace holdfast::importer {
namespace {

/// Excel allows 65,490 styles. Sheets and relationships are far fewer in practice.
constexpr std::size_t kWorkbookItemsMax = 200'000;

std::uint64_t index_or_zero(std::string_view text) {
  std::uint64_t out = 0;
  std::from_chars(text.data(), text.data() + text.size(), out);
  return out;
}

/// The relationships of one part, which say where the other parts are (ECMA-376 Part 2).
class Relationships final : public XmlHandler {
 public:
  /// `source` is empty for the package itself.
  Result<void> load(XmlArchive& archive, const std::filesystem::path& source) {
    folder_ = source.parent_path();
    const std::string part = (folder_ / "_rels" / (source.filename().string() + ".rels")).string();
    return archive.has(part) ? archive.parse(part, *this) : Result<void>();
  }
  void open(std::string_view name, const Attributes& attributes) override {
    if (name != "Relationship") return;
    const std::string_view type = attributes["Type"];
    const std::filesystem::path part = ("/" / folder_ / attributes["Target"]).lexically_normal().relative_path();
    by_id_[std::string(attributes["Id"])] = {std::string(type.substr(type.rfind('/') + 1)), part.string()};
  }
  bool is_done() const override { return by_id_.size() > kWorkbookItemsMax; }

  /// Empty if there is none of this type.
  std::string part_of(std::string_view type) const {
    const auto found = std::ranges::find_if(by_id_, [type](const auto& each) { return each.second.type == type; });
    return found == by_id_.end() ? "" : found->second.part;
  }
  std::string worksheet(std::string_view id) const {
    const auto found = by_id_.find(std::string(id));
    return found == by_id_.end() || found->second.type != "worksheet" ? "" : found->second.part;
  }

 private:
  struct Target {
    std::string type, part;
  };
  std::filesystem::path folder_;
  std::map<std::string, Target> by_id_;
};

class WorkbookPart final : public XmlHandler {
 public:
  WorkbookPart(const Relationships& relationships, Workbook& out) : relationships_(relationships), out_(out) {}
  void open(std::string_view name, const Attributes& attributes) override {
    // Excel writes a second workbookPr, of another namespace, into its extensions.
    if (name == "workbookPr" && attributes.is_true("date1904")) out_.counts_from_1904 = true;
    if (name == "calcPr") out_.recalculates_on_load = attributes.is_true("fullCalcOnLoad");
    if (name != "sheet") return;
    std::string part = relationships_.worksheet(attributes["id"]);
    const bool is_hidden = attributes["state"] == "hidden" || attributes["state"] == "veryHidden";
    if (!part.empty()) out_.sheets.push_back({std::string(attributes["name"]), std::move(part), is_hidden});
  }
  bool is_done() const override { return out_.sheets.size() > kSheetsMax; }
  static constexpr std::size_t kSheetsMax = 1000;

 private:
  const Relationships& relationships_;
  Workbook& out_;
};

class StylesPart final : public XmlHandler {
 public:
  explicit StylesPart(Workbook& out) : out_(out) {}
  void open(std::string_view name, const Attributes& attributes) override {
    // Conditional formats and named styles have elements of the same names.
    if (name == "numFmts") in_formats_ = true;
    if (name == "cellXfs") in_styles_ = true;
    const std::uint64_t id = index_or_zero(attributes["numFmtId"]);
    if (name == "numFmt" && in_formats_) custom_[id] = CellFormat::parse(attributes["formatCode"]);
    if (name != "xf" || !in_styles_) return;
    const auto custom = custom_.find(id);
    out_.formats.push_back(custom == custom_.end() ? CellFormat::built_in(id) : custom->second);
  }
  void close(std::string_view name) override {
    if (name == "numFmts") in_formats_ = false;
    if (name == "cellXfs") in_styles_ = false;
  }
  bool is_done() const override { return custom_.size() + out_.formats.size() > kWorkbookItemsMax; }

 private:
  Workbook& out_;
  std::map<std::uint64_t, CellFormat> custom_;
  bool in_formats_ = false, in_styles_ = false;
};

class SharedStringsPart final : public XmlHandler {
 public:
  explicit SharedStringsPart(Workbook& out) : out_(out) {}
  void open(std::string_view name, const Attributes&) override { item_.open(name); }
  void text(std::string_view piece) override { item_.text(piece); }
  void close(std::string_view name) override {
    item_.close(name);
    if (name != "si") return;
    out_.strings += item_.take();
    out_.string_ends.push_back(static_cast<std::uint32_t>(out_.strings.size()));
  }
  bool is_done() const override {
    constexpr std::size_t kBytesMax = 512u << 20;
    return out_.strings.size() + sizeof(std::uint32_t) * out_.string_ends.size() > kBytesMax;
  }

 private:
  Workbook& out_;
  StringItem item_;
};

/// The UTF-16 code unit of an escape at the start of `text`.
std::optional<std::uint32_t> escaped_unit(std::string_view text) {
  std::uint32_t unit = 0;
  if (text.size() < 7 || !text.starts_with("_x") || text[6] != '_') return std::nullopt;
  return std::from_chars(text.data() + 2, text.data() + 6, unit, 16).ptr == text.data() + 6 ? std::optional(unit)
                                                                                            : std::nullopt;
}

void append_code_point(std::string& out, std::uint32_t point) {
  const int more = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  const std::uint32_t lead = more == 0 ? 0 : (0xFF80u >> more) & 0xFF;
  out += static_cast<char>(lead | point >> (6 * more));
  for (int i = more - 1; i >= 0; --i) out += static_cast<char>(0x80 | (point >> (6 * i) & 0x3F));
}

}  // namespace

void StringItem::open(std::string_view name) {
  if (name == "rPh") in_guide_ = true;
  in_text_ = name == "t" && !in_guide_;
}

void StringItem::close(std::string_view name) {
  if (name == "rPh") in_guide_ = false;
  in_text_ = false;
}

void StringItem::text(std::string_view piece) {
  // A text that is cut here still exceeds the limit on a row, so it is never used.
  if (in_text_ && text_.size() <= 7 * kFileRowBytesMax) text_ += piece;
}

std::string StringItem::take() { return unescape_xstring(std::exchange(text_, {})); }

std::string unescape_xstring(std::string text) {
  if (text.find("_x") == std::string::npos) return text;
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    const std::uint32_t unit = escaped_unit(rest).value_or(0xDC00);  // a lone low surrogate is no character either
    const bool is_pair = unit >> 10 == 0x36 && escaped_unit(rest.substr(7)).value_or(0) >> 10 == 0x37;
    if (is_pair) {
      append_code_point(out, 0x10000 + ((unit & 0x3FF) << 10) + (*escaped_unit(rest.substr(7)) & 0x3FF));
      rest.remove_prefix(14);
    } else if (unit >> 11 != 0x1B) {
      append_code_point(out, unit);
      rest.remove_prefix(7);
    } else {
      out += rest.front();
      rest.remove_prefix(1);
    }
  }
  return out;
}

Result<Workbook> Workbook::load(XmlArchive& archive) {
  Relationships package, parts;
  if (archive.has("[Content_Types].xml")) HF_CHECK(package.load(archive, ""));
  const std::string main = package.part_of("officeDocument");
  if (main.empty()) {
    return fail(Code::invalid, "cli.import.zipped", archive.path(),
                "this is a zip archive, not an .xlsx workbook; unpack it first");
  }
  if (main.ends_with(".bin")) {
    return fail(Code::invalid, "cli.import.zipped", archive.path(),
                "this is a binary workbook (.xlsb), which is not supported; save it as .xlsx");
  }
  HF_CHECK(parts.load(archive, main));
  Workbook out;
  WorkbookPart workbook(parts, out);
  StylesPart styles(out);
  SharedStringsPart strings(out);
  HF_CHECK(archive.parse(main, workbook));
  if (out.sheets.empty()) {
    return fail(Code::invalid, "cli.import.zipped", archive.path(),
                "this Office document has no worksheet; copy the table into a spreadsheet, and save that");
  }
  if (const std::string part = parts.part_of("styles"); !part.empty()) HF_CHECK(archive.parse(part, styles));
  // Some writers name this part although they write inline strings. A cell that needs it reports its absence.
  if (const std::string part = parts.part_of("sharedStrings"); archive.has(part))
    HF_CHECK(archive.parse(part, strings));
  if (parts.is_done() || workbook.is_done() || styles.is_done() || strings.is_done()) {
    return fail(Code::invalid, "cli.import.large", archive.path(),
                "the workbook has more than 512 MiB of distinct texts, 1,000 sheets or 200,000 styles; save the sheet "
                "as CSV UTF-8");
  }
  return out;
}

}  // namespace holdfast::importer
