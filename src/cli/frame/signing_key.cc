#include "cli/frame/signing_key.h"

#include "base/secret.h"
#include "cli/frame/passphrase.h"
#include "workdir/profile.h"

namespace holdfast::cli {

Result<SigningKey> create_signing_key(const std::string& name, const std::string& path, bool encrypt) {
  HF_TRY(SigningKey key, SigningKey::generate(name));
  HF_TRY(std::string passphrase, encrypt ? read_new_passphrase() : Result<std::string>());
  const auto saved = key.save(path, passphrase);
  wipe(passphrase);
  HF_CHECK(saved);
  return key;
}

Result<std::string> own_signing_key(const std::string& dir) {
  HF_TRY(std::string path, profile_signing_key(WorkDir(dir)));
  if (!path.empty()) return path;
  return fail(
      Code::invalid, "cli.key.none", WorkDir(dir).path(),
      "there is no profile with a signing key here; give the key's file, or the profile's directory with --dir");
}

void add_signing_key_option(CLI::App& command, const std::string& names, std::string& path) {
  const CLI::Option* const option = command.add_option(names, path, "Private signing key (default: the profile's)");
  command.parse_complete_callback([&command, &path, option] {
    if (!path.empty()) return;
    const CLI::Option* const dir = command.get_option_no_throw("--dir");
    path = own_signing_key(dir && !dir->empty() ? dir->as<std::string>() : "").value_or("");
    if (path.empty()) throw CLI::RequiredError(option->get_name());
  });
}

}  // namespace holdfast::cli
