// Copies mapped files into `file` fields, beside the mirror's thread, so that a large or missing file delays no row.
#pragma once

#include <future>

#include "mirror/source/mapping.h"
#include "mirror/state/state.h"
#include "mirror/sync/vault_client.h"

namespace holdfast::mirror {

/// Sends a request whose `url` is a path, with the body from the source if there is one. Any status other than 2xx is
/// an error. It must not share a connection with the VaultClient.
using FileTransport = std::function<Result<void>(fetch::Request, const fetch::BodySource&)>;

enum class RowChange : std::uint8_t {
  none,
  updated,     ///< the file may have new content under the same path
  new_record,  ///< the vault may lack the file
};
/// An empty `path` removes the copy. Without a `name`, the copy has the end of the path.
/// Adds a cell to the row's CSV `line`, so that the vault learns of a missing file together with its row. Returns true
/// if the cell has a note: the line must then be sent, even if the row is unchanged.
bool queue_file_copy(State& state, const CollectionMapping& mapped, const FileMapping& file, const RecordName& record,
                     std::string_view path, std::string_view name, RowChange change, std::string& line);
class RowSource;
/// The source's CSV header, with the columns of those cells.
std::string header_with_file_notes(const RowSource& source);

class FileCopies {
 public:
  FileCopies(State& state, const Mapping& mapping, const FileTransport& transport)
      : state_(state), mapping_(mapping), transport_(transport) {}

  /// Records finished copies, and starts those that are due. Call it only while no row is on its way to the vault.
  Result<void> advance();

 private:
  struct Copy {
    std::int64_t id = 0;
    std::string record_url, path, name;
    const FileMapping* file = nullptr;
    std::optional<std::string>
        tag;  ///< of the vault's copy: empty if it has none, and without a value if that is unknown
    RecordName record;
    std::int64_t collection = 0;
    std::string problem;    ///< of the last attempt
    bool is_retry = false;  ///< only the last attempt's failure made it due
    bool is_too_large = false;
  };
  /// Tells exports why the file is missing. An empty `reason` says that it is not.
  Result<void> note_missing(const Copy& copy, std::string_view reason, bool removes_copy = false) const;
  void attempt(FileStore& store, Copy& copy) const;
  Result<void> record_result(Copy copy);
  Result<void> transfer(FileStore& store, Copy& copy) const;
  std::vector<Copy> transfer_all(std::vector<Copy> copies) const;

  State& state_;
  const Mapping& mapping_;
  const FileTransport& transport_;
  std::future<std::vector<Copy>> running_;
};

}  // namespace holdfast::mirror
