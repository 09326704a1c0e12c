#include "cli/commands/data/import_dry_run.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "importer/ingest/rows.h"
#include "trustee/write/findable.h"
#include "vault/records/record.h"

namespace holdfast::cli {

namespace json = boost::json;

Result<std::string> DryRun::judge(const importer::Chunk& chunk) {
  std::uint64_t accepted = 0, rejected = 0, last = 0;
  json::array errors;
  const auto reject = [&](std::uint64_t line, const Error& error) {
    rejected += line == last ? 0 : 1;
    last = line;
    errors.push_back(
        json::object{{"line", line}, {"field", error.where}, {"code", error.slug}, {"detail", error.what}});
  };
  const auto on_row = [&](ingest::IncomingRow&& row) {
    const std::vector<Error> faults = trustee::unfindable(collection_, row.record);
    for (const Error& fault : faults) reject(row.line, fault);
    if (!faults.empty()) return;
    Bytes encoded;
    if (const auto fits = vault::encode_record(row.record, encoded); !fits) return reject(row.line, fits.error());
    for (const trustee::UniqueValue& value : trustee::unique_values(collection_, row.record)) {
      if (value.plain.empty()) continue;
      const auto [first, is_new] = unique_.try_emplace(fmt::format("{}={}", value.field, value.plain),
                                                       First{row.subject, chunk.row_of(row.line)});
      if (is_new || first->second.subject == row.subject) continue;
      return reject(row.line, {Code::conflict, "vault.find.taken", "",
                               fmt::format("row {} has the same value for another subject, and the value must be unique",
                                           first->second.row)});
    }
    ++accepted;
  };
  const ingest::NoValue no_value = merge_ ? ingest::NoValue::told : ingest::NoValue::left_out;
  const auto rows = chunk.format == importer::Chunk::Format::csv
                        ? ingest::RowReader::csv(collection_, on_row, reject, no_value)
                        : ingest::RowReader::ndjson(collection_, on_row, reject, no_value);
  HF_CHECK(rows->feed(chunk.body));
  HF_CHECK(rows->finish());
  return json::serialize(json::object{{"accepted", accepted}, {"rejected", rejected}, {"errors", std::move(errors)}});
}

}  // namespace holdfast::cli
