// A person's export together with their files, as a ZIP archive.
#include "server/files/file_fields.h"
#include "server/files/transfers.h"
#include "server/files/zip_stream.h"
#include "server/routes/receipt.h"
#include "server/routes/subject_limits.h"

namespace holdfast::server {
namespace {

Task<void> add_to_archive(Service& service, Exchange& exchange, ZipStream& zip, trustee::Download& download) {
  exchange.watch(download.check());
  const std::uint64_t size_bytes = download.file().size_bytes;
  for (std::uint64_t offset = 0; offset < size_bytes;) {
    HF_CO_TRY(const auto parts, co_await read_logged(service, download, offset, size_bytes));
    for (const Bytes& part : parts) {
      HF_CO_CHECK(zip.write(part));
      offset += part.size();
      const Bytes piece = zip.take();
      HF_CO_CHECK(co_await exchange.send(piece));
    }
  }
  co_return Result<void>{};
}

/// If a file is removed meanwhile, the response breaks off, so no archive lacks a file that its export lists.
Task<void> send_archive(Service& service, Exchange& exchange, const trustee::Caller& caller,
                        const std::string& subject) {
  exchange.set_standing_fields(kFileFields);
  trustee::Downloads& downloads = service.trustee.downloads();
  HF_CO_TRY(const trustee::Archive archive, co_await downloads.export_archive(caller, subject));
  const std::string& json = archive.disclosure.payload;
  std::uint64_t size_bytes = json.size();
  for (const trustee::ExportedFile& each : archive.files) size_bytes += each.file.size_bytes;
  ZipStream zip;
  HF_CO_CHECK(zip.begin_file("export.json", json.size()));
  HF_CO_CHECK(zip.write(json));
  set_receipt_fields(exchange, archive.disclosure);
  exchange.set_field("Holdfast-Content-Size", std::to_string(size_bytes));
  exchange.set_field("Content-Disposition", content_disposition(false, "my-data.zip"));
  exchange.watch(archive.check);
  HF_CO_CHECK(co_await exchange.begin_stream("application/zip"));
  for (const trustee::ExportedFile& each : archive.files) {
    HF_CO_TRY(const auto download, co_await downloads.open_exported(subject, each));
    HF_CO_CHECK(zip.begin_file(each.path, each.file.size_bytes));
    HF_CO_CHECK(co_await add_to_archive(service, exchange, zip, *download));
  }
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
  HF_CO_TRY(const trustee::FileLink link,
            co_await service.trustee.downloads().make_archive_link(exchange.caller(), exchange.parameter(0)));
  answer_link(service, exchange, "/v1/archives/", link);
  co_return Result<void>{};
}

Task<void> download_linked_archive(Service& service, Exchange& exchange) {
  HF_CO_TRY(const trustee::Caller owner, service.trustee.downloads().archive_owner(exchange.parameter(0)));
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
