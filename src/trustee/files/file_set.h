// A file set is one stored ZIP archive. Its members are read in place, so it is uploaded, erased and exported whole.
#pragma once

#include <map>
#include <memory>
#include <span>

#include "vault/files/file_segments.h"

struct zip;
struct zip_file;

namespace holdfast::trustee {

/// For one thread at a time. It borrows the store.
class FileSet {
 public:
  /// Reads and checks the archive's directory. Errors: invalid "file.set.malformed", "file.set.large"; those of
  /// FileReader::read.
  static Result<std::unique_ptr<FileSet>> open(const storage::FileStore& store, StoredFile archive);
  FileSet(const FileSet&) = delete;
  FileSet& operator=(const FileSet&) = delete;
  ~FileSet();

  /// not_found "file.set.member".
  Result<void> select(std::string_view name);
  /// Describes the selected member. It has no key and no hash.
  const StoredFile& member() const { return member_; }
  /// As FileReader::read, of the selected member. Offsets must not decrease.
  Result<std::span<const Bytes>> read(std::uint64_t offset, std::uint64_t end);

  /// Drops the key, the selected member and all plaintext except the directory. False if a read of the store has
  /// failed, so that the set cannot be resumed.
  bool suspend();
  /// `archive` must be the file that was opened.
  void resume(const storage::FileStore& store, StoredFile archive);
  /// An estimate of the memory that a suspended set uses.
  std::size_t directory_bytes() const { return directory_bytes_; }

 private:
  class Source;
  struct Close {
    void operator()(zip* archive) const;
    void operator()(zip_file* file) const;
  };

  FileSet();
  Result<void> read_directory();

  std::unique_ptr<Source> source_;
  std::unique_ptr<zip, Close> archive_;
  std::unique_ptr<zip_file, Close> file_;
  std::map<std::string, std::uint64_t> numbers_;  ///< of the members, by their names in NFC
  std::string folder_;  ///< with its slash, if it has all members; their names may then omit it
  std::size_t directory_bytes_ = 0;
  StoredFile member_;
  bool is_compressed_ = false;
  std::uint64_t position_ = 0;
  Bytes part_;
};

}  // namespace holdfast::trustee
