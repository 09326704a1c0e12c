// holdfast store copy
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cctype>
#include <filesystem>
#include <memory>
#include <string>

#include "agreement/syntax/yaml.h"
#include "base/plain.h"
#include "cli/commands/admin/store_restored.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"
#include "cli/frame/progress.h"
#include "workdir/config/config.h"
#include "evidence/names.h"
#include "storage/copy.h"
#include "storage/errors.h"
#include "workdir/store/store.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

constexpr char kCluster[] = "rados";

struct StoreCopyOptions {
  std::string from, to, data;
  server::RadosConfig rados;
};

fs::path resolved(const std::string& path) {
  fs::path out = fs::weakly_canonical(fs::absolute(path));
  return out.has_filename() ? out : out.parent_path();  // without a slash at its end
}

bool lies_within(const fs::path& path, const fs::path& folder) {
  return std::ranges::mismatch(folder, path).in1 == folder.end();
}

/// The folder that `data:` is to name: new or empty, or begun by an earlier call.
Result<std::string> folder_for(const std::string& path, const server::Config& source) {
  const fs::path folder = resolved(path), present = resolved(source.data);
  if (lies_within(folder, present) || lies_within(present, folder)) {
    return fail(Code::invalid, "cli.store.place", path,
                "this path overlaps the source store, which must stay unchanged; name a folder outside it");
  }
  std::error_code wrong;
  const bool is_there = fs::exists(folder, wrong);
  const bool is_free =
      !is_there || fs::exists(folder / "records") || (fs::is_directory(folder) && fs::is_empty(folder));
  if (is_free) return folder.string();
  return fail(Code::invalid, "cli.store.place", path, "this path is already in use; name a new or empty folder");
}

/// The configuration that the copy will be served with.
Result<server::Config> target_of(const StoreCopyOptions& options, const server::Config& source) {
  server::Config out = source;
  if (options.to != kCluster) {
    HF_TRY(out.data, folder_for(options.to, source));
    out.rados.reset();
    return out;
  }
  if (source.rados) {
    return fail(Code::invalid, "cli.store.place", "--to",
                "the store is already on Ceph, so --to must be a folder; to move it to another cluster, copy it again "
                "from that folder");
  }
  const std::string beside = resolved(source.data).string() + "-rados";
  HF_TRY(out.data, folder_for(options.data.empty() ? beside : options.data, source));
  out.rados = options.rados;
  return out;
}

Result<std::unique_ptr<storage::Store>> open_target(const server::Config& target) {
  std::error_code told_by_the_engine;
  if (fs::create_directories(target.data, told_by_the_engine)) {
    fs::permissions(target.data, fs::perms::owner_all, told_by_the_engine);
  }
  auto store = open_unfinished_store(target);
  if (store || !target.rados || !storage::is_mixed(store.error())) return store;
  return fail(
      Code::conflict, "storage.copy.target", store.error().where,
      "this namespace contains another store; choose another --namespace. If it is an unfinished copy whose folder " +
          target.data + " no longer exists, remove it with: rados purge");
}

/// What is said of no file is said of the copy.
template <class T>
Result<T> of_copy(Result<T> done, const std::string& to) {
  if (!done && done.error().where.empty()) done.error().where = to;
  return done;
}

/// The lines of holdfast.yaml that name the copy.
std::vector<std::string> lines_for(const server::Config& target, const std::string& working_directory) {
  const fs::path relative = fs::path(target.data).lexically_relative(resolved(working_directory));
  const bool is_inside = !relative.empty() && *relative.begin() != "..";
  std::vector<std::string> out{"data: " + agreement::yaml_text(is_inside ? relative.string() : target.data)};
  if (!target.rados) {
    out.emplace_back("store: rocksdb");
    return out;
  }
  const server::RadosConfig usual;
  std::string section = "rados: {pool: " + agreement::yaml_text(target.rados->pool);
  const auto add = [&section](const char* key, const std::string& value, const std::string& by_default) {
    if (value != by_default) section += fmt::format(", {}: {}", key, agreement::yaml_text(value));
  };
  add("user", target.rados->user, usual.user);
  add("keyring", target.rados->keyring, usual.keyring);
  add("conf", target.rados->conf, usual.conf);
  add("namespace", target.rados->name_space, usual.name_space);
  out.emplace_back("store: rados");
  out.push_back(section + "}");
  return out;
}

void print_copied(const storage::StoreSum& sum, const server::Config& source, const server::Config& target,
                  const WorkDir& dir) {
  print_line("copied and verified: the counts and SHA-256 digests match on both sides");
  const auto row = [](const char* name, const storage::PartSum& part) {
    print_line(fmt::format("  {:8} {:>12}  {}", name, with_commas(part.count), to_hex(part.digest.view())));
  };
  row("keys", sum.keys);
  row("records", sum.records);
  row("files", sum.blobs);
  row("entries", sum.entries);
  if (sum.uploads.count > 0) row("uploads", sum.uploads);
  print_line("");
  print_line(fmt::format("next, in {}:", dir.config()));
  for (const std::string& line : lines_for(target, dir.path())) print_line("  " + line);
  if (source.rados) print_line("and remove the section 'rados' there.");
  print_line(
      "Then start the server. Never serve the old store again, because two servers would fork the log. Delete it once "
      "the new one is serving: it contains everyone's keys, including those of people who are erased later.");
}

json::object as_json(const storage::PartSum& part) {
  return {{"count", part.count}, {"sha256", to_hex(part.digest.view())}};
}

Result<int> copy(const StoreCopyOptions& options, bool wants_json) {
  const WorkDir dir(options.from);
  HF_TRY(const server::Config source, server::load_config(dir.config()));
  HF_TRY(const bool is_made, find_store(source));
  if (!is_made) return fail(Code::not_found, "storage.none", source.data, "there is no store here to copy");
  HF_CHECK(require_owner(source.data, "holdfast store copy …"));
  HF_TRY(const server::Config target, target_of(options, source));
  // Each is open to be written, so that no server starts on it meanwhile.
  HF_TRY(const auto from, open_store(source));
  HF_CHECK(require_uploaded_files(*from, source.rados ? "" : source.data, "Nothing was copied."));
  HF_TRY(const auto to, open_target(target));

  std::unique_ptr<Progress> bar;
  std::string shown;
  storage::CopyOptions how{.name = source.origin, .journals = {std::string(evidence::kJournal)}};
  how.progress = [&](std::string_view step, std::uint64_t done, std::uint64_t total) {
    if (step != shown) {
      bar.reset();
      bar = std::make_unique<Progress>(shown = step, "items", total);
    }
    bar->update(done, done);
  };
  HF_TRY(const storage::CopySize size, of_copy(storage::begin_copy(*from, *to, how), options.to));
  if (!wants_json) {
    print_line(fmt::format("{}{} and {} are to be copied to {}{}", counted(size.lockers, "locker", "lockers"),
                           size.uploads == 0 ? "" : ", " + counted(size.uploads, "upload", "uploads"),
                           counted(size.blobs, "file", "files"), options.to,
                           size.there == 0 ? "" : fmt::format("; {} already copied", with_commas(size.there))));
    std::fflush(stdout);
  }
  HF_TRY(const storage::StoreSum sum, of_copy(storage::copy_store(*from, *to, size, how), options.to));
  bar.reset();
  if (!wants_json) {
    print_copied(sum, source, target, dir);
    return exit_ok;
  }
  json::array lines;
  for (const std::string& line : lines_for(target, dir.path())) lines.emplace_back(line);
  print_json(json::object{{"keys", as_json(sum.keys)},
                          {"records", as_json(sum.records)},
                          {"files", as_json(sum.blobs)},
                          {"entries", as_json(sum.entries)},
                          {"uploads", as_json(sum.uploads)},
                          {"configuration", std::move(lines)}});
  return exit_ok;
}

}  // namespace

void add_store(CLI::App& program, Session& session) {
  const auto options = std::make_shared<StoreCopyOptions>();
  options->rados.pool = "holdfast";
  CLI::App* group =
      add_group(program, "store", "Migrate a store to another engine, or manage the servers of a Ceph store");
  add_store_servers(*group, session);
  add_store_restored(*group, session);
  CLI::App* copying = add_command(*group, session, "copy",
                                  "Copy a store to or from a Ceph cluster and verify the copy; stop the server first",
                                  "  holdfast store copy --from /srv/holdfast --to rados\n"
                                  "  holdfast store copy --from /srv/holdfast --to /srv/holdfast/data-back --json",
                                  [&session, options] { return copy(*options, session.json); });
  copying->add_option("--from,--dir", options->from,
                      "Working directory of the source store (default: $HOLDFAST_DIR, or .)");
  copying
      ->add_option("--to", options->to,
                   "Destination: 'rados' for a Ceph cluster, or a new or empty directory for a local store")
      ->required();
  const char* const kGroup = "With --to rados";
  copying
      ->add_option("--data", options->data,
                   "New directory for the keys that stay on this machine (default: data-rados, next to data)")
      ->group(kGroup);
  copying->add_option("--pool", options->rados.pool, "Ceph pool (default: holdfast)")->group(kGroup);
  copying->add_option("--namespace", options->rados.name_space, "Namespace in the pool (default: holdfast)")
      ->group(kGroup);
  copying->add_option("--user", options->rados.user, "Ceph user (default: holdfast)")->group(kGroup);
  copying
      ->add_option("--keyring", options->rados.keyring, "Keyring file of the Ceph user (default: Ceph's search path)")
      ->group(kGroup);
  copying->add_option("--conf", options->rados.conf, "Ceph configuration file (default: /etc/ceph/ceph.conf)")
      ->group(kGroup);
}

}  // namespace holdfast::cli
