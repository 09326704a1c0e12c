// A person's export of any size. Its entry has the digest of all its bytes, so it is written to a spool first, and sent
// from there. A slow client therefore holds no thread and no lock, and later writes do not change what it gets.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/spool.h"
#include "trustee/files/held_file.h"
#include "trustee/files/transfer.h"
#include "trustee/loops/task.h"
#include "trustee/read/disclosure.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

struct ExportWanted {
  enum class Form : std::uint8_t {
    whole,
    archive,  ///< whole; the caller gets the files too, so the entry counts their bytes
    brief,    ///< for a page: of long lists it has only the last items
    table,    ///< one collection as CSV
  };
  Form form = Form::whole;
  std::string collection{};   ///< of a table
  bool is_of_others = false;  ///< of a table: it has the records that reference the person
};

/// What an export has besides its first piece. One coroutine at a time may use it. It must not outlive the trustee.
class ExportSpool {
 public:
  explicit ExportSpool(Trustee::Impl& impl);
  ExportSpool(const ExportSpool&) = delete;
  ExportSpool& operator=(const ExportSpool&) = delete;
  ~ExportSpool();

  // ---- while the export is written
  Spool& spool() { return spool_; }
  SpooledText& text() { return text_; }
  void add_file(const ExportedFile& file);
  void add_missing_file(std::string_view line);
  /// Notes somebody else whose erasure removes or changes a record of the export.
  void add_person(const Pseudonym& person);
  /// Blocks. Errors: unavailable "export.spool".
  Result<std::string> first_piece() { return read_blocks(text_, next_text_); }

  // ---- once it is logged. The coroutines return nothing at the end. Errors: as first_piece.
  std::uint64_t size_bytes() const { return text_.size_bytes(); }
  /// Also not_found "file.link.ended", once another person in the export has been erased.
  Task<std::string> next_piece();
  Task<std::vector<ExportedFile>> next_files();
  /// Lines, one for each file that the app has and the vault lacks.
  Task<std::string> next_missing_files();
  std::uint64_t missing_files_bytes() const { return missing_.size_bytes(); }

  /// Fails if one of the other people in the text has been erased.
  Result<void> check_people();

 private:
  static Result<std::string> read_blocks(const SpooledText& text, std::size_t& next);
  Task<std::string> read_off_loop(const SpooledText& text, std::size_t& next);

  Trustee::Impl& impl_;
  Spool spool_;
  SpooledText text_{spool_}, files_{spool_}, missing_{spool_}, people_{spool_};
  std::size_t next_text_ = 0, next_files_ = 0, next_missing_ = 0;
  Pseudonym last_person_;
  std::uint64_t erasures_;  ///< of the vault, when `people_` were last known to be there
};

/// Its payload is the first piece, which is all of an export of ordinary size.
struct Export : Disclosure {
  std::unique_ptr<ExportSpool> rest;
  std::uint64_t file_bytes = 0;  ///< of all files that it lists
  TransferCheck check;           ///< fails once the person is erased, or their session's party is suspended
};

}  // namespace holdfast::trustee
