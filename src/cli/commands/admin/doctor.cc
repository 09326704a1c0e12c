// holdfast doctor
#include "doctor/doctor.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <memory>

#include "base/json_access.h"
#include "cli/commands/admin/key_token.h"
#include "cli/commands/groups.h"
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

Result<int> run_doctor(const DoctorOptions& options, bool as_json) {
  HF_TRY(json::array list, options.workload.empty() ? Result<json::array>(examine_installation(options.client.dir))
                                                    : examine_workload(options.client, options.workload, options.listener));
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
      "--workload", options->workload, "Check this workload's cluster for other exits and drift instead (trustee only)");
  CLI::Option* const listener = command->add_option(
      "--listener", options->listener, "ADDRESS:PORT of this machine, outside the border, that the canary tries to reach");
  workload->needs(listener->needs(workload));
  add_client_options(*command, options->client);
  for (const char* name : {"--as", "--server", "--cert", "--key", "--ca"}) command->get_option(name)->needs(workload);
}

}  // namespace holdfast::cli
