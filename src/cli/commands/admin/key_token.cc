// holdfast key token move|login, and the keys of holdfast init
#include "cli/commands/admin/key_token.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <memory>
#include <thread>

#include "agreement/errors.h"
#include "base/file.h"
#include "base/json_access.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"
#include "keys/files.h"
#include "keys/token_log_key.h"
#include "keys/token_move.h"
#include "vault/keys/root_key_file.h"
#include "workdir/config/config.h"
#include "workdir/profile.h"
#include "workdir/store/store.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;
using keys::TokenUris;

Result<TokenUris> parse_token_options(const TokenOptions& options) {
  const auto parse = [&](const std::optional<std::string>& own,
                         const char* flag) -> Result<std::optional<pkcs11::Uri>> {
    if (!own && !options.both) return std::optional<pkcs11::Uri>();
    HF_TRY(pkcs11::Uri uri,
           of_file(pkcs11::Uri::parse(own ? *own : options.both.value_or("")), own ? flag : "--token"));
    if (own || !uri.names_key()) return std::optional(std::move(uri));
    return fail(
        Code::invalid, "hsm.uri", "--token",
        "this URI names one key, but two are needed. Leave out object and id, or give --root-key and --log-key");
  };
  TokenUris out;
  HF_TRY(out.root, parse(options.root_key, "--root-key"));
  HF_TRY(out.log, parse(options.log_key, "--log-key"));
  out.is_log_optional = !options.log_key;
  return out;
}

// ---- key token move

struct TokenMoveOptions {
  TokenOptions uris;
  ClientOptions client;
};

/// What the running servers say about their keys.
struct KeyStatus {
  json::value own;                            ///< of this directory's server
  std::vector<std::string> servers_on_files;  ///< those of the cluster whose root keys no token wraps
  bool is_rotation_due = false;
};

Result<KeyStatus> ask_key_status(Client& client, const server::Config& config) {
  HF_TRY(const auto answer, client.call("GET", "/v1/status"));
  boost::system::error_code wrong;
  const json::value status = json::parse(answer.body, wrong);
  const json::value* const leader = status.is_object() ? status.get_object().if_contains("keys") : nullptr;
  if (!leader) {
    return fail(Code::invalid, "cli.token.server", client.server(),
                "the server does not report on its keys; call it as the trustee");
  }
  KeyStatus out{config.rados ? json::value() : *leader, {}, !json_string(*leader, "rotation-due").empty()};
  const json::value* const rows = status.get_object().if_contains("servers-keys");
  for (const json::value& row : rows && rows->is_array() ? rows->get_array() : json::array()) {
    if (json_string(row, "server") == server_name_of(config)) out.own = row;
    if (json_string(row, "root-keys") == "file") out.servers_on_files.push_back(json_string(row, "server"));
  }
  return out;
}

/// The server runs under other restrictions than this command. If it cannot reach the token, the files are put back,
/// because its next start would fail.
Result<KeyStatus> await_server(const keys::TokenMove& move, Client& client, const server::Config& config,
                               const std::string& earlier_problem) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(25);
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    auto status = ask_key_status(client, config);
    const json::value own = status ? status->own : json::value();
    const keys::KeysInUse in_use{json_string(own, "root-keys"), json_string(own, "log-key")};
    if (status && move.is_adopted(in_use)) return status;
    const std::string problem = status ? json_string(own, "problem") : status.error().text();
    const bool has_failed = status && !problem.empty() && problem != earlier_problem;
    if (!has_failed && std::chrono::steady_clock::now() < deadline) continue;
    HF_TRY(const std::vector<std::string> restored, move.undo_pending(in_use));
    return fail(Code::unavailable, "cli.token.server", client.server(),
                fmt::format("the server did not start to use the token, so the move of {} was undone. {}. See 'The "
                            "systemd unit' in operate/hsm.md",
                            fmt::join(restored, " and "),
                            problem.empty() ? "Is it this directory's server?" : "It reports: " + problem));
  }
}

void print_move(const keys::TokenMove& move, bool is_rotated, const std::string& next, bool as_json) {
  const keys::MovedFile& root = move.root();
  const keys::MovedFile& log = move.log();
  json::object out{{"rotated", is_rotated}};
  if (!root.uri.empty()) out["root_key"] = root.uri;
  if (!log.uri.empty()) out["log_key"] = log.uri;
  if (!next.empty()) out["next"] = next;
  if (as_json) return print_json(out);
  if (!root.uri.empty()) print_line(fmt::format("{}: wrapped by {}", root.path, root.uri));
  if (!log.uri.empty()) print_line(fmt::format("{}: now contains only a reference to {}", log.path, log.uri));
  if (is_rotated) print_line("The root key was rotated, and the new one has never been stored without the token.");
  print_line(
      "Back up the token and the key files. Earlier copies of the key files still hold the keys unprotected: "
      "see 'After the move' in operate/hsm.md.");
  if (!next.empty()) print_line("Not finished yet: " + next);
}

/// A rotation that was interrupted earlier is only finished by the first call, so there may be a second.
Result<void> rotate_former_file_key(Client& client, const server::Config& config, bool as_json) {
  if (!as_json) fmt::print(stderr, "Rotating the root key; the server keeps serving.\n");
  for (int round = 0; round < 2; ++round) {
    if (auto rotated = client.call("POST", "/v1/root-key/rotation"); !rotated) {
      rotated.error().what +=
          ". The keys have moved, but the root key that was stored in a file is still in use: finish with 'holdfast "
          "key rotate-root'";
      return std::unexpected(rotated.error());
    }
    HF_TRY(const KeyStatus status, ask_key_status(client, config));
    if (!status.is_rotation_due) break;
  }
  return {};
}

bool is_serving(const WorkDir& dir) {
  const auto ready = read_ready(dir.ready_file());
  return ready && ready->pid > 0 && (::kill(static_cast<pid_t>(ready->pid), 0) == 0 || errno == EPERM);
}

Result<int> move_to_token(const TokenMoveOptions& options, bool as_json) {
  static_cast<void>(harden_process().has_value());
  HF_TRY(TokenUris uris, parse_token_options(options.uris));
  if (!uris.root && !uris.log)
    return fail(Code::invalid, "cli.usage", "", "give --token URI, --root-key URI or --log-key URI");
  const WorkDir dir(options.client.dir);
  HF_TRY(const server::Config config, server::load_config(dir.config()));
  HF_CHECK(require_owner(config.data, "holdfast key token move …"));
  HF_TRY(const std::optional<Profile> profile, read_profile(dir));
  const bool is_running = is_serving(dir);
  const bool has_caller = !options.client.as.empty() || !options.client.cert.empty() || (profile && is_running);
  if (!has_caller && is_running) {
    return fail(Code::invalid, "cli.token.server", "--as",
                "the server is running; give --as TRUSTEE, so that the move can be checked and the root key rotated");
  }
  std::optional<Client> client;
  std::string earlier_problem;
  if (has_caller) {
    HF_TRY(client, Client::create(options.client));
    const auto status = ask_key_status(*client, config);
    if (!status && !agreement::is_without_agreement(status.error())) return std::unexpected(status.error());
    if (status) {
      earlier_problem = json_string(status->own, "problem");
    } else {
      client.reset();  // without an agreement, the server neither reports nor rotates
    }
  }
  const bool moves_root = uris.root.has_value();
  keys::TokenMove move(config.root_keys, config.log_key, std::move(uris));
  HF_CHECK(move.replace_files(load_key, print_warning));
  bool is_rotated = false;
  std::string next;
  if (client) {
    HF_TRY(const KeyStatus status, await_server(move, *client, config, earlier_problem));
    if (moves_root && !status.servers_on_files.empty()) {
      next = fmt::format("run this command on {}. The last one rotates the root key.",
                         fmt::join(status.servers_on_files, ", "));
    } else if (moves_root && status.is_rotation_due) {
      HF_CHECK(rotate_former_file_key(*client, config, as_json));
      is_rotated = true;
    }
  } else if (moves_root) {
    HF_TRY(const auto file, vault::RootKeyFile::read(config.root_keys));
    if (std::ranges::any_of(file.lines, &vault::RootKeyFile::Line::was_file)) {
      next =
          "the root key that was stored in a file is still in use. Once the server runs with an agreement, run "
          "'holdfast key rotate-root --as TRUSTEE'.";
    }
  }
  print_move(move, is_rotated, next, as_json);
  return exit_ok;
}

// ---- key token login

struct TokenLoginOptions {
  std::string dir;
  std::optional<std::string> uri;
};

Result<int> log_in_to_token(const TokenLoginOptions& options, bool as_json) {
  static_cast<void>(harden_process().has_value());
  const WorkDir dir(options.dir);
  const auto config = server::load_config(dir.config());
  // An init that failed on the PIN left no configuration, only the record of that login.
  std::error_code unknown;
  const std::string folder = keys::folder_of(config ? config->root_keys : dir.root_keys());
  if (!config && !std::filesystem::is_directory(folder, unknown)) return std::unexpected(config.error());
  std::vector<pkcs11::Uri> uris;
  if (options.uri) {
    HF_TRY(pkcs11::Uri uri, of_file(pkcs11::Uri::parse(*options.uri), "--token"));
    uris.push_back(std::move(uri));
  } else if (config) {
    HF_TRY(uris, keys::uris_in_key_files(config->root_keys, config->log_key));
  }
  if (uris.empty()) {
    return fail(Code::invalid, "cli.token.none", folder, "no key here is in a token yet; name one with --token URI");
  }
  pkcs11::Tokens tokens(folder);
  json::array accepted;
  for (const pkcs11::Uri& uri : uris) {
    HF_CHECK(tokens.log_in(uri));
    const std::string token = uri.token_text().substr(0, uri.token_text().find('?'));
    accepted.emplace_back(token);
    if (!as_json) print_line(token + ": the PIN is correct. A running server reconnects within seconds.");
  }
  if (as_json) print_json(json::object{{"tokens", std::move(accepted)}});
  return exit_ok;
}

}  // namespace

void add_token_options(CLI::App& command, TokenOptions& options) {
  command.add_option("--token", options.both,
                     "PKCS#11 URI of the token for the root keys and the log key, with pin-source=file:PATH");
  command.add_option("--root-key", options.root_key,
                     "PKCS#11 URI of the token or AES-256 key that wraps the root keys");
  command.add_option("--log-key", options.log_key, "PKCS#11 URI of the token or Ed25519 key that signs the log");
}

Result<void> check_token_options(const TokenOptions& options) {
  HF_CHECK(parse_token_options(options));
  return {};
}

Result<VerifierKey> create_server_keys(const std::string& root_keys, const std::string& log_key,
                                       const std::string& origin, const TokenOptions& options) {
  HF_TRY(const TokenUris uris, parse_token_options(options));
  if (uris.root || uris.log) static_cast<void>(harden_process().has_value());
  return keys::create_server_keys(root_keys, log_key, origin, uris, print_warning);
}

Result<VerifierKey> load_public_part(const std::string& path) {
  HF_TRY(const auto in_token, keys::TokenLogKey::read(path));
  if (in_token) return in_token->verifier;
  HF_TRY(const SigningKey key, load_key(path));
  return key.verifier();
}

void add_key_token(CLI::App& group, Session& session) {
  CLI::App* token = add_group(group, "token", "Keep the server's keys in an HSM or another PKCS#11 token");

  const auto move = std::make_shared<TokenMoveOptions>();
  CLI::App* moving = add_command(
      *token, session, "move", "Move the root keys and the log key into a token while the server runs",
      "  holdfast key token move --token 'pkcs11:token=hf?pin-source=file:/etc/holdfast/pin' --as oracle\n"
      "  holdfast key token move --root-key 'pkcs11:token=hf;object=kek?pin-source=file:/etc/holdfast/pin' --as oracle",
      [&session, move] { return move_to_token(*move, session.json); });
  add_token_options(*moving, move->uris);
  add_client_options(*moving, move->client);

  const auto login = std::make_shared<TokenLoginOptions>();
  CLI::App* logging_in =
      add_command(*token, session, "login", "Try the token's PIN once, and allow automatic logins again if it is right",
                  "  holdfast key token login --dir /srv/holdfast\n"
                  "  holdfast key token login --token 'pkcs11:token=hf?pin-source=file:/etc/holdfast/pin'",
                  [&session, login] { return log_in_to_token(*login, session.json); });
  logging_in->add_option("--token", login->uri, "PKCS#11 URI of the token (default: those that the key files name)");
  logging_in->add_option("--dir", login->dir, "Working directory (default: $HOLDFAST_DIR, or .)");
}

}  // namespace holdfast::cli
