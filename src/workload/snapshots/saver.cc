#include "workload/snapshots/saver.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "workload/snapshots/format.h"

namespace holdfast::workload {
namespace {

constexpr int kAttemptsMax = 4, kCapturesMax = 3;
constexpr std::chrono::minutes kDumpAgainWithin{2};
constexpr std::chrono::seconds kViewsWithin{5}, kDumpPauseMax{10}, kSnapshotPauseMax{30};
/// An app writes an upload and then its row. The mirror's state must know the file, or no erasure would find it.
constexpr std::chrono::seconds kRowFollowsFileWithin{5};

bool is_command(const sealed::VolumeSpec& volume) { return volume.method == sealed::VolumeSpec::Method::command; }

/// The containers that must run for the dumps.
std::set<std::string> containers_of(const std::list<VolumeDump>& dumps) {
  std::set<std::string> out;
  for (const VolumeDump& each : dumps) {
    out.insert(each.volume().container);
    out.insert(each.volume().needs.begin(), each.volume().needs.end());
  }
  return out;
}

}  // namespace

Result<std::string> SnapshotSaver::describe_contents(const std::vector<sealed::VolumeSpec>& volumes,
                                                     bool has_starts) const {
  HF_TRY(std::set<std::string> jobs, setup_.data.finished_jobs());
  if (!has_starts) std::erase_if(jobs, TaskHistory::is_start);
  const auto& replaced = request_.state.replaced;
  boost::json::object forms;
  boost::json::array added;
  for (const sealed::VolumeSpec& each : volumes) {
    forms[each.name] = form_of(each);
    if (replaced && std::ranges::count(replaced->volumes, each.name, &sealed::VolumeSpec::name) == 0)
      added.emplace_back(each.name);
  }
  return boost::json::serialize(boost::json::object{
      {"volumes", std::move(forms)}, {"finished_jobs", boost::json::value_from(jobs)}, {"added", std::move(added)}});
}

Result<void> SnapshotSaver::write_images_and_secrets() {
  const sealed::WorkloadSpec applied = request_.state.applied.value_or(request_.in_force);
  HF_TRY(auto secrets, setup_.data.secrets(applied));
  std::set<Hash> images;
  std::ranges::copy(applied.images(), std::inserter(images, images.end()));
  // These releases may have failed for lack of an image or a secret.
  for (const sealed::WorkloadSpec& other : {request_.in_force, request_.state.replaced.value_or(applied)}) {
    if (other == applied) continue;
    secrets.merge(setup_.data.secrets(other).value_or(decltype(secrets)()));
    for (const Hash& image : other.images()) {
      if (!images.contains(image) && setup_.data.has_image(image)) images.insert(image);
    }
  }
  for (const Hash& image : images) {
    HF_TRY(const bool is_reused, writer_.reuse(image_part(image)));
    if (is_reused) continue;
    if (const ByteSource source = setup_.data.image_source(image, request_.stop)) {
      HF_CHECK(write_part(writer_, image_part(image), source));
    } else {
      setup_.notify(
          fmt::format("the snapshot lacks the image {}, because an earlier build did not keep its layers; "
                      "restart with its file as --image",
                      sealed::image_digest_text(image)));
    }
  }
  return write_part(writer_, kSecretsPart, boost::json::serialize(boost::json::value_from(secrets)));
}

void SnapshotSaver::list_unsaved_volumes() {
  const sealed::WorkloadSpec applied = request_.state.applied.value_or(request_.in_force);
  for (const std::string& name : applied.unsaved_volumes()) {
    if (std::ranges::count(volumes_, name, &sealed::VolumeSpec::name) > 0) continue;
    const bool is_listed = std::ranges::count(applied.volumes, name, &sealed::VolumeSpec::name) > 0;
    inventory_.volumes[name] = {"none"};
    inventory_.gaps.insert((is_listed ? gaps::kOmitted : gaps::kUnlisted) + name);
  }
}

Result<bool> SnapshotSaver::write() {
  volumes_ = request_.state.saved_volumes();
  std::erase_if(known_, [&](const auto& each) {
    return std::ranges::count(volumes_, each.first, &sealed::VolumeSpec::name) == 0;
  });
  const bool is_final = request_.stop_containers != nullptr;
  HF_TRY(const std::string finished, describe_contents(volumes_, false));
  if (const std::string name = unrestorable_volume(boost::json::parse(finished), request_.in_force);
      is_final && !name.empty()) {
    return fail(Code::conflict, "workload.restore.release", name,
                "the release in force could not restore this volume, which an earlier one still uses; correct the "
                "release before the handover");
  }
  HF_TRY(const std::string contents, describe_contents(volumes_, true));
  HF_CHECK(write_part(writer_, kContentsPart, contents));
  HF_CHECK(write_images_and_secrets());
  list_unsaved_volumes();
  files_.open(volumes_, is_final);
  HF_TRY(const bool is_sound, is_final ? write_final() : write_while_serving());
  HF_TRY(const bool is_complete, files_.finish(inventory_));
  HF_CHECK(inventory_.write(writer_));
  // The volumes may have the results of a Job that the contents do not list, and a restore would repeat it.
  if (!is_final && describe_contents(volumes_, false) != finished) return rollout_advanced();
  return is_sound && is_complete;
}

Result<SnapshotSaver::Dumps> SnapshotSaver::prepare_dumps(bool of_mirrors) {
  Dumps out;
  for (const sealed::VolumeSpec& each : volumes_) {
    if (is_command(each) && follows_copy(each) == of_mirrors)
      HF_CHECK(out.emplace_back(setup_, runtime_, events_, each, writer_, request_.stop).prepare());
  }
  return out;
}

Result<void> SnapshotSaver::finish_dump(VolumeDump& dump, Attempt& out) {
  HF_CHECK(dump.finish());
  dump.add_to(inventory_);
  const VolumeDump::Doubts& doubts = dump.doubts();
  if (!doubts.lasting.empty())
    out.lasting_doubts.push_back(fmt::format("volume '{}' {}", dump.volume().name, doubts.lasting));
  out.has_unversioned_changes = out.has_unversioned_changes || doubts.has_unversioned_changes;
  if (!doubts.failure) out.failure = doubts.failure;
  // A migration rewrites a table once. One that is emptied during each dump is probably a cache, which costs the proof.
  out.has_several_views = out.has_several_views || doubts.has_several_views || !doubts.rewritten.empty();
  for (const std::string& each : doubts.rewritten) {
    if (rewritten_.insert(each).second) out.has_rewritten_table = true;
  }
  return {};
}

Result<std::list<ErasureHold>> SnapshotSaver::hold_erasures() {
  std::list<ErasureHold> out;
  for (const sealed::VolumeSpec& each : volumes_) {
    if (follows_copy(each) && files_.count() > 0) HF_CHECK(out.emplace_back(setup_.data, each).begin());
  }
  return out;
}

Result<void> SnapshotSaver::write_mirrors() {
  if (std::ranges::any_of(volumes_, follows_copy) && files_.has_recent_file(kRowFollowsFileWithin)) {
    const auto left = files_.listed_at() + kRowFollowsFileWithin - steady_now();
    HF_CHECK(sleep_unless_stopped(request_.stop, std::chrono::ceil<std::chrono::milliseconds>(left)));
  }
  HF_TRY(Dumps mirrors, prepare_dumps(true));
  Attempt ignored;
  for (VolumeDump& each : mirrors) {
    each.start();
    HF_CHECK(finish_dump(each, ignored));
  }
  return {};
}

/// Only the containers that `save` needs still run.
Result<bool> SnapshotSaver::write_final() {
  Attempt done;
  HF_TRY(Dumps dumps, prepare_dumps(false));
  for (VolumeDump& each : dumps) {
    each.start();
    HF_CHECK(finish_dump(each, done));
  }
  HF_CHECK(done.failure);
  if (!done.lasting_doubts.empty()) {
    return fail(Code::conflict, "workload.command.failed", "",
                done.lasting_doubts.front() + ". The workload's output file has the details");
  }
  HF_CHECK(write_mirrors());
  HF_CHECK(request_.stop_containers());
  HF_CHECK(files_.read_at_rest());
  return true;
}

/// Users notice a pause that lasts as long as a dump, so the first attempt does without.
Result<bool> SnapshotSaver::write_while_serving() {
  Attempt last;
  Moment until = Moment::max();
  for (int attempts = 1;; ++attempts) {
    Overlap overlap = Overlap::until_views;
    if (last.has_moved_file && (!last.is_quick || attempts == kAttemptsMax)) {
      overlap = Overlap::until_output;
    } else if (last.is_quick && (last.has_unversioned_changes || (last.has_moved_file && attempts > 2))) {
      overlap = Overlap::throughout;
      setup_.notify("the data keeps changing; pausing the app during its dump");
    }
    HF_TRY(last, attempt(overlap));
    until = std::min(until, steady_now() + kDumpAgainWithin);
    const bool may_pass = !last.failure || last.has_moved_file || last.has_rewritten_table ||
                          (last.has_unversioned_changes && last.is_quick);
    if (!may_pass || !last.has_settled || attempts == kAttemptsMax || steady_now() > until) break;
  }
  HF_CHECK(last.failure);
  if (!last.is_of_one_instant || last.has_several_views) inventory_.gaps.insert(gaps::kInstant);
  return report_doubts(last);
}

bool SnapshotSaver::report_doubts(const Attempt& last) const {
  std::vector<std::string> doubts = last.lasting_doubts;
  if (last.has_rewritten_table) doubts.emplace_back("tables kept being rewritten, so the dump may lack their rows");
  if (last.has_unversioned_changes) {
    doubts.emplace_back(
        "MyISAM or Aria tables changed during a dump that takes too long for a pause, so they are from different "
        "times. "
        "Convert them with ALTER TABLE ... ENGINE=InnoDB, or save the volume as 'files' on Btrfs");
  }
  // A cluster cannot pause its pods, so a busy site would never get a good snapshot there.
  const std::string moved = "a file was renamed after the dump began, so saved rows may have its old name";
  if (last.has_moved_file && setup_.data.is_cluster()) {
    setup_.notify("warning: " + moved);
  } else if (last.has_moved_file) {
    doubts.push_back(moved + ". Save the database as 'postgresql' or 'mysql', or as 'files' on Btrfs");
  }
  for (const std::string& each : doubts) setup_.notify(each + " (see the workload's output file)");
  return doubts.empty() && last.has_settled;
}

Result<SnapshotSaver::Attempt> SnapshotSaver::attempt(Overlap overlap) {
  const auto is_dump = [](const sealed::VolumeSpec& each) { return is_command(each) && !follows_copy(each); };
  const bool has_dumps = std::ranges::any_of(volumes_, is_dump);
  // A cluster reads ahead only to shorten the time between the parts.
  if (!setup_.data.is_cluster() || volumes_.size() > 1) HF_CHECK(files_.read_ahead(has_dumps));
  HF_TRY(Dumps dumps, prepare_dumps(false));
  const bool is_alone = files_.count() == 0 && dumps.size() == 1 && dumps.front().has_one_view();
  const bool shows_views = std::ranges::all_of(dumps, &VolumeDump::shows_view);
  const bool starts_together =
      has_dumps && files_.can_pause() &&
      (overlap == Overlap::throughout || (shows_views && !is_alone) ||
       (overlap == Overlap::until_output && std::ranges::all_of(dumps, &VolumeDump::may_show_view)));
  bool is_together = false;
  if (starts_together) {
    HF_TRY(const auto holds, hold_erasures());
    HF_TRY(is_together, start_at_one_instant(dumps, overlap));
    if (is_together) HF_CHECK(write_mirrors());
  }
  Attempt out;
  out.is_quick = files_.can_pause();
  for (VolumeDump& each : dumps) {
    if (!starts_together) each.start();
    HF_CHECK(finish_dump(each, out));
    out.is_quick = out.is_quick && each.duration() < kDumpPauseMax;
  }
  std::optional<std::set<std::string>> unpaused;
  if (is_together) {
    unpaused = volumes_of(containers_of(dumps));
    out.is_of_one_instant = (shows_views || overlap == Overlap::throughout) && !files_.has_changed(unpaused);
    if (overlap == Overlap::throughout) out.has_unversioned_changes = out.has_several_views = false;
  } else {
    HF_TRY(const auto holds, hold_erasures());
    HF_CHECK(copy_files_alone(out, !has_dumps));
    HF_CHECK(write_mirrors());
    const bool is_one_view = dumps.size() == 1 && (dumps.front().has_one_view() || !dumps.front().has_server());
    if (has_dumps) out.is_of_one_instant = out.is_of_one_instant && is_one_view && !files_.has_changed({});
  }
  const std::string moved = has_dumps ? files_.find_moved(unpaused) : "";
  if (!moved.empty()) copier_.record(dumps.front().volume(), "save", "a file has moved since the dump began: " + moved);
  out.has_moved_file = !moved.empty();
  return out;
}

Result<bool> SnapshotSaver::start_at_one_instant(Dumps& dumps, Overlap overlap) {
  const std::set<std::string> spared = containers_of(dumps), unpaused = volumes_of(spared);
  const bool to_end = overlap == Overlap::throughout;
  // Listing the files while the dumps start shortens the pause. A volume that can change meanwhile is listed
  // afterwards, so that each row finds its file.
  const bool awaits_first = std::ranges::any_of(volumes_, [&unpaused](const sealed::VolumeSpec& each) {
    return !is_command(each) && unpaused.contains(each.name);
  });
  for (int captures = 1;; ++captures) {
    bool has_views = false;
    const auto start_and_capture = [&](const std::function<Result<void>()>& capture) -> Result<void> {
      const Moment until = steady_now() + (to_end ? kDumpPauseMax : kViewsWithin);
      for (VolumeDump& each : dumps) each.start();
      if (!awaits_first) HF_CHECK(capture());
      has_views = std::ranges::all_of(dumps, [&](VolumeDump& each) { return each.await(to_end, until); });
      return awaits_first ? capture() : Result<void>();
    };
    const auto pause_for_dumps = [&](const std::function<Result<void>()>& capture) {
      return pause([&] { return start_and_capture(capture); }, spared);
    };
    HF_TRY(const bool is_captured, files_.capture(pause_for_dumps, unpaused, captures > 1));
    if (is_captured || !has_views || !files_.can_pause() || captures == kCapturesMax) return is_captured && has_views;
    dumps.clear();
    HF_CHECK(files_.read_ahead(true));
    HF_TRY(dumps, prepare_dumps(false));
  }
}

Result<void> SnapshotSaver::copy_files_alone(Attempt& out, bool has_read_ahead) {
  out.is_of_one_instant = true;
  if (files_.count() == 0) return {};
  const auto pause_all = [this](const std::function<Result<void>()>& work) { return pause(work, {}); };
  for (int captures = 1; captures <= kCapturesMax && files_.can_pause(); ++captures) {
    if (captures > 1 || !has_read_ahead) HF_CHECK(files_.read_ahead(false));
    if (!files_.can_pause()) break;
    HF_TRY(const bool is_captured, files_.capture(pause_all, {}, captures > 1));
    if (is_captured) return {};
  }
  HF_TRY(out.has_settled, files_.settle());
  out.is_of_one_instant = files_.is_settled_at_one_instant();
  return {};
}

Result<bool> SnapshotSaver::pause(const std::function<Result<void>()>& work, const std::set<std::string>& spared) {
  const Moment began = steady_now();
  HF_TRY(const bool has_lasted, runtime_.while_paused(kSnapshotPauseMax, work, spared));
  setup_.notify(fmt::format("paused the containers for {} ms", (steady_now() - began) / std::chrono::milliseconds(1)));
  return has_lasted;
}

std::set<std::string> SnapshotSaver::volumes_of(const std::set<std::string>& containers) const {
  std::set<std::string> out;
  const sealed::WorkloadSpec& applied = request_.state.applied ? *request_.state.applied : request_.in_force;
  for (const sealed::ContainerSpec& each : applied.containers) {
    for (const auto& [path, name] : each.volumes) {
      if (containers.contains(each.name) && !each.read_only.contains(path)) out.insert(name);
    }
  }
  return out;
}

}  // namespace holdfast::workload
