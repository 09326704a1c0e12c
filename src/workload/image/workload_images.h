#pragma once

#include <map>
#include <mutex>

#include "sealed/provenance/workload_spec.h"
#include "workload/image/store.h"

namespace holdfast::workload {

/// One workload's use of the machine's ImageStore. Each workload lists the images that it needs in its file
/// `pinned-images`, and only an image that is in no such file is deleted. Thread-safe.
class WorkloadImages {
 public:
  struct Settings {
    std::string state, workload;
    std::uint64_t image_bytes_max = 0;
    std::function<std::vector<std::string>()> list_archives;
    std::function<void(const std::string&)> notify;
    OwnImage own{};
    /// Writes the operator's upload of an image to `path`, and calls `on_begin` first. False if there is none.
    std::function<Result<bool>(const Hash& id, const std::string& path, const std::function<void()>& on_begin)>
        download{};
  };
  explicit WorkloadImages(Settings settings);

  /// Keeps the images of the release that is about to start, at least until the next call.
  Result<void> pin_release(const sealed::WorkloadSpec& spec);
  /// Pins and imports them. Errors: invalid "workload.image.digest"; those of ImageStore, and of an archive in `named`.
  Result<void> require(const sealed::WorkloadSpec& spec, const std::vector<std::string>& named = {});
  /// The same for a release that does not replace the pinned one yet.
  Result<void> require_beside(const sealed::WorkloadSpec& spec, const std::vector<std::string>& named = {});
  /// The ID of the image of this process's program. The first call pins it, and imports it unless that was done before.
  Result<Hash> require_own();
  /// Pins a proposal's images, and imports them from the archives that have not changed since the last call.
  Result<void> prepare(const sealed::WorkloadSpec& spec, const std::function<void()>& on_import);
  /// Remembers the images that ran before these, which stay for a rollback.
  Result<void> note_started(const sealed::WorkloadSpec& spec) const;
  /// Unpins all but `needed`, the release's and those for a rollback, and deletes what no workload has pinned.
  Result<void> keep_only(std::set<Hash> needed);

  const ImageStore& store() const { return store_; }
  bool is_on_machine(const std::string& workload) const;

 private:
  struct Archive {
    std::string size_and_time;
    std::optional<std::vector<Hash>> images{};  ///< nothing until it has been read
    std::chrono::steady_clock::time_point retry_at{};
    std::optional<Error> no_room{};  ///< Its last import filled the disk,
    std::uint64_t free_bytes = 0;    ///< which had this much space afterwards.
  };
  Result<Descriptor> lock_pins() const;
  Result<void> add_pins(const std::vector<Hash>& images) const;
  bool lacks(const sealed::WorkloadSpec& spec, const std::vector<Hash>& among) const;
  /// True if the archive is as it was at the last call. Otherwise its contents are forgotten.
  bool is_unchanged(const std::string& path);
  bool is_worth_reading(const Archive& archive, const sealed::WorkloadSpec& spec) const;
  Result<void> import_from(const std::string& path, const sealed::WorkloadSpec& spec);
  /// A failure is only reported, because the image may still arrive in another way.
  void import_uploaded(const sealed::WorkloadSpec& spec, const std::function<void()>& on_import);

  const Settings settings_;
  const std::string folder_;
  const ImageStore store_;
  std::mutex pins_mutex_;  ///< guards the next two; it is taken before lock_pins()
  std::vector<Hash> release_;
  std::optional<Hash> own_;
  std::mutex import_mutex_;  ///< guards the rest, and is held during an import
  std::map<std::string, Archive> archives_;
  std::map<Hash, std::chrono::steady_clock::time_point> download_again_at_;
};

}  // namespace holdfast::workload
