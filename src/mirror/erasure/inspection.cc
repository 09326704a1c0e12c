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

std::unexpected<Error> person_has_returned() {
  return fail(Code::conflict, "mirror.erase", "", "the app has this person again, so their rows and files stay");
}

Result<void> require_deleted(const LiveRows& live, const std::string& subject) {
  HF_TRY(const auto rows, live.rows_of({subject}, true));
  return rows.front().is_deleted() ? Result<void>() : person_has_returned();
}

using InspectedPeople = std::vector<InspectedPerson*>;

std::vector<std::string> subjects_of(const InspectedPeople& people) {
  std::vector<std::string> out;
  out.reserve(people.size());
  for (const InspectedPerson* const person : people) out.push_back(person->subject);
  return out;
}

/// A path that the database cannot take must fail only its own person.
std::vector<Result<Claims>> ask_claims(const LiveRows& live, const std::string& store,
                                       std::span<const PathsOfPerson> people, Sweep mode) {
  std::vector<Result<Claims>> out;
  const auto ask_all = [&]() -> Result<void> {
    HF_TRY(std::vector<Claims> claims, live.claims_on(store, people));
    std::vector<std::string> subjects;
    if (mode == Sweep::remove) std::ranges::transform(people, std::back_inserter(subjects), &PathsOfPerson::subject);
    HF_TRY(const auto rows, live.rows_of(subjects, true));
    std::ranges::move(claims, std::back_inserter(out));
    for (std::size_t i = 0; i < rows.size(); ++i) {
      if (!rows[i].is_deleted()) out[i] = person_has_returned();
    }
    return {};
  };
  if (const Result<void> asked = ask_all(); is_bad_value(asked) && people.size() > 1) {
    out = ask_claims(live, store, people.first(people.size() / 2), mode);
    std::ranges::move(ask_claims(live, store, people.subspan(people.size() / 2), mode), std::back_inserter(out));
  } else if (!asked) {
    out.resize(people.size(), std::unexpected(asked.error()));
  }
  return out;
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

std::string about_store(const std::string& store, std::string_view text) {
  return fmt::format("the store {}: {}", store, text);
}

void note_swept(const LiveRows& live, const std::string& store, SweptFiles swept, InspectedPerson& person) {
  note_moved_files(live, store, swept, person);
  if (!swept.doubtful.empty())
    person.doubt = about_store(
        store,
        "files stay because a row of nobody or somebody else's wider prefix names them, or only an earlier mapping "
        "did; correct those rows, or delete the files");
  if (!swept.refusal.empty()) person.doubt = about_store(store, swept.refusal);
  person.files[store] = std::move(swept);
}

/// A store that fails does not keep the others from being swept.
void sweep_stores(const LiveRows& live, const Inspection& inspection, const InspectedPeople& all, Sweep mode) {
  for (const StoreAddress& address : live.mapping.stores) {
    const InspectedStore& store = inspection.stores.at(address.name);
    InspectedPeople people;
    std::vector<FilesOfPerson> files;
    std::map<std::string, const ProtectedFiles*> protected_files;
    for (InspectedPerson* const person : all) {
      if (std::ranges::count(person->known_files, address.name, &KnownFile::store) == 0) continue;
      if (!store.failure.empty()) {
        person->failure = store.failure;
        continue;
      }
      people.push_back(person);
      files.push_back({person->subject, person->known_files});
      // A paused person's own files are among the protected ones, and must count as remaining.
      if (person->may_clean_up) protected_files[person->subject] = &inspection.protected_files;
    }
    if (people.empty()) continue;
    // A folder can be unmounted at any moment.
    const auto is_same_store = [&] {
      if (!store.is_recognised || address.folder.empty()) return store.is_recognised;
      const auto info = FileStore::open(address)->inspect();
      return info && info->identity == store.identity;
    };
    const bool was_same_store = is_same_store();
    auto swept = sweep_store(live, address, std::move(files), was_same_store ? mode : Sweep::look, protected_files);
    const bool has_stayed = was_same_store && is_same_store();
    for (std::size_t i = 0; i < people.size(); ++i) {
      InspectedPerson& person = *people[i];
      if (!swept[i]) person.failure = swept[i].error().what;
      if (!swept[i] || mode == Sweep::remove) continue;
      note_swept(live, address.name, *std::move(swept[i]), person);
      if (!has_stayed) person.doubt = about_store(address.name, kUnrecognisedStore);
      // Nothing is removed from such a store, so its files must not block an erasure whose check is waived.
      if (SweptFiles& own = person.files[address.name]; !was_same_store) own.doubtful.merge(own.removable);
    }
  }
}

/// Returns those whose files and rows may be removed now.
Result<InspectedPeople> select_for_clean_up(const LiveRows& live, const InspectedPeople& all) {
  const auto named = live.files_of_each(subjects_of(all));
  InspectedPeople candidates, out;
  for (std::size_t i = 0; i < all.size(); ++i) {
    InspectedPerson& person = *all[i];
    if (!named[i]) {
      person.failure = named[i].error().what;
      continue;
    }
    std::set<std::pair<const FileMapping*, std::string>> known;
    for (const KnownFile& file : person.known_files) known.emplace(file.mapped, file.location.path);
    for (const KnownFile& file : *named[i]) {
      if (!known.contains({file.mapped, file.location.path})) person.new_files.push_back(file);
    }
    if (const Result<void> fits = check_lists_fit(*named[i]); !fits) {
      person.failure = fits.error().what;
      continue;
    }
    const CollectionMapping* const people = person.people;
    if (!person.new_files.empty() || !person.may_clean_up || !people || !person.subject.starts_with(people->id_prefix))
      continue;
    if (!person.known_files.empty() || people->has_clean_up()) candidates.push_back(&person);
  }
  HF_TRY(const auto rows, live.rows_of(subjects_of(candidates), true));
  for (std::size_t i = 0; i < rows.size(); ++i) {
    InspectedPerson& person = *candidates[i];
    if (!rows[i].is_deleted()) continue;
    // A view may only hide them.
    person.may_clean_up = person.is_requested || rows[i].account != RowsOfPerson::Account::none ||
                          !live.catalogue.at(person.people->table).is_view;
    if (person.may_clean_up) out.push_back(&person);
  }
  return out;
}

void run_clean_up(const LiveRows& live, const CollectionMapping& people, InspectedPeople selected) {
  std::erase_if(selected, [&](const InspectedPerson* person) { return person->people != &people; });
  std::vector<std::string> ids = subjects_of(selected);
  std::vector<SqlErasure> erasures;
  erasures.reserve(ids.size());
  for (std::size_t i = 0; i < ids.size(); ++i) {
    erasures.push_back({live.database, live.mapping, live.catalogue, people, people.clean_up,
                        ids[i].erase(0, people.id_prefix.size()),
                        [&live, person = selected[i]] { return require_deleted(live, person->subject); }});
  }
  std::vector<Result<void>> cleaned = commit_erasures(erasures);
  for (std::size_t i = 0; i < ids.size(); ++i) {
    // The others' programs may have taken long since the statements checked this.
    if (cleaned[i] && !people.clean_up_programs.empty()) cleaned[i] = erasures[i].precondition();
    for (const Program& program : people.clean_up_programs) {
      if (cleaned[i]) cleaned[i] = run_program(program, ids[i]);
    }
    if (!cleaned[i]) selected[i]->failure = "'clean-up' failed: " + cleaned[i].error().what;
  }
}

/// Most erasures leave none of the rows that the state lists. One read of a collection shows that for everybody, and
/// saves a read for each person.
void drop_cleared_rows(const InspectedPeople& people, std::vector<RowIds> InspectedPerson::*kind,
                       const std::function<bool(std::span<const RowIds>)>& are_cleared) {
  if (people.size() < 2) return;
  std::map<const CollectionMapping*, RowIds> merged;
  for (const InspectedPerson* const person : people) {
    for (const RowIds& rows : person->*kind) {
      RowIds& all = merged.try_emplace(rows.mapped, RowIds{rows.mapped, rows.is_polled, {}}).first->second;
      all.ids.insert(all.ids.end(), rows.ids.begin(), rows.ids.end());
    }
  }
  std::erase_if(merged, [&](const auto& each) { return !are_cleared({&each.second, 1}); });
  for (InspectedPerson* const person : people)
    std::erase_if(person->*kind, [&](const RowIds& rows) { return merged.contains(rows.mapped); });
}

Result<void> read_remaining_rows(const LiveRows& live, const InspectedPeople& people) {
  HF_TRY(auto rows, live.rows_of(subjects_of(people)));
  drop_cleared_rows(people, &InspectedPerson::joined_rows, [&](std::span<const RowIds> all) {
    RowsOfPerson found;
    return std::ranges::all_of(
        in_parts(all), [&](const RowIds& part) { return live.add_orphans(part, found) && found.counts.empty(); });
  });
  drop_cleared_rows(people, &InspectedPerson::former_rows, [&](std::span<const RowIds> all) {
    const auto moved = read_moved_rows(live, "", all);
    const auto parts = find_moved_parts(live, "", all);
    return moved && moved->counts.empty() && moved->files.empty() && parts && parts->empty();
  });
  for (std::size_t i = 0; i < rows.size(); ++i) {
    InspectedPerson& person = *people[i];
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
  }
  return {};
}

/// Each step covers all people, because it may have to read a whole table.
Result<void> look(const LiveRows& live, Inspection& inspection) {
  InspectedPeople all;
  all.reserve(inspection.people.size());
  for (InspectedPerson& person : inspection.people) all.push_back(&person);
  HF_TRY(const InspectedPeople selected, select_for_clean_up(live, all));
  sweep_stores(live, inspection, selected, Sweep::remove);
  for (const CollectionMapping& people : live.mapping.people()) run_clean_up(live, people, selected);
  // Until the clean-up, their leftover rows protected the files that they share with each other.
  if (selected.size() > 1 && std::ranges::any_of(live.mapping.people(), &CollectionMapping::has_clean_up))
    sweep_stores(live, inspection, selected, Sweep::remove);
  HF_CHECK(read_remaining_rows(live, all));
  sweep_stores(live, inspection, all, Sweep::look);
  for (InspectedPerson& person : inspection.people) {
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

std::vector<Result<SweptFiles>> sweep_store(const LiveRows& live, const StoreAddress& store,
                                            std::vector<FilesOfPerson> people, Sweep mode,
                                            const std::map<std::string, const ProtectedFiles*>& protected_files) {
  for (FilesOfPerson& person : people)
    std::erase_if(person.known, [&](const KnownFile& file) { return file.store != store.name; });
  const auto ask = [&](std::span<const PathsOfPerson> asked) {
    std::vector<Result<Claims>> out = ask_claims(live, store.name, asked, mode);
    for (std::size_t i = 0; i < asked.size(); ++i) {
      const auto spared = protected_files.find(asked[i].subject);
      if (!out[i] || spared == protected_files.end()) continue;
      for (const std::string& path : asked[i].paths) {
        if (spared->second->contains(store.name, {path})) out[i]->paths[path] = Claim::needed;
        for (const std::string& folder : folders_of(path)) {
          if (spared->second->contains(store.name, {folder, true})) out[i]->prefixes[folder] = Claim::needed;
        }
      }
    }
    return out;
  };
  return sweep_files(*FileStore::open(store), people, ask, mode);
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
