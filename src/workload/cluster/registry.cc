#include "workload/cluster/registry.h"

#include <fmt/format.h>

#include "base/plain.h"
#include "sealed/provenance/workload_spec.h"
#include "workload/image/store.h"

namespace holdfast::workload {

std::string Registry::next_archive(bool includes_retries) const {
  std::string retry;
  for (const std::string& path : settings_.list_archives()) {
    const auto known = attempts_.find(path);
    if (known == attempts_.end() || known->second.size_and_time != size_and_time(path)) return path;
    if (includes_retries && known->second.retry_at < std::chrono::steady_clock::now()) retry = path;
  }
  return retry;
}

Result<std::string> Registry::advance() {
  if (import_.valid() && import_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return "";
  const Result<Hash> pushed = import_.valid() ? import_.get() : Hash();
  if (!pushed && pushed.error().code == Code::unavailable)
    attempts_[importing_].retry_at = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  std::string ended = std::exchange(importing_, next_archive(true));
  if (!importing_.empty()) {
    attempts_[importing_] = {size_and_time(importing_)};
    import_ = std::async(std::launch::async, [this, path = importing_] { return push(path); });
  }
  HF_CHECK(pushed);
  return ended;
}

// The nodes check every digest, so the registry needs no certificate.
Result<Hash> Registry::push(const std::string& path) const {
  Hash digest;
  HF_TRY(const auto archive, ImageArchive::open(path, settings_.scratch, settings_.image_bytes_max));
  for (const Image& image : archive.images()) {
    HF_TRY(const auto layout, TemporaryFolder::create(settings_.scratch));
    HF_TRY(digest, write_layout(archive, image, layout.path()));
    HF_CHECK(run_command({{settings_.skopeo, "--insecure-policy", "--command-timeout=30m", "copy", "--quiet",
                           "--preserve-digests", "--dest-tls-verify=false", "oci:" + layout.path() + ":image",
                           fmt::format("docker://{}:{}", settings_.repository, to_hex(digest.view()))},
                          settings_.network}));
  }
  return digest;
}

Result<void> Registry::supply_own(std::map<std::string, Hash>& images) const {
  for (auto& [name, digest] : images) {
    if (digest != sealed::kOwnImage) continue;
    if (!own_) {
      HF_TRY(const auto layout, TemporaryFolder::create(settings_.scratch));
      HF_CHECK(settings_.own.write_layout(layout.path()));
      HF_TRY(own_, push(layout.path()));
    }
    digest = own_.value_or(digest);
  }
  return {};
}

Result<void> Registry::pull(const Hash& image, const std::string& layout) const {
  return run_command({{settings_.skopeo, "--insecure-policy", "--command-timeout=30m", "copy", "--quiet",
                       "--preserve-digests", "--src-tls-verify=false", "--dest-oci-accept-uncompressed-layers",
                       fmt::format("docker://{}@{}", settings_.repository, sealed::image_digest_text(image)),
                       "oci:" + layout + ":image"},
                      settings_.network});
}

Result<void> Registry::require(const std::map<std::string, Hash>& images) const {
  for (const auto& [name, digest] : images) {
    const std::string text = sealed::image_digest_text(digest);
    const Result<void> found =
        run_command({{settings_.skopeo, "--command-timeout=20s", "inspect", "--raw", "--tls-verify=false",
                      fmt::format("docker://{}@{}", settings_.repository, text)},
                     settings_.network});
    if (found) continue;
    return fail(
        Code::not_found, "workload.image.digest", to_plain(name),
        fmt::format(
            "the registry {} does not serve {}; copy this image's archive to {}, and check that the registry runs",
            settings_.repository, text, settings_.inbox));
  }
  return {};
}

}  // namespace holdfast::workload
