#include "succession/restore.h"

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <map>

#include "audit/verify/auditor.h"
#include "audit/verify/lineage.h"
#include "base/of_file.h"
#include "escrow/copy.h"
#include "evidence/formats/private_bundle.h"

namespace holdfast::log_copy {
namespace {

constexpr std::uint64_t kEntriesPerImport = 64 * evidence::kTileWidth;

/// A public log, and its encrypted private parts from another place.
class UnsealingSource final : public verify::Source {
 public:
  UnsealingSource(std::unique_ptr<Source> log, std::unique_ptr<Source> sealed, const Key256& key)
      : log_(std::move(log)), sealed_(std::move(sealed)), key_(key) {}

  Result<Bytes> get(std::string_view path, std::size_t bytes_max) override {
    if (!path.starts_with(evidence::kPrivateFolder)) return log_->get(path, bytes_max);
    HF_TRY(const Bytes frame, sealed_->get(path, escrow::kFrameBytesMax));
    auto opened = of_file(escrow::open_private_bundle(key_, path, frame), std::string(path));
    if (!opened) opened.error().code = Code::invalid;  // Callers treat a corrupt file as a missing one.
    return opened;
  }
  bool is_remote() const override { return log_->is_remote(); }
  bool has_private_parts() const override { return true; }

 private:
  std::unique_ptr<Source> log_, sealed_;
  const Key256& key_;
};

Result<Evidence> open_unsealing(const std::string& base, const std::string& sealed_place,
                                const fetch::HttpOptions& http, const Key256& transfer_key,
                                std::optional<VerifierKey> key) {
  const std::string place = base + "/log";
  HF_TRY(auto log, verify::Source::open(place, http));
  HF_TRY(auto sealed, verify::Source::open(sealed_place, http));
  return Evidence::read(std::make_unique<UnsealingSource>(std::move(log), std::move(sealed), transfer_key), place,
                        std::move(key));
}

Result<std::vector<evidence::Entry>> read_whole_entries(const Evidence& copy, std::uint64_t begin, std::uint64_t end) {
  HF_TRY(const evidence::HashReader hashes, copy.hashes());
  std::vector<Bytes> records;
  HF_CHECK(copy.visit_entries(begin, end, hashes, [&](ByteView leaf, ByteView part) {
    records.emplace_back(leaf).append(part.empty() ? 0 : 1, evidence::kPrivateSeparator).append(part);
  }));
  std::vector<evidence::Entry> out;
  for (const Bytes& record : records) {
    HF_TRY(out.emplace_back(), evidence::Entry::decode(record));
    if (!out.back().is_withheld()) continue;
    return fail(Code::invalid, "evidence.copy.public", copy.place,
                "this copy lacks the entries' private parts, which say who was erased or restricted; use a copy "
                "that an auditor exported with --as, or the top folder of a keyholder's copy");
  }
  return out;
}

}  // namespace

bool is_escrow_copy(const std::string& folder) {
  std::error_code ignored;
  return std::filesystem::exists(std::filesystem::path(folder) / escrow::kMirrorFolder / "checkpoint", ignored);
}

Result<Evidence> open_log_copy(const std::string& folder, const Key256& transfer_key, std::optional<VerifierKey> key) {
  if (is_escrow_copy(folder)) return open_unsealing(folder, folder, {}, transfer_key, std::move(key));
  HF_TRY(auto source, verify::Source::open(folder, {}));
  return Evidence::read(std::move(source), folder, std::move(key));
}

Result<VerifierKey> log_key_since(const escrow::Manifest& backup, const std::string& place,
                                  const fetch::HttpOptions& http) {
  HF_TRY(const auto source, verify::Source::open(is_escrow_copy(place) ? place + "/log" : place, http));
  return verify::read_lineage(*source, backup.agreement).log_keys().back();
}

Result<Evidence> open_served_log(const ClientOptions& server, const Key256& transfer_key, const VerifierKey& key) {
  HF_TRY(const std::string url, find_server(server));
  HF_TRY(const fetch::HttpOptions http, find_credentials(server));
  return open_unsealing(url, url + "/v1/escrow", http, transfer_key, key);
}

Result<void> append_missing(trustee::OfflineLog& log, const Evidence& copy, const OnProgress& progress) {
  const std::uint64_t size = copy.checkpoint.size, common = std::min(size, log.log().size());
  HF_TRY(const evidence::HashReader hashes, copy.hashes());
  HF_TRY(const Hash theirs, evidence::root_of(common, hashes));
  HF_TRY(const Hash ours, log.log().root(common));
  if (theirs != ours) {
    return fail(Code::conflict, "evidence.copy.other", copy.place,
                "this copy and the store have different histories. If a server has run on the store since it was "
                "restored, restore it again, and append the entries before the first start");
  }
  progress(0, size - common);
  for (std::uint64_t next = common; next < size; next = log.log().size()) {
    HF_TRY(auto entries, read_whole_entries(copy, next, std::min(size, next + kEntriesPerImport)));
    HF_CHECK(log.import_entries(std::move(entries), verify::documents_of(*copy.source)));
    progress(next - common, size - common);
  }
  return {};
}

Result<boost::json::array> writes_since(const evidence::Log& log, std::uint64_t first) {
  struct Writes {
    std::uint64_t entry = 0;
    UnixMillis since = 0;
    std::uint64_t deposited = 0, corrected = 0, removed = 0;
  };
  std::map<std::pair<std::string, std::string>, Writes> found;
  HF_CHECK(log.entries(first, log.size(), [&](std::uint64_t index, ByteView record) -> Result<bool> {
    HF_TRY(const evidence::Entry entry, evidence::Entry::decode(record));
    const auto of = [&](const auto* event) -> Writes& {
      return found.try_emplace({event->collection, entry.party}, Writes{index, entry.at}).first->second;
    };
    if (const auto* event = std::get_if<evidence::Deposited>(&entry.event)) of(event).deposited += event->records;
    if (const auto* event = std::get_if<evidence::RecordCorrected>(&entry.event)) ++of(event).corrected;
    if (const auto* event = std::get_if<evidence::RecordRemoved>(&entry.event)) ++of(event).removed;
    return true;
  }));
  boost::json::array out;
  for (const auto& [names, writes] : found) {
    out.push_back(boost::json::object{{"collection", names.first},
                                      {"party", names.second},
                                      {"first_entry", writes.entry},
                                      {"since", to_rfc3339(writes.since)},
                                      {"deposited", writes.deposited},
                                      {"corrected", writes.corrected},
                                      {"removed", writes.removed}});
  }
  return out;
}

}  // namespace holdfast::log_copy
