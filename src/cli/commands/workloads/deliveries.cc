#include "cli/commands/workloads/deliveries.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>
#include <mutex>

#include "base/disk_space.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "base/of_file.h"
#include "base/plain.h"
#include "base/service_status.h"
#include "base/size_text.h"
#include "escrow/sealed_stream.h"
#include "protocol/uploads.h"
#include "workdir/workdir.h"
#include "workload/load/tar_input.h"

namespace holdfast::cli {
namespace {

constexpr std::uint64_t kSmallUploadBytesMax = 2U << 20;
constexpr const char *kUnpackedFolder = "/scratch/unpacked", *kAttemptsFile = "/pack-attempts";

std::unexpected<Error> damaged_upload(const std::string& name) {
  return fail(Code::corrupt, "workload.upload.damaged", name,
              "this upload is not what its digest names; the operator must send it again");
}

Result<Bytes> receive_small(Uploads& uploads, const Upload& upload) {
  if (upload.bytes > kSmallUploadBytesMax) return damaged_upload(upload.name);
  Bytes out;
  HF_CHECK(uploads.receive(upload, [&out](ByteView bytes) {
    out += bytes;
    return Result<void>();
  }));
  return out;
}

Result<void> require_spare(const std::string& path, std::uint64_t bytes) {
  if (bytes <= DiskSpace::at(path).spare_bytes()) return {};
  return fail(Code::unavailable, "workload.upload.full", path,
              fmt::format("this upload needs {} on this disk, beyond its reserve; free some space", size_text(bytes)));
}

Result<void> write_received(const std::string& path, const workload::ByteSource& source) {
  const Descriptor file(open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file) return workload::system_failure("create " + path);
  return source([&file](ByteView bytes) { return workload::write_all(file.get(), bytes); });
}

/// systemd repeats a failing load every few seconds, and each one is logged and gives the overseer a finding.
Result<void> count_attempt(const std::string& file, const std::string& attempt) {
  constexpr std::size_t kAttemptsMax = 3;
  std::error_code absent;
  const auto age = std::filesystem::file_time_type::clock::now() - std::filesystem::last_write_time(file, absent);
  std::string text = read_file(file).value_or("");
  if (!text.starts_with(attempt)) text = attempt;
  if (text.size() < attempt.size() + kAttemptsMax || age > std::chrono::hours(1))
    return write_file(file, text + "+", 0600);
  return fail(Code::conflict, "workload.load.unfinished", file,
              "this pack has failed to load three times, so it is tried only once an hour. Load a corrected pack or "
              "release, or delete this file to try now");
}

/// The loader refuses an archive without files.
Result<bool> is_empty_archive(const workload::LoadOption& option) {
  if (option.part.empty()) return false;
  workload::ReadCount count = 0;
  HF_TRY(const auto in, workload::InputFile::open(option.path, count));
  HF_TRY(const workload::FileSurvey files, workload::survey_tar(*in, ""));
  return files.members == 1 && files.top == option.part;
}

}  // namespace

std::string pack_id(ByteView list) { return to_hex(sha256(list).view()).substr(0, 32); }

Result<WaitingPack> find_waiting_pack(Client& client, const std::string& workload) {
  HF_TRY(const auto all, Uploads(client, workload).list());
  WaitingPack out;
  for (const auto& [name, upload] : all) {
    if (!protocol::is_of_pack(name)) continue;
    out.at = std::max(out.at, upload.at);
    if (name != protocol::kPackUpload) out.volumes[name.substr(name.find('.') + 1)] = upload.bytes;
    if (name == protocol::kPackUpload && upload.is_complete) out.id = upload.tag;
    out.state = out.id.empty() ? WaitingPack::State::incomplete : WaitingPack::State::complete;
  }
  return out;
}

Deliveries::~Deliveries() {
  std::error_code ignored;
  std::filesystem::remove_all(folder_ + kUnpackedFolder, ignored);
}

Result<SigningKey> Deliveries::load_gateway_key() const {
  const std::string path = WorkDir(client_.dir).path() + std::string(protocol::kGatewayKeyStem) + ".key";
  if (access(path.c_str(), F_OK) == 0) return SigningKey::load(path);
  return fail(Code::not_found, "workload.upload.key", path,
              "uploads are encrypted to this key; copy it here from the server's working directory, with mode 0600");
}

Result<bool> Deliveries::download_image(const Hash& id, const std::string& path,
                                        const std::function<void()>& on_begin) const {
  HF_TRY(Client client, Client::create(client_));
  Uploads uploads(client, workload_);
  // The instance reports a lost or refused connection.
  const Upload upload = uploads.list().value_or(std::map<std::string, Upload>())["image." + to_hex(id.view())];
  if (!upload.is_complete) return false;
  on_begin();
  HF_CHECK(require_spare(path, upload.bytes));
  notify_(fmt::format("fetching the image {} ({})", sealed::image_digest_text(id), size_text(upload.bytes)));
  HF_CHECK(write_received(path, [&](const auto& sink) { return uploads.receive(upload, sink); }));
  return true;
}

Result<void> Deliveries::fetch_secrets(const sealed::WorkloadSpec& spec, const std::string& folder) const {
  static std::mutex one_at_a_time;  // write_file's temporary names are unique by process, not by thread.
  const std::scoped_lock lock(one_at_a_time);
  const std::string uploaded = folder + "/" + sealed::kUploadedSecrets;
  std::set<std::string> lacking;
  for (const sealed::ContainerSpec& container : spec.containers) {
    for (const auto& [name, commitment] : container.secret_commitments) {
      if (access((folder + "/" + container.secret_file(folder, name)).c_str(), F_OK) != 0) lacking.insert(commitment);
    }
  }
  if (lacking.empty()) return {};
  HF_TRY(Client client, Client::create(client_));
  Uploads uploads(client, workload_);
  HF_TRY(auto known, uploads.list());
  for (const std::string& commitment : lacking) {
    const Upload& upload = known["secret." + commitment];
    if (!upload.is_complete) continue;
    HF_TRY(const SigningKey key, load_gateway_key());
    HF_TRY(const Bytes sealed, receive_small(uploads, upload));
    Bytes salted;
    const auto keep = [&salted](ByteView bytes) {
      salted += bytes;
      return Result<void>();
    };
    HF_CHECK(of_file(escrow::open_stream(
                         key, [&](const auto& sink) { return sink(sealed); }, keep),
                     upload.name));
    if (salted.size() < Hash::kSize || to_hex(sha256(salted).view()) != commitment) return damaged_upload(upload.name);
    if (access(folder.c_str(), F_OK) != 0) HF_CHECK(workload::make_folder(folder));
    HF_CHECK(workload::make_folder(uploaded));
    HF_CHECK(write_file(uploaded + commitment, ByteView(salted).substr(Hash::kSize), 0600));
  }
  return {};
}

Result<std::vector<workload::LoadOption>> Deliveries::unpack(Uploads& uploads, const std::string& id,
                                                             const std::string& folder) const {
  HF_TRY(const SigningKey key, load_gateway_key());
  HF_TRY(auto known, uploads.list());
  HF_TRY(const Bytes text, receive_small(uploads, known[std::string(protocol::kPackUpload)]));
  boost::system::error_code malformed;
  const boost::json::value list = boost::json::parse(text, malformed);
  if (pack_id(text) != id || json_number(list, "format") != 1) return damaged_upload("pack");
  std::uint64_t total = 0;
  for (const auto& [name, upload] : known) total += protocol::is_of_pack(name) ? upload.bytes : 0;
  HF_CHECK(require_spare(folder, 2 * total));  // The volumes need as much again.
  HF_CHECK(workload::make_folder(folder));
  std::vector<workload::LoadOption> out;
  for (const auto& each : json_object(list, "volumes")) {
    const std::string volume(each.key());
    const workload::LoadOption option{volume, fmt::format("{}/{}", folder, volume), json_text(each.value(), "folder")};
    const Upload& upload = known["pack." + volume];
    if (!sealed::is_volume_name(volume) || !upload.is_complete) return damaged_upload("pack");
    notify_(fmt::format("fetching the data of volume '{}' ({})", volume, size_text(upload.bytes)));
    Sha256 digest;
    const workload::ByteSource sealed = [&](const workload::ByteSink& sink) {
      return uploads.receive(upload, [&](ByteView bytes) {
        digest.add(bytes);
        return sink(bytes);
      });
    };
    HF_CHECK(write_received(option.path, [&](const auto& sink) { return escrow::open_stream(key, sealed, sink); }));
    if (to_hex(digest.finish().view()) != json_string(each.value(), "sha256")) return damaged_upload(upload.name);
    HF_TRY(const bool is_empty, of_file(is_empty_archive(option), option.path));
    if (!is_empty) out.push_back(option);
  }
  return out;
}

void Deliveries::delete_pack(const std::string& id) const {
  const Result<void> deleted = [&]() -> Result<void> {
    HF_TRY(Client client, Client::create(client_));
    HF_TRY(const WaitingPack pack, find_waiting_pack(client, workload_));
    if (pack.id != id) return {};
    HF_CHECK(Uploads(client, workload_).remove(std::string(protocol::kPackUpload)));
    notify_("deleted the pack on the server");
    return {};
  }();
  if (!deleted)
    notify_("the pack stays on the server until the next start, or until it expires: " + deleted.error().text());
}

Result<workload::VolumeState> Deliveries::prepare_pack(workload::SnapshotSetup& setup, const sealed::WorkloadSpec& spec,
                                                       const workload::RestoreRequest& request,
                                                       const std::string& id) const {
  const std::string folder = folder_ + kUnpackedFolder + "/pack-" + id;
  HF_TRY(const workload::VolumeState before, setup.data.read_state());
  const auto is_from_pack = [&id](const auto& loaded) { return loaded.second.contains("/pack-" + id + "/"); };
  if (std::ranges::any_of(before.loaded, is_from_pack) && before.phase != workload::VolumeState::Phase::loading) {
    delete_pack(id);
    return before.is_restoring() ? before : workload::prepare_volumes(setup, spec, request);
  }
  HF_TRY(Client client, Client::create(client_));
  HF_TRY(const WaitingPack pack, find_waiting_pack(client, workload_));
  if (pack.id != id) {
    HF_TRY(workload::VolumeState state, workload::prepare_volumes(setup, spec, request));
    if (state.phase != workload::VolumeState::Phase::unknown) {
      notify_("ignoring --load, because that pack is no longer on the server");
      return state;
    }
    return fail(Code::not_found, "workload.upload.unknown", "--load",
                "this pack has expired or was replaced, and the workload has no data yet. Load the operator's next "
                "'holdfast workload pack', or remove --load to start empty");
  }
  // A refusal should not wait for the download.
  std::vector<workload::LoadOption> volumes;
  volumes.reserve(pack.volumes.size());
  for (const auto& [volume, bytes] : pack.volumes) volumes.push_back({volume, ""});
  if (Result<void> loadable = workload::check_loadable(setup, spec, request, volumes); !loadable) {
    if (!workload::has_data_already(loadable.error())) return std::unexpected(std::move(loadable.error()));
    // A unit keeps this option, and a late pack must not stop a site that serves.
    notify_("ignoring --load: " + loadable.error().text());
    return workload::prepare_volumes(setup, spec, request);
  }
  if (has_service_manager()) HF_CHECK(count_attempt(folder_ + kAttemptsFile, id + to_hex(spec.hash(workload_).view())));
  Uploads uploads(client, workload_);
  HF_TRY(const auto options, unpack(uploads, id, folder));
  setup.on_loaded = [this, id, folder] {
    std::error_code ignored;
    for (const std::string& each : {folder, folder_ + kAttemptsFile}) std::filesystem::remove_all(each, ignored);
    delete_pack(id);
  };
  if (options.empty()) {
    return fail(Code::invalid, "workload.load.input", "--load", "all volumes of this pack are empty; remove --load");
  }
  return workload::prepare_load(setup, spec, request, options);
}

}  // namespace holdfast::cli
