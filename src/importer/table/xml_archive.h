#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "importer/table/input_file.h"

struct zip;

namespace holdfast::importer {

/// Receives the events of an XML part. Names come without their namespace prefix.
class XmlHandler {
 public:
  class Attributes {
   public:
    explicit Attributes(const char** pairs) : pairs_(pairs) {}
    /// Empty if the element has no such attribute.
    std::string_view operator[](std::string_view name) const;
    bool is_true(std::string_view name) const { return (*this)[name] == "1" || (*this)[name] == "true"; }

   private:
    const char** pairs_;
  };
  virtual ~XmlHandler() = default;
  virtual void open(std::string_view name, const Attributes& attributes) = 0;
  virtual void close(std::string_view /*name*/) {}
  virtual void text(std::string_view /*piece*/) {}
  /// True ends the parse early, without an error.
  virtual bool is_done() const { return false; }
};

/// A zip archive of XML parts, which are streamed.
class XmlArchive {
 public:
  /// A zip archive has its directory at the end, so a pipe is read into memory first, up to 256 MiB.
  /// invalid "cli.import.zipped", "cli.import.large".
  static Result<XmlArchive> open(InputFile file);

  bool has(const std::string& part) const;
  /// invalid "cli.import.workbook", "cli.import.expansion", "cli.import.zipped" (the part is encrypted).
  Result<void> parse(const std::string& part, XmlHandler& handler);

  const std::string& path() const { return path_; }
  std::uint64_t size() const { return size_; }
  /// The size of the archive, scaled by the progress in the current part.
  std::uint64_t read_bytes() const { return read_bytes_; }
  Error damaged(std::string_view why) const;

 private:
  struct CloseZip {
    void operator()(zip* archive) const;
  };
  XmlArchive() = default;

  std::string path_;
  std::unique_ptr<std::string> memory_;
  std::unique_ptr<zip, CloseZip> zip_;
  std::uint64_t size_ = 0, read_bytes_ = 0;
};

}  // namespace holdfast::importer
