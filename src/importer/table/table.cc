#include "importer/table/table.h"

#include "importer/table/file_kind.h"
#include "importer/table/sheet_table.h"
#include "importer/table/text_table.h"

namespace holdfast::importer {

Result<std::unique_ptr<Table>> open_table(const std::string& path, const MappingOptions& options,
                                          std::string_view collection) {
  HF_TRY(InputFile file, InputFile::open(path));
  if (may_be_xlsx(file.head())) return open_sheet_table(std::move(file), options, collection);
  return open_text_table(std::move(file), options);
}

}  // namespace holdfast::importer
