#include "importer/deferred/import_deferred.h"

#include <boost/json.hpp>
#include <utility>

#include "base/hash.h"
#include "base/json.h"

namespace holdfast::importer {
namespace {

/// One row of a report in the spool. The lists are hashes of eight bytes.
struct ReportedRow {
  explicit ReportedRow(ByteReader& in)
      : subject(in.sized()), creates(in.u8() != 0), missing(in.sized()), unique(in.sized()) {}
  ByteView subject;
  bool creates;
  ByteReader missing, unique;
};

void put_numbers(Bytes& out, const std::vector<std::uint64_t>& numbers) {
  put_varint(out, numbers.size());
  for (const std::uint64_t number : numbers) put_varint(out, number);
}

std::vector<std::uint64_t> take_numbers(ByteReader& in) {
  std::vector<std::uint64_t> out(in.varint());
  for (std::uint64_t& number : out) number = in.varint();
  return out;
}

}  // namespace

std::uint64_t DeferredChunks::hash(std::string_view text) const {
  const Hash digest = sha256({salt_, text});
  return ByteReader(digest.view()).u64();
}

Result<void> DeferredChunks::keep_if_deferred(Chunk& chunk, const std::string& answer) {
  Bytes report;
  const auto put_hashes = [&](const boost::json::object& row, std::string_view name, std::size_t& count) {
    Bytes hashes;
    if (const boost::json::value* const list = row.if_contains(name)) {
      for (const boost::json::value& item : list->as_array()) put_u64(hashes, hash(item.as_string()));
    }
    count += hashes.size() / sizeof(std::uint64_t);
    put_sized(report, hashes);
  };
  try {
    boost::json::monotonic_resource memory;
    const boost::json::value parsed = boost::json::parse(answer, &memory);
    const boost::json::value* const deferred = parsed.as_object().if_contains("deferred");
    if (deferred == nullptr) return {};
    for (const boost::json::value& each : deferred->as_array()) {
      const boost::json::object& row = each.as_object();
      put_sized(report, row.at("subject").as_string());
      report.push_back(row.contains("creates") ? '\1' : '\0');
      put_hashes(row, "missing", size_.references);
      put_hashes(row, "unique", size_.claims);
      ++size_.rows;
    }
  } catch (const std::exception&) {
    return fail(Code::corrupt, "cli.import.answer", "",
                "the server's response is not JSON; is this a Holdfast server?");
  }
  Bytes rows;
  put_numbers(rows, std::exchange(chunk.rows, {}));
  put_numbers(rows, std::exchange(chunk.ctids, {}));
  put_sized(rows, std::exchange(chunk.marks, {}));
  put_sized(rows, std::exchange(chunk.body, {}));
  HF_CHECK(spool_.push(std::move(report)));
  HF_CHECK(spool_.push(std::move(rows)));
  Chunk& kept = chunks_.emplace_back();
  kept.number = chunk.number;
  kept.format = chunk.format;
  kept.file_bytes = chunk.file_bytes;
  kept.only_held = chunk.only_held;
  kept.blanks_erased = chunk.blanks_erased;
  return {};
}

Result<ReferenceGraph> DeferredChunks::solve() const {
  HF_TRY(ReferenceGraph graph, ReferenceGraph::create(size_));
  for (std::size_t i = 0; i < chunks_.size(); ++i) {
    HF_TRY(const Bytes report, spool_.read(2 * i));
    for (ByteReader in(report); in.left() > 0;) {
      ReportedRow row(in);
      graph.add_row(hash(row.subject), row.creates);
      while (row.missing.left() > 0) graph.add_reference(row.missing.u64());
      while (row.unique.left() > 0) graph.add_claim(row.unique.u64());
    }
  }
  graph.solve();
  return graph;
}

Result<void> DeferredChunks::declare(const std::function<Result<void>(Chunk&)>& send) const {
  HF_TRY(ReferenceGraph graph, solve());
  for (std::size_t i = 0; i < chunks_.size(); ++i) {
    HF_TRY(const Bytes report, spool_.read(2 * i));
    Chunk subjects = chunks_[i];
    subjects.format = Chunk::Format::ndjson;
    for (ByteReader in(report); in.left() > 0;) {
      const ReportedRow row(in);
      if (!row.creates || !graph.take_needed(hash(row.subject))) continue;
      append_json_string(subjects.body.append(R"({"subject":)"), row.subject);
      subjects.body += "}\n";
    }
    if (!subjects.body.empty()) HF_CHECK(send(subjects));
  }
  return {};
}

Result<void> DeferredChunks::replay(const std::function<Result<void>(Chunk&)>& send) const {
  for (std::size_t i = 0; i < chunks_.size(); ++i) {
    HF_TRY(const Bytes rows, spool_.read(2 * i + 1));
    ByteReader in(rows);
    Chunk chunk = chunks_[i];
    chunk.rows = take_numbers(in);
    chunk.ctids = take_numbers(in);
    chunk.marks = in.sized();
    chunk.body = in.sized();
    HF_CHECK(send(chunk));
  }
  return {};
}

}  // namespace holdfast::importer
