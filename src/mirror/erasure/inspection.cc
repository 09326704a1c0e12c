#include "mirror/erasure/inspection.h"

#include <fmt/format.h>

#include <algorithm>

#include "mirror/erasure/erase_hook.h"
#include "mirror/erasure/erase_sql.h"
#include "mirror/residue/account.h"
#include "mirror/residue/links.h"
#include "mirror/source/watchdog.h"

namespace holdfast::mirror {
namespace {

/// Returns true if it has found a file. An upgrade can move all files without changing a row, so the proof ends once
/// the files that gave it are gone although their people are not.
Result<bool> look_for_sample(FileStore& store, InspectedStore::Sample& sample) {
  constexpr std::size_t kWitnesses = 3;
  const std::vector<std::int64_t> earlier = std::exchange(sample.witnesses, {});
  bool has_found = false, has_lost = false;
  for (const SampledFile& file : sample.files) {
    if (sample.witnesses.size() == kWitnesses) break;
    bool exists = false;
    const Result<void> listed = store.list(file.location, [&](const StoredObject&) { return exists = true, false; });
    if (!listed && listed.error().code != Code::invalid) return std::unexpected<Error>(listed.error());
    has_found = has_found || exists;
    if (file.is_leaving || std::ranges::count(sample.witnesses, file.position) > 0) continue;
    if (exists) sample.witnesses.push_back(file.position);
    has_lost = has_lost || (!exists && std::ranges::count(earlier, file.position) > 0);
  }
  sample.is_proven = has_found || (sample.is_proven && !has_lost);
  return has_found;
}

Result<void> recognise(const StoreAddress& address, InspectedStore& out) {
  const auto store = FileStore::open(address);
  HF_TRY(const StoreInfo info, store->inspect());
  out.is_recognised = info.identity == out.identity;
  for (auto& entry : out.samples) {
    HF_TRY(const bool has_found, look_for_sample(*store, entry.second));
    out.is_recognised = out.is_recognised || has_found;
  }
  if (out.is_recognised) out.identity = info.identity;
  return {};
}

Result<void> require_deleted(const LiveRows& live, const std::string& subject) {
  HF_TRY(const auto rows, live.rows_of({subject}, true));
  if (rows.front().is_deleted()) return {};
  return fail(Code::conflict, "mirror.erase", "", "the app has this person again, so their rows and files stay");
}

/// The mirror learns user names only from fields of that category, and from `distinctive`.
void note_unmapped_user_names(const LiveRows& live, InspectedPerson& person) {
  const Table& table = live.catalogue.at(person.people->table);
  const std::string distinctive =
      fmt::format("{}", fmt::join(person.people->distinctive.value_or(std::vector<std::string>()), " "));
  for (const Column& column : table.columns) {
    if (column.is_text() && names_user_name(column.name) && !has_word(distinctive, column.name) &&
        !live.mapping.ignores(table.name, column.name))
      person.gaps.insert(fmt::format("{}.{} is not mapped as a user name", table.name, column.name));
  }
}

void note_unsearchable_names(const LiveRows& live, InspectedPerson& person) {
  const std::vector<std::string>& user_names = person.identifiers.user_names;
  if (std::ranges::any_of(user_names,
                          [&](const std::string& name) { return !name.empty() && !is_searchable_name(name); }))
    person.gaps.insert("a user name was too short or too common to search for");
  if (user_names.empty() && person.people && live.has_user_names(*person.people)) {
    person.gaps.insert("the account was gone before the mirror had read its user name");
  } else if (user_names.empty() && person.people) {
    note_unmapped_user_names(live, person);
  }
  if (person.identifiers.values.empty() && std::ranges::none_of(user_names, is_searchable_name))
    person.gaps.insert("the person had no distinctive value or user name to search for");
  if (!person.people) person.gaps.insert("the person's table has left the mapping");
}

/// Records what the look cannot vouch for.
void note_gaps(const LiveRows& live, const Inspection& inspection, InspectedPerson& person) {
  std::set<std::string> searched;
  for (const KnownFile& file : person.known_files) {
    if (!file.mapped) continue;
    searched.insert(file.location.path);
    if (!inspection.stores.at(file.store).samples.at(file.mapped).is_proven)
      person.gaps.insert(fmt::format("an expression for files in the store {} leads to no file", file.store));
  }
  for (const KnownFile& file : person.known_files) {
    if (!inspection.stores.contains(file.store) && !searched.contains(file.location.path))
      person.doubt = fmt::format("they had files in the store {}, which has left the mapping; put it back", file.store);
  }
  for (const CollectionMapping& mapped : live.mapping.collections) {
    if (!mapped.is_people && live.catalogue.at(mapped.table).is_view)
      person.gaps.insert(fmt::format("the view {} may hide rows", mapped.table));
  }
  note_unsearchable_names(live, person);
  if (!person.rows.filtered_table.empty()) {
    person.doubt = fmt::format(
        "{} has rows with their id outside 'where'. Delete them if they are this person's; "
        "otherwise make 'subject' NULL for them, with CASE",
        person.rows.filtered_table);
  }
  if (!person.is_requested && !person.may_clean_up && person.has_remains())
    person.doubt =
        "a view may only hide this person, so the mirror removes nothing; delete their rows and files if they have "
        "left";
}

/// What another owner has of the person is residue, unless the mapping says that it stays by design.
void note_moved(const LiveRows& live, const CollectionMapping& mapped, const char* what, std::int64_t count,
                InspectedPerson& person) {
  const std::string& table = live.catalogue.at(mapped.table).name;
  if (mapped.after_erasure == AfterErasure::removed) {
    person.residue.push_back({table, what, count});
  } else {
    person.rows.kept[table] += count;
  }
}

/// The files of moved rows stay, and need no decision.
void note_moved_files(const LiveRows& live, const std::string& store, SweptFiles& files, InspectedPerson& person) {
  std::erase_if(files.doubtful, [&](const std::string& path) {
    return person.moved.holder_of(store, path) && files.needed.insert(path).second;
  });
  std::map<const CollectionMapping*, std::int64_t> counts;
  for (const std::string& path : files.needed) {
    if (const CollectionMapping* const holder = person.moved.holder_of(store, path)) ++counts[holder];
  }
  for (const auto& [mapped, count] : counts) note_moved(live, *mapped, "files under another owner", count, person);
}

/// A store that fails does not keep the others from being swept.
void sweep_stores(const LiveRows& live, const Inspection& inspection, InspectedPerson& person, Sweep mode) {
  for (const StoreAddress& address : live.mapping.stores) {
    if (std::ranges::count(person.known_files, address.name, &KnownFile::store) == 0) continue;
    const InspectedStore& store = inspection.stores.at(address.name);
    const auto about = [&](const std::string& text) { return fmt::format("the store {}: {}", address.name, text); };
    if (!store.failure.empty()) {
      person.failure = store.failure;
      continue;
    }
    // A folder can be unmounted at any moment.
    const auto is_same_store = [&] {
      if (!store.is_recognised || address.folder.empty()) return store.is_recognised;
      const auto info = FileStore::open(address)->inspect();
      return info && info->identity == store.identity;
    };
    const bool was_same_store = is_same_store();
    // A paused person's own files are among the protected ones, and must count as remaining.
    auto swept = sweep_store(live, address, person.subject, person.known_files, was_same_store ? mode : Sweep::look,
                             person.may_clean_up ? &inspection.protected_files : nullptr);
    if (!swept) person.failure = swept.error().what;
    if (!swept || mode == Sweep::remove) continue;
    note_moved_files(live, address.name, *swept, person);
    if (!swept->doubtful.empty())
      person.doubt = about(
          "files stay because a row of nobody or somebody else's wider prefix names them, or only an earlier mapping "
          "did; correct those rows, or delete the files");
    if (!swept->refusal.empty()) person.doubt = about(swept->refusal);
    if (!was_same_store || !is_same_store()) person.doubt = about(kUnrecognisedStore);
    // Nothing is removed from such a store, so its files must not block an erasure whose check is waived.
    if (!was_same_store) swept->doubtful.merge(swept->removable);
    person.files[address.name] = *std::move(swept);
  }
}

Result<void> clean_up(const LiveRows& live, const Inspection& inspection, InspectedPerson& person) {
  HF_TRY(const auto named, live.files_of(person.subject));
  std::set<std::pair<const FileMapping*, std::string>> known;
  for (const KnownFile& file : person.known_files) known.emplace(file.mapped, file.location.path);
  for (const KnownFile& file : named) {
    if (!known.contains({file.mapped, file.location.path})) person.new_files.push_back(file);
  }
  if (!person.new_files.empty()) return {};
  const CollectionMapping* const people = person.people;
  if (!person.may_clean_up || !people || !person.subject.starts_with(people->id_prefix)) return {};
  if (person.known_files.empty() && !people->has_clean_up()) return {};
  HF_TRY(const auto rows, live.rows_of({person.subject}, true));
  if (!rows.front().is_deleted()) return {};
  if (!person.is_requested && rows.front().account == RowsOfPerson::Account::none &&
      live.catalogue.at(people->table).is_view) {
    person.may_clean_up = false;  // The view may only hide them.
    return {};
  }
  sweep_stores(live, inspection, person, Sweep::remove);
  const std::string id = person.subject.substr(people->id_prefix.size());
  Result<void> cleaned = SqlErasure{
      live.database, live.mapping, live.catalogue, *people, people->clean_up, id, [&] {
        return require_deleted(live, person.subject);
      }}.commit();
  for (const Program& program : people->clean_up_programs) {
    if (cleaned) cleaned = run_program(program, id);
  }
  if (!cleaned) cleaned.error().what.insert(0, "'clean-up' failed: ");
  return cleaned;
}

Result<void> look(const LiveRows& live, Inspection& inspection) {
  std::vector<std::string> subjects;
  for (InspectedPerson& person : inspection.people) {
    subjects.push_back(person.subject);
    if (const Result<void> cleaned = clean_up(live, inspection, person); !cleaned)
      person.failure = cleaned.error().what;
  }
  HF_TRY(auto rows, live.rows_of(subjects));
  for (std::size_t i = 0; i < rows.size(); ++i) {
    InspectedPerson& person = inspection.people[i];
    person.rows = std::move(rows[i]);
    for (const RowIds& joined : in_parts(person.joined_rows)) HF_CHECK(live.add_orphans(joined, person.rows));
    person.was_read = true;
    person.residue = person.rows.references;
    HF_TRY(person.moved, read_moved_rows(live, person.subject, person.former_rows));
    for (const auto& [mapped, count] : person.moved.counts)
      note_moved(live, *mapped, "rows under another owner", count, person);
    HF_TRY(const auto parts, find_moved_parts(live, person.subject, person.former_rows));
    for (const CollectionMapping* const mapped : parts)
      person.gaps.insert(fmt::format("{} has content in rows that belong to a row which was theirs", mapped->table));
    sweep_stores(live, inspection, person, Sweep::look);
    for (const auto& [store, files] : person.files) {
      if (files.uncertain > 0)
        person.residue.push_back({store, "files or versions that others may need", files.uncertain});
    }
    note_gaps(live, inspection, person);
  }
  return {};
}

/// What the search needs from the look.
struct SearchPlan {
  Catalogue catalogue;
  SearchScope scope;
  std::vector<std::string> undeclared;
};

/// The first search for a stuck erasure helps the administrator. Further ones would only load the database.
Result<void> search(const Mapping& mapping, const SearchPlan& plan, Inspection& inspection) {
  std::vector<InspectedPerson*> people;
  std::vector<SearchedPerson> searched;
  for (InspectedPerson& person : inspection.people) {
    if (!person.rows.is_deleted() || (person.was_searched && person.outcome().empty())) continue;
    people.push_back(&person);
    SearchedPerson& added = searched.emplace_back(SearchedPerson{person.identifiers, "", ""});
    if (person.rows.account != RowsOfPerson::Account::none) added.account = SearchedPerson::Account::anonymised;
    if (!person.people || !person.subject.starts_with(person.people->id_prefix)) continue;
    added.table = plan.catalogue.at(person.people->table).name;
    added.id = person.subject.substr(person.people->id_prefix.size());
  }
  if (people.empty()) return {};
  const UnixMillis begun = now();
  auto outcome = search_residue(mapping, plan.scope, searched);
  inspection.search_ms = now() - begun;
  HF_TRY(Residue found, std::move(outcome));
  for (std::size_t i = 0; i < people.size(); ++i) {
    InspectedPerson& person = *people[i];
    // The rows that stay by design explain as many matches in their table.
    const auto is_unexplained = [&kept = person.rows.kept](const ResidueMatch& match) {
      return !kept.contains(match.table) || match.rows > kept.at(match.table);
    };
    std::ranges::copy_if(found.people[i].matches, std::back_inserter(person.residue), is_unexplained);
    for (const ResidueMatch& match : found.people[i].possible) {
      if (is_unexplained(match))
        person.gaps.insert(fmt::format("{}.{} may have their name or id", match.table, match.column));
    }
    for (const ResidueMatch& match : found.orphans)
      person.gaps.insert(
          fmt::format("{}.{} names deleted rows, which may have been theirs", match.table, match.column));
    person.gaps.insert(plan.undeclared.begin(), plan.undeclared.end());
    person.search = found.unsearched.empty() ? InspectedPerson::Search::complete : InspectedPerson::Search::partial;
    if (!found.unsearched.empty()) person.gaps.insert("the role cannot read some tables or columns");
  }
  inspection.unsearched = std::move(found.unsearched);
  return {};
}

Result<SearchPlan> connect_and_look(const Mapping& mapping, const agreement::Plan& plan, Inspection& inspection) {
  HF_TRY(Connection database, connect_to_source(mapping));
  HF_TRY(const auto watchdog, Watchdog::start(mapping, database));
  HF_TRY(const Catalogue catalogue, read_catalogue(database, mapping));
  const LiveRows live{database, mapping, catalogue, &plan};
  if (const Result<void> looked = look(live, inspection); !looked)
    return std::unexpected(watchdog->explain(looked.error()));
  HF_TRY(const Undeclared undeclared,
         inspection.may_search ? find_undeclared(database, mapping, catalogue) : Undeclared());
  return SearchPlan{catalogue, live.search_scope(), undeclared.describe()};
}

}  // namespace

bool InspectedPerson::has_remains() const {
  return !rows.counts.empty() ||
         std::ranges::any_of(files, [](const auto& each) { return each.second.remaining() > 0; });
}

std::string_view InspectedPerson::outcome() const {
  if (!failure.empty() || !new_files.empty()) return "";
  // They have left only the mapping, and have asked for nothing.
  if (!is_requested && (rows.account == RowsOfPerson::Account::filtered || (is_waived && !may_clean_up)))
    return "not-checked";
  const auto surely_remain = [](const auto& each) {
    return !each.second.removable.empty() || !each.second.reported.empty();
  };
  if (!rows.counts.empty() || std::ranges::any_of(files, surely_remain)) return "";
  if (!doubt.empty()) return is_waived ? "not-checked" : "";
  if (is_requested && !may_clean_up && people && people->has_clean_up()) return "";
  return !residue.empty()                             ? "residue-found"
         : !rows.kept.empty()                         ? "kept"
         : search == Search::complete && gaps.empty() ? "checked"
                                                      : "partly-checked";
}

bool InspectedPerson::awaits_search() const {
  return search == Search::none && rows.is_deleted() && !outcome().empty() && outcome() != "not-checked";
}

Result<SweptFiles> sweep_store(const LiveRows& live, const StoreAddress& store, const std::string& subject,
                               std::vector<KnownFile> known, Sweep mode, const ProtectedFiles* protected_files) {
  std::erase_if(known, [&](const KnownFile& file) { return file.store != store.name; });
  const auto ask = [&](const std::set<std::string>& paths) -> Result<Claims> {
    HF_TRY(Claims claims, live.claims_on(store.name, paths, subject));
    if (mode == Sweep::remove) HF_CHECK(require_deleted(live, subject));
    if (!protected_files) return claims;
    for (const std::string& path : paths) {
      if (protected_files->contains(store.name, {path})) claims.paths[path] = Claim::needed;
      for (const std::string& folder : folders_of(path)) {
        if (protected_files->contains(store.name, {folder, true})) claims.prefixes[folder] = Claim::needed;
      }
    }
    return claims;
  };
  return sweep_files(*FileStore::open(store), known, ask, mode);
}

Inspection inspect(const Mapping& mapping, const agreement::PlanPtr& plan, Inspection inspection) {
  for (const StoreAddress& address : mapping.stores) {
    InspectedStore& store = inspection.stores[address.name];
    if (const Result<void> tried = recognise(address, store); !tried) store.failure = tried.error().what;
  }
  if (inspection.people.empty()) return inspection;
  const auto look_and_search = [&]() -> Result<void> {
    HF_TRY(const SearchPlan search_plan, connect_and_look(mapping, *plan, inspection));
    return inspection.may_search ? search(mapping, search_plan, inspection) : Result<void>();
  };
  const Result<void> done = look_and_search();
  if (done) return inspection;
  for (InspectedPerson& person : inspection.people) person.failure = done.error().what;
  return inspection;
}

}  // namespace holdfast::mirror
