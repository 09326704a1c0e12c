// A person's export together with their files, as a ZIP archive.
#include <fmt/format.h>

#include "server/files/file_fields.h"
#include "server/files/transfers.h"
#include "server/files/zip_stream.h"
#include "server/routes/receipt.h"
#include "server/routes/subject_limits.h"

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

/// It is the archive's last entry, where the command line looks for it.
Result<void> add_missing_list(ZipStream& zip, const std::string& lines) {
  if (lines.empty()) return {};
  const std::string text =
      "This archive is incomplete. The files below are missing or damaged.\n"
      "Everything else is complete. Try again later, or ask the service that holds your data for them.\n\n" +
      lines;
  HF_CHECK(zip.begin_file("missing-files.txt", text.size()));
  return zip.write(text);
}

/// If a file is removed meanwhile, the response breaks off, because the export no longer describes the records.
Task<void> send_archive(Service& service, Exchange& exchange, const Caller& caller, const std::string& subject) {
  exchange.set_standing_fields(kFileFields);
  trustee::Downloads& downloads = service.trustee.downloads();
  HF_CO_TRY(const trustee::Archive archive, co_await downloads.export_archive(caller, subject));
  const std::string& json = archive.disclosure.payload;
  std::uint64_t size_bytes = json.size();
  for (const trustee::ExportedFile& each : archive.files.stored) size_bytes += each.file.size_bytes;
  ZipStream zip;
  HF_CO_CHECK(zip.begin_file("export.json", json.size()));
  HF_CO_CHECK(zip.write(json));
  set_receipt_fields(exchange, archive.disclosure);
  if (answer_failed_precondition(exchange, "")) co_return Result<void>{};
  exchange.set_field("Holdfast-Content-Size", std::to_string(size_bytes));
  exchange.set_field("Content-Disposition", content_disposition(false, "my-data.zip"));
  exchange.watch(archive.check);
  HF_CO_CHECK(co_await exchange.begin_stream("application/zip"));
  std::string missing;
  for (const std::string& line : archive.files.missing) missing += line + "\n";
  for (const trustee::ExportedFile& each : archive.files.stored) {
    HF_CO_TRY(const auto download, co_await downloads.open_exported(subject, each));
    HF_CO_TRY(const std::string line, co_await add_to_archive(service, exchange, zip, each.path, *download));
    missing += line;
  }
  HF_CO_CHECK(add_missing_list(zip, missing));
  HF_CO_CHECK(zip.finish());
  const Bytes rest = zip.take();
  co_return co_await exchange.send(rest);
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
      {.route = {"GET", kArchiveLinkPath},
       .discloses = exports,
       .audience = Audience::link,
       .handler = download_linked_archive,
       .lasts = true},
  };
}

}  // namespace holdfast::server
