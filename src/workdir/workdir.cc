#include "workdir/workdir.h"

#include <fmt/format.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "base/file.h"
#include "base/json_access.h"
#include "workdir/profile.h"

namespace holdfast {
namespace json = boost::json;
namespace {

std::string name_of(uid_t user) {
  const passwd* const found = ::getpwuid(user);
  return found ? found->pw_name : std::to_string(user);
}

/// What cannot be looked at is not taken for what is not there.
std::unexpected<Error> unreadable(const std::string& path, const std::error_code& why) {
  struct stat status {};
  const bool told = ::stat(path.c_str(), &status) == 0 && status.st_uid != ::geteuid();
  return fail(Code::invalid, "cli.serve.unreadable", path,
              fmt::format("cannot be accessed: {}; run this as {}, or chown it to the user who runs it", why.message(),
                          told ? "its owner, " + name_of(status.st_uid) : "its owner"));
}

Result<void> require_access(const std::string& path, int mode) {
  if (::access(path.c_str(), mode) == 0 || errno != EACCES) return {};
  return unreadable(path, std::make_error_code(std::errc::permission_denied));
}

/// None of a part's files is one that the engine would wait for, or whose permissions it would tell as a broken disk. A
/// folder within may be another's: lost+found, where the part is a disk of its own.
Result<void> require_files(const std::string& part) {
  namespace fs = std::filesystem;
  HF_CHECK(require_no_pipe(part));
  HF_CHECK(require_access(part, R_OK | X_OK));
  std::error_code wrong, unknown;
  fs::recursive_directory_iterator file(part, fs::directory_options::skip_permission_denied, wrong);
  for (; !wrong && file != fs::end(file); file.increment(wrong)) {
    HF_CHECK(require_no_pipe(file->path().string()));
    if (!file->is_directory(unknown)) HF_CHECK(require_access(file->path().string(), R_OK));
  }
  return {};
}

/// Would somebody lose access because this user cannot give the replacement the file's owner or group?
bool would_lock_out(const std::string& path) {
  struct stat file {}, folder {};
  if (::geteuid() == 0 || ::stat(path.c_str(), &file) != 0 || (file.st_mode & S_IROTH) != 0) return false;
  if (file.st_uid != ::geteuid() && file.st_uid != 0) return true;
  const auto parent = std::filesystem::path(behind_links(path)).parent_path() / ".";
  const bool is_folders_group =
      ::stat(parent.c_str(), &folder) == 0 && (folder.st_mode & S_ISGID) != 0 && folder.st_gid == file.st_gid;
  return (file.st_mode & S_IRGRP) != 0 && !is_folders_group && file.st_gid != ::getegid() &&
         ::group_member(file.st_gid) == 0;
}

std::string default_directory() {
  const auto exists = [](const std::string& path) {
    std::error_code unknown;
    return std::filesystem::exists(path, unknown);
  };
  const WorkDir here(".");
  if (exists(here.config()) || exists(here.authority_certificate())) return here.path();
  const std::string own = user_profile_directory();
  if (!own.empty() && exists(WorkDir(own).profile())) return own;
  return exists(WorkDir(kServiceDirectory).config()) ? kServiceDirectory : here.path();
}

}  // namespace

WorkDir::WorkDir(std::string path) : path_(std::move(path)) {
  if (path_.empty()) {
    const char* given = std::getenv("HOLDFAST_DIR");
    path_ = given && *given ? given : default_directory();
  }
  while (path_.size() > 1 && path_.ends_with('/')) path_.pop_back();
}

std::string WorkDir::client_key(const std::string& profile) const {
  std::string issued = path_ + "/clients/" + profile + ".key";
  std::error_code unknown;
  const bool is_enrolled =
      !std::filesystem::exists(issued, unknown) && std::filesystem::exists(enrolled_key(profile), unknown);
  return is_enrolled ? enrolled_key(profile) : issued;
}

Result<void> write_ready(const std::string& path, const Ready& ready) {
  json::object out{{"url", ready.url}, {"pid", ready.pid}};
  if (!ready.evidence_url.empty()) out["evidence_url"] = ready.evidence_url;
  if (!ready.console_url.empty()) out["console_url"] = ready.console_url;
  return write_file(path, json::serialize(out) + "\n");
}

Result<Ready> read_ready(const std::string& path) {
  HF_TRY(const std::string text, read_file(path, 64u << 10));
  const auto malformed = [&] {
    return fail(Code::invalid, "cli.ready.malformed", path, "this file was not written by 'holdfast serve'; remove it");
  };
  boost::system::error_code wrong;
  const json::value parsed = json::parse(text, wrong);
  if (wrong || !parsed.is_object()) return malformed();
  const json::object& object = parsed.get_object();
  Ready ready{json_string(object, "url"), json_string(object, "evidence_url"), json_string(object, "console_url"), 0};
  if (const json::value* pid = object.if_contains("pid"); pid && pid->is_int64()) ready.pid = pid->get_int64();
  if (ready.url.empty()) return malformed();
  return ready;
}

std::string mark_of(const server::Config& config) { return config.log_key + ".used"; }

std::string retirement_mark(const server::Config& config) { return config.log_key + ".handed-over"; }

std::string successor_address(const server::Config& config) {
  const std::string text = read_file(retirement_mark(config)).value_or("");
  return text.substr(0, text.find_first_of("\r\n"));  // The trustee may correct the address with an editor.
}

Result<void> require_data(const server::Config& config) {
  std::error_code wrong;
  const auto type = std::filesystem::status(config.data, wrong).type();
  if (type == std::filesystem::file_type::not_found) {
    return fail(
        Code::not_found, "cli.serve.data", config.data,
        "this folder does not exist: mount it, or restore a backup; for a new store: mkdir -m 700 " + config.data);
  }
  if (wrong) return unreadable(config.data, wrong);
  if (type != std::filesystem::file_type::directory) {
    return fail(Code::invalid, "cli.serve.data.file", config.data,
                "this is a file, but the store needs a folder; set data: in holdfast.yaml to a folder");
  }
  const std::filesystem::directory_iterator look(config.data, wrong);
  if (wrong) return unreadable(config.data, wrong);
  return {};
}

std::string cluster_key_of(const server::Config& config) {
  return std::filesystem::path(config.log_key).replace_filename("cluster.key");
}

Result<bool> find_store(const server::Config& config) {
  HF_CHECK(require_data(config));
  bool found = false;
  for (const char* part : {"/records", "/keys", "/log"}) {
    std::error_code wrong;
    found = std::filesystem::exists(config.data + part, wrong) || found;
    if (wrong) return unreadable(config.data, wrong);
    HF_CHECK(require_files(config.data + part));
  }
  if (found) return true;
  std::error_code unknown;
  // Such a server joins the store in the pool, and never begins another.
  if (config.rados && std::filesystem::exists(cluster_key_of(config), unknown)) return false;
  if (!std::filesystem::exists(mark_of(config), unknown)) return false;
  if (config.rados) {
    return fail(Code::corrupt, "cli.serve.empty", cluster_key_of(config),
                "this file is missing, and " + config.data +
                    " is empty. To join a store on Ceph, copy it from one of its servers. To move a single-machine "
                    "store there, use 'holdfast store copy'");
  }
  return fail(Code::corrupt, "cli.serve.empty", config.data,
              fmt::format("there is no store here, but {} has already signed a log: mount the store, or restore a "
                          "backup. A new log needs a new key; if nobody ever saw the old log, remove {}",
                          config.log_key, mark_of(config)));
}

Result<void> require_owner(const std::string& data, const std::string& command) {
  struct stat status {};
  // A part tells more than the folder, which may be a mount that a group shares: that is only root's to leave alone.
  const bool has_parts = ::stat((data + "/records").c_str(), &status) == 0;
  if (!has_parts && (::geteuid() != 0 || ::stat(data.c_str(), &status) != 0)) return {};
  if (status.st_uid == ::geteuid()) return {};
  return fail(Code::invalid, "cli.data.owner", data,
              fmt::format("this belongs to user {0}, who could not open files that you write; run the command as that "
                          "user: runuser -u {0} -- {1}",
                          name_of(status.st_uid), command));
}

Result<Authority> open_authority(const WorkDir& dir) {
  return Authority::load(dir.authority_certificate(), dir.authority_key());
}

Result<void> write_pair(const std::string& certificate_path, const std::string& key_path, const PemPair& pair) {
  std::error_code ignored;
  if (std::filesystem::exists(key_path, ignored)) {
    return fail(Code::conflict, "cli.file.exists", key_path,
                "this key already exists and is never overwritten; move it elsewhere first");
  }
  return replace_pair(certificate_path, key_path, pair);
}

Result<void> replace_pair(const std::string& certificate_path, const std::string& key_path, const PemPair& pair) {
  return replace_files({{key_path, pair.key, 0600}, {certificate_path, pair.certificate}});
}

Result<void> replace_files(const std::vector<NewFile>& files) {
  for (const NewFile& file : files) {
    if (!would_lock_out(file.path)) continue;
    return fail(Code::unavailable, "cli.file.owner", file.path,
                "it was not replaced, because this user cannot keep its owner and group; run this as root, or as its "
                "owner and a member of its group");
  }
  struct stat before {};
  const bool keep_owner = ::geteuid() == 0 && std::ranges::any_of(files, [&before](const NewFile& file) {
                            return ::stat(file.path.c_str(), &before) == 0;
                          });
  for (const NewFile& file : files) {
    struct stat owner {};
    if (::stat(file.path.c_str(), &owner) != 0) owner = before;  // a new file goes to the owner of the others
    HF_CHECK(write_file(file.path, file.content, file.mode));
    if (keep_owner && ::chown(file.path.c_str(), owner.st_uid, owner.st_gid) != 0) {
      return fail(Code::unavailable, "cli.file.owner", file.path,
                  "its owner could not be set; chown it to the server's user");
    }
  }
  return {};
}

}  // namespace holdfast
