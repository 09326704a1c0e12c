#include "cli/program.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstring>
#include <exception>
#include <filesystem>
#include <iostream>
#include <ranges>
#include <span>

#include "base/build_kind.h"
#include "base/disk_space.h"
#include "base/near.h"
#include "base/protocol.h"
#include "base/service_status.h"
#include "cli/commands/custody/following.h"
#include "cli/commands/groups.h"
#include "cli/commands/orders/order.h"
#include "cli/frame/command.h"
#include "importer/postgres/url.h"

namespace holdfast::cli {
namespace {

std::vector<const CLI::App*> commands_of(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App*) { return true; });
}

Error usage_error(std::string where, std::string what) {
  return Error{Code::invalid, "cli.usage", std::move(where), std::move(what)};
}

/// "key new": the command that the arguments got to, for the hint at its help.
std::string path_to(const CLI::App& program, const std::vector<std::string>& arguments) {
  std::string out;
  const CLI::App* at = &program;
  for (const std::string& word : arguments) {
    const auto known = commands_of(*at);
    const auto found = std::find_if(known.begin(), known.end(), [&](const auto* c) { return c->get_name() == word; });
    if (found == known.end()) break;
    at = *found;
    out += " " + word;
  }
  return out;
}

/// A variable that is not set leaves an empty value, and an empty path would be taken for none at all.
void refuse_empty_values(CLI::App& command) {
  const auto check = [](const std::string& value) -> std::string {
    return value.empty() ? "is empty; give it a value, and check for an unset shell variable" : "";
  };
  for (CLI::Option* option : command.get_options()) {
    const bool names_column = command.get_name() == "import" && option->get_name() == "--subject";
    if (!names_column) option->check(CLI::Validator(check, ""));  // a column may have no name
  }
  for (CLI::App* each : command.get_subcommands([](const CLI::App*) { return true; })) refuse_empty_values(*each);
}

/// The parser reads numbers as C does, to which 010 is eight.
void read_numbers_as_decimal(CLI::App& command) {
  const auto strip_zeros = [](std::string& value) {
    while (value.size() > 1 && value[0] == '0' && value[1] >= '0' && value[1] <= '9') value.erase(0, 1);
    return std::string();
  };
  for (CLI::Option* option : command.get_options()) {
    const std::string type = option->get_type_name();
    if (type.starts_with("INT") || type.starts_with("UINT")) option->transform(CLI::Validator(strip_zeros, ""));
  }
  for (CLI::App* each : command.get_subcommands([](const CLI::App*) { return true; })) read_numbers_as_decimal(*each);
}

/// Backwards, as the parser takes them. For the value of "--state=" it would take the next word.
std::vector<std::string> words_to_parse(const std::vector<std::string>& arguments) {
  std::vector<std::string> out;
  bool options = true;
  for (const std::string& word : arguments) {
    options = options && word != "--";
    const bool lacks_value = options && word.starts_with("--") && word.find('=') == word.size() - 1;
    out.push_back(lacks_value ? word.substr(0, word.size() - 1) : word);
    if (lacks_value) out.emplace_back();
  }
  std::ranges::reverse(out);
  return out;
}

/// The parser reads -hT4k as -h and more short options, and would print help in place of what was asked.
bool asks_for_help(const std::vector<std::string>& arguments) {
  return std::any_of(arguments.begin(), std::ranges::find(arguments, "--"),
                     [](const std::string& word) { return word == "-h" || word == "--help" || word == "--version"; });
}

/// How to give an id that begins with a dash, if the command takes an id and the line has a word that may be one.
std::string dash_advice(const CLI::App& program, const std::vector<std::string>& arguments) {
  const CLI::App* command = &program;
  while (!command->get_subcommands().empty()) command = command->get_subcommands().front();
  const auto is_stray = [command](const std::string& word) {
    return word.starts_with('-') && !command->get_option_no_throw(word.substr(0, word.find('=')));
  };
  const bool takes_id = command->get_option_no_throw("SUBJECT") || command->get_option_no_throw("VALUE");
  if (!takes_id || std::ranges::none_of(arguments, is_stray)) return "";
  return "; nothing was done. If an id begins with a dash, give the options first, then -- and the id";
}

/// A file or socket would get the number of a closed standard stream, and with it the output. Writes still fail.
void reserve_closed_streams() {
  for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(stream, F_GETFD) != -1) continue;
    const int null = ::open("/dev/null", O_RDONLY);
    if (null == -1 || null == stream) continue;
    ::dup2(null, stream);
    ::close(null);
  }
}

/// Other users can read the arguments in the process list until they are overwritten.
void hide_passwords(int argc, char** argv) {
  for (char* const word : std::span(argv, static_cast<std::size_t>(argc))) {
    const std::size_t size = std::strlen(word);
    const std::string shown = importer::postgres::without_password(word);
    if (shown.size() < size) std::fill(std::ranges::copy(shown, word).out, word + size, '\0');
  }
}

/// An error can quote an argument, for example a database URL that was given in the wrong place.
Error without_passwords(Error error, const std::vector<std::string>& arguments) {
  for (const std::string& argument : arguments) {
    const bool has_value = argument.starts_with("--") && argument.find('=') != std::string::npos;
    for (const std::string& word : {argument, has_value ? argument.substr(argument.find('=') + 1) : ""}) {
      const std::string shown = importer::postgres::without_password(word);
      if (shown == word) continue;
      for (std::string* const text : {&error.where, &error.what}) {
        for (std::size_t at = 0; (at = text->find(word, at)) != std::string::npos; at += shown.size()) {
          text->replace(at, word.size(), shown);
        }
      }
    }
  }
  return error;
}

/// `holdfast help key new` and `holdfast key help new` mean `holdfast key new --help`.
std::vector<std::string> with_help_as_flag(const CLI::App& program, std::vector<std::string> arguments) {
  const CLI::App* at = &program;
  auto word = arguments.begin();
  for (; word != arguments.end() && *word != "help"; ++word) {
    const auto known = commands_of(*at);
    const auto found = std::ranges::find_if(known, [&](const auto* c) { return c->get_name() == *word; });
    if (found == known.end()) return arguments;
    at = *found;
  }
  // After a complete command, "help" is an argument such as a subject's id.
  if (word == arguments.end() || commands_of(*at).empty()) return arguments;
  std::erase(arguments, "help");
  arguments.erase(std::ranges::find_if(arguments, [](const std::string& each) { return each.starts_with('-'); }),
                  arguments.end());
  arguments.emplace_back("--help");
  return arguments;
}

struct Group {
  std::string_view heading;   ///< in --help, which names who uses the commands
  std::string_view commands;  ///< empty if they describe the whole program
  void (*declare)(CLI::App&, Session&);
};

constexpr std::string_view kDevelopers = "For app developers", kParties = "For every party to the agreement",
                           kOverseers = "For overseers, auditors and other signers", kTrustee = "For the trustee";

constexpr auto kGroups = std::to_array<Group>({
    {kDevelopers, "dev", add_dev},
    {kDevelopers, "import", add_import},
    {kDevelopers, "mirror", add_mirror},
    {kDevelopers, "get batch", add_get},
    {kDevelopers, "find", add_find},
    {kDevelopers, "query count", add_index_calls},
    {kDevelopers, "file", add_file},
    {kDevelopers, "notices", add_notices},
    {kDevelopers, "module", add_module},
    {kDevelopers, "workload", add_workload},
    {"For subjects, and the parties that serve them", "export erase restrict choices suppress", add_subject},
    {kParties, "agreement", add_agreement},
    {kParties, "key", add_key},
    {kParties, "enrol", add_enrol},
    {kParties, "console", add_console},
    {kParties, "ticket", add_ticket},
    {kParties, "escrow", add_escrow},
    {kOverseers, "verify", add_verify},
    {kOverseers, "watch", add_watch},
    {kOverseers, "report", add_report},
    {kOverseers, "log", add_log},
    {kOverseers, "witness", add_witness},
    {kOverseers, "suspend resume revoke emergency staff", add_order},
    {kTrustee, "init", add_init},
    {kTrustee, "serve", add_serve},
    {kTrustee, "status", add_status},
    {kTrustee, "doctor", add_doctor},
    {kTrustee, "invite", add_invite},
    {kTrustee, "job", add_job},
    {kTrustee, "backup restore repair", add_backup},
    {kTrustee, "store", add_store},
    {kTrustee, "clock", add_clock},
    {kTrustee, "takeover", add_takeover},
    {"For your shell", "", add_completion},
    {"For your shell", "", add_manual},
});

void add_commands(CLI::App& program, Session& session, std::string_view wanted) {
  const auto has_wanted = [wanted](const Group& group) {
    return std::ranges::any_of(std::views::split(group.commands, ' '),
                               [wanted](const auto& name) { return std::string_view(name) == wanted; });
  };
  const auto only = std::ranges::find_if(kGroups, has_wanted);
  for (const Group& group : only == kGroups.end() ? std::span<const Group>(kGroups) : std::span(only, 1)) {
    const std::size_t before = commands_of(program).size();
    group.declare(program, session);
    const auto commands = program.get_subcommands([](CLI::App*) { return true; });
    for (CLI::App* command : std::span(commands).subspan(before)) command->group(std::string(group.heading));
  }
}

std::string version_text() {
  const auto warning = quick_build_warning();
  return fmt::format("holdfast {}\nprotocol {}", HOLDFAST_VERSION, kProtocol) + (warning ? fmt::format("\n{}", *warning) : "");
}

bool json_wanted(int argc, char** argv) {
  return std::find(argv, argv + argc, std::string_view("--json")) != argv + argc;
}

}  // namespace

std::unique_ptr<CLI::App> make_program(Session& session, std::string_view command) {
  auto program = std::make_unique<CLI::App>(
      "Personal-data vault that releases data only under a signed agreement and keeps a verifiable audit log.",
      "holdfast");
  program->set_version_flag("--version", version_text());
  program->require_subcommand(1);
  program->footer(
      "Run 'holdfast help COMMAND' for a command's options and examples. To get started, run 'holdfast dev'.");
  program->get_formatter()->column_width(34);
  add_commands(*program, session, command);
  refuse_empty_values(*program);
  read_numbers_as_decimal(*program);
  return program;
}

std::optional<Error> find_unknown_command(const CLI::App& program, const std::vector<std::string>& arguments) {
  const CLI::App* at = &program;
  std::string path = "holdfast";
  for (const std::string& word : arguments) {
    const auto known = commands_of(*at);
    if (known.empty() || word.starts_with("-")) return std::nullopt;
    const auto found = std::find_if(known.begin(), known.end(), [&](const auto* c) { return c->get_name() == word; });
    if (found == known.end()) {
      std::vector<std::string> names;
      for (const CLI::App* command : known) names.push_back(command->get_name());
      const std::vector<std::string_view> views(names.begin(), names.end());
      return usage_error(
          path, fmt::format("'{}' is not a command ('{} --help' lists them){}", word, path, did_you_mean(word, views)));
    }
    at = *found;
    path += " " + word;
  }
  return std::nullopt;
}

/// Of these, 2 and 3 say that the log is wrong: no cron job may read a typing error or a full disk as that.
bool is_proof(const std::string& path) { return path == " verify" || path == " report"; }

int run(int argc, char** argv) try {
  reserve_closed_streams();
  std::vector<std::string> arguments(argv + 1, argv + argc);
  const std::vector<std::string> as_given = arguments;
  hide_passwords(argc - 1, argv + 1);
  Session session;
  const auto program = make_program(session, arguments.empty() ? std::string_view() : arguments.front());
  // The parser would split "[a,b]", refuse an empty word, and quote personal data in its errors.
  if (const auto dashes = std::ranges::find(arguments, "--");
      dashes != arguments.end() && path_to(*program, arguments) == " workload exec") {
    session.passed_on.assign(dashes + 1, arguments.end());
    arguments.erase(dashes, arguments.end());
  }
  arguments = with_help_as_flag(*program, std::move(arguments));
  const bool json = json_wanted(argc, argv);
  if (arguments.empty()) {
    std::cout << program->help();
    return exit_usage;
  }
  if (const auto unknown = find_unknown_command(*program, arguments)) {
    print_error(without_passwords(*unknown, arguments), json);
    return exit_usage;
  }
  const auto refuse = [&](std::string_view why) {
    const std::string path = path_to(*program, arguments), command = "holdfast" + path;
    const std::string what = fmt::format("{}{}; see '{} --help'", why, dash_advice(*program, arguments), command);
    print_error(without_passwords(usage_error(command, what), arguments), json);
    return is_proof(path) ? exit_error : exit_usage;
  };
  try {
    program->parse(words_to_parse(arguments));
  } catch (const CLI::Success& shown) {  // --help, --version
    return asks_for_help(arguments) ? program->exit(shown) : refuse("an argument begins with a dash but is not a known option");
  } catch (const CLI::ParseError& wrong) {
    const bool repeats_pin = std::string_view(wrong.what()).find("pin-value") != std::string_view::npos;
    return refuse(repeats_pin ? "a PKCS#11 URI goes after --token, with pin-source and not the PIN itself"
                              : wrong.what());
  }
  const CLI::App* chosen = program.get();
  while (!chosen->get_subcommands().empty()) chosen = chosen->get_subcommands().front();
  const std::string called = path_to(*program, arguments);
  const ProfileFollower follower(*chosen, as_given, called == " watch" || called == " mirror run");
  const auto done = session.action();
  const bool told = std::fflush(stdout) == 0 && std::ferror(stdout) == 0;
  if (done && told) {
    renew_used_profile(*chosen);
    follower.prepare();
    return *done;
  }
  const Error error = done ? answer_lost().error() : done.error();
  print_error(without_passwords(error, arguments), session.json);
  // Every user of the machine can read the status, and a message may name a person.
  send_service_status(fmt::format("{}; see the journal [{}]", is_out_of_space(error) ? "a disk is full" : "failed", error.slug));
  // Whoever tries again on 3 would have done twice what was done.
  return done || is_proof(path_to(*program, arguments)) ? exit_error : exit_code_of(error);
} catch (const std::filesystem::filesystem_error& wrong) {
  print_error(Error{Code::invalid, "cli.path", wrong.path1().string(), "cannot use this path: " + wrong.code().message()},
              json_wanted(argc, argv));
  return exit_usage;
} catch (const std::exception& wrong) {
  print_error(Error{Code::internal, "cli.exception", "", std::string("internal error: ") + wrong.what()},
              json_wanted(argc, argv));
  return exit_error;
}

}  // namespace holdfast::cli
