#include "dev/dev_app.h"

#include <fmt/format.h>

#include <thread>

#include "base/file.h"
#include "base/json_access.h"
#include "dev/app_agreement.h"
#include "dev/dev_observation.h"
#include "dev/dev_release.h"
#include "workload/databases/databases.h"

namespace holdfast::dev {
namespace {

constexpr std::chrono::seconds kFirstReminderAfter{15}, kReminderEvery{60};

RunningApp describe_app(const WorkDir& dir, const DevAddresses::Layout& layout, const workload::WorkloadFile& file) {
  RunningApp out;
  const std::vector<workload::Database> databases = workload::find_databases(file.spec);
  for (const auto& [container, url] : layout.databases) out.databases.push_back(url);
  for (const sealed::ContainerSpec& container : file.spec.containers) {
    const bool is_minio =
        container.environment.contains("MINIO_ROOT_USER") || container.environment.contains("MINIO_ROOT_USER_FILE");
    for (const auto& [path, name] : container.volumes) {
      if (name == "mirror" || std::ranges::count(databases, name, &workload::Database::volume) > 0) continue;
      out.volumes[is_minio ? fmt::format("http://{}:9000", container.name) : "/volumes/" + name] =
          fmt::format("{}/workloads/{}/volumes/{}", dev_state_folder(dir), file.name, name);
    }
  }
  return out;
}

}  // namespace

DevApp::DevApp(DevProject project, DevAppOptions options, const DevFolder& folder, const DevServer& server)
    : project_(std::move(project)),
      options_(std::move(options)),
      folder_(folder),
      server_(server),
      as_json_(folder.frontend().as_json),
      output_(folder.frontend()),
      reader_output_(std::make_shared<DevOutput>(folder.frontend())),
      watcher_(project_),
      mirror_draft_(project_, options_.mirror, folder.dir().path(), folder.frontend()) {
  begin_reading();
}

DevApp::~DevApp() {
  if (gateway_) output_.say("stopping " + released_.name);
}

ClientOptions DevApp::as_trustee() const {
  ClientOptions out;
  out.dir = folder_.dir().path();
  out.as = plan_->parties[plan_->trustee()].name;
  out.server = server_.ready().url;
  return out;
}

Result<void> DevApp::check(const agreement::Plan& plan) const {
  if (!released_.name.empty()) HF_CHECK(find_dev_workload(plan, released_.name));
  return {};
}

void DevApp::set_agreement(agreement::PlanPtr plan, std::uint32_t version) {
  plan_ = std::move(plan);
  agreement_version_ = version;
  output_.say(fmt::format("{}: version {} is in force", project_.agreement, version));
  expect_ready();
  if (has_failed_save_ && !is_reading()) begin_reading();
}

void DevApp::expect_ready() {
  is_ready_ = false;
  has_changes_ = true;
  remind_at_ = std::chrono::steady_clock::now() + kFirstReminderAfter;
}

void DevApp::begin_reading() {
  output_.say("reading " + project_.workload);
  std::packaged_task<Result<workload::WorkloadFile>()> task(
      [project = project_, scratch = folder_.dir().path(), output = reader_output_, warn = folder_.frontend().warn] {
        return read_dev_project(
            project, scratch, [&](std::string_view text) { output->say_once(std::string(text)); }, warn);
      });
  reading_ = task.get_future();
  std::thread(std::move(task)).detach();
}

Result<void> DevApp::release(Result<workload::WorkloadFile> read) {
  HF_TRY(workload::WorkloadFile file, std::move(read));
  watcher_.add(file);
  HF_TRY(const agreement::Workload* const declared, find_dev_workload(*plan_, file.name));
  if (released_.name.empty()) {
    HF_TRY(addresses_, DevAddresses::create(options_.publish, *declared));
    output_.follow(fmt::format("{}/workloads/{}/output.log", dev_state_folder(folder_.dir()), file.name));
  } else if (file.name != released_.name) {
    return fail(Code::invalid, "cli.dev.workload", file.name, "to run another workload, start 'holdfast dev' again");
  }
  if (const std::string note = use_local_host(file.spec, *declared, read_file("/etc/hosts").value_or(""));
      !note.empty())
    output_.say_once("note: " + note);
  HF_TRY(release_version_, release_for_dev(file, *plan_, folder_, as_trustee(), options_.public_values));
  // A gateway reads secrets only when it starts a release.
  if (file.spec == released_.spec && file.secret_values != released_.secret_values) running_words_.clear();
  released_ = std::move(file);
  released_hash_ = to_hex(released_.spec.hash(released_.name).view());
  expect_ready();
  return {};
}

Result<void> DevApp::arrange_gateway() {
  const bool has_changes = std::exchange(has_changes_, false);
  if (has_changes) {
    HF_TRY(const agreement::Workload* const declared, find_dev_workload(*plan_, released_.name));
    HF_TRY(layout_, addresses_.assign(folder_.dir(), *declared, released_));
    HF_TRY(announcement_, announce_app(folder_.dir(), describe_app(folder_.dir(), layout_, released_)));
    explain_missing_staff_mapping();
    wanted_words_ = {"workload", "run", released_.name, "--json", "--machine=dev"};
    const auto add = [this](const char* option, const std::vector<std::string>& values) {
      for (const std::string& each : values) wanted_words_.push_back(option + each);
    };
    add("--dir=", {folder_.dir().path()});
    add("--server=", {server_.ready().url});
    add("--state=", {dev_state_folder(folder_.dir())});
    add("--as=gateway-", {plan_->parties[declared->party].name});
    add("--load=", options_.load);
    add("--allow-address=", options_.allowed);
    add("--resolve=", options_.resolve);
    add("", layout_.run_options);
    if (folder_.is_temporary()) add("--stop-timeout=", {"3"});
  }
  // A restart waits until the release is known to start, so that a wrong one leaves the app running.
  const bool needs_restart = running_words_ != wanted_words_ && json_string(status_, "release") == released_hash_;
  if (gateway_ ? !needs_restart : !has_changes) return {};
  if (gateway_) output_.say("restarting the app, because its secrets, ports or party have changed");
  gateway_.reset();
  status_ = nullptr;
  running_words_ = wanted_words_;
  HF_TRY(gateway_, DevGateway::start(running_words_));
  return {};
}

void DevApp::take_event(const boost::json::value& event) {
  if (json_member(event, "status").is_object()) {
    if (status_.is_null()) remind_at_ = std::chrono::steady_clock::now() + kFirstReminderAfter;
    status_ = event.at("status");
  }
  if (const std::string attempt = json_string(event, "blocked"); !attempt.empty())
    output_.blocked(attempt, *plan_->find_workload(released_.name));
  if (const boost::json::value& error = json_member(event, "error"); error.is_object()) {
    const std::string code = json_string(error, "code");
    output_.problem(Error(Code::invalid, code, json_string(error, "where"), json_string(error, "detail")).text());
  }
  const std::string message = json_string(event, "message");
  const std::string reading =
      fmt::format("reading {}/workloads/{}/inbox/", dev_state_folder(folder_.dir()), released_.name);
  if (message.starts_with(reading)) return output_.say("unpacking the image of " + message.substr(reading.size()));
  // The container's last lines are on the screen already.
  if (!message.empty()) output_.say(message.substr(0, message.find("; 'holdfast workload logs' shows why")));
}

std::optional<int> DevApp::follow_gateway() {
  const std::optional<int> code = gateway_->exit_code();
  const std::vector<boost::json::value> events = gateway_->read_events();
  output_.print_containers(!is_ready_);
  for (const boost::json::value& event : events) take_event(event);
  if (!code) return std::nullopt;
  gateway_.reset();
  status_ = nullptr;
  if (!has_been_ready_) return code;
  output_.problem(fmt::format("the app has stopped; save {} to start it again", project_.workload));
  return std::nullopt;
}

Result<void> DevApp::follow_status() {
  if (status_.is_null() || is_ready_) return {};
  if (json_string(status_, "unstartable") == released_hash_ && !started_.name.empty() &&
      started_.spec != released_.spec) {
    output_.problem("this change cannot start, so the previous release is released again");
    return release(started_);
  }
  const bool has_started = json_string(status_, "release") == released_hash_;
  if (has_started) started_ = released_;
  const std::string awaited = json_string(status_, "awaited");
  if (has_started && awaited.empty() && json_number(status_, "agreement") >= agreement_version_ && !is_reading()) {
    if (!has_been_ready_) has_summary_ = false;  // The containers' output may have buried an early one.
    is_ready_ = has_been_ready_ = true;
    print_ready();
  } else if (const auto now = std::chrono::steady_clock::now(); now >= remind_at_ && !awaited.empty()) {
    remind_at_ = now + kReminderEvery;
    print_summary();
    output_.say("not ready yet: " + awaited);
  }
  return {};
}

Result<std::optional<int>> DevApp::step() {
  if (!is_reading() && watcher_.has_changed()) begin_reading();
  if (is_reading() && reading_.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
    const Result<void> released = release(reading_.get());
    if (released_.name.empty()) HF_CHECK(released);
    has_failed_save_ = !released;
    if (!released) output_.problem(released.error().text() + "\nThe previous release stays in force.");
  }
  if (released_.name.empty()) return std::nullopt;
  if (const std::optional<int> code = gateway_ ? follow_gateway() : std::nullopt) return code;
  Result<void> done = arrange_gateway();
  if (!gateway_ && !has_been_ready_) HF_CHECK(done);
  if (done) done = follow_status();
  if (!done) {
    output_.problem(done.error().text());
    status_ = nullptr;  // The next change tries again.
  }
  if (is_ready_) mirror_draft_.step(layout_.databases, !plan_->collections.empty());
  if (!is_ready_ || as_json_) return std::nullopt;
  for (const std::string& line : coverage_.step(layout_.databases, released_.spec, plan_)) output_.say_once(line);
  return std::nullopt;
}

}  // namespace holdfast::dev
