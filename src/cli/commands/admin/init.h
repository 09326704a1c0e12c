#pragma once

#include <string>
#include <vector>

#include "base/note.h"
#include "base/result.h"
#include "cli/commands/admin/key_token.h"

namespace holdfast::cli {

/// What a working directory is made of.
struct InitOptions {
  std::string dir;
  std::string trustee = "trustee";
  std::vector<std::string> parties;  ///< others with a client certificate
  std::string origin;                ///< empty: TRUSTEE.example/evidence
  std::string trust_domain = "holdfast.example";
  std::vector<std::string> hosts{"localhost", "127.0.0.1"};
  std::string listen = "127.0.0.1:8443";
  std::string evidence_listen = "127.0.0.1:8480";
  std::string console_listen;  ///< empty: as console_beside says
  TokenOptions token;
  bool enrolment = false;            ///< the server issues certificates, and the trustee gets a signing key
  bool passphrase = false;           ///< encrypts that key
  std::vector<std::string> invited;  ///< parties that get an invitation; implies `enrolment`
  std::string witnesses;             ///< that section of the configuration
  bool is_console_public = false;    ///< under the first of `hosts`, with WorkDir::public_certificate
};

/// Where people sign in when nobody says: on this machine alone, ten ports above the evidence, so that servers that are
/// told apart by that one are by this one too.
std::string console_beside(const std::string& evidence_listen);

/// Makes it, or nothing; fills in the origin. Answers the evidence log's key.
Result<VerifierKey> make_workdir(InitOptions& options);
/// Checks all that can be told before a file is written, and fills in the origin.
Result<void> check_init_options(InitOptions& options);
/// The text of its holdfast.yaml.
std::string configuration_of(const InitOptions& options);

/// Adds the names by which commands and services on the server's machine call it.
std::vector<std::string> with_local_hosts(std::vector<std::string> hosts);

}  // namespace holdfast::cli
