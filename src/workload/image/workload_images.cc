#include "workload/image/workload_images.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <sstream>

#include "base/disk_space.h"
#include "base/file.h"

namespace holdfast::workload {
namespace {

constexpr const char* kPinsFile = "/pinned-images";
constexpr const char* kStartedFile = "/started-images";
constexpr const char* kPreviousFile = "/previous-images";
constexpr const char* kOwnImageFile = "/own-image";  ///< a stamp in hex, and the ID of the image that it gave
/// An import can fail for a reason that passes, such as a full disk.
constexpr std::chrono::minutes kImportRetryAfter{2};
/// A failing import fills the disk of the app that serves, so it is repeated earlier only with this much more room.
constexpr std::uint64_t kImportMoreRoomBytes = 16U << 20;

/// A workload without a readable list may need any image, because 0.5.0 wrote none.
std::set<Hash> read_pins(const std::string& file, const ImageStore& store) {
  const Result<std::string> text = read_file(file);
  if (!text) return store.list();
  std::set<Hash> out;
  std::istringstream lines(*text);
  for (std::string line; lines >> line;) {
    const auto id = sealed::parse_image_digest(line);
    if (!id) return store.list();
    out.insert(*id);
  }
  return out;
}

Result<void> write_pins(const std::string& file, const std::set<Hash>& pins) {
  std::string text;
  for (const Hash& id : pins) text += sealed::image_digest_text(id) + "\n";
  const Result<std::string> before = read_file(file);
  return before && *before == text ? Result<void>() : write_file(file, text, 0600);
}

}  // namespace

WorkloadImages::WorkloadImages(Settings settings)
    : settings_(std::move(settings)),
      folder_(settings_.state + "/workloads/" + settings_.workload),
      store_(settings_.state + "/images") {}

/// Every `workload run` creates `scratch`. The trustee may create the workload's folder long before.
bool WorkloadImages::is_on_machine(const std::string& workload) const {
  return access((settings_.state + "/workloads/" + workload + "/scratch").c_str(), F_OK) == 0;
}

Result<Descriptor> WorkloadImages::lock_pins() const {
  Descriptor out(open((settings_.state + "/workloads").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!out || !lock_exclusively(out.get(), IfLocked::wait)) return system_failure("lock the machine's images");
  return out;
}

Result<void> WorkloadImages::add_pins(const std::vector<Hash>& images) const {
  HF_TRY(const Descriptor lock, lock_pins());
  std::set<Hash> pins = read_pins(folder_ + kPinsFile, store_);
  pins.insert(images.begin(), images.end());
  return write_pins(folder_ + kPinsFile, pins);
}

Result<void> WorkloadImages::pin_release(const sealed::WorkloadSpec& spec) {
  const std::lock_guard lock(pins_mutex_);
  release_ = spec.images();
  // A cluster's images are in its registry.
  return spec.cluster ? write_pins(folder_ + kPinsFile, {}) : add_pins(release_);
}

Result<Hash> WorkloadImages::require_own() {
  const std::lock_guard lock(pins_mutex_);
  if (own_) return *own_;
  const std::string stamp = to_hex(settings_.own.stamp().view()) + " ", scratch = folder_ + "/scratch";
  const std::string noted = read_file(folder_ + kOwnImageFile).value_or("");
  if (const auto id = sealed::parse_image_digest(noted.starts_with(stamp) ? noted.substr(stamp.size()) : "")) {
    HF_CHECK(add_pins({*id}));
    if (store_.has(*id)) return own_.emplace(*id);
  }
  settings_.notify("preparing the mirror's image from this program");
  HF_TRY(const auto layout, TemporaryFolder::create(scratch));
  HF_CHECK(settings_.own.write_layout(layout.path()));
  HF_TRY(const auto archive, ImageArchive::open(layout.path(), scratch, std::numeric_limits<std::uint32_t>::max()));
  HF_TRY(const Image* const image, archive.choose(std::nullopt));
  HF_CHECK(add_pins({image->id}));
  if (!store_.has(image->id)) HF_CHECK(store_.import(archive, *image, scratch));
  HF_CHECK(write_file(folder_ + kOwnImageFile, stamp + sealed::image_digest_text(image->id), 0600));
  return own_.emplace(image->id);
}

bool WorkloadImages::lacks(const sealed::WorkloadSpec& spec, const std::vector<Hash>& among) const {
  return std::ranges::any_of(spec.images(), [&](const Hash& id) {
    // A snapshot needs the image's layers too.
    return std::ranges::count(among, id) > 0 &&
           (spec.volumes.empty() ? !store_.has(id) : store_.find_layout(id).empty());
  });
}

bool WorkloadImages::is_unchanged(const std::string& path) {
  std::string now = size_and_time(path);
  if (archives_[path].size_and_time == now) return true;
  archives_[path] = {std::move(now)};
  return false;
}

bool WorkloadImages::is_worth_reading(const Archive& archive, const sealed::WorkloadSpec& spec) const {
  const bool has_more_room =
      archive.no_room && DiskSpace::at(folder_).free_bytes >= archive.free_bytes + kImportMoreRoomBytes;
  return (has_more_room || std::chrono::steady_clock::now() >= archive.retry_at) &&
         lacks(spec, archive.images.value_or(spec.images()));
}

Result<void> WorkloadImages::import_from(const std::string& path, const sealed::WorkloadSpec& spec) {
  Archive& known = archives_[path];
  const std::string scratch = folder_ + "/scratch";
  settings_.notify("reading " + path);
  Result<void> out = [&]() -> Result<void> {
    HF_TRY(const auto archive, ImageArchive::open(path, scratch, settings_.image_bytes_max));
    std::vector<Hash>& ids = known.images.emplace();
    for (const Image& image : archive.images()) ids.push_back(image.id);
    for (const Image& image : archive.images()) {
      if (lacks(spec, {image.id})) HF_CHECK(store_.import(archive, image, scratch));
    }
    return {};
  }();
  known.no_room.reset();
  if (!out && is_out_of_space(out.error())) {
    out = fail(Code::unavailable, "workload.system", settings_.state,
               "the disk is full, so " + path + " cannot be imported; free some space");
    known.no_room = out.error();
    known.free_bytes = DiskSpace::at(folder_).free_bytes;
  }
  if (!out) known.retry_at = std::chrono::steady_clock::now() + kImportRetryAfter;
  return out;
}

void WorkloadImages::import_uploaded(const sealed::WorkloadSpec& spec, const std::function<void()>& on_import) {
  const std::string scratch = folder_ + "/scratch", path = scratch + "/uploaded.tar";
  for (const Hash& id : spec.images()) {
    if (!settings_.download || !lacks(spec, {id}) || std::chrono::steady_clock::now() < download_again_at_[id])
      continue;
    const Result<void> imported = [&]() -> Result<void> {
      HF_TRY(const bool exists, settings_.download(id, path, on_import));
      if (!exists) return {};
      // Nobody but the operator need have signed it. An import writes the archive's files, the layers and their files.
      const std::uint64_t bytes_max = std::min(settings_.image_bytes_max, DiskSpace::at(folder_).spare_bytes() / 3);
      HF_TRY(const auto archive, ImageArchive::open(path, scratch, bytes_max));
      HF_TRY(const Image* const image, archive.choose(id));
      return store_.import(archive, *image, scratch);
    }();
    unlink(path.c_str());
    if (imported) continue;
    settings_.notify("the uploaded image " + sealed::image_digest_text(id) +
                     " was not imported: " + imported.error().text());
    download_again_at_[id] = std::chrono::steady_clock::now() + kImportRetryAfter;
  }
}

Result<void> WorkloadImages::require(const sealed::WorkloadSpec& spec, const std::vector<std::string>& named) {
  HF_CHECK(pin_release(spec));
  return require_beside(spec, named);
}

Result<void> WorkloadImages::require_beside(const sealed::WorkloadSpec& spec, const std::vector<std::string>& named) {
  HF_CHECK(add_pins(spec.images()));
  if (spec.has_mirror()) HF_CHECK(require_own());
  if (!lacks(spec, spec.images())) return {};
  const std::lock_guard lock(import_mutex_);
  std::string others;
  std::optional<Error> no_room;
  for (const std::string& path : settings_.list_archives()) {
    is_unchanged(path);
    const Archive& known = archives_[path];
    Result<void> imported = is_worth_reading(known, spec) ? import_from(path, spec) : Result<void>();
    if (known.no_room) no_room = known.no_room;
    if (!imported && (known.images || std::ranges::count(named, path) > 0)) return imported;
    if (!imported) settings_.notify("skipped " + imported.error().text());
    for (const Hash& id : known.images.value_or(std::vector<Hash>())) {
      if (std::ranges::count(spec.images(), id) == 0)
        others += fmt::format("; {} has {}", path, sealed::image_digest_text(id));
    }
  }
  import_uploaded(spec, [] {});
  for (const sealed::ContainerSpec& each : spec.containers) {
    if (each.is_mirror() || store_.has(each.image)) continue;
    if (no_room) return std::unexpected<Error>(*no_room);
    return fail(Code::invalid, "workload.image.digest", each.name,
                fmt::format("the release needs the image {}, which is not on this machine{}. Pass its file with "
                            "--image, copy it to {}/inbox, or have the operator repeat 'holdfast workload submit "
                            "--sign'. Nothing was started",
                            sealed::image_digest_text(each.image), others, folder_));
  }
  return {};
}

Result<void> WorkloadImages::prepare(const sealed::WorkloadSpec& spec, const std::function<void()>& on_import) {
  HF_CHECK(add_pins(spec.images()));
  if (spec.has_mirror()) HF_CHECK(require_own());
  if (!lacks(spec, spec.images())) return {};
  const std::unique_lock lock(import_mutex_, std::try_to_lock);
  if (!lock) return {};
  const std::vector<std::string> paths = settings_.list_archives();
  std::erase_if(archives_, [&paths](const auto& each) { return std::ranges::count(paths, each.first) == 0; });
  for (const std::string& path : paths) {
    std::error_code absent;
    // A pipe may never end.
    if (!std::filesystem::is_regular_file(path, absent) && !std::filesystem::is_directory(path, absent)) continue;
    if (!is_unchanged(path) || !is_worth_reading(archives_[path], spec)) continue;
    on_import();
    if (const Result<void> imported = import_from(path, spec); !imported)
      settings_.notify("skipped " + imported.error().text());
  }
  import_uploaded(spec, on_import);
  return {};
}

Result<void> WorkloadImages::note_started(const sealed::WorkloadSpec& spec) const {
  const std::vector<Hash> listed = spec.images();
  const std::set<Hash> images(listed.begin(), listed.end()), before = read_pins(folder_ + kStartedFile, store_);
  if (before != images) HF_CHECK(write_pins(folder_ + kPreviousFile, before));
  return write_pins(folder_ + kStartedFile, images);
}

Result<void> WorkloadImages::keep_only(std::set<Hash> needed) {
  // The folder is deleted after the locks are released, because that takes long.
  HF_TRY(const auto deleted, TemporaryFolder::create(folder_ + "/scratch"));
  const std::lock_guard own_lock(pins_mutex_);
  HF_TRY(const Descriptor lock, lock_pins());
  needed.insert(release_.begin(), release_.end());
  if (own_) needed.insert(*own_);
  if (access((folder_ + kPreviousFile).c_str(), F_OK) == 0) needed.merge(read_pins(folder_ + kPreviousFile, store_));
  HF_CHECK(write_pins(folder_ + kPinsFile, needed));
  const std::set<Hash> stored = store_.list();
  std::error_code failed;
  for (const auto& each : std::filesystem::directory_iterator(settings_.state + "/workloads", failed)) {
    if (is_on_machine(each.path().filename())) needed.merge(read_pins(each.path().string() + kPinsFile, store_));
  }
  if (failed) return system_failure("list the machine's workloads");
  for (const Hash& id : stored) {
    if (needed.contains(id)) continue;
    HF_CHECK(store_.move_out(id, deleted.path()));
    settings_.notify("deleted the unused image " + sealed::image_digest_text(id));
  }
  return {};
}

}  // namespace holdfast::workload
