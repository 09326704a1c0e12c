// holdfast workload pack
#include <fmt/format.h>

#include <boost/json.hpp>
#include <csignal>
#include <filesystem>
#include <memory>
#include <sstream>

#include "base/hash.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/workloads/deliveries.h"
#include "cli/commands/workloads/workload.h"
#include "cli/frame/interruption.h"
#include "cli/frame/progress.h"
#include "cli/frame/setup.h"
#include "escrow/sealed_stream.h"
#include "protocol/uploads.h"
#include "sealed/provenance/statement.h"
#include "workload/databases/mysql_commands.h"
#include "workload/databases/postgres.h"

namespace holdfast::cli {
namespace {

using Words = std::vector<std::string>;

constexpr const char* kMysqlPackScript = R"sh(names=$(sql -e "SELECT schema_name $schemas")
connect "$dumper" --single-transaction --no-tablespaces --routines --events --hex-blob \
  $(offered "$dumper" --set-gtid-purged =OFF) --databases $names)sh";

struct PackOptions {
  std::string name;
  Words files, omitted;
  bool is_confirmed = false;
  ClientOptions client;
};

/// How one volume is read.
struct PackedVolume {
  std::string name, service, what;
  Words arguments;       ///< of Compose
  std::string folder{};  ///< that holds the files in Compose's archive; empty for a dump
};

Result<std::vector<PackedVolume>> plan_pack(const sealed::WorkloadSpec& spec, const Words& omitted) {
  std::map<std::string, PackedVolume> found;
  // A service that keeps running is the most likely to have a container.
  for (const bool takes_tasks : {false, true}) {
    for (const sealed::ContainerSpec& each : spec.containers) {
      if (each.is_mirror() || each.is_task() != takes_tasks) continue;
      for (const auto& [path, name] : each.volumes) {
        found.insert({name,
                      {name,
                       each.name,
                       fmt::format("copy {} of the service {}", path, each.name),
                       {"cp", each.name + ":" + path, "-"},
                       std::filesystem::path(path).filename()}});
      }
    }
  }
  for (const sealed::VolumeSpec& each : spec.volumes) {
    if (each.method != sealed::VolumeSpec::Method::command || !found.contains(each.name)) continue;
    Words words = workload::is_postgres(each) ? workload::postgres_command({}, "pg_dumpall -w")
                  : workload::is_mysql(each)  ? workload::mysql_command({}, kMysqlPackScript)
                                              : each.save;
    words.insert(words.begin(), {"exec", "-T", each.container});
    found[each.name] = {each.name, each.container, "dump the data of the service " + each.container, words};
  }
  for (const std::string& name : omitted) {
    if (found.erase(name) == 0)
      return fail(Code::invalid, "cli.usage", "--omit", "the release has no volume " + to_plain(name));
  }
  if (found.empty())
    return fail(Code::invalid, "cli.usage", "", "the release has no volume to pack, so the trustee can start it now");
  std::vector<PackedVolume> out;
  out.reserve(found.size());
  for (const auto& [name, volume] : found) out.push_back(volume);
  return out;
}

/// Docker Compose as its user runs it here: with their folder, variables and engine.
class RunningProject {
 public:
  explicit RunningProject(const Words& files) {
    for (const std::string& file : files) words_.insert(words_.end(), {"-f", file});
  }

  Result<std::set<std::string>> services(const Words& arguments) const {
    std::string text;
    HF_CHECK(run(arguments, [&text](ByteView bytes) {
      text += bytes;
      return Result<void>();
    }));
    std::istringstream lines(text);
    return std::set<std::string>(std::istream_iterator<std::string>(lines), {});
  }

  Result<void> run(const Words& arguments, const workload::ByteSink& sink = {}) const {
    workload::Command command{{"/usr/bin/env"}};
    command.inherits_environment = true;
    for (const Words* each : {&words_, &arguments})
      command.words.insert(command.words.end(), each->begin(), each->end());
    HF_TRY(const auto end, workload::stream_command(command, {{}, sink, {}, std::chrono::days(7)}));
    if (end.exit_code == 0) return {};
    return fail(Code::unavailable, "workload.tool.failed", text_of({arguments.front()}),
                to_plain(end.messages.substr(0, end.messages.find_last_not_of('\n') + 1), "\n"));
  }

  std::string text_of(const Words& arguments) const {
    std::string out;
    for (const Words* words : {&words_, &arguments}) {
      for (const std::string& word : *words) out += (out.empty() ? "" : " ") + shell_word(word);
    }
    return out;
  }

 private:
  Words words_{"docker", "compose"};
};

Result<sealed::ModuleStatement> fetch_release_to_fill(Client& client, const std::string& name) {
  HF_TRY(const auto all, workload::parse_response(client.call("GET", "/v1/workloads")));
  const boost::json::array& workloads = json_items(all, "workloads");
  if (name.empty() && workloads.size() != 1)
    return fail(Code::invalid, "cli.usage", "NAME", "the agreement does not have exactly one workload, so name it");
  HF_TRY(const auto listed, name.empty() ? workloads.front() : workload::find_listed_workload(all, name));
  const std::string hash = json_text(json_member(listed, "release"), "hash");
  if (hash.empty() || json_text(listed, "runs_on") != "runc") {
    return fail(Code::refused, "workload.release", json_text(listed, "workload"),
                "nothing was stopped, because no release under runc is in force; 'holdfast agreement proposals' shows "
                "who must still sign");
  }
  if (!json_items(listed, "instances").empty())
    print_warning("the workload already runs at the trustee's, and a load overwrites no volume");
  HF_TRY(const auto shown, workload::parse_response(client.call("GET", "/v1/modules/" + hash)));
  HF_TRY(const auto envelope, sealed::Envelope::parse(json_display(shown, "envelope")));
  return envelope.statement();
}

/// The services that must stop: all that run, but those in which a dump runs.
Result<Words> services_to_stop(const RunningProject& project, const sealed::WorkloadSpec& spec,
                               const std::vector<PackedVolume>& volumes) {
  HF_TRY(const std::set<std::string> created, project.services({"ps", "--services", "--all"}));
  HF_TRY(const std::set<std::string> running, project.services({"ps", "--services", "--status=running"}));
  // `ps` also lists the containers of removed services, which `stop` refuses.
  HF_TRY(std::set<std::string> out, project.services({"--profile=*", "config", "--services"}));
  std::erase_if(out, [&created](const std::string& name) { return !created.contains(name); });
  for (const PackedVolume& each : volumes) {
    if (!(each.folder.empty() ? running : created).contains(each.service)) {
      return fail(Code::not_found, "workload.pack.service", each.service,
                  fmt::format("nothing was stopped, because volume '{0}' needs this service {1}. Run this in the "
                              "folder of the project that serves, or leave the volume empty with --omit {0}",
                              each.name, each.folder.empty() ? "to run" : "to have a container"));
    }
    if (!each.folder.empty()) continue;
    out.erase(each.service);
    for (const std::string& needed : std::ranges::find(spec.volumes, each.name, &sealed::VolumeSpec::name)->needs)
      out.erase(needed);
  }
  return Words(out.begin(), out.end());
}

Result<void> send_volume(Uploads& uploads, const RunningProject& project, const VerifierKey& gateway,
                         const PackedVolume& volume, boost::json::object& sent) {
  Sha256 digest;
  std::uint64_t size = 0;
  const workload::ByteSource plain = [&](const auto& sink) { return project.run(volume.arguments, sink); };
  const workload::ByteSource sealed = [&](const workload::ByteSink& sink) {
    return escrow::seal_stream(gateway, plain, [&](ByteView bytes) {
      digest.add(bytes);
      size += bytes.size();
      return sink(bytes);
    });
  };
  HF_CHECK(uploads.send({"pack." + volume.name, to_hex(random_bytes(16))}, sealed, volume.name));
  sent[volume.name] = {{"sha256", to_hex(digest.finish().view())}, {"bytes", size}, {"folder", volume.folder}};
  fmt::print(stderr, "sent {} ({})\n", volume.name, size_text(size));
  return {};
}

Result<int> pack_workload(const PackOptions& options, bool as_json) {
  signal(SIGPIPE, SIG_IGN);
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const sealed::ModuleStatement release, fetch_release_to_fill(client, options.name));
  const sealed::WorkloadSpec spec = release.workload.value_or(sealed::WorkloadSpec{});
  HF_TRY(const auto volumes, plan_pack(spec, options.omitted));
  HF_TRY(const VerifierKey gateway, fetch_gateway_key(client));
  Uploads uploads(client, release.name);
  HF_TRY(const WaitingPack earlier, find_waiting_pack(client, release.name));
  const RunningProject project(options.files);
  HF_TRY(Words stopped, services_to_stop(project, spec, volumes));
  const std::string names = fmt::format("{}", fmt::join(stopped, ", "));
  stopped.insert(stopped.begin(), "start");
  const std::string to_undo = "Nothing was deleted here. To serve from here again: " + project.text_of(stopped);
  std::optional<InterruptNotice> notice;
  boost::json::object sent;
  Setup setup;
  // The first write also shows that the server takes a pack, before the site goes down.
  setup.add(earlier.state == WaitingPack::State::none ? "begin a pack on the server" : "replace the pack on the server",
            [&]() -> Result<void> {
              HF_CHECK(uploads.remove(std::string(protocol::kPackUpload)));
              HF_CHECK(uploads.send(
                  {"pack." + volumes.front().name, "begun"}, [](const auto&) { return Result<void>(); }, ""));
              notice.emplace("The pack is incomplete; repeat this command. " + to_undo);
              return {};
            });
  stopped.front() = "stop";
  if (stopped.size() > 1)
    setup.add(fmt::format("stop {}: the site is down until the trustee runs it", names),
              [&] { return project.run(stopped); });
  for (const PackedVolume& each : volumes) {
    setup.add(fmt::format("{}, and send it encrypted for volume '{}'", each.what, each.name),
              [&] { return send_volume(uploads, project, gateway, each, sent); });
  }
  Result<void> done = setup.apply(options.is_confirmed);
  const std::string list = boost::json::serialize(boost::json::object{{"format", 1}, {"volumes", sent}});
  const Upload last{std::string(protocol::kPackUpload), pack_id(list)};
  if (done)
    done = uploads.send(
        last, [&list](const auto& sink) { return sink(list); }, "");
  if (!done && notice) done.error().what += ".\nThe pack is incomplete. " + to_undo;
  HF_CHECK(done);
  if (as_json) {
    print_json(boost::json::object{{"workload", release.name}, {"pack", last.tag}, {"volumes", sent}});
    return exit_ok;
  }
  print_line(
      fmt::format("packed: {}, as {}. The server keeps it for {} days at most.\n{}\n"
                  "Next, the trustee runs: holdfast workload run",
                  release.name, last.tag, protocol::kPackLasts.count(), to_undo));
  return exit_ok;
}

}  // namespace

void add_workload_pack(CLI::App& group, Session& session) {
  const auto options = std::make_shared<PackOptions>();
  CLI::App* pack = add_command(group, session, "pack",
                               "Stop the Compose project in this folder, and send its data encrypted to the gateway",
                               "  holdfast workload pack\n"
                               "  holdfast workload pack shop -f compose.prod.yaml --omit cache --yes",
                               [&session, options] { return pack_workload(*options, session.json); });
  pack->add_option("NAME", options->name, "Name of the workload (default: the agreement's only one)");
  pack->add_option("--file,-f", options->files, "Compose file, as for 'docker compose -f'; repeatable")
      ->allow_extra_args(false);
  pack->add_option("--omit", options->omitted, "Volume that is to start empty; repeatable")->allow_extra_args(false);
  add_setup_flag(*pack, options->is_confirmed);
  add_client_options(*pack, options->client);
}

}  // namespace holdfast::cli
