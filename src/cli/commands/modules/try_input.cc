#include "cli/commands/modules/try_input.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "cli/frame/command.h"
#include "importer/table/chunks.h"
#include "importer/ingest/rows.h"
#include "sealed/formats/records.h"
#include "trustee/write/merge.h"

namespace holdfast::cli {
namespace {

constexpr std::size_t kProblemsTold = 10;
constexpr std::size_t kJobFrameBytes = 4u << 20;

/// A collection that the flow reads, as a table of the frame.
struct Source {
  agreement::CollectionIndex collection = 0;
  std::vector<vault::FieldTag> tags;  ///< of the columns
};

/// What the files have on one subject, by table of the frame.
struct Person {
  std::vector<std::vector<vault::Record>> records;
  std::vector<std::set<std::string>> keys;
};

class Reading {
 public:
  Reading(const agreement::Plan& plan, const agreement::Flow& flow, std::string subject)
      : plan_(plan), for_all_(flow.makes.has_value()) {
    out_.subject = std::move(subject);
    for (agreement::CollectionIndex c = 0; c < plan.collections.size(); ++c) {
      for (const agreement::Reads& reads : flow.reads) {
        if (reads.collection == c) add_source(reads);
      }
    }
  }

  Result<void> read(const dev::DataFile& file, const std::string& id_column) {
    const auto source = std::ranges::find(sources_, file.collection, &Source::collection);
    if (source == sources_.end()) {
      return fail(
          Code::invalid, "cli.try.data", file.path,
          fmt::format("the flow does not read {}; leave this file out", plan_.collections[file.collection].name));
    }
    const auto table = static_cast<std::size_t>(source - sources_.begin());
    Result<void> broken;
    const auto take = [&](importer::Chunk&& chunk) {
      broken = read_chunk(file, table, chunk);
      return broken.has_value();
    };
    importer::MappingOptions mapping;
    mapping.subject = importer::id_column_of(file.path, id_column);
    const auto read_chunks = importer::is_named_as_table(file.path) ? importer::read_csv_chunks : importer::read_ndjson_chunks;
    HF_TRY(const importer::ReadSummary summary, read_chunks(file.path, plan_.collections[file.collection], mapping, take));
    HF_CHECK(broken);
    if (summary.broken) return of_file(Result<void>(std::unexpected<Error>(*summary.broken)), file.path);
    for (const auto* remarks : {&summary.remarks.warnings, &summary.remarks.notes}) {
      for (const std::string& remark : *remarks) out_.problems.push_back(file.path + ": " + remark);
    }
    for (const std::string& column : summary.left_out) {
      out_.problems.push_back(fmt::format("{}: column {} is not a field of {}, and is skipped", file.path, column,
                                          plan_.collections[file.collection].name));
    }
    return {};
  }

  Result<TryInput> finish() {
    if (people_.empty()) {
      return fail(Code::not_found, "cli.try.subject", out_.subject,
                  "the data has no row of this subject that an import would accept; choose another subject with --id");
    }
    HF_TRY(auto writer, sealed::FrameWriter::create(shapes_));
    bool begun = false;
    for (const std::string& id : order_) {
      HF_CHECK(add(people_[id], writer));
      begun = true;
      if (writer.size_bytes() < kJobFrameBytes) continue;
      HF_CHECK(writer.finish(out_.frames.emplace_back()));
      begun = false;
    }
    if (begun) HF_CHECK(writer.finish(out_.frames.emplace_back()));
    out_.subjects = order_.size();
    return std::move(out_);
  }

 private:
  void add_source(const agreement::Reads& reads) {
    const agreement::Collection& collection = plan_.collections[reads.collection];
    Source source{reads.collection, {}};
    sealed::TableShape shape{collection.name, {}};
    TryInput::Table table{collection.name, {}, 0};
    for (const agreement::FieldIndex index : reads.fields) {
      const agreement::Field& field = collection.fields[index];
      source.tags.push_back(field.tag);
      shape.columns.push_back({field.name, field.type});
      table.columns.push_back(field.name);
    }
    sources_.push_back(std::move(source));
    shapes_.push_back(std::move(shape));
    out_.tables.push_back(std::move(table));
  }

  void reject(const dev::DataFile& file, std::uint64_t row, const std::string& why) {
    if (out_.problems.size() < kProblemsTold) out_.problems.push_back(fmt::format("{}:{}: {}", file.path, row, why));
  }

  Result<void> read_chunk(const dev::DataFile& file, std::size_t table, const importer::Chunk& chunk) {
    const agreement::Collection& collection = plan_.collections[file.collection];
    for (const importer::RowProblem& problem : chunk.problems) reject(file, problem.row, problem.field + ": " + problem.detail);
    out_.rejected += chunk.rejected;
    std::uint64_t last = 0;
    const auto on_row = [&](ingest::IncomingRow&& row) { take(table, collection, std::move(row)); };
    const auto on_problem = [&](std::uint64_t line, const Error& error) {
      reject(file, chunk.row_of(line), error.text());
      out_.rejected += line == last ? 0 : 1;
      last = line;
    };
    const auto rows = chunk.format == importer::Chunk::Format::csv
                          ? ingest::RowReader::csv(collection, on_row, on_problem)
                          : ingest::RowReader::ndjson(collection, on_row, on_problem);
    HF_CHECK(of_file(rows->feed(chunk.body), file.path));
    return of_file(rows->finish(), file.path);
  }

  /// As custody has them: a row that is there stays, and a later record of one person adds to the earlier.
  void take(std::size_t table, const agreement::Collection& collection, ingest::IncomingRow&& row) {
    if (!for_all_) {
      if (out_.subject.empty()) out_.subject = row.subject;
      if (row.subject != out_.subject) return;
    }
    const auto [found, is_new] = people_.try_emplace(row.subject);
    Person& person = found->second;
    if (is_new) {
      order_.push_back(row.subject);
      person.records.resize(sources_.size());
      person.keys.resize(sources_.size());
    }
    std::vector<vault::Record>& records = person.records[table];
    if (collection.append_only()) {
      if (person.keys[table].insert(row.key).second) records.push_back(std::move(row.record));
    } else if (records.empty()) {
      records.push_back(std::move(row.record));
    } else {
      trustee::merge(row.record, records.front());
    }
  }

  Result<void> add(const Person& person, sealed::FrameWriter& writer) {
    writer.begin_subject();
    for (std::size_t table = 0; table < sources_.size(); ++table) {
      for (const vault::Record& record : person.records[table]) {
        std::vector<ByteView> values;
        for (const vault::FieldTag tag : sources_[table].tags) {
          const Bytes* stored = record.find(tag);
          values.push_back(stored ? ByteView(*stored) : ByteView());
        }
        HF_CHECK(writer.add(table, values));
        ++out_.tables[table].rows;
      }
    }
    return {};
  }

  const agreement::Plan& plan_;
  const bool for_all_;
  std::vector<Source> sources_;
  std::vector<sealed::TableShape> shapes_;
  std::map<std::string, Person> people_;
  std::vector<std::string> order_;  ///< in which they first occur
  TryInput out_;
};

}  // namespace

Result<TryInput> read_try_input(const agreement::Plan& plan, const agreement::Flow& flow,
                                const std::vector<dev::DataFile>& files, const std::string& id_column,
                                const std::string& subject) {
  Reading reading(plan, flow, subject);
  for (const dev::DataFile& file : files) HF_CHECK(reading.read(file, id_column));
  return reading.finish();
}

}  // namespace holdfast::cli
