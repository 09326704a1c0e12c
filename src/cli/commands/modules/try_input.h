#pragma once

#include <string>
#include <vector>

#include "agreement/plan.h"
#include "base/bytes.h"
#include "base/result.h"
#include "dev/dev_data.h"

namespace holdfast::cli {

/// What a flow's sealed module is handed of the people in some files, as if these had been imported.
struct TryInput {
  std::vector<Bytes> frames;  ///< of a request one, of a job as many as it takes
  struct Table {
    std::string name;
    std::vector<std::string> columns;
    std::uint64_t rows = 0;
  };
  std::vector<Table> tables;
  std::string subject;  ///< whose request it is; empty: a job's
  std::uint64_t subjects = 0;
  std::vector<std::string> problems;  ///< rows that an import would reject, the first of them, "views.csv:3: …"
  std::uint64_t rejected = 0;
};

/// `id_column`: of the subject's id. `subject`: whose request; empty: that of the first row. Errors: those of reading
/// tables; not_found "cli.try.subject": the files have nothing of this subject, or of anybody.
Result<TryInput> read_try_input(const agreement::Plan& plan, const agreement::Flow& flow,
                                const std::vector<dev::DataFile>& files, const std::string& id_column,
                                const std::string& subject);

}  // namespace holdfast::cli
