#include "mirror/erasure/preview.h"

#include "mirror/erasure/erase_hook.h"
#include "mirror/erasure/erase_sql.h"
#include "mirror/erasure/inspection.h"
#include "mirror/source/watchdog.h"

namespace holdfast::mirror {
namespace {

/// The mirror removes files both before and after `clean-up`, so one stays only if a moved row names it at both times.
Result<void> keep_moved_files(const LiveRows& live, const SqlErasure& erasure, std::span<const RowIds> rows,
                              const MovedRows& at_end, Preview& out) {
  if (at_end.files.empty()) return {};
  HF_TRY(const auto statements, erasure.reversible_part());
  HF_CHECK(erasure.with(statements).begin(SqlErasure::Snapshot::one));
  HF_CHECK(erasure.with(statements).run_statements());
  HF_TRY(const MovedRows at_first, read_moved_rows(live, erasure.people.id_prefix + erasure.id, rows));
  HF_CHECK(live.database.query("ROLLBACK"));
  for (auto& store : out.files) {
    std::erase_if(store.second.removable, [&](const std::string& path) {
      return at_first.holder_of(store.first, path) && at_end.holder_of(store.first, path) &&
             store.second.needed.insert(path).second;
    });
  }
  return {};
}

Result<Preview> make_preview(Connection& database, const Mapping& mapping, const agreement::Plan* plan,
                             const std::string& subject) {
  HF_TRY(const Catalogue catalogue, read_catalogue(database, mapping));
  const LiveRows live{database, mapping, catalogue, plan};
  HF_TRY(const auto before, live.rows_of({subject}, true));
  const CollectionMapping* const people = before.front().people;
  if (!people) {
    return fail(Code::not_found, "mirror.preview.unknown", "",
                "no table of people has this id; give it as the vault has it, with any 'id-prefix'");
  }
  Preview out;
  out.is_predicted = !people->erase.statements.empty();
  HF_CHECK(check_hook(database, catalogue, *people));
  const std::string id = subject.substr(people->id_prefix.size());
  for (const CollectionMapping& mapped : mapping.collections) out.mapped_tables.insert(catalogue.at(mapped.table).name);
  out.person = {{}, catalogue.at(people->table).name, id, SearchedPerson::Account::living};
  HF_TRY(out.person.identifiers, live.identifiers_of(subject));
  out.scope = live.search_scope();
  HF_TRY(const auto files, live.files_of(subject));
  for (const StoreAddress& store : mapping.stores) {
    auto swept = sweep_store(live, store, {{subject, files}}, Sweep::look).front();
    out.files[store.name] = swept.value_or(SweptFiles());
    if (!swept) out.files[store.name].refusal = swept.error().what;
  }
  HF_TRY(const auto own_rows, live.row_ids_of(subject));
  const std::vector<std::string>& first = out.is_predicted ? people->erase.statements : people->erase.before;
  std::vector<std::string> statements = first;
  statements.insert(statements.end(), people->clean_up.begin(), people->clean_up.end());
  HF_TRY(const auto joined_rows, live.joined_rows_of(subject));
  if (!statements.empty())
    HF_CHECK(engine_of(database).rehearse({database, mapping, catalogue, *people, statements, id}, out));
  HF_TRY(auto after, live.rows_of({subject}));
  for (const RowIds& joined : in_parts(joined_rows)) HF_CHECK(live.add_orphans(joined, after.front()));
  out.remaining = after.front().counts;
  for (auto& [table, count] : out.remaining) count -= out.not_applied[catalogue.at(table).name];
  std::erase_if(out.remaining, [](const auto& each) { return each.second <= 0; });
  out.kept = after.front().kept;
  HF_TRY(const MovedRows moved, read_moved_rows(live, subject, own_rows));
  for (const auto& [mapped, count] : moved.counts)
    (mapped->after_erasure == AfterErasure::removed ? out.moved : out.kept)[catalogue.at(mapped->table).name] += count;
  HF_CHECK(database.query("ROLLBACK"));
  HF_CHECK(keep_moved_files(live, {database, mapping, catalogue, *people, first, id}, own_rows, moved, out));
  return out;
}

}  // namespace

Result<void> note_obstacle(Result<void> step, Preview& out) {
  if (step || step.error().code == Code::unavailable) return step;
  out.obstacle = step.error().what;
  return {};
}

Result<Preview> preview_erasure(const Mapping& mapping, const agreement::Plan* plan, const std::string& subject) {
  HF_TRY(Connection database, connect_to_source(mapping));
  HF_TRY(const auto watchdog, Watchdog::start(mapping, database, Watchdog::YieldsTo::row_locks_too));
  auto out = make_preview(database, mapping, plan, subject);
  if (!out) out.error() = watchdog->explain(out.error());
  return out;
}

}  // namespace holdfast::mirror
