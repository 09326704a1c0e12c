#include "importer/table/xml_archive.h"

#include <expat.h>
#include <fmt/format.h>
#include <zip.h>

#include <algorithm>
#include <filesystem>

namespace holdfast::importer {
namespace {

std::string_view local_name(std::string_view name) { return name.substr(name.find(':') + 1); }

/// Expat, with bounds on what a part can make it hold.
class XmlParser {
 public:
  explicit XmlParser(XmlHandler& handler) : handler_(handler), parser_(XML_ParserCreate(nullptr)) {
    HF_ASSERT(parser_ != nullptr);
    XML_SetUserData(parser_, this);
    XML_SetElementHandler(parser_, &on_open, &on_close);
    XML_SetCharacterDataHandler(parser_, &on_text);
    // Open Packaging Conventions forbid a DTD, and without one there are no entities to expand.
    XML_SetStartDoctypeDeclHandler(parser_, [](void* self, const XML_Char*, const XML_Char*, const XML_Char*, int) {
      XML_StopParser(static_cast<XmlParser*>(self)->parser_, XML_FALSE);
    });
  }
  ~XmlParser() { XML_ParserFree(parser_); }
  XmlParser(const XmlParser&) = delete;
  XmlParser& operator=(const XmlParser&) = delete;

  /// An empty piece ends the document.
  bool feed(std::string_view piece) {
    bytes_without_event_ += piece.size();
    return XML_Parse(parser_, piece.data(), static_cast<int>(piece.size()), piece.empty()) == XML_STATUS_OK &&
           bytes_without_event_ <= kTagBytesMax;
  }

 private:
  static constexpr std::size_t kTagBytesMax = 8u << 20, kDepthMax = 64;

  static void on_open(void* data, const XML_Char* name, const XML_Char** attributes) {
    auto& self = *static_cast<XmlParser*>(data);
    self.bytes_without_event_ = 0;
    if (++self.depth_ > kDepthMax) XML_StopParser(self.parser_, XML_FALSE);
    if (!self.handler_.is_done()) self.handler_.open(local_name(name), XmlHandler::Attributes(attributes));
  }
  static void on_close(void* data, const XML_Char* name) {
    auto& self = *static_cast<XmlParser*>(data);
    --self.depth_;
    if (!self.handler_.is_done()) self.handler_.close(local_name(name));
  }
  static void on_text(void* data, const XML_Char* text, int size) {
    auto& self = *static_cast<XmlParser*>(data);
    self.bytes_without_event_ = 0;
    if (!self.handler_.is_done()) self.handler_.text({text, static_cast<std::size_t>(size)});
  }

  XmlHandler& handler_;
  XML_Parser parser_;
  std::size_t bytes_without_event_ = 0, depth_ = 0;
};

Result<void> read_into_memory(InputFile& file, std::string& out) {
  constexpr std::size_t kPipedBytesMax = 256u << 20;
  while (!file.at_end()) {
    HF_CHECK(file.read(out));
    if (out.size() > kPipedBytesMax) {
      return fail(Code::invalid, "cli.import.large", file.path(),
                  "a workbook from a pipe or in gzip may have at most 256 MiB; save it as a file, and import that");
    }
  }
  return {};
}

}  // namespace

std::string_view XmlHandler::Attributes::operator[](std::string_view name) const {
  for (const char** pair = pairs_; *pair != nullptr; pair += 2) {
    if (local_name(pair[0]) == name && !std::string_view(pair[0]).starts_with("xmlns")) return pair[1];
  }
  return {};
}

void XmlArchive::CloseZip::operator()(zip* archive) const { zip_discard(archive); }

Result<XmlArchive> XmlArchive::open(InputFile file) {
  XmlArchive out;
  out.path_ = file.path();
  if (file.is_regular() && !file.is_gzip()) {
    std::error_code ignored;
    out.size_ = std::filesystem::file_size(out.path_, ignored);
    out.zip_.reset(zip_open(out.path_.c_str(), ZIP_RDONLY, nullptr));
  } else {
    out.memory_ = std::make_unique<std::string>();
    HF_CHECK(read_into_memory(file, *out.memory_));
    out.size_ = file.read_bytes();
    zip_source_t* const source = zip_source_buffer_create(out.memory_->data(), out.memory_->size(), 0, nullptr);
    out.zip_.reset(zip_open_from_source(source, ZIP_RDONLY, nullptr));
    if (!out.zip_) zip_source_free(source);
  }
  if (out.zip_) return out;
  return fail(Code::invalid, "cli.import.zipped", out.path_,
              "this workbook or zip archive is truncated or damaged; download or save it again");
}

bool XmlArchive::has(const std::string& part) const {
  return zip_name_locate(zip_.get(), part.c_str(), ZIP_FL_NOCASE) >= 0;
}

Error XmlArchive::damaged(std::string_view why) const {
  return {Code::invalid, "cli.import.workbook", path_,
          fmt::format("the workbook is damaged: {}; open it in a spreadsheet, and save it again", why)};
}

Result<void> XmlArchive::parse(const std::string& part, XmlHandler& handler) {
  zip_stat_t stat{};
  if (zip_stat(zip_.get(), part.c_str(), ZIP_FL_NOCASE, &stat) != 0) {
    return std::unexpected(damaged("one of its parts is missing"));
  }
  if (stat.encryption_method != ZIP_EM_NONE) {
    return fail(Code::invalid, "cli.import.zipped", path_,
                "this workbook is encrypted; save a copy without a password");
  }
  HF_CHECK(check_expansion(size_, stat.size, path_));
  const std::unique_ptr<zip_file_t, int (*)(zip_file_t*)> entry(zip_fopen_index(zip_.get(), stat.index, 0),
                                                                &zip_fclose);
  XmlParser parser(handler);
  std::string buffer(256u << 10, '\0');
  std::uint64_t expanded = 0;
  for (zip_int64_t count = 1; count > 0 && !handler.is_done();) {
    // libzip checks the CRC at the end of the part. The size in the directory may be false.
    count = entry ? zip_fread(entry.get(), buffer.data(), buffer.size()) : -1;
    if (count >= 0) expanded += static_cast<std::uint64_t>(count);
    if (count < 0 || expanded > stat.size) return std::unexpected(damaged("a part cannot be decompressed"));
    const double share = static_cast<double>(expanded) / static_cast<double>(std::max<zip_uint64_t>(stat.size, 1));
    read_bytes_ = static_cast<std::uint64_t>(share * static_cast<double>(size_));
    if (!parser.feed({buffer.data(), static_cast<std::size_t>(count)}) && !handler.is_done()) {
      return std::unexpected(damaged("a part is not valid workbook XML"));
    }
  }
  return {};
}

}  // namespace holdfast::importer
