#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "agreement/trial.h"
#include "base/note.h"
#include "base/result.h"
#include "dev/frontend.h"
#include "sealed/provenance/statement.h"
#include "workdir/workdir.h"

namespace holdfast::dev {

/// invalid "cli.dev.loopback", at `where`, if other machines could reach `host`.
Result<void> require_loopback(const std::string& host, const std::string& where);

/// Of the log of every folder of `dev`, whoever the trustee is in its agreement.
inline constexpr const char* kTrialOrigin = "holdfast-dev.example/evidence";
inline constexpr const char* kTrialTrustDomain = "holdfast.example";

bool is_dev_folder(const WorkDir& dir);
/// The --state of the app that `dev` runs.
inline std::string dev_state_folder(const WorkDir& dir) { return dir.path() + "/state"; }
/// The file of a party's private key.
inline std::string dev_key_file(const WorkDir& dir, const std::string& party) {
  return dir.path() + "/parties/" + party + ".key";
}

inline std::string staff_record_path(const WorkDir& dir) { return dir.path() + "/.dev-staff"; }
/// Notes each workload's staff in the folder. The server shows its agreement only to a party, so a command that knows
/// none cannot ask there.
Result<void> record_dev_staff(const WorkDir& dir, const agreement::Plan& plan);

/// A working directory that holds the keys of all parties, which no real one may: for trying out on one machine.
class DevFolder {
 public:
  /// Where `wish.dir` is empty: one in the folder for temporary files, which goes with this object. Otherwise it is
  /// made there, or goes on if one like this is there.
  /// Errors: those of make_workdir; conflict "cli.dev.folder": it is a real working directory.
  /// With `is_large`, the default for temporary files is /var/tmp, because /tmp may be in memory.
  static Result<DevFolder> open(Places wish, const Frontend& frontend, bool is_large = false);
  DevFolder(DevFolder&& from) noexcept;
  DevFolder& operator=(DevFolder&&) = delete;
  ~DevFolder();

  const WorkDir& dir() const { return dir_; }
  const Frontend& frontend() const { return frontend_; }
  bool is_temporary() const { return temporary_; }
  /// For all whom the document names and who have none yet: a signing key, and for a party a client certificate.
  Result<void> add_keys(std::string_view document);
  /// Makes a party's certificate a gateway certificate while a workload runs as it, and an ordinary one otherwise. The
  /// server accepts only the one that fits.
  Result<void> fit_certificates(const agreement::Plan& plan) const;
  /// The file of a party's private key.
  std::string key_of(const std::string& party) const { return dev_key_file(dir_, party); }
  /// The files of all parties' public keys. They include parties of earlier versions, which may have signed the first.
  std::set<std::string> public_key_files() const;
  /// The folder that `holdfast witness` runs in.
  std::string witness_dir(const std::string& witness) const { return dir_.path() + "/witnesses/" + witness; }
  /// Updates the server's configuration: where to listen, and `more` lines of it. The user's edits stay, except those
  /// to the keys in `required`, which are replaced with a warning. Errors: of parse_config and require_loopback.
  Result<void> configure(const Places& places, const std::string& more,
                         const std::set<std::string>& required) const;
  const agreement::TrialKeys& keys() const { return public_keys_; }
  /// By all who have a key in `plan`.
  void sign(Note& note, const agreement::Plan& plan) const;
  void sign(sealed::Envelope& envelope, const agreement::Plan& plan) const;

 private:
  Result<void> add_parties(const std::vector<std::string>& names);
  Result<void> add_witnesses(const std::vector<std::string>& names);
  template <class Document>
  void sign_all(Document& document, const agreement::Plan& plan) const;
  DevFolder(WorkDir dir, bool temporary, Frontend frontend)
      : dir_(std::move(dir)), temporary_(temporary), frontend_(std::move(frontend)) {}

  WorkDir dir_;
  bool temporary_;
  Frontend frontend_;
  std::map<std::string, SigningKey, std::less<>> keys_;
  agreement::TrialKeys public_keys_;
};

}  // namespace holdfast::dev
