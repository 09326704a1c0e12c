// holdfast doctor
#include "server/doctor/doctor.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <memory>

#include "base/json_access.h"
#include "cli/commands/admin/key_token.h"
#include "cli/commands/groups.h"
#include "cli/commands/workloads/https_doctor.h"
#include "cli/commands/workloads/workload.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

std::string_view word_of(doctor::Grade grade) {
  static constexpr std::string_view kWords[] = {"ok", "warn", "BAD"};
  return kWords[static_cast<std::size_t>(grade)];
}

struct DoctorOptions {
  std::string workload, listener;
  HttpsCheckFlags https;
  ClientOptions client;
};

json::array examine_installation(const std::string& path) {
  const WorkDir dir(path);
  json::array list;
  for (const doctor::Check& check : doctor::examine(dir, load_public_part)) {
    json::object one{{"check", check.name}, {"grade", std::string(word_of(check.grade))}, {"found", check.found}};
    if (!check.mend.empty()) one["mend"] = check.mend;
    list.push_back(std::move(one));
  }
  return list;
}

Result<json::array> examine_as_asked(const DoctorOptions& options) {
  if (options.workload.empty()) return examine_installation(options.client.dir);
  if (options.listener.empty() && !options.https.is_wanted) {
    return fail(Code::invalid, "cli.usage", "--workload",
                "add --https to check its HTTPS ports, or --listener to check its cluster for other exits and drift");
  }
  json::array list;
  if (options.https.is_wanted) {
    HF_TRY(list, examine_https_ports(options.client, options.workload, options.https));
  }
  if (options.listener.empty()) return list;
  HF_TRY(const json::array cluster, examine_workload(options.client, options.workload, options.listener));
  list.insert(list.end(), cluster.begin(), cluster.end());
  return list;
}

Result<int> run_doctor(const DoctorOptions& options, bool as_json) {
  HF_TRY(json::array list, examine_as_asked(options));
  bool any_bad = false;
  for (const json::value& check : list) {
    const std::string grade = json_string(check, "grade"), mend = json_string(check, "mend");
    any_bad = any_bad || grade == word_of(doctor::Grade::bad);
    if (as_json) continue;
    print_line(fmt::format("{:5} {:18}  {}", grade, json_string(check, "check"), json_string(check, "found")));
    if (!mend.empty()) print_line(fmt::format("{:26}to fix: {}", "", mend));
  }
  if (as_json) print_json(json::object{{"ok", !any_bad}, {"checks", std::move(list)}});
  return any_bad ? exit_error : exit_ok;
}

}  // namespace

void add_doctor(CLI::App& program, Session& session) {
  const auto options = std::make_shared<DoctorOptions>();
  CLI::App* command = add_command(program, session, "doctor", "Check an installation for problems and suggest fixes",
                                  "  holdfast doctor --dir /srv/holdfast\n"
                                  "  holdfast doctor --json | jq '.checks[] | select(.grade != \"ok\")'",
                                  [&session, options] { return run_doctor(*options, session.json); });
  CLI::Option* const workload = command->add_option(
      "--workload", options->workload, "Check this workload instead: its ports (--https) or its cluster (--listener)");
  CLI::Option* const listener = command->add_option(
      "--listener", options->listener, "ADDRESS:PORT of this machine, outside the border, that the canary tries to reach");
  listener->needs(workload);
  add_https_check_flags(*command, options->https)->needs(workload);
  add_client_options(*command, options->client);
  for (const char* name : {"--as", "--server", "--cert", "--key", "--ca"}) command->get_option(name)->needs(workload);
}

}  // namespace holdfast::cli
