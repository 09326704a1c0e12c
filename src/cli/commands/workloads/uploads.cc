#include "cli/commands/workloads/uploads.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>
#include <thread>

#include "base/hash.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/frame/command.h"
#include "cli/frame/progress.h"
#include "escrow/sealed_stream.h"
#include "protocol/uploads.h"
#include "sealed/provenance/statement.h"
#include "workload/client/responses.h"
#include "workload/image/store.h"
#include "workload/load/input_file.h"
#include "workload/snapshots/format.h"

namespace holdfast::cli {
namespace {

/// A gateway waits less, because it cannot stop meanwhile.
constexpr std::chrono::seconds kSendPatience{600}, kReceivePatience{30};

std::string image_upload(const Hash& id) { return "image." + to_hex(id.view()); }

/// The images of the releases that serve or are proposed.
Result<std::set<std::string>> fetch_needed_images(Client& client, const boost::json::value& listed) {
  boost::json::array releases = json_items(listed, "proposals");
  for (const char* each : {"release", "serving"}) releases.push_back(json_member(listed, each));
  std::set<std::string> out;
  for (const boost::json::value& each : releases) {
    if (!each.is_object()) continue;
    HF_TRY(const auto response, client.call("GET", "/log/statement/" + json_text(each, "statement")));
    HF_TRY(const auto envelope, sealed::Envelope::parse(response.body));
    HF_TRY(const auto statement, envelope.statement());
    for (const Hash& id : statement.workload.value_or(sealed::WorkloadSpec{}).images()) out.insert(image_upload(id));
  }
  return out;
}

Result<void> send_image(Uploads& uploads, const std::string& name, const std::string& path, const Upload& known) {
  // The same image can be saved as other bytes, so only the same file continues an upload.
  const std::string tag = to_hex(sha256(workload::size_and_time(path)).view());
  if (known.is_complete && known.tag == tag) return {};
  std::error_code ignored;
  const bool is_folder = std::filesystem::is_directory(path, ignored);
  std::uint64_t total = is_folder ? 0 : std::filesystem::file_size(path, ignored);
  for (const auto& file : std::filesystem::recursive_directory_iterator(path, ignored))
    total += file.is_regular_file(ignored) ? file.file_size(ignored) : 0;
  // A power cut may have torn the last piece.
  const std::uint64_t pieces =
      known.tag == tag && known.bytes > 0 ? (known.bytes - 1) / protocol::kUploadPieceBytes : 0;
  const Upload upload{name, tag, pieces * protocol::kUploadPieceBytes};
  const std::string label = std::filesystem::path(path).filename();
  fmt::print(stderr, "sending {} ({}){}\n", label, size_text(total),
             pieces == 0 ? "" : ", continuing after " + size_text(upload.bytes));
  const workload::ByteSource source = [&](const workload::ByteSink& sink) {
    workload::ReadCount count = 0;
    return is_folder ? workload::archive_folder(path, sink, {}) : workload::copy_stored(path, count, sink);
  };
  return uploads.send(upload, source, label, total);
}

}  // namespace

Result<fetch::Response> Uploads::call(const char* method, const std::string& rest, ByteView body,
                                      std::chrono::seconds patience) {
  const std::string path = fmt::format("/v1/workloads/{}/uploads{}", workload_, rest);
  const fetch::Headers headers{{"Content-Type", "application/octet-stream"}};
  std::optional<std::chrono::steady_clock::time_point> until;
  for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
    auto response = client_.call(method, path, std::string(body), *method == 'P' ? headers : fetch::Headers());
    if (response || response.error().code != Code::unavailable || !response.error().slug.starts_with("http."))
      return response;
    const auto now = std::chrono::steady_clock::now();
    if (now >= until.value_or(now + patience)) return response;
    if (!until) print_warning(fmt::format("{}. Trying again for {} s", response.error().text(), patience.count()));
    until = until.value_or(now + patience);
  }
}

Result<std::map<std::string, Upload>> Uploads::list() {
  HF_TRY(const auto listed, workload::parse_response(call("GET", "", "", {})));
  std::map<std::string, Upload> out;
  for (const boost::json::value& each : json_items(listed, "uploads")) {
    out[json_text(each, "name")] = {json_text(each, "name"), json_text(each, "tag"), json_number(each, "bytes"),
                                    json_member(each, "complete") == true, json_text(each, "at")};
  }
  return out;
}

Result<void> Uploads::send(const Upload& upload, const workload::ByteSource& source, const std::string& label,
                           std::optional<std::uint64_t> total_bytes) {
  Progress progress(label, std::string(kBytesUnit), total_bytes);
  std::uint64_t offset = 0;
  const auto put = [&](ByteView piece) -> Result<void> {
    if (offset >= upload.bytes) {
      HF_CHECK(call("PUT",
                    fmt::format("/{}?tag={}&offset={}&last={}", upload.name, upload.tag, offset,
                                piece.size() < protocol::kUploadPieceBytes),
                    piece, kSendPatience));
    }
    offset += piece.size();
    progress.update(std::min(offset, total_bytes.value_or(offset)), offset);
    return {};
  };
  HF_TRY(const Bytes rest, escrow::for_each_piece(source, protocol::kUploadPieceBytes, put));
  return put(rest);
}

Result<void> Uploads::receive(const Upload& upload, const workload::ByteSink& sink) {
  for (std::uint64_t offset = 0; offset < upload.bytes; offset += protocol::kUploadPieceBytes) {
    HF_TRY(const auto piece,
           call("GET", fmt::format("/{}?tag={}&offset={}", upload.name, upload.tag, offset), "", kReceivePatience));
    HF_CHECK(sink(piece.body));
  }
  return {};
}

Result<void> Uploads::remove(const std::string& name) {
  HF_CHECK(call("DELETE", "/" + name, "", kReceivePatience));
  return {};
}

Result<VerifierKey> fetch_gateway_key(Client& client) {
  HF_TRY(const auto keys, workload::parse_response(client.call("GET", "/v1/keys")));
  return VerifierKey::parse(json_string(keys, "gateway"));
}

std::map<std::string, Bytes> commit_to_secrets(workload::WorkloadFile& file, const SigningKey& key) {
  std::map<std::string, Bytes> out;
  std::set<std::string> missing;
  for (sealed::ContainerSpec& container : file.spec.containers) {
    for (const std::string& name : container.all_secrets()) {
      const auto value = file.secret_values.find(name);
      if (value == file.secret_values.end()) {
        missing.insert(name);
        continue;
      }
      // An Ed25519 signature is deterministic, so the same value stays the same release. Nobody else can compute it.
      const Hash salt =
          sha256(key.sign(fmt::format("holdfast salt of a secret\n{}\n{}\n{}", file.name, name, value->second)));
      const Bytes salted = Bytes(salt.view()) + value->second;
      out[container.secret_commitments[name] = to_hex(sha256(salted).view())] = salted;
    }
  }
  if (!missing.empty())
    print_warning(fmt::format("the project has no value for {}, so the trustee must provide a file for each",
                              fmt::join(missing, ", ")));
  return out;
}

Result<void> send_release_files(Client& client, const workload::WorkloadFile& file, const sealed::WorkloadSpec& spec,
                                const std::map<std::string, Bytes>& secrets, const boost::json::value& listed) {
  Uploads uploads(client, file.name);
  HF_TRY(auto known, uploads.list());
  std::map<std::string, std::string> images;
  for (std::size_t i = 0; i < file.images.size(); ++i)
    images[image_upload(spec.containers[i].image)] = file.images[i].path;
  // A damaged release must not prevent the one that replaces it.
  const auto needed = fetch_needed_images(client, listed);
  for (const auto& [name, upload] : known) {
    if (needed && name.starts_with("image.") && !images.contains(name) && !needed->contains(name))
      HF_CHECK(uploads.remove(name));
  }
  HF_TRY(const VerifierKey gateway, fetch_gateway_key(client));
  const std::string tag = to_hex(sha256(gateway.text()).view());
  for (const auto& [commitment, salted] : secrets) {
    const std::string name = "secret." + commitment;
    if (known[name].is_complete && known[name].tag == tag) continue;
    const workload::ByteSource plain = [&value = salted](const workload::ByteSink& sink) { return sink(value); };
    HF_CHECK(uploads.send(
        {name, tag}, [&](const auto& sink) { return escrow::seal_stream(gateway, plain, sink); }, "secrets"));
  }
  for (const auto& [name, path] : images) HF_CHECK(send_image(uploads, name, path, known[name]));
  return {};
}

}  // namespace holdfast::cli
