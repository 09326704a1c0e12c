#include "importer/table/file_kind.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "disclosure/unicode.h"

namespace holdfast::importer {
namespace {

constexpr std::string_view kZipMagic = "PK\x03\x04", kCompoundFileMagic = "\xD0\xCF\x11\xE0";

bool has_at(std::string_view text, std::size_t at, std::string_view part) {
  return text.size() >= at && text.substr(at).starts_with(part);
}

/// An OpenDocument file begins with the entry "mimetype", whose name follows a header of 30 bytes.
bool is_open_document(std::string_view head) { return head.starts_with(kZipMagic) && has_at(head, 30, "mimetype"); }

/// Office stores an encrypted workbook in a compound file, as a stream with this name in UTF-16.
bool has_encrypted_package(InputFile& file) {
  std::string name, window;
  for (const char c : std::string_view("EncryptedPackage")) name += {c, '\0'};
  while (!file.at_end() && file.read(window)) {
    if (window.find(name) != std::string::npos) return true;
    window.erase(0, window.size() - std::min(window.size(), name.size()));
  }
  return false;
}

/// The program that decompresses this format to standard output, or nothing.
std::string_view decompressor_of(std::string_view head) {
  if (head.starts_with("\x1F\x8B")) return "zcat";  // gzip within gzip
  if (head.starts_with("\x28\xB5\x2F\xFD")) return "zstdcat";
  if (head.starts_with("\xFD\x37zXZ")) return "xzcat";
  if (head.starts_with("BZh") && has_at(head, 4, "1AY&SY")) return "bzcat";
  return {};
}

std::string folded_name_without_gz(std::string_view path) {
  std::string name = disclosure::fold_case(path);
  if (name.ends_with(".gz")) name.resize(name.size() - 3);
  return name;
}

}  // namespace

bool may_be_xlsx(std::string_view head) { return head.starts_with(kZipMagic) && !is_open_document(head); }

Result<void> require_text(InputFile& file) {
  const std::string_view head = file.head();
  const std::string& path = file.path();
  if (is_open_document(head)) {
    return fail(Code::invalid, "cli.import.zipped", path,
                "this is an OpenDocument workbook (.ods), which is not supported; save the sheet as CSV UTF-8, or as "
                ".xlsx for an import");
  }
  if (head.starts_with(kCompoundFileMagic)) {
    if (has_encrypted_package(file)) {
      return fail(Code::invalid, "cli.import.zipped", path,
                  "this workbook is encrypted; open it, and save a copy without a password or a protection label");
    }
    return fail(Code::invalid, "cli.import.zipped", path,
                "this is a workbook in the old Excel format (.xls), which is not supported; save the sheet as CSV "
                "UTF-8, or as .xlsx for an import");
  }
  const auto has_entry = [head](std::string_view name) { return head.find(name) != std::string_view::npos; };
  if (head.starts_with(kZipMagic) && (has_entry("xl/work") || has_entry("[Content_Types].xml"))) {
    return fail(Code::invalid, "cli.import.zipped", path,
                "expected a text file, but this is a spreadsheet workbook; save the sheet as CSV UTF-8");
  }
  const bool is_tar = has_at(head, 257, "ustar") && has_at(head, 99, {"\0", 1});
  if (head.starts_with(kZipMagic) || head.starts_with("7z\xBC\xAF") || is_tar) {
    return fail(Code::invalid, "cli.import.zipped", path, "this is an archive (zip, tar or 7z); unpack it first");
  }
  if (const std::string_view program = decompressor_of(head); !program.empty()) {
    return fail(Code::invalid, "cli.import.zipped", path,
                fmt::format("this compression format is not supported; decompress it with {} first", program));
  }
  if (head.starts_with("PAR1\x15")) {
    return fail(Code::invalid, "cli.import.zipped", path,
                "this is a Parquet file, which is not supported; export the table as CSV or JSON");
  }
  return {};
}

bool is_named_as_table(std::string_view path) {
  const std::string name = folded_name_without_gz(path);
  return !name.ends_with("json") && !name.ends_with(".jsonl");
}

std::string folded_stem(std::string_view path) {
  return std::filesystem::path(folded_name_without_gz(path)).stem().string();
}

}  // namespace holdfast::importer
