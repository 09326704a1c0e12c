// Uploads of files: in one PUT, or resumably by tus 1.0 (https://tus.io/protocols/resumable-upload) with its extensions
// creation, expiration and termination.
#include <fmt/chrono.h>
#include <fmt/format.h>

#include <boost/beast/http/field.hpp>

#include "server/files/file_fields.h"
#include "server/files/transfers.h"
#include "server/http/problem.h"
#include "server/http/query.h"
#include "server/routes/deposits.h"
#include "server/routes/guards.h"
#include "trustee/files/uploads.h"

namespace holdfast::server {
namespace {

using UploadField = boost::beast::http::field;

/// So much of a body is collected before a thread encrypts and writes it.
constexpr std::size_t kUploadPieceBytes = 512u << 10;
constexpr std::string_view kTusFields = "Tus-Resumable: 1.0.0\r\nTus-Version: 1.0.0\r\nCache-Control: no-store\r\n";

/// The token is the only credential, so any page may use a link.
const std::string& linked_upload_fields() {
  static const std::string fields = std::string(kTusFields) +
                                    "Access-Control-Allow-Origin: *\r\nAccess-Control-Expose-Headers: Upload-Offset, "
                                    "Upload-Length, Upload-Expires, Upload-Metadata, "
                                    "Tus-Resumable, Tus-Version, Tus-Extension, Tus-Max-Size\r\n";
  return fields;
}

/// The field is the last parameter, and a row's key stands before it.
Task<trustee::FilePlace> place_in_collection(const Service& service, const Exchange& exchange) {
  trustee::FilePlace out{{}, exchange.parameter(0), exchange.parameter(2), {}};
  if (!exchange.parameter(3).empty()) out.key = std::exchange(out.field, exchange.parameter(3));
  HF_CO_TRY(out.subject, co_await subject_of(service, exchange, exchange.parameter(1)));
  co_return out;
}

struct Received {
  Result<void> stream;  ///< if only this failed, the bytes that came are good
  Result<void> stored;
};

Async<Received> receive_body(Exchange& exchange, trustee::Upload& upload) {
  const trustee::TransferCheck check = upload.check();
  exchange.watch(check);
  const auto announced = parse_number(exchange.field(UploadField::content_length));
  Bytes piece(std::clamp<std::uint64_t>(announced.value_or(kUploadPieceBytes), 1, kUploadPieceBytes), '\0');
  Received out;
  for (bool has_more = true; has_more && out.stream && out.stored;) {
    std::size_t filled = 0;
    while (has_more && filled < piece.size()) {
      const Result<std::size_t> got = co_await exchange.read_some(piece.data() + filled, piece.size() - filled);
      if (!got) out.stream = std::unexpected<Error>(got.error());
      filled += got.value_or(0);
      has_more = got.value_or(0) > 0;
    }
    const ByteView bytes(piece.data(), filled);
    out.stored = co_await upload.write(bytes);
    // Bytes that came before another request took over are kept. After any other end of the link, none is.
    if (const Result<void> allowed = check(); !allowed)
      (allowed.error().code == Code::conflict ? out.stream : out.stored) = allowed;
  }
  exchange.watch({});  // The response holds nothing of the file, so nothing is left to cut.
  co_return out;
}

/// The bytes of a form or of a compressed body would be stored as the file.
Result<void> require_raw_body(const Exchange& exchange) {
  const std::string_view coding = exchange.field(UploadField::content_encoding);
  if ((coding.empty() || coding == "identity") && !exchange.has_field(UploadField::content_range) &&
      stored_media_type(exchange.field(UploadField::content_type)) != "multipart/form-data")
    return {};
  return fail(
      Code::invalid, "request.media", "",
      "the body must be the whole file as it is, not a form, a range or a compressed stream; with curl, use -T");
}

Task<void> put_file(Service& service, Exchange& exchange) {
  static constexpr std::string_view kKnown[] = {"name"};
  HF_CO_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  HF_CO_CHECK(require_raw_body(exchange));
  trustee::NewUpload wanted{{},
                            query.text("name").value_or(""),
                            stored_media_type(exchange.field(UploadField::content_type)),
                            parse_number(exchange.field(UploadField::content_length))};
  HF_CO_TRY(wanted.place, co_await place_in_collection(service, exchange));
  HF_CO_TRY(wanted.precondition, precondition_of(exchange));
  HF_CO_TRY(wanted.idempotency_key, idempotency_key(exchange));
  HF_CO_TRY(const auto upload, co_await service.trustee.uploads().begin(exchange.caller(), std::move(wanted)));
  const Received received = co_await receive_body(exchange, *upload);
  if (!received.stream || !received.stored) {
    const Result<void> dropped = co_await upload->drop();
    static_cast<void>(dropped);  // Otherwise it expires.
    co_return received.stored ? received.stream : received.stored;
  }
  HF_CO_CHECK(co_await upload->finish());
  const StoredFile& file = upload->file();
  answer_deposit(exchange, upload->deposit().value_or(trustee::Deposit()),
                 fmt::format(R"(,"size":{},"sha256":"{}")", file.size_bytes, to_hex(file.sha256.view())));
  co_return Result<void>{};
}

Result<void> require_tus(const Exchange& exchange) {
  if (exchange.field("Tus-Resumable") == "1.0.0") return {};
  return fail(Code::invalid, "file.upload.version", "Tus-Resumable",
              "this route uses tus 1.0.0: send 'Tus-Resumable: 1.0.0'. To upload a file in one request, use PUT");
}

Result<std::uint64_t> byte_count_in(const Exchange& exchange, std::string_view field) {
  const std::string_view text = exchange.field(field);
  if (const auto count = parse_number(text)) return *count;
  return fail(Code::invalid, "file.upload.number", std::string(field), "expected a number of bytes in this field");
}

void set_upload_fields(Exchange& exchange, const trustee::Upload& upload) {
  exchange.set_field("Upload-Offset", std::to_string(upload.file().size_bytes));
  exchange.set_field("Upload-Length", std::to_string(upload.size_bytes().value_or(0)));
  exchange.set_field("Upload-Expires",
                     fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", fmt::gmtime(upload.expires() / 1000)));
  // A receipt leads to the log, so it is not for whoever holds the link.
  if (const auto& deposit = upload.deposit(); deposit && upload.is_by_depositor())
    exchange.set_field("Holdfast-Receipt", std::to_string(deposit->receipt));
}

/// As for any write, a condition on a date is refused, because the caller relies on it.
Result<trustee::Precondition> upload_precondition(const Exchange& exchange) {
  if (!exchange.has_field(UploadField::if_unmodified_since) || exchange.has_field(UploadField::if_match))
    return precondition_of(exchange);
  return fail(Code::invalid, "request.precondition", "If-Unmodified-Since",
              "nothing was changed: this server does not support date conditions; use If-Match with an ETag");
}

/// A tus client sends the same fields with every request, so the creation's condition may come again.
Result<void> refuse_new_precondition(const Exchange& exchange, const trustee::Upload& upload) {
  HF_TRY(const trustee::Precondition given, upload_precondition(exchange));
  const vault::Expect& first = upload.precondition().expect;
  if (!exchange.is_conditional() || (given.expect.kind == first.kind && given.expect.version == first.version))
    return {};
  return fail(Code::invalid, "request.precondition", "If-Match",
              "nothing was changed: an upload's condition is set when it is created, and this upload has a different "
              "condition or none");
}

Task<void> create_upload(Service& service, Exchange& exchange) {
  static constexpr std::string_view kKnown[] = {"seconds"};
  exchange.set_standing_fields(kTusFields);
  HF_CO_CHECK(require_tus(exchange));
  HF_CO_TRY(const Query query, Query::parse(exchange.match().query, kKnown));
  HF_CO_TRY(const std::size_t idle, query.count("seconds", trustee::kUploadIdleUsual.count(),
                                                std::chrono::seconds(agreement::kLinkLifetimeMax).count()));
  HF_CO_TRY(const std::uint64_t size_bytes, byte_count_in(exchange, "Upload-Length"));
  HF_CO_TRY(UploadMetadata metadata, parse_upload_metadata(exchange.field("Upload-Metadata")));
  trustee::NewUpload wanted{{},   std::move(metadata.name),  stored_media_type(metadata.media_type), size_bytes,
                            true, std::chrono::seconds(idle)};
  wanted.metadata = exchange.field("Upload-Metadata");
  HF_CO_TRY(wanted.precondition, upload_precondition(exchange));
  HF_CO_TRY(wanted.place, co_await place_in_collection(service, exchange));
  HF_CO_TRY(const auto upload, co_await service.trustee.uploads().begin(exchange.caller(), std::move(wanted)));
  if (size_bytes == 0) HF_CO_CHECK(co_await upload->finish());  // A client sends no PATCH for an empty file.
  const std::string path = "/v1/uploads/" + upload->token();
  exchange.set_field("Location", path);
  set_upload_fields(exchange, *upload);
  exchange.answer(201, kJson, "{" + link_members(service, exchange, path, upload->expires()) + "}\n");
  co_return Result<void>{};
}

Task<std::unique_ptr<trustee::Upload>> resume_upload(Service& service, Exchange& exchange) {
  exchange.set_standing_fields(linked_upload_fields());
  HF_CO_CHECK(require_tus(exchange));
  HF_CO_TRY(auto upload, co_await service.trustee.uploads().resume(exchange.caller(), exchange.parameter(0)));
  HF_CO_CHECK(refuse_new_precondition(exchange, *upload));
  co_return std::move(upload);
}

Task<void> tell_offset(Service& service, Exchange& exchange) {
  HF_CO_TRY(const auto upload, co_await resume_upload(service, exchange));
  HF_CO_CHECK(co_await upload->save());
  set_upload_fields(exchange, *upload);
  // The creation extension of tus requires the value as it was given.
  if (!upload->metadata().empty()) exchange.set_field("Upload-Metadata", upload->metadata());
  exchange.answer(200, "", "");
  co_return Result<void>{};
}

Task<void> continue_upload(Service& service, Exchange& exchange) {
  exchange.set_standing_fields(linked_upload_fields());
  HF_CO_CHECK(exchange.require_media("application/offset+octet-stream"));
  HF_CO_TRY(const std::uint64_t offset, byte_count_in(exchange, "Upload-Offset"));
  HF_CO_TRY(const auto upload, co_await resume_upload(service, exchange));
  if (offset != upload->file().size_bytes) {
    co_return fail(Code::conflict, "file.upload.offset", "Upload-Offset",
                   fmt::format("the upload continues at byte {}; get the offset with HEAD before you resume",
                               upload->file().size_bytes));
  }
  const std::uint64_t announced = parse_number(exchange.field(UploadField::content_length)).value_or(0);
  HF_CO_CHECK(trustee::check_file_size(offset + std::min(announced, kFileBytesMax + 1), upload->size_bytes()));
  const Received received = co_await receive_body(exchange, *upload);
  HF_CO_CHECK(received.stored);
  HF_CO_CHECK(co_await upload->save());
  HF_CO_CHECK(received.stream);
  set_upload_fields(exchange, *upload);
  exchange.answer(204, "", "");
  co_return Result<void>{};
}

Task<void> end_upload(Service& service, Exchange& exchange) {
  HF_CO_TRY(const auto upload, co_await resume_upload(service, exchange));
  HF_CO_CHECK(co_await upload->drop());
  exchange.answer(204, "", "");
  co_return Result<void>{};
}

/// tus has a client that cannot send PATCH or DELETE name the method in this field.
Task<void> override_method(Service& service, Exchange& exchange) {
  const std::string_view method = exchange.field("X-HTTP-Method-Override");
  if (method == "HEAD") co_return co_await tell_offset(service, exchange);
  if (method == "PATCH") co_return co_await continue_upload(service, exchange);
  if (method == "DELETE") co_return co_await end_upload(service, exchange);
  exchange.set_standing_fields(linked_upload_fields());
  co_return fail(Code::invalid, "file.upload.created", "",
                 "this upload already exists: give its URL to the tus client as 'uploadUrl', not as 'endpoint'");
}

/// It also answers a browser's preflight.
Task<void> describe_tus(Service&, Exchange& exchange) {
  exchange.set_standing_fields(linked_upload_fields());
  exchange.set_field("Tus-Extension", "creation,expiration,termination");
  exchange.set_field("Tus-Max-Size", std::to_string(kFileBytesMax));
  exchange.set_field("Access-Control-Allow-Methods", "HEAD, PATCH, DELETE, POST");
  exchange.set_field("Access-Control-Allow-Headers", "*");
  exchange.set_field("Access-Control-Max-Age", "7200");
  exchange.answer(204, "", "");
  co_return Result<void>{};
}

}  // namespace

std::vector<Operation> upload_routes() {
  const Discloses results = Discloses::by(Via::deposit_results, Via::missing_parent);
  std::vector<Operation> out;
  for (const std::string_view path : {"/v1/collections/{collection}/subjects/{subject}/files/{field}",
                                      "/v1/collections/{collection}/subjects/{subject}/records/{key}/files/{field}"}) {
    out.push_back(
        {.route = {"PUT", path, false, true}, .discloses = results, .handler = put_file, .guards = Guards::own});
    // A repeated creation leaves an empty upload that expires, and its response must not be stored.
    out.push_back(
        {.route = {"POST", path, false, true}, .discloses = results, .handler = create_upload, .guards = Guards::none});
  }
  constexpr std::pair<std::string_view, Handler> kByLink[] = {{"HEAD", tell_offset},
                                                              {"PATCH", continue_upload},
                                                              {"DELETE", end_upload},
                                                              {"POST", override_method},
                                                              {"OPTIONS", describe_tus}};
  for (const auto& [method, handler] : kByLink)
    out.push_back(with_guards(Guards::none, {{method, "/v1/uploads/{token}"}, results, Audience::link, handler}));
  return out;
}

}  // namespace holdfast::server
