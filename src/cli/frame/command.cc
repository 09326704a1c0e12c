#include "cli/frame/command.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>

#include "base/file.h"
#include "base/key_kind.h"
#include "base/note.h"
#include "base/plain.h"
#include "base/secret.h"
#include "cli/frame/client.h"
#include "workdir/profile.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

std::string_view name_of(Code code) {
  switch (code) {
    case Code::invalid:
      return "invalid";
    case Code::unauthenticated:
      return "unauthenticated";
    case Code::refused:
      return "refused";
    case Code::not_found:
      return "not_found";
    case Code::conflict:
      return "conflict";
    case Code::exhausted:
      return "exhausted";
    case Code::corrupt:
      return "corrupt";
    case Code::unavailable:
      return "unavailable";
    case Code::unsupported:
      return "unsupported";
    case Code::internal:
      return "internal";
  }
  return "internal";
}

/// Does the file begin as `holdfast key new` writes private keys, as root keys do, or as PEM does?
bool is_private_key(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return false;
  std::string beginning(40, '\0');
  std::ifstream file(path, std::ios::binary);
  file.read(beginning.data(), static_cast<std::streamsize>(beginning.size()));
  const bool found = beginning.starts_with("PRIVATE+KEY+") || beginning.starts_with("HOLDFAST+SEALED+KEY+") ||
                     beginning.starts_with("holdfast root keys ") || beginning.starts_with(kTokenKeyHeading) ||
                     (beginning.starts_with("-----BEGIN ") && beginning.find("PRIVATE KEY-----") != std::string::npos);
  wipe(beginning);
  return found;
}

/// The stream of this process that goes to `path`, if one does.
std::FILE* standard_stream(const std::string& path) {
  struct stat wanted {};
  if (::stat(path.c_str(), &wanted) != 0) return nullptr;
  for (std::FILE* stream : {stdout, stderr}) {
    struct stat open {};
    const bool known = ::fstat(::fileno(stream), &open) == 0;
    if (known && open.st_dev == wanted.st_dev && open.st_ino == wanted.st_ino) return stream;
  }
  return nullptr;
}

/// Unlike fmt::print, this does not throw when nobody reads standard error any more.
void print_diagnostic(std::string line) {
  line.push_back('\n');
  std::fwrite(line.data(), 1, line.size(), stderr);
}

}  // namespace

int exit_code_of(const Error& error) {
  switch (error.code) {
    case Code::invalid:
      return exit_usage;
    case Code::unavailable:
    case Code::exhausted:
      return exit_unavailable;
    case Code::refused:
    case Code::unauthenticated:
      return exit_refused;
    case Code::not_found:
      return exit_not_found;
    default:
      return exit_error;
  }
}

std::span<const ExitMeaning> exit_meanings() {
  static constexpr ExitMeaning kMeanings[] = {
      {exit_ok, "success"},
      {exit_error,
       "failure or partial success: rejected import rows, refused subjects in a batch, an invalid agreement, or a "
       "problem found by doctor"},
      {exit_usage, "invalid command line or input file"},
      {exit_unavailable,
       "temporarily unavailable: unreachable server, locked file or exhausted limit; a later retry may succeed"},
      {exit_refused,
       "refused: the agreement does not allow the operation, or the certificate identifies no known caller"},
      {exit_not_found, "not found: no such subject, entry, file or collection"},
  };
  return kMeanings;
}

std::span<const ExitMeaning> verify_exit_meanings() {
  static constexpr ExitMeaning kMeanings[] = {
      {0, "verification succeeded"},
      {1, "nothing was verified: the log could not be fetched, or the command line is invalid"},
      {2, "the log contains a violation or lacks a required entry; the output identifies the entries"},
      {3, "the log is inconsistent: rollback, split view, invalid signature or wrong root hash"},
  };
  return kMeanings;
}

CLI::App* add_command(CLI::App& parent, Session& session, const std::string& name, const std::string& what,
                      const std::string& examples, std::function<Result<int>()> action) {
  CLI::App* command = parent.add_subcommand(name, what);
  command->add_flag("--json", session.json, "Print results and errors as JSON");
  command->footer("Examples:\n" + examples);
  command->callback([&session, run = std::move(action)] { session.action = run; });
  return command;
}

CLI::App* add_group(CLI::App& parent, const std::string& name, const std::string& what) {
  CLI::App* group = parent.add_subcommand(name, what);
  group->require_subcommand(1);
  const std::string words = parent.get_parent() ? parent.get_name() + " " + name : name;
  group->footer("Run 'holdfast " + words + " COMMAND --help' for a command's options and examples.");
  return group;
}

CLI::Validator whole_number() {
  const auto check = [](const std::string& text) -> std::string {
    const bool digits = !text.empty() && text.find_first_not_of("0123456789") == std::string::npos;
    return digits ? "" : "'" + text + "' is not a non-negative whole number";
  };
  return CLI::Validator(check, "");
}

Result<void> require_output(const std::string& path, const std::vector<std::string>& inputs) {
  namespace fs = std::filesystem;
  if (path.empty() || standard_stream(path)) return {};
  std::error_code ignored;
  if (fs::is_directory(path, ignored)) {
    return fail(Code::invalid, "file.folder", path, "this is a folder, so nothing was done; name a file in it");
  }
  const bool there = fs::exists(path, ignored);
  if (there && !fs::is_regular_file(path, ignored)) {  // a device or pipe, written to as it is
    if (::access(path.c_str(), W_OK) == 0) return {};
    return fail(Code::invalid, "file.io", path, "this user may not write to the file; nothing was done");
  }
  const fs::path folder = fs::path(behind_links(path)).parent_path() / ".";
  if (::access(folder.c_str(), W_OK) != 0) {
    return fail(Code::invalid, "file.folder", path,
                "its folder does not exist or is not writable; nothing was done");
  }
  const auto same = [&](const std::string& input) { return there && fs::equivalent(path, input, ignored); };
  if (std::ranges::any_of(inputs, same)) {
    return fail(Code::invalid, "cli.output.input", path,
                "the output would overwrite a file that the command reads; choose another output file");
  }
  if (is_private_key(path)) {
    return fail(Code::invalid, "cli.output.key", path,
                "this file contains a private key, which is never overwritten; choose another output file");
  }
  return {};
}

Result<void> write_output(const std::string& path, std::string_view content, unsigned mode) {
  std::FILE* const stream = standard_stream(path);
  if (!stream) return write_file(path, content, mode);
  if (std::fwrite(content.data(), 1, content.size(), stream) == content.size() && std::fflush(stream) == 0) return {};
  return fail(Code::unavailable, "file.io", path, std::string("cannot write: ") + std::strerror(errno));
}

std::vector<std::string> files_of(const ClientOptions& options) {
  const WorkDir dir(options.dir);
  const auto profile = read_profile(dir).value_or(std::nullopt);
  const std::string& name = options.as.empty() && profile ? profile->name : options.as;
  return {options.cert, options.ca, dir.client_certificate(name), dir.authority_certificate(), dir.profile()};
}

Result<void> require_public(const std::vector<std::string>& keys) {
  const auto found = std::ranges::find_if(keys, is_private_key);
  if (found == keys.end()) return {};
  if (!holds_key_kind(*found, KeyKind::signing_key)) {
    if (const auto wrong = wrong_key_kind(*found, KeyKind::verifier_key)) {
      return fail(Code::invalid, "cli.key.private", *found, *wrong);
    }
  }
  const std::string half = std::filesystem::path(*found).replace_extension(".vkey").string();
  return fail(
      Code::invalid, "cli.key.private", *found,
      fmt::format("this is a private key, which only its owner should have; verification needs the public key, {}, "
                  "which the owner creates with: holdfast key show {} > {}",
                  half, *found, half));
}

void print_json(const boost::json::value& value) { print_line(boost::json::serialize(value)); }

void print_text(std::string_view text) { std::fwrite(text.data(), 1, text.size(), stdout); }

void print_line(std::string_view text) {
  print_text(text);
  std::fputc('\n', stdout);
}

void print_event(std::string_view line) {
  print_text(fmt::format("{}\n", line));
  std::fflush(stdout);
}

std::unexpected<Error> output_lost() {
  return fail(
      Code::unavailable, "cli.output", "standard output",
      "the output could not be written and is lost; any release is still recorded in the evidence log");
}

std::unexpected<Error> answer_lost() {
  return fail(Code::unavailable, "cli.output", "standard output",
              "the command was carried out, but its output could not be written; its changes remain in effect, and any "
              "release is recorded in the evidence log");
}

void print_body(std::string_view body) {
  if (body.ends_with('\n')) body.remove_suffix(1);
  print_line(body);
}

void print_error(const Error& error, bool json) {
  if (!json) {
    // A usage error's place can be the command line, which already begins with the program's name.
    Error shown = error;
    constexpr std::string_view kProgram = "holdfast ";
    if (shown.slug == "cli.usage" && (shown.where + ' ').starts_with(kProgram)) shown.where.erase(0, kProgram.size());
    print_diagnostic("holdfast: " + to_plain(shown.text(), "\n\t"));
    return;
  }
  boost::json::object fields{{"code", std::string(error.slug)},
                             {"kind", std::string(name_of(error.code))},
                             {"where", error.where},
                             {"detail", error.what}};
  if (error.retry_after_s > 0) fields["retry_after_s"] = error.retry_after_s;
  print_diagnostic(boost::json::serialize(boost::json::object{{"error", std::move(fields)}}));
}

void print_warning(std::string_view text) { print_diagnostic(fmt::format("holdfast: warning: {}", text)); }

bool has_typed_yes() {
  std::string typed;
  return std::getline(std::cin, typed) && typed == "yes";
}

}  // namespace holdfast::cli
