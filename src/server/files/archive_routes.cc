// A person's export together with their files, as a ZIP archive.
#include <fmt/format.h>

#include "server/files/file_fields.h"
#include "server/files/transfers.h"
#include "server/files/zip_stream.h"
#include "server/http/query.h"
#include "server/routes/export_response.h"
#include "server/routes/subject_limits.h"
#include "trustee/files/file_name.h"
#include "trustee/rights/rights.h"

namespace holdfast::server {
namespace {

/// So much of a file is read before it enters the archive. More would leave the client waiting without a byte.
constexpr std::uint64_t kCheckedFirstBytes = 16u << 20;

/// Returns no parts if the file is damaged or unreadable. It fails if the file may no longer be sent.
Task<std::span<const Bytes>> read_if_intact(Service& service, trustee::Download& download, std::uint64_t offset) {
  auto parts = co_await read_logged(service, download, offset, download.file().size_bytes);
  if (parts || parts.error().code == Code::not_found) co_return parts;
  HF_CO_CHECK(download.check()());
  co_return std::span<const Bytes>();
}

/// Reads the file's beginning and its last byte, which finds any lost or truncated file.
Task<bool> seems_intact(Service& service, trustee::Download& download) {
  const std::uint64_t size_bytes = download.file().size_bytes;
  for (std::uint64_t offset = 0; offset < size_bytes;) {
    if (offset >= kCheckedFirstBytes) offset = size_bytes - 1;
    HF_CO_TRY(const auto parts, co_await read_if_intact(service, download, offset));
    if (parts.empty()) co_return false;
    for (const Bytes& part : parts) offset += part.size();
  }
  co_return true;
}

Task<void> send_in_archive(Exchange& exchange, ZipStream& zip, ByteView bytes) {
  HF_CO_CHECK(zip.write(bytes));
  const Bytes piece = zip.take();
  co_return co_await exchange.send(piece);
}

/// Returns the file's line for the list of missing files, or nothing if it is complete.
Task<std::string> add_to_archive(Service& service, Exchange& exchange, ZipStream& zip, const std::string& path,
                                 trustee::Download& download) {
  exchange.watch(download.check());
  HF_CO_TRY(const bool is_intact, co_await seems_intact(service, download));
  if (!is_intact) co_return path + ": missing from this archive\n";
  const std::uint64_t size_bytes = download.file().size_bytes;
  HF_CO_CHECK(zip.begin_file(path, size_bytes));
  std::uint64_t offset = 0;
  while (offset < size_bytes) {
    HF_CO_TRY(const auto parts, co_await read_if_intact(service, download, offset));
    if (parts.empty()) break;
    for (const Bytes& part : parts) {
      HF_CO_CHECK(co_await send_in_archive(exchange, zip, part));
      offset += part.size();
    }
  }
  if (offset == size_bytes) co_return std::string();
  // An entry that has begun cannot be taken back, and its size is announced.
  const Bytes zeros(kPieceBytes, '\0');
  for (std::uint64_t at = offset; at < size_bytes; at += zeros.size()) {
    const ByteView piece = ByteView(zeros).substr(0, size_bytes - at);
    HF_CO_CHECK(co_await send_in_archive(exchange, zip, piece));
  }
  co_return fmt::format("{}: damaged. Its first {} bytes are intact, and the rest is filled with zeros\n", path,
                        offset);
}

/// It is the archive's last entry, where the command line looks for it. `damaged` follows the export's own lines.
Task<void> add_missing_list(Exchange& exchange, ZipStream& zip, trustee::ExportSpool& rest,
                            const std::string& damaged) {
  const std::uint64_t list_bytes = rest.missing_files_bytes() + damaged.size();
  if (list_bytes == 0) co_return Result<void>{};
  std::string piece =
      "This archive is incomplete. The files below are missing or damaged.\n"
      "Everything else is complete. Try again later, or ask the service that holds your data for them.\n\n";
  HF_CO_CHECK(zip.begin_file("missing-files.txt", piece.size() + list_bytes));
  while (!piece.empty()) {
    HF_CO_CHECK(co_await send_in_archive(exchange, zip, piece));
    HF_CO_TRY(piece, co_await rest.next_missing_files());
  }
  co_return damaged.empty() ? Result<void>() : zip.write(damaged);
}

/// If a file is removed meanwhile, the response breaks off, because the export no longer describes the records.
Task<void> send_archive(Service& service, Exchange& exchange, const Caller& caller, const std::string& subject) {
  exchange.set_standing_fields(kFileFields);
  const trustee::ExportWanted wanted{trustee::ExportWanted::Form::archive};
  HF_CO_TRY(trustee::Export exported, co_await service.trustee.rights().export_subject(caller, subject, wanted));
  trustee::ExportSpool& rest = *exported.rest;
  ZipStream zip;
  HF_CO_CHECK(zip.begin_file("export.json", rest.size_bytes()));
  set_receipt_fields(exchange, exported);
  if (answer_failed_precondition(exchange, "")) co_return Result<void>{};
  exchange.set_field("Holdfast-Content-Size", std::to_string(rest.size_bytes() + exported.file_bytes));
  exchange.set_field("Content-Disposition", content_disposition(false, "my-data.zip"));
  exchange.watch(exported.check);
  HF_CO_CHECK(co_await exchange.begin_stream("application/zip"));
  for (std::string piece = std::move(exported.payload); !piece.empty();) {
    HF_CO_CHECK(exported.check());
    HF_CO_CHECK(co_await send_in_archive(exchange, zip, piece));
    HF_CO_TRY(piece, co_await rest.next_piece());
  }
  std::string damaged;
  for (;;) {
    HF_CO_TRY(const std::vector<trustee::ExportedFile> files, co_await rest.next_files());
    if (files.empty()) break;
    for (const trustee::ExportedFile& each : files) {
      HF_CO_TRY(const auto download, co_await service.trustee.downloads().open_exported(subject, each));
      HF_CO_TRY(const std::string line, co_await add_to_archive(service, exchange, zip, each.path, *download));
      damaged += line;
    }
  }
  HF_CO_CHECK(co_await add_missing_list(exchange, zip, rest, damaged));
  HF_CO_CHECK(zip.finish());
  const Bytes end = zip.take();
  co_return co_await exchange.send(end);
}

/// `only` is "json", "collections/NAME" or "referenced-in/NAME".
Result<trustee::ExportWanted> part_wanted(const std::string& only) {
  if (only == "json") return trustee::ExportWanted{};
  const bool is_of_others = only.starts_with("referenced-in/");
  if (!is_of_others && !only.starts_with("collections/"))
    return fail(Code::invalid, "request.query", "only", "expected json, collections/NAME or referenced-in/NAME");
  return trustee::ExportWanted{trustee::ExportWanted::Form::table, only.substr(only.find('/') + 1), is_of_others};
}

/// The export without its files, or one of its collections as a table.
Task<void> send_part(Service& service, Exchange& exchange, const Caller& owner, const std::string& only) {
  exchange.set_standing_fields(kFileFields);
  HF_CO_TRY(const trustee::ExportWanted wanted, part_wanted(only));
  HF_CO_TRY(trustee::Export exported, co_await service.trustee.rights().export_subject(owner, owner.name, wanted));
  const bool is_table = wanted.form == trustee::ExportWanted::Form::table;
  const std::string table = (wanted.is_of_others ? "referenced-in-" : "") + wanted.collection + ".csv";
  exchange.set_field("Content-Disposition",
                     content_disposition(false, is_table ? trustee::safe_file_name(table) : "my-data.json"));
  co_return co_await send_export(exchange, is_table ? "text/csv; charset=utf-8" : kJson, exported);
}

Task<void> export_archive(Service& service, Exchange& exchange) {
  HF_CO_TRY(const std::string subject, co_await subject_of(service, exchange, exchange.parameter(0)));
  HF_CO_CHECK(limit_party_export(service, exchange.caller(), subject));
  co_return co_await send_archive(service, exchange, exchange.caller(), subject);
}

Task<void> link_archive(Service& service, Exchange& exchange) {
  HF_CO_CHECK(refuse_link_conditions(exchange));
  HF_CO_TRY(const trustee::FileLink link,
            co_await service.trustee.downloads().make_archive_link(exchange.caller(), exchange.parameter(0)));
  answer_link(service, exchange, "/v1/archives/", link);
  co_return Result<void>{};
}

Task<void> download_linked_archive(Service& service, Exchange& exchange) {
  HF_CO_TRY(const Caller owner, service.trustee.downloads().archive_owner(exchange.parameter(0)));
  HF_CO_CHECK(limit_own_request(service, kArchiveLinkPath, owner));
  static constexpr std::string_view kKnown[] = {"only"};
  HF_CO_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  if (const auto only = query.text("only")) co_return co_await send_part(service, exchange, owner, *only);
  co_return co_await send_archive(service, exchange, owner, owner.name);
}

}  // namespace

std::vector<Operation> archive_routes() {
  const Discloses exports = Discloses::by(Via::exports, Via::shared_exports);
  return {
      {.route = {"GET", kArchivePath}, .discloses = exports, .handler = export_archive},
      {.route = {"POST", "/v1/subjects/{subject}/export/link"},
       .discloses = exports,
       .handler = link_archive,
       .guards = Guards::none},
      {.route = {"GET", kArchiveLinkPath, false, true},
       .discloses = exports,
       .audience = Audience::link,
       .handler = download_linked_archive,
       .lasts = true},
  };
}

}  // namespace holdfast::server
