#include "mirror/rights/administrators.h"

#include <fmt/format.h>

#include "mirror/erasure/erase_sql.h"

namespace holdfast::mirror {

Result<Administrators> Administrators::connect(const Mapping& mapping) {
  HF_TRY(Connection database, connect_to_source(mapping));
  Administrators out(mapping, std::move(database));
  HF_TRY(out.catalogue_, read_catalogue(out.database_, mapping));
  return out;
}

Result<Administrators::List> Administrators::read() {
  List out;
  for (const CollectionMapping& people : mapping_->people()) {
    if (!people.staff) continue;
    HF_TRY(const std::string from, from_sql(catalogue_, people));
    HF_TRY(const auto rows,
           database_.query(fmt::format("SELECT {} FROM {} WHERE {} LIMIT {}", text_sql(people, people.subject), from,
                                       enclosed(people.staff->when), kAdministratorsMax + 1)));
    out.has_more = out.has_more || out.holders.size() + rows.size() > kAdministratorsMax;
    for (const auto& row : rows) {
      if (out.holders.size() < kAdministratorsMax) out.holders.emplace(people.id_prefix + row[0].value_or(""), &people);
    }
  }
  return out;
}

Result<std::string> Administrators::version() { return engine().read_write_version(database_); }

Result<void> Administrators::check(bool of_grant) {
  for (const CollectionMapping& people : mapping_->people()) {
    if (!people.staff) continue;
    if (of_grant) HF_CHECK(require_rollback(database_, people.staff->grant));
    for (const std::string& each : of_grant ? people.staff->grant : people.staff->revoke)
      HF_CHECK(check_statement(database_, each));
  }
  return {};
}

Result<void> Administrators::transact(SourceEngine::Snapshot snapshot, const std::function<Result<void>()>& work) {
  HF_CHECK(engine().begin_writes(database_, snapshot, std::chrono::seconds(30)));
  Result<void> done = work();
  HF_CHECK(database_.query(done ? "COMMIT" : "ROLLBACK"));
  return done;
}

Result<bool> Administrators::has_account(const CollectionMapping& people, const std::string& id) {
  HF_TRY(const std::string from, from_sql(catalogue_, people));
  const auto rows = database_.query(fmt::format("SELECT 1 FROM {} WHERE {} AND {} LIMIT 1", from,
                                                engine().is_id_sql(enclosed(people.subject)), is_kept_sql(people)),
                                    {id});
  if (is_bad_value(rows)) return false;  // The id is of another table's type.
  HF_CHECK(rows);
  return !rows->empty();
}

Result<void> Administrators::grant(const std::string& subject) {
  for (const CollectionMapping& people : mapping_->people()) {
    if (!people.staff || !subject.starts_with(people.id_prefix)) continue;
    const std::string id = subject.substr(people.id_prefix.size());
    HF_TRY(const bool exists, has_account(people, id));
    if (!exists) continue;
    HF_CHECK(require_rollback(database_, people.staff->grant));
    return transact(SourceEngine::Snapshot::one, [&]() -> Result<void> {
      HF_TRY(List expected, read());
      expected.holders.emplace(subject, &people);
      HF_CHECK(engine().run_statements(database_, people.staff->grant, id));
      HF_TRY(const List after, read());
      if (after.holders == expected.holders) return {};
      return fail(Code::conflict, "mirror.staff", "",
                  after.holders.contains(subject)
                      ? "it would also change another account's rights, so it is rolled back"
                      : "the account does not meet 'when' afterwards, so it is rolled back");
    });
  }
  return fail(Code::conflict, "mirror.staff", "", "no table with 'staff' has the ticket's account");
}

Result<void> Administrators::revoke(const std::string& subject, const CollectionMapping& people) {
  if (!people.staff) return {};
  // At a stricter level, it would fail for as long as the account's own requests keep changing its row.
  return transact(SourceEngine::Snapshot::per_statement, [&] {
    return engine().run_statements(database_, people.staff->revoke, subject.substr(people.id_prefix.size()));
  });
}

}  // namespace holdfast::mirror
