#include "cli/commands/agreement/first_agreement.h"

#include <fmt/format.h>
#include <unistd.h>

#include "base/file.h"
#include "base/plain.h"
#include "cli/commands/audit/watch_service.h"
#include "cli/frame/command.h"
#include "workdir/pki/invitation.h"
#include "workdir/profile.h"

namespace holdfast::cli {

Result<void> confirm_first_agreement(const agreement::Plan& plan, std::string_view document, bool is_confirmed) {
  fmt::print(stderr,
             "{}\nThis is the first agreement. Compare each fingerprint with its owner, by phone or in person:\n",
             to_plain(document, "\n"));
  for (const agreement::Party& party : plan.parties) {
    if (party.key) fmt::print(stderr, "  {:20} {}\n", party.name, pki::fingerprint(*party.key));
  }
  if (is_confirmed) return {};
  if (::isatty(STDIN_FILENO) == 1) {
    fmt::print(stderr, "Do they all match, and do you want to sign? Type yes: ");
    if (has_typed_yes()) return {};
  }
  return fail(Code::invalid, "cli.agreement.unconfirmed", "",
              "nothing was signed; once you have compared the fingerprints, confirm on a terminal or give --yes");
}

Result<void> save_first_signers(const WorkDir& dir, const agreement::Plan& plan) {
  HF_TRY(const auto profile, read_profile(dir));
  if (!profile) return {};
  std::string keys;
  for (const agreement::Party& party : plan.parties) {
    if (party.key) keys += party.key->text() + "\n";
  }
  // Otherwise a server that claims to have no agreement could change the keys that `verify` trusts.
  if (const auto saved = read_file(dir.first_signers()); saved && *saved != keys) {
    return fail(Code::conflict, "cli.agreement.first.other", dir.first_signers(),
                "nothing was signed: you signed a first agreement with other keys before. If that one was never "
                "adopted, delete this file and sign again; otherwise the server has lost its agreement");
  }
  HF_CHECK(replace_files({{dir.first_signers(), keys}}));
  return pass_first_signers_on(dir);
}

}  // namespace holdfast::cli
