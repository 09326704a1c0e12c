#pragma once

#include "mirror/source/mapping.h"
#include "mirror/sync/file_copies.h"
#include "mirror/sync/vault_client.h"

namespace holdfast::mirror {

struct RunOptions {
  bool keeps_trying = false;  ///< It also retries what prevents its start, because an app creates its tables later.
  bool sets_up = false;       ///< See store_slot_settings.
  std::string psql;           ///< See add_psql_command.
};

/// Copies the mapped tables and follows them, until the process ends. It may be killed at any moment. It retries every
/// failure, and returns only one that prevents a new mirror from starting, or shows that it is the wrong party. `log`
/// gets no id and no value. Another thread uses `log` and `rights_vault`.
Result<void> run(const Mapping& mapping, const std::string& folder, VaultClient& vault, VaultClient& rights_vault,
                 const FileTransport& file_transport, const std::function<void(const std::string&)>& log,
                 const RunOptions& options);

struct Difference {
  enum class Kind : std::uint8_t { only_in_database, only_in_vault, values };
  Kind kind = Kind::values;
  std::string collection;
  RecordName record;
  std::vector<std::string> fields{};
};

/// Compares every value. Of the state in `folder`, it uses only the list of withheld records. Returns the number of
/// rows, which `progress` gets meanwhile.
Result<std::uint64_t> compare(const Mapping& mapping, const std::string& folder, VaultClient& vault,
                              const std::function<void(Difference)>& report,
                              const std::function<void(std::uint64_t)>& progress);

/// The agreement in force. invalid "mirror.agreement" if it names no mirror.
Result<agreement::PlanPtr> fetch_agreement(VaultClient& vault);

}  // namespace holdfast::mirror
