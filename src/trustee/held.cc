#include "trustee/held.h"

#include <algorithm>

#include "disclosure/value.h"
#include "disclosure/written/convert.h"
#include "vault/records/records.h"

namespace holdfast::trustee {
namespace {

constexpr std::size_t kSubjectsAtOnce = 256;

}  // namespace

const vault::Record& as_declared(std::span<const agreement::Field> fields, const vault::Record& record,
                                 vault::Record& spare) {
  bool is_copied = false;
  for (std::size_t i = 0; i < record.values.size(); ++i) {
    const vault::FieldValue& value = record.values[i];
    const auto field = std::ranges::find(fields, value.tag, &agreement::Field::tag);
    if (field == fields.end() || disclosure::stored_type(value.value) == field->type) continue;
    auto converted = written::convert(*field, value.value);
    if (!converted) continue;
    if (!std::exchange(is_copied, true)) spare = record;
    spare.values[i].value = *std::move(converted);
  }
  if (is_copied) std::erase_if(spare.values, [](const vault::FieldValue& value) { return value.value.empty(); });
  return is_copied ? spare : record;
}

Result<void> visit_subjects(const vault::Vault& vault, const std::atomic<bool>& stopping,
                            const std::function<Result<void>(vault::Subject)>& visit) {
  for (std::optional<LockerId> after;;) {
    HF_TRY(const auto lockers, vault.list(after, kSubjectsAtOnce));
    if (lockers.empty()) return {};
    after = lockers.back();
    if (stopping) return fail(Code::unavailable, "server.stopping", "", "the server is stopping; try again", 5);
    for (const LockerId& locker : lockers) {
      auto subject = vault.open_locker(locker);
      if (!subject && subject.error().code == Code::not_found) continue;
      if (!subject) return std::unexpected<Error>(std::move(subject).error());
      const auto visited = visit(*std::move(subject));
      if (!visited && !vault::is_erased_since(visited.error())) return visited;
    }
  }
}

Result<void> read_held(const vault::Vault& vault, const TrustedClock& clock, const vault::Subject& subject,
                       const Holding& holding, const std::function<bool(const Held&)>& visit) {
  vault::Record spare;
  if (holding.append_only) {
    Result<void> may;
    HF_CHECK(vault.records().read_rows(subject, holding.retention, [&](const vault::StoredRow& row) {
      may = clock.may_leave(row.deposited, holding.retention.keep);
      return may && visit({row.key, std::nullopt, as_declared(holding.fields, row.record, spare), row.referenced});
    }));
    return may;
  }
  const auto stored = vault.records().read(subject, holding.retention);
  if (stored) {
    HF_CHECK(clock.may_leave(stored->deposited, holding.retention.keep));
    visit({std::to_string(stored->version), stored->version, as_declared(holding.fields, stored->record, spare),
           stored->referenced});
  } else if (stored.error().code != Code::not_found) {
    return std::unexpected<Error>(stored.error());
  }
  return {};
}

}  // namespace holdfast::trustee
