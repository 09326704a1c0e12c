// holdfast key authority
#include <fmt/format.h>

#include <boost/json.hpp>
#include <memory>

#include "base/clock.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"
#include "workdir/config/config.h"
#include "workdir/pki/succession.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

struct KeyAuthorityOptions {
  std::string dir;
  int days = 3650, overlap = 365;
};

std::string day_of(UnixMillis at) { return to_rfc3339(at).substr(0, 10); }

void print_succession(const pki::Succession& succession, const WorkDir& dir, const server::Config& config,
                      bool as_json) {
  const std::string until = day_of(succession.until());
  if (as_json) {
    json::array left;
    for (const auto& each : succession.left()) left.push_back(json::object{{"file", each.path}, {"why", each.why}});
    json::object out{{"authority", dir.authority_certificate()},
                     {"until", until},
                     {"callers", json::value_from(succession.callers())},
                     {"left", std::move(left)}};
    if (succession.overlap_end() != 0) out["old_until"] = day_of(succession.overlap_end());
    return print_json(out);
  }
  print_line(fmt::format(
      "{}: a new authority, until {}. {}", dir.authority_certificate(), until,
      succession.overlap_end() != 0
          ? "Certificates from the previous authority are accepted until " + day_of(succession.overlap_end())
          : "Certificates from the previous authority are no longer accepted, so callers need their new ones"));
  print_line(
      fmt::format("\nGive {} to every caller, and to everyone who verifies over HTTPS.\n"
                  "Also give each caller its new certificate; its private key does not change:",
                  dir.authority_certificate()));
  for (const std::string& path : succession.callers()) print_line("  " + path);
  if (!succession.left().empty()) print_line("\nNot reissued:");
  for (const auto& each : succession.left()) print_line(fmt::format("  {}: {}", each.path, each.why));
  print_line(
      fmt::format("\n{}.old is needed only for a rollback; destroy it once everything works.", dir.authority_key()));
  if (const auto ready = read_ready(dir.ready_file())) {
    print_line(fmt::format("The running server loads them within a second, or at once with: kill -HUP {}", ready->pid));
    if (succession.overlap_end() == 0)
      print_line("Open connections survive a reload. Restart the server to close them.");
  }
  if (config.enrolment) {
    print_line(succession.overlap_end() == 0 ? "Enrolled parties need new invitations: holdfast invite NAME"
                                             : "Enrolled services follow within six hours, others with 'holdfast key renew'.");
  }
}

Result<int> renew_authority(const KeyAuthorityOptions& options, bool as_json) {
  const WorkDir dir(options.dir);
  HF_TRY(const server::Config config, server::load_config(dir.config()));
  pki::Succession succession(config, {dir.authority_certificate(), dir.authority_key(), dir.path() + "/clients",
                                      options.days, options.overlap});
  HF_CHECK(succession.prepare());
  HF_CHECK(replace_files(succession.files()));
  print_succession(succession, dir, config, as_json);
  return exit_ok;
}

}  // namespace

void add_key_authority(CLI::App& group, Session& session) {
  const auto options = std::make_shared<KeyAuthorityOptions>();
  CLI::App* command = add_command(group, session, "authority",
                                  "Rotate the working directory's certificate authority and reissue its certificates",
                                  "  holdfast key authority --dir /srv/holdfast\n"
                                  "  holdfast key authority --overlap 0     # if the old CA key is stolen or lost",
                                  [&session, options] { return renew_authority(*options, session.json); });
  command->add_option("--dir", options->dir, "Working directory (default: $HOLDFAST_DIR, or .)");
  command->add_option("--days", options->days, "Validity period in days")
      ->check(CLI::Range(1, 3650))
      ->capture_default_str();
  command
      ->add_option("--overlap", options->overlap,
                   "Days to keep accepting certificates from the old authority, at most until it expires")
      ->check(CLI::Range(0, 3650))
      ->capture_default_str();
}

}  // namespace holdfast::cli
