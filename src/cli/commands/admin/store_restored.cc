// holdfast store mark-restored
#include "cli/commands/admin/store_restored.h"

#include <boost/json.hpp>

#include "cli/commands/admin/store.h"
#include "cli/workdir/workdir.h"
#include "trustee/upkeep/recovery.h"

namespace holdfast::cli {
namespace {

Result<int> mark_configured_store(const std::string& folder, bool as_json) {
  const WorkDir dir(folder);
  HF_TRY(const server::Config config, server::load_config(dir.config()));
  HF_CHECK(find_store(config));
  HF_CHECK(require_owner(config.data, "holdfast store mark-restored …"));
  HF_CHECK(mark_store(open_store(config)));
  if (as_json) {
    print_json(boost::json::object{{"marked", config.data}});
  } else {
    print_line(
        "marked as restored: the next start ends all tickets and emergencies, and old ETags stop applying to later "
        "writes. Continue with 'After a restore' in backup.md");
  }
  return exit_ok;
}

}  // namespace

Result<void> mark_store(Result<std::unique_ptr<storage::Store>> opened) {
  HF_TRY(const auto store, std::move(opened));
  auto marked = trustee::mark_restored(*store);
  if (!marked) marked.error().what += "; run 'holdfast store mark-restored' before you start the server";
  return marked;
}

void add_store_restored(CLI::App& group, Session& session) {
  const auto folder = std::make_shared<std::string>();
  add_command(group, session, "mark-restored",
              "Record that the store was rolled back to a snapshot or copy; stop the server first",
              "  holdfast store mark-restored --dir /srv/holdfast\n"
              "  runuser -u holdfast -- holdfast store mark-restored --dir /var/lib/holdfast --json",
              [&session, folder] { return mark_configured_store(*folder, session.json); })
      ->add_option("--dir", *folder, "Working directory (default: $HOLDFAST_DIR, or .)");
}

}  // namespace holdfast::cli
