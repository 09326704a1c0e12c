#include "workload/review/review.h"

#include <algorithm>
#include <filesystem>
#include <sstream>

#include "protocol/message.h"
#include "workload/review/difference.h"
#include "workload/review/summary.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kPackageListBytesMax = 64U << 20, kClaimedNamesMax = 8, kShownPathBytesMax = 4096;
/// Shared among a release's images. With five lists of short texts for each, a summary stays below 1 MiB.
constexpr std::size_t kSummaryRowsMax = 200;
/// A page ends at any of these. Its names must fit into one log entry, and its text into one delivery.
constexpr std::size_t kPageFilesMax = 100, kPageNameBytesMax = 16U << 10, kPageTextBytesMax = 64U << 10;
constexpr std::chrono::seconds kPageWithin{10};

struct OpenedImage {
  ImageTree tree;
  ImageFacts facts;
};

Result<OpenedImage> open_image(const ImageStore& store, const Hash& id) {
  HF_TRY(UnpackedImage image, store.get(id));
  OpenedImage out{{image.rootfs}, {std::move(image.config)}};
  if (const std::string layout = store.find_layout(id); !layout.empty()) {
    std::vector<std::string>& layers = out.tree.layers.emplace();
    for (const Hash& each : out.facts.config.layer_digests)
      layers.push_back(layout + "/blobs/sha256/" + to_hex(each.view()));
  }
  for (const char* const list : {"/var/lib/dpkg/status", "/lib/apk/db/installed", "/usr/lib/apk/db/installed"})
    add_packages(read_in_image(image.rootfs, list, kPackageListBytesMax), out.facts.packages);
  return out;
}

bool is_selected(std::string_view file, std::string_view wanted) {
  while (wanted.ends_with('/')) wanted.remove_suffix(1);
  if (wanted.starts_with('/')) file.remove_prefix(file.find(':') + 1);
  if (!file.starts_with(wanted)) return false;
  return wanted.empty() || file.size() == wanted.size() || file[wanted.size()] == '/' || file[wanted.size()] == ':';
}

std::unexpected<Error> not_compared(std::string why) {
  return fail(Code::not_found, "workload.logs.none", "", std::move(why));
}

}  // namespace

std::optional<Hash> earlier_image(const sealed::ContainerSpec& container, const sealed::WorkloadSpec& serving,
                                  const sealed::WorkloadSpec& spec) {
  const auto image_of = [&serving](const std::string& name) -> std::optional<Hash> {
    const auto old = std::ranges::find(serving.containers, name, &sealed::ContainerSpec::name);
    if (old == serving.containers.end() || old->is_mirror()) return std::nullopt;
    return old->image;
  };
  std::optional<Hash> out = image_of(container.name);
  if (!out && std::ranges::contains(serving.containers, container.image, &sealed::ContainerSpec::image))
    return container.image;
  for (const sealed::ContainerSpec& each : spec.containers) {
    if (!out && each.image == container.image) out = image_of(each.name);
  }
  return out;
}

Result<void> Review::add_image(const sealed::ContainerSpec& container, const std::optional<Hash>& old_image,
                               std::size_t rows_max, const std::stop_token& stop, Compared& out) const {
  HF_TRY(const OpenedImage before, old_image ? open_image(store_, *old_image) : OpenedImage());
  HF_TRY(const OpenedImage after, open_image(store_, container.image));
  TreeChanges files = compare_trees(before.tree, after.tree, {}, stop);
  protocol::ImageChanges summary = summarise(before.facts, after.facts, files, rows_max);
  std::istringstream names(store_.claimed_names(container.image));
  for (std::string name; std::getline(names, name) && summary.claimed_names.size() < kClaimedNamesMax;)
    summary.claimed_names.push_back(shortened(name, 200));
  out.summary.images.push_back(std::move(summary));
  out.images.push_back({container.name, before.tree.root, after.tree.root, std::move(files.changes)});
  return {};
}

void Review::compare(const std::string& release, std::uint32_t serving_version, const sealed::WorkloadSpec& serving,
                     const sealed::WorkloadSpec& spec, const std::stop_token& stop) {
  if (const std::lock_guard lock(mutex_);
      compared_.contains(release) && compared_.at(release)->summary.compared_with == serving_version)
    return;
  // Containers that go from the same image to the same image are compared once, under the first one's name.
  std::vector<std::pair<const sealed::ContainerSpec*, std::optional<Hash>>> changed;
  std::map<std::pair<std::optional<Hash>, Hash>, std::vector<std::string>> sharing;
  for (const sealed::ContainerSpec& each : spec.containers) {
    const std::optional<Hash> old_image = earlier_image(each, serving, spec);
    if (each.is_mirror() || old_image == each.image) continue;
    std::vector<std::string>& names = sharing[{old_image, each.image}];
    if (names.empty()) changed.emplace_back(&each, old_image);
    names.push_back(each.name);
  }
  auto out = std::make_shared<Compared>(protocol::ReleaseComparison{"", serving_version});
  for (const auto& [container, old_image] : changed) {
    const Result<void> added = add_image(*container, old_image, kSummaryRowsMax / changed.size(), stop, *out);
    if (!added) {
      *out = {{"an image cannot be read on the trustee's machine", serving_version}};
      break;
    }
    out->summary.images.back().containers = sharing.at({old_image, container->image});
  }
  const std::lock_guard lock(mutex_);
  compared_[release] = std::move(out);
}

void Review::keep_only(const std::set<std::string>& releases, const std::string& serving) {
  const std::lock_guard lock(mutex_);
  std::erase_if(compared_, [&releases](const auto& each) { return !releases.contains(each.first); });
  serving_ = serving;
}

Result<std::string> Review::differences(const Compared& compared, const protocol::FileSelection& selection) {
  if (!compared.summary.missing.empty()) return not_compared(compared.summary.missing);
  protocol::FileDifferences out;
  std::size_t selected = 0, name_bytes = 0, text_bytes = 0;
  const auto until = std::chrono::steady_clock::now() + kPageWithin;
  for (const ComparedImage& image : compared.images) {
    // A missing image would look like one without files.
    std::error_code absent;
    if (!std::filesystem::exists(image.new_root, absent) ||
        (!image.old_root.empty() && !std::filesystem::exists(image.old_root, absent)))
      return not_compared("the trustee's machine has deleted one of the images");
    for (const FileChange& change : image.changes) {
      std::string file = image.container + ":" + shortened(change.path, kShownPathBytesMax);
      if (!is_selected(file, selection.path) || selected++ < selection.skip) continue;
      if (out.remaining > 0 || out.files.size() == kPageFilesMax || name_bytes > kPageNameBytesMax ||
          text_bytes > kPageTextBytesMax || (!out.files.empty() && std::chrono::steady_clock::now() > until)) {
        ++out.remaining;
        continue;
      }
      name_bytes += file.size();
      out.files.push_back({std::move(file), describe_difference(image.old_root, image.new_root, change.path)});
      text_bytes += out.files.back().text.size();
    }
  }
  return protocol::encode(out);
}

Result<std::string> Review::answer(const protocol::ReviewRequest& request) const {
  std::unique_lock lock(mutex_);
  const auto found = compared_.find(request.release);
  if (found == compared_.end()) {
    return not_compared(
        request.release == serving_ ? "this release serves already"
        : serving_.empty()
            ? "no release serves"
            : "the trustee's machine lacks an image or is still comparing, or the release is a past one");
  }
  const std::shared_ptr<const Compared> compared = found->second;
  lock.unlock();
  return request.files ? differences(*compared, *request.files) : protocol::encode(compared->summary);
}

}  // namespace holdfast::workload
