// holdfast job: a sealed module runs over all subjects in custody
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <memory>
#include <thread>

#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/groups.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "cli/frame/progress.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

constexpr std::chrono::milliseconds kLook{500};

struct JobOptions {
  std::string flow;
  std::optional<std::uint64_t> job;
  bool wait = false;
  ClientOptions client;
};

Result<json::object> ask(Client& client, const std::string& path) {
  HF_TRY(const auto answer, client.call("GET", path));
  boost::system::error_code wrong;
  json::value parsed = json::parse(answer.body, wrong);
  if (!wrong && parsed.is_object()) return std::move(parsed.get_object());
  return fail(Code::corrupt, "cli.job.answer", client.server(), "the response is not JSON; is this a Holdfast server?");
}

bool has_ended(const json::object& job) { return job.contains("ended"); }

/// "12 train → model: gathering, 1,200 of 3,000 subjects, 801,334 records, 33.1 MiB".
std::string line_of(const json::object& job) {
  std::string out = fmt::format("{} {} → {}: {}", json_display(job, "job"), json_display(job, "flow"),
                                json_display(job, "product"), json_display(job, "state"));
  if (job.contains("subjects_in_all")) {
    out += fmt::format(", {} of {}, {}, {}", with_commas(json_count(job, "subjects")),
                       counted(json_count(job, "subjects_in_all"), "subject", "subjects"),
                       counted(json_count(job, "records"), "record", "records"), size_text(json_count(job, "bytes")));
  }
  if (job.contains("phase_ms")) {
    out += fmt::format(", for {}", duration_text(std::chrono::seconds(json_count(job, "phase_ms") / 1000)));
  }
  if (json_display(job, "state") == "finished") {
    out += fmt::format(", {} from {} of {}", size_text(json_count(job, "size")),
                       counted(json_count(job, "records"), "record", "records"),
                       counted(json_count(job, "subjects"), "subject", "subjects"));
  }
  if (job.contains("reason")) out += ", " + json_display(job, "reason");
  if (has_ended(job)) out += fmt::format("; log entry {}", json_display(job, "receipt"));
  return out;
}

/// What it came to: nothing but a finished job is a success.
Result<int> ended(const json::object& job, bool as_json) {
  as_json ? print_json(job) : print_line(line_of(job));
  return json_display(job, "state") == "finished" ? exit_ok : exit_error;
}

/// Shows how far each phase is, until the job has ended: while it gathers a bar, then for how long it runs.
Result<json::object> wait_for(Client& client, const std::string& path) {
  std::optional<Progress> bar;
  std::string phase;
  for (;;) {
    HF_TRY(json::object job, ask(client, path));
    if (has_ended(job)) return job;
    if (const std::string state = json_display(job, "state"); state != phase) {
      phase = state;
      bar.reset();
      const bool gathers = phase == "gathering";
      bar.emplace(phase, gathers ? "records" : "",
                  gathers ? std::optional(json_count(job, "subjects_in_all")) : std::nullopt);
    }
    bar->update(json_count(job, "subjects"), json_count(job, "records"));
    std::this_thread::sleep_for(kLook);
  }
}

Result<int> start(const JobOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  const std::string body = json::serialize(json::object{{"flow", options.flow}});
  HF_TRY(const auto answer, client.call("POST", "/v1/jobs", body, {{"Content-Type", "application/json"}}));
  const std::string_view location = answer.header("location");
  const std::string job(location.substr(location.rfind('/') + 1));
  if (options.wait) {
    HF_TRY(const json::object end, wait_for(client, "/v1/jobs/" + job));
    return ended(end, as_json);
  }
  if (as_json) {
    print_body(answer.body);
  } else {
    print_line(fmt::format("job {} started; to follow its progress: holdfast job status {} --wait", job, job));
  }
  return exit_ok;
}

/// Shows one job now, or with --wait when it has ended.
Result<int> show_one(Client& client, std::uint64_t id, const JobOptions& options, bool as_json) {
  const std::string path = fmt::format("/v1/jobs/{}", id);
  if (options.wait) {
    HF_TRY(const json::object end, wait_for(client, path));
    return ended(end, as_json);
  }
  HF_TRY(const json::object job, ask(client, path));
  as_json ? print_json(job) : print_line(line_of(job));
  return exit_ok;
}

/// Of the server's list, which has them in the order of their start.
std::optional<std::uint64_t> newest_of(const json::array& jobs) {
  std::optional<std::uint64_t> newest;
  for (const json::value& job : jobs) {
    if (job.is_object()) newest = std::max(newest.value_or(0), json_count(job, "job"));
  }
  return newest;
}

Result<int> status(const JobOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  if (options.job) return show_one(client, *options.job, options, as_json);
  HF_TRY(const json::object all, ask(client, "/v1/jobs"));
  const json::value* listed = all.if_contains("jobs");
  const json::array jobs = listed && listed->is_array() ? listed->get_array() : json::array();
  // One runs at a time, in the order of their start: when the newest has ended, all have.
  if (const auto newest = newest_of(jobs); newest && options.wait) return show_one(client, *newest, options, as_json);
  if (as_json) {
    print_json(all);
    return exit_ok;
  }
  if (jobs.empty()) print_line("no job has been started");
  for (const json::value& job : jobs) {
    if (job.is_object()) print_line(line_of(job.get_object()));
  }
  return exit_ok;
}

Result<int> cancel(const JobOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto answer, client.call("DELETE", fmt::format("/v1/jobs/{}", *options.job)));
  if (as_json) {
    print_body(answer.body);
  } else {
    print_line(fmt::format("job {} is cancelled and builds no product: log entry {}", *options.job,
                           answer.header("holdfast-receipt")));
  }
  return exit_ok;
}

}  // namespace

void add_job(CLI::App& program, Session& session) {
  CLI::App* group =
      add_group(program, "job", "Manage jobs, which run a sealed module over all subjects to build a product");
  const auto options = std::make_shared<JobOptions>();

  CLI::App* starting = add_command(*group, session, "start", "Start a job that builds a flow's product (trustee only)",
                                   "  holdfast job start train --as oracle --wait\n"
                                   "  holdfast job start train --as oracle --json",
                                   [&session, options] { return start(*options, session.json); });
  starting->add_option("FLOW", options->flow, "Flow in the agreement that has 'makes'")->required();
  starting->add_flag("--wait", options->wait, "Show progress until the job ends; exit with 1 if it builds no product");
  add_client_options(*starting, options->client);

  CLI::App* showing =
      add_command(*group, session, "status",
                  "Show the progress of current jobs and the results of recent ones (trustee or overseer only)",
                  "  holdfast job status --as treasury\n"
                  "  holdfast job status 5012 --wait --as oracle",
                  [&session, options] { return status(*options, session.json); });
  showing->add_option("JOB", options->job, "Job number (default: all jobs, or the latest with --wait)")
      ->check(whole_number());
  showing->add_flag("--wait", options->wait, "Show progress until the job ends; exit with 1 if it builds no product");
  add_client_options(*showing, options->client);

  CLI::App* cancelling =
      add_command(*group, session, "cancel", "Cancel a job without building its product (trustee only)",
                  "  holdfast job cancel 5012 --as oracle\n"
                  "  holdfast job cancel 5012 --as oracle --json",
                  [&session, options] { return cancel(*options, session.json); });
  cancelling->add_option("JOB", options->job, "Job number")->required()->check(whole_number());
  add_client_options(*cancelling, options->client);
}

}  // namespace holdfast::cli
