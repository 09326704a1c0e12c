#include "importer/upload/uploader.h"

#include <fmt/format.h>

#include "base/hash.h"
#include "base/secret.h"
#include "ledger/ledger.h"
#include "workdir/client.h"

namespace holdfast::importer {

Uploader::Uploader(UploadOptions options, Wait wait)
    : options_(std::move(options)), wait_(std::move(wait)), run_(to_hex(random_bytes(16))) {}

Result<std::string> Uploader::send(const Upload& upload, const Chunk& chunk, Turns& turns,
                                   std::string_view references) const {
  // PATCH keeps the fields that the file does not have.
  const std::string method = options_.replaces || (options_.is_append_only && !options_.is_sync) ? "POST" : "PATCH";
  const std::string path = fmt::format("/v1/collections/{}/import", options_.collection);
  // Names this run, not the file: importing it again another day, after an erasure say, is another deposit, and rows
  // that are there already are recognised by their content.
  fetch::Headers headers{{"Content-Type", chunk.format == Chunk::Format::csv ? "text/csv" : "application/x-ndjson"},
                         kIdsAsWritten};
  if (!options_.is_sync) {
    headers.emplace_back("Idempotency-Key", fmt::format("{}-{}", run_, chunk.number));
  } else {
    // A person who is held has returned since any earlier erasure.
    headers.emplace_back("Holdfast-Sync", chunk.only_held || options_.recreates ? "all" : "skip-erased");
  }
  if (options_.if_exists || chunk.only_held) headers.emplace_back("If-Match", "*");
  if (options_.recreates) headers.emplace_back("Holdfast-Recreate", "true");
  if (chunk.blanks_erased) headers.emplace_back("Holdfast-Erased-References", "blank");
  if (!references.empty()) headers.emplace_back("Holdfast-References", references);
  // A server that is short of memory deposits what has come of a chunk. Of a person's one record the last row counts,
  // so there nothing may come before its turn.
  if (!options_.is_append_only) HF_CHECK(turns.wait(chunk.number));
  for (unsigned attempt = 1;; ++attempt) {
    std::string_view rest(chunk.body);
    const auto source = [&](char* out, std::size_t size) -> Result<std::size_t> {
      if (rest.size() == 1) HF_CHECK(turns.wait(chunk.number));
      const std::size_t count = rest.copy(out, rest.size() > 1 ? std::min(size, rest.size() - 1) : size);
      rest.remove_prefix(count);
      return count;
    };
    auto answer = upload(method, path, source, headers);
    if (answer) return std::move(answer->body);
    HF_CHECK(turns.wait(chunk.number));
    // Another agreement came into force meanwhile: the rest is judged by that one.
    const bool overtaken = ledger::is_of_other_agreement(answer.error());
    const bool again = (overtaken || answer.error().code == Code::unavailable) && attempt < kAttempts;
    if (!again) return std::unexpected(answer.error());
    if (overtaken) continue;
    wait_(std::chrono::seconds(std::max(answer.error().retry_after_s, 1 << (attempt - 1))));
  }
}

}  // namespace holdfast::importer
