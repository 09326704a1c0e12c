#include <fmt/format.h>

#include <algorithm>

#include "base/file.h"
#include "base/plain.h"
#include "mirror/erasure/erase_hook.h"
#include "mirror/mirror.h"
#include "mirror/residue/account.h"
#include "mirror/session.h"
#include "mirror/source/mapped_sql.h"
#include "mirror/state/checksums.h"
#include "mirror/state_migration.h"
#include "mirror/sync/generation.h"
#include "mirror/sync/identities.h"
#include "mirror/sync/leftovers.h"
#include "mirror/sync/new_tables.h"
#include "mirror/sync/restoration.h"

namespace holdfast::mirror {

void Session::announce(std::string activity) {
  mirror_.log(activity);
  mirror_.health.activity = std::move(activity);
}

/// The state has each notice's number and each generation on disk before the server hears of it. If it lacks one, the
/// disk has gone back in time, and the app's database probably has too.
void Session::check_rollback(const char* counter, std::int64_t at_server) {
  const State::Value last = state_.setting(counter);
  if (!last.is_null && last.number >= at_server) return;
  state_.set(counter, at_server);
  if (last.is_null || state_.setting("position").is_null || Restoration(state_).is_saved_state()) return;
  mirror_.log("the state is older than the vault, as after a rollback of its disk, so a restoration begins");
  Restoration(state_).mark_as_saved();
  state_.set("rolled back", 1);
}

Result<void> Session::open_vault() {
  HF_TRY(plan_, fetch_agreement(mirror_.vault));
  HF_TRY(const auto* const people, find_collection(*plan_, mirror_.mapping.collections.front()));
  HF_TRY(const auto basis, mirror_.vault.basis(people->name));
  // Only the mirror may do this, and another party's notices must never erase anybody in the app.
  HF_CHECK(mirror_.vault.import(people->name, "subject\n", 0, true));
  HF_CHECK(state_.use_key(basis.key));
  state_.run("INSERT OR IGNORE INTO settings VALUES ('first copy', ?)", {basis.erasures > 0 ? "paused" : "approved"});
  if (const State::Value known = state_.setting("restored at"); known.is_null || known.number != basis.restored_at) {
    if (!known.is_null) mirror_.log("the vault was restored from a backup");
    state_.set("restored at", basis.restored_at);
    state_.set("repair", "asked");
    state_.set("saved at", {});
    state_.set("last notice", {});
    state_.set("generation", {});
    state_.run("DELETE FROM notices");
  }
  check_rollback("last notice", basis.acknowledged);
  HF_TRY(const std::int64_t generation,
         mirror_.vault.report_generation(people->name, state_.setting("generation").number));
  check_rollback("generation", generation);
  HF_CHECK(state_.commit());
  HF_CHECK(publish_generation(state_));
  if (state_.setting("first copy").text != "paused") return {};
  return fail(Code::unavailable, "mirror.pause", "", "the first copy waits for confirmation");
}

/// A field that the mapping does not name would keep its old values when its column is renamed or dropped.
Result<void> Session::check_lost_columns(const RowSource& source) {
  const std::string setting = fmt::format("fields {}", source.tag());
  const State::Value filled = state_.setting(setting);
  const Table& table = *source.tables().front();
  for (const std::string& field : source.unfilled_fields()) {
    if (filled.text.find("\n" + field + "\n") == std::string::npos ||
        std::ranges::count(table.columns, field, &Column::name) > 0)
      continue;
    return fail(
        Code::invalid, "mirror.mapping", source.mapping().name,
        fmt::format("the field {} has lost its column in {}; give its new expression under 'fields' in the mapping, "
                    "or null to stop mirroring it",
                    field, to_plain(table.name)));
  }
  state_.set(setting, fmt::format("\n{}\n", fmt::join(source.fields(), "\n")));
  return {};
}

Result<RowSource> Session::open_source(const CollectionMapping& mapped) {
  HF_TRY(const auto* const collection, find_collection(*plan_, mapped));
  auto source = RowSource::create(control_, catalogue_, mirror_.mapping, mapped, *collection);
  if (!source) source.error().where = mapped.name;
  if (source) HF_CHECK(check_lost_columns(*source));
  return source;
}

/// The columns that fill a field although the mapping does not say what their bytes mean.
static std::string ambiguous_texts(const RowSource& source) {
  std::map<std::string, std::string> expressions(source.mapping().fields.begin(), source.mapping().fields.end());
  std::vector<std::string> out;
  for (const Column& column : source.tables().front()->columns) {
    const auto reads_it = [&](const std::string& field) {
      const std::string& sql = expressions.emplace(field, field).first->second;
      return has_word(sql, column.name) && !has_word(sql, "convert");
    };
    if (column.has_legacy_charset && std::ranges::any_of(source.fields(), reads_it)) out.push_back(column.name);
  }
  return fmt::to_string(fmt::join(out, ", "));
}

void Session::add_warnings(const RowSource& source) {
  const auto warn = [&](const std::string& text) {
    mirror_.health.warnings.push_back(to_plain(source.mapping().name + ": " + text));
  };

  const Table& table = *source.tables().front();
  std::string names = "\n", unused;
  for (const Column& column : table.columns) {
    names += column.name + "\n";
    if (!source.uses(column)) unused += (unused.empty() ? "" : ", ") + column.name;
  }
  const bool is_new = state_.run("INSERT OR IGNORE INTO copies VALUES (?, NULL, ?, ?, NULL)",
                                 {source.tag(), source.identity(), names}) > 0;
  if (is_new && !unused.empty())
    mirror_.log(
        to_plain(fmt::format("{} leaves out these columns of {}: {}", source.mapping().name, table.name, unused)));
  const std::string known = state_.value("SELECT columns FROM copies WHERE collection = ?", {source.tag()}).text;
  const auto& named = source.mapping().fields;
  const auto is_named = [&](const std::string& name) {
    return std::ranges::count(named, name, &std::pair<std::string, std::string>::first) > 0;
  };
  for (const Column& column : table.columns) {
    if (column.is_generated && source.uses(column))
      warn(fmt::format("replication does not carry the generated column {}, so it is read when its row changes",
                       column.name));
    if (!source.uses(column) && !is_named(column.name) && known.find("\n" + column.name + "\n") == std::string::npos)
      warn(fmt::format("the new column {}.{} is not mirrored until the agreement has a field for it", table.name,
                       column.name));
  }
  if (const std::string columns = ambiguous_texts(source); !columns.empty()) {
    warn(fmt::format(
        "{} is not Unicode. If the app stores UTF-8 there, the vault gets garbled text. Decide in 'fields', "
        "with CONVERT(CAST(t.NAME AS BINARY) USING utf8mb4) for UTF-8, or else CONVERT(t.NAME USING utf8mb4)",
        columns));
  }
  for (const auto& [field, sql] : named) {
    if (!sql.empty() && std::ranges::count(source.fields(), field) == 0)
      warn(fmt::format("the agreement has no field {}, so it is not mirrored", field));
  }
  for (const std::string& field : source.unfilled_fields())
    warn(fmt::format("no column fills the field {}; add it to 'fields' in the mapping", field));
  if (table.is_view && !source.mapping().files.empty())
    warn("rows that the view hides cannot protect a shared file; map the table with 'where', or set 'report-only'");
  for (const FileMapping& file : source.mapping().files) {
    if (!file.copy_to.empty() && !source.copies(file))
      warn(fmt::format("the agreement has no file field {}, so nothing is copied to it", file.copy_to));
  }
  // The app may write the file only after the mirror has started.
  if (const std::string& token = source.mapping().erase.token_file; !token.empty() && !read_file(token, 16'384))
    warn(fmt::format("the 'token-file' {} could not be read at the start; erasures wait until it can", token));
}

/// A migration can break a hook without touching a mapped table, and correcting the mapping can take a signed release.
void Session::check_hooks() {
  Health& health = mirror_.health;
  next_hook_check_ = Clock::now() + std::chrono::seconds(10);
  for (const CollectionMapping& people : mirror_.mapping.people()) {
    std::int64_t statement = 0;
    const Result<void> checked = check_hook(control_, catalogue_, people, &statement);
    if (checked) continue;
    if (is_interrupted(checked)) return;  // A running migration holds a lock.
    health.failing_statement = statement;
    health.erase_fault = to_plain(
        fmt::format("{}: no erasure can finish until the mapping is corrected, because {} fails: {}", people.name,
                    statement > 0 ? fmt::format("its statement {}", statement) : "'erase'", checked.error().what));
    return;
  }
  health.failing_statement = 0;
  health.erase_fault.clear();
}

/// Once the mirror has run, an undecided column only lowers the outcomes, because erasures must not stop.
Result<void> Session::check_account() {
  next_account_ = Clock::now() + std::chrono::seconds(60);
  HF_TRY(const Undeclared undeclared, find_undeclared(control_, mirror_.mapping, catalogue_));
  mirror_.health.undeclared = undeclared.describe();
  if (undeclared.upload_columns.empty() || !state_.setting("position").is_null) return {};
  return fail(Code::invalid, "mirror.mapping", "",
              "nothing is copied yet, because " + mirror_.health.undeclared.front());
}

/// A record expires although its row stays, and the person then leaves all flows.
void Session::check_retention() {
  state_.run("INSERT OR IGNORE INTO settings VALUES ('first start', ?)", {now()});
  const std::chrono::milliseconds age(now() - state_.setting("first start").number);
  for (const TableSync& table : tables_) {
    const agreement::Collection& collection = table.source().collection();
    if (!table.source().mapping().is_people || age < collection.keep * 9 / 10) continue;
    mirror_.health.attention.push_back(
        fmt::format("{}: records expire after 'keep' although their rows stay. For records that last as long as their "
                    "rows, adopt a version with 'keep: 100y', and run 'holdfast mirror compare --repair'",
                    collection.name));
  }
}

/// Once the mirror has run, a collection that a migration breaks must not stop the others.
Result<void> Session::open_tables(bool is_strict) {
  Health& health = mirror_.health;
  for (const CollectionMapping& mapped : mirror_.mapping.collections) {
    if (!is_strict) break;
    HF_CHECK(open_source(mapped));
    if (auto hook = check_hook(control_, catalogue_, mapped); !hook) {
      hook.error().where = mapped.name + ", erase";
      return hook;
    }
  }
  check_hooks();
  HF_CHECK(check_account());
  if (auto published = feed_->publish(); !published) {
    HF_TRY(const Slot slot, feed_->read_slot());
    const bool is_same = slot.publication == state_.setting("publication").text;
    if (is_strict || !is_same || published.error().code == Code::unavailable) return published;
    const auto is_hazard = [](const auto& each) {
      return !each.second.membership.empty() && !each.second.is_followed();
    };
    (std::ranges::any_of(catalogue_, is_hazard) ? publication_hazard_ : health.warnings.emplace_back()) =
        published.error().what;
  }
  HF_TRY(catalogue_, read_catalogue(control_, mirror_.mapping));
  HF_TRY(auto warnings, feed_->find_warnings());
  std::ranges::move(warnings, std::back_inserter(health.warnings));
  std::map<std::string, std::vector<std::string>> polled;  // by the reason
  for (const CollectionMapping& mapped : mirror_.mapping.collections) {
    auto source = open_source(mapped);
    if (source) {
      add_warnings(*source);
      feed_->prepare(*source);
      if (source->is_polled()) polled[source->why_polled()].push_back(mapped.table);
      if (mapped.is_people && !source->is_polled() && !source->tables().front()->is_storage_known) {
        health.warnings.push_back(to_plain(mapped.table) +
                                  ": the mirror cannot tell a TRUNCATE from a deletion, so deleted people wait for "
                                  "confirmation. Its account needs the privilege PROCESS");
      }
      tables_.emplace_back(state_, mirror_.vault, outbox_, reader_, *std::move(source));
      continue;
    }
    if (source.error().code == Code::unavailable) return std::unexpected<Error>(source.error());
    health.problems.push_back(source.error().text());
    broken_.push_back(&mapped);
    state_.require_copy(agreement::tag_of(mapped.name));
  }
  for (const auto& [why, names] : polled) {
    health.warnings.push_back(to_plain(fmt::format("{}: read in full every {} s, because {}", fmt::join(names, ", "),
                                                   mirror_.mapping.poll.count(), why)));
  }
  return {};
}

/// Their records stay in the vault.
void Session::forget_unmapped() {
  std::set<std::int64_t> tags;
  std::string hooks;
  for (const CollectionMapping& mapped : mirror_.mapping.collections) {
    tags.insert(agreement::tag_of(mapped.name));
    hooks += fmt::format("{}{}{}", mapped.erase.url, fmt::join(mapped.erase.program.words, " "),
                         fmt::join(mapped.erase.statements, ";"));
    for (const std::string& statement : mapped.erase.before) hooks += statement;
    hooks += mapped.erase.token_header + mapped.erase.program.container;
    state_.set(fmt::format("by hand {}", agreement::tag_of(mapped.name)),
               or_null(mapped.is_people && mapped.erase.is_by_hand() ? "1" : ""));
  }
  for (const auto& row : state_.rows("SELECT collection FROM copies")) {
    if (tags.contains(row[0].number)) continue;
    for (const char* const statement :
         {"DELETE FROM rows WHERE collection = ?", "DELETE FROM links WHERE collection = ?",
          "DELETE FROM retries WHERE collection = ?", "DELETE FROM removals WHERE collection = ?",
          "DELETE FROM copy_queue WHERE collection = ?", "DELETE FROM copies WHERE collection = ?"}) {
      state_.run(statement, {row[0].number});
    }
    Checksums(state_, row[0].number).clear();
    People(state_).leave_collection(row[0].number);
  }
  // A corrected hook gets another chance at those whose rows the old one left.
  if (state_.setting("hooks").number != state_.hash(hooks)) People(state_).retry_hooks();
  state_.set("hooks", state_.hash(hooks));
}

bool Session::is_other_database() const {
  return system_ != state_.setting("system").text || slot_.end_of_log < state_.setting("position").number;
}

bool Session::is_slot_lost() const { return !slot_.is_usable || slot_.confirmed > state_.setting("position").number; }

/// Begins a restoration if the ids may have gone to other people since the state last saw the database.
Result<void> Session::check_continuity() {
  HF_TRY(system_, feed_->identify());
  Restoration restoration(state_);
  // A physical backup has the same identifier, but no slot. A slot that is ahead shows that the state is an old one.
  bool is_broken = restoration.is_saved_state() || is_other_database() ||
                   (is_slot_lost() && (slot_.is_usable || slot_.started != state_.setting("started").text));
  for (const CollectionMapping& people : mirror_.mapping.people()) {
    const std::int64_t tag = agreement::tag_of(people.name), oid = catalogue_.at(people.table).oid;
    if (oid == 0) continue;
    const std::string setting = fmt::format("table {}", tag);
    const State::Value known = state_.setting(setting);
    // A dump that is loaded into the same database creates the table again.
    is_broken = is_broken || (!known.is_null && known.number != oid && !catalogue_.at(people.table).is_view);
    state_.set(setting, oid);
  }
  if (!is_broken || state_.setting("position").is_null) return state_.commit();
  restoration.begin();
  return state_.commit();
}

Result<void> Session::identify_people() {
  if (state_.setting("identifying").is_null) return {};
  announce("comparing the database's people with the vault's");
  for (TableSync& table : tables_) {
    if (table.source().mapping().is_people) HF_CHECK(table.identify());
  }
  // The others can still ask the vault for their erasure, whose notice names only a pseudonym.
  HF_CHECK(register_people(
      state_, mirror_.vault, mirror_.mapping.collections.front().name,
      state_.texts("SELECT subject FROM doubts JOIN people USING (subject) WHERE stage IS NOT 'requested'")));
  state_.set("identifying", {});
  return state_.commit();
}

Result<void> Session::open_slot() {
  HF_TRY(slot_, feed_->read_slot());
  const std::int64_t position = state_.setting("position").number;
  const std::string known = state_.setting("members").text;
  const auto has_joined = [&](const Table* table) {
    return table->is_followed() && known.find(" " + table->membership + " ") == std::string::npos;
  };
  std::string members = " ";
  bool has_new_member = false;
  for (const auto& [name, table] : catalogue_) {
    members += table.membership + " ";
    has_new_member = has_new_member || has_joined(&table);
  }
  for (const TableSync& table : tables_) {
    if (std::ranges::any_of(table.source().tables(), has_joined)) state_.require_copy(table.source().tag());
  }
  const bool is_republished =
      slot_.publication != state_.setting("publication").text || (has_new_member && Restoration(state_).is_running());
  const bool is_other = is_other_database(), is_lost = is_slot_lost();
  // A crash also sets a slot back, but a copy of the server's disk looks the same.
  const bool may_be_restored = slot_.confirmed < position && slot_.started != state_.setting("started").text;
  if (is_other || is_lost || is_republished || may_be_restored) state_.require_all_copies();
  if (is_other) {
    state_.run("UPDATE tombstones SET may_return = 0");
    state_.run("UPDATE checks SET started = NULL");
    // Another database may have given these ids to other people.
    if (!Restoration(state_).is_from_snapshot()) People(state_).pause_requests();
    People(state_).retry_hooks();
  }
  if (is_other || is_lost || is_republished) {
    const std::string_view why = is_other  ? "the database was restored or replaced"
                                 : is_lost ? feed_->words().loss
                                           : "the publication has changed";
    if (position > 0)
      state_.set("last copy",
                 fmt::format("at {:.19} UTC, all tables were compared again, because {}", to_rfc3339(now()), why));
    announce(std::string(feed_->words().reset));
    HF_CHECK(state_.commit());
    HF_CHECK(mirror_.report());
    HF_CHECK(feed_->reset());
    HF_TRY(slot_, feed_->read_slot());
    state_.set("position", slot_.confirmed);
    state_.set("partial until", {});
  } else if (has_new_member) {
    new_members_ = std::exchange(members, known);
  }
  state_.set("system", system_);
  state_.set("started", slot_.started);
  state_.set("publication", slot_.publication);
  state_.set("members", members);
  HF_CHECK(state_.commit());
  HF_CHECK(feed_->start(tables_));
  applied_ = slot_.confirmed;
  return {};
}

Result<void> Session::start() {
  Health& health = mirror_.health;
  const bool is_first_run = state_.setting("position").is_null;
  HF_TRY(catalogue_, read_catalogue(control_, mirror_.mapping));
  HF_CHECK(feed_->check_prerequisites(is_first_run));
  HF_TRY(slot_, feed_->read_slot());
  health.retained_bytes = slot_.retained_bytes;
  HF_CHECK(open_vault());
  health.problems.clear();
  health.warnings.clear();
  if (is_first_run) {
    HF_TRY(const std::string tables, engine_of(control_).list_tables(control_, ""));
    state_.set("known tables", tables);
  }
  HF_CHECK(with_migrated_state(state_, control_, mirror_.mapping, [&]() -> Result<void> {
    forget_unmapped();
    recover_sent_rows(state_);
    state_.run("UPDATE retries SET due = 0");
    state_.run("UPDATE file_copies SET due = 0 WHERE problem IS NOT NULL");
    // The database or the agreement may have changed since an inspection.
    state_.run("UPDATE checks SET outcome = NULL, due = 0");
    HF_CHECK(open_tables(is_first_run));
    return check_continuity();
  }));
  HF_CHECK(mirror_.erasures.finish_erasing());
  HF_CHECK(mirror_.erasures.receive_notices([this] { return check_vault(); }));
  state_.set("copying", 1);
  HF_CHECK(begin_repair());
  HF_CHECK(open_slot());
  return identify_people();
}

}  // namespace holdfast::mirror
