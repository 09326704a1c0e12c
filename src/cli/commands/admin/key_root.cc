// holdfast key rotate-root
#include "cli/commands/admin/key_root.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>
#include <memory>

#include "base/file.h"
#include "base/plain.h"
#include "keys/stored_root_keys.h"
#include "workdir/client.h"
#include "workdir/config/config.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

struct RootKeyOptions {
  std::string copy;
  bool discards_old = false;
  ClientOptions client;
};

Result<int> rotate_root_key(const RootKeyOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  fetch::Headers headers;
  if (options.discards_old) headers.emplace_back("Holdfast-Confirm", "data-loss");
  HF_TRY(const auto answer, client.call("POST", "/v1/root-key/rotation", "", std::move(headers)));
  if (as_json) {
    print_body(answer.body);
    return exit_ok;
  }
  print_line("the root key was rotated, and the new one wraps every subject's data key");
  print_line(options.discards_old ? "The earlier root keys are destroyed, so take a backup now."
                                  : "The old key stays beside the key file for as long as backups need it.");
  print_line(
      "New backups need the new key. A backup place gets it at once. Without one, copy the folder 'keys' off this "
      "machine, and then run: holdfast key rotate-root --confirm-copy COPY");
  return exit_ok;
}

/// The copy is the key file itself, or an uncompressed archive that contains it.
Result<int> confirm_root_key_copy(const RootKeyOptions& options, bool as_json) {
  HF_TRY(const server::Config config, server::load_config(WorkDir(options.client.dir).config()));
  std::error_code unknown;
  const bool is_original = std::filesystem::equivalent(options.copy, config.root_keys, unknown);
  HF_TRY(std::string own, read_file(config.root_keys));
  auto copy = read_input(options.copy);
  const bool has_keys = copy && copy->find(own) != std::string::npos;
  wipe(own);
  HF_CHECK(copy);
  wipe(*copy);
  if (is_original || !has_keys) {
    return fail(Code::invalid, "keys.file.other", options.copy,
                fmt::format("this is no copy of the present {}; name a copy of it, or an uncompressed tar archive that "
                            "contains it",
                            config.root_keys));
  }
  const std::string mark = keys::uncopied_mark(config.root_keys);
  if (!std::filesystem::remove(mark, unknown) && unknown)
    return fail(Code::unavailable, "file.io", mark, "cannot delete this file: " + unknown.message());
  as_json ? print_json(boost::json::object{{"confirmed", true}})
          : print_line(to_plain(options.copy) + " has the present root key. Keep it off this machine.");
  return exit_ok;
}

}  // namespace

void add_key_rotate_root(CLI::App& group, Session& session) {
  const auto options = std::make_shared<RootKeyOptions>();
  CLI::App* command =
      add_command(group, session, "rotate-root", "Rotate the server's root key without rewriting any records",
                  "  holdfast key rotate-root --as oracle\n"
                  "  holdfast key rotate-root --confirm-copy workdir.tar --dir /srv/holdfast",
                  [&session, options] {
                    return options->copy.empty() ? rotate_root_key(*options, session.json)
                                                 : confirm_root_key_copy(*options, session.json);
                  });
  CLI::Option* const discards =
      command->add_flag("--discard-old", options->discards_old,
                        "After a theft: also destroy the earlier root keys, which earlier backups need");
  command->add_option("--confirm-copy", options->copy, "Rotate nothing, and check this copy of the root key file")
      ->excludes(discards);
  add_client_options(*command, options->client);
}

}  // namespace holdfast::cli
