#pragma once

#include <string>

#include "base/stored_file.h"
#include "vault/records/record.h"

namespace holdfast::trustee {

/// The field of a record that holds a file.
struct FileAddress {
  LockerId locker;
  Pseudonym owner;
  vault::CollectionId collection = 0;
  Bytes key;  ///< empty for a collection's only record
  vault::FieldTag field = 0;
};

/// A file of a person's export.
struct ExportedFile {
  std::string path;  ///< in the archive
  StoredFile file;
  FileAddress address;
};

}  // namespace holdfast::trustee
