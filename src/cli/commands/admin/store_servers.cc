// holdfast store servers|forget
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <memory>
#include <thread>

#include "base/plain.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"
#include "storage/shared_json.h"
#include "workdir/store/store.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

struct ServersOptions {
  std::string dir, id;
};

/// Watches until each server has been heard or missed, or the cluster has not answered for too long.
void watch_servers(const storage::SharedStore& store, std::chrono::microseconds takeover) {
  const auto end = std::chrono::steady_clock::now() + takeover + std::chrono::seconds(30);
  while (std::ranges::count(store.servers(), storage::ServerInfo::State::unknown, &storage::ServerInfo::state) > 0 &&
         std::chrono::steady_clock::now() < end) {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

Result<int> show_servers(const ServersOptions& options, bool forgets, bool wants_json) {
  const WorkDir dir(options.dir);
  HF_TRY(const server::Config config, server::load_config(dir.config()));
  if (!config.rados) {
    return fail(Code::invalid, "cli.store.place", dir.config(),
                "this is a single-machine store; only a store on Ceph has several servers");
  }
  HF_TRY(const auto store, observe_store(config));
  storage::SharedStore& shared = *storage::shared(*store);
  watch_servers(shared, config.rados->takeover);
  if (forgets) HF_CHECK(shared.forget(options.id));
  const auto servers = shared.servers();
  if (wants_json) {
    print_json(boost::json::object{{"servers", storage::servers_json(servers)}});
    return exit_ok;
  }
  if (forgets)
    print_line(options.id + " was removed from the cluster. Wipe its disk: the keys on it can undo erasures.\n");
  print_line(fmt::format("{:12}  {:9}  {:8}  {:>11}  NAME", "ID", "STATE", "VERSION", "KEYS BEHIND"));
  for (const storage::ServerInfo& each : servers) {
    print_line(to_plain(fmt::format("{:12}  {:9}  {:8}  {:>11}  {}", each.id, each.state_text(), each.version,
                                    each.keys_behind, each.name)));
  }
  for (const storage::ServerInfo& each : servers) {
    if (each.state != storage::ServerInfo::State::away || each.keys_behind == 0) continue;
    print_line(
        to_plain(fmt::format("The key on the disk of {0} can undo erasures. Start that server, or wipe its disk and "
                             "run: holdfast store forget {0}",
                             each.id)));
  }
  return exit_ok;
}

}  // namespace

void add_store_servers(CLI::App& group, Session& session) {
  const auto options = std::make_shared<ServersOptions>();
  CLI::App* lists = add_command(group, session, "servers",
                                "List the leader, followers and unreachable servers; queries Ceph directly",
                                "  holdfast store servers --dir /srv/holdfast\n"
                                "  holdfast store servers --json | jq '.servers[] | select(.state == \"away\")'",
                                [&session, options] { return show_servers(*options, false, session.json); });
  CLI::App* forgets =
      add_command(group, session, "forget", "Remove a permanently lost server, so that it receives no more keys",
                  "  holdfast store forget 3f2a51c07be4\n"
                  "  holdfast store forget 3f2a51c07be4 --dir /srv/holdfast --json",
                  [&session, options] { return show_servers(*options, true, session.json); });
  forgets->add_option("ID", options->id, "Server id, as listed by 'holdfast store servers'")->required();
  for (CLI::App* command : {lists, forgets}) {
    command->add_option("--dir", options->dir,
                        "Working directory of any server in the cluster (default: $HOLDFAST_DIR, or .)");
  }
}

}  // namespace holdfast::cli
