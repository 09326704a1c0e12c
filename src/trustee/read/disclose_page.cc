// Steps 4 to 6 of a release of some records: a page of what a flow gives of one collection. It costs what is asked for,
// however much is held.
#include <algorithm>

#include "base/json.h"
#include "trustee/held.h"
#include "trustee/read/cursor.h"
#include "trustee/read/devices.h"
#include "trustee/read/referenced_people.h"
#include "trustee/read/release.h"
#include "trustee/read/view.h"
#include "vault/records/records.h"

namespace holdfast::trustee {
namespace {

constexpr std::string_view kCursorPurpose = "cursor of records";

/// Which of flow.gives is wanted.
Result<std::size_t> find_given(const agreement::Plan& plan, const agreement::Flow& flow,
                               const std::string& collection) {
  if (flow.kind != agreement::Flow::Kind::gives) {
    return fail(Code::refused, "flow.kind", flow.name,
                "this flow releases a sealed module's output, so it has no records to select; request the whole "
                "output (GET /v1/flows/" +
                    flow.name + "/subjects/…)");
  }
  const auto found = std::ranges::find_if(flow.gives, [&](const agreement::GivenCollection& given) {
    return plan.collections[given.collection].name == collection;
  });
  if (found == flow.gives.end()) {
    std::string names;
    for (const auto& given : flow.gives) names += (names.empty() ? "" : ", ") + plan.collections[given.collection].name;
    return fail(Code::refused, "flow.collection", flow.name,
                "this flow releases no collection with that name (it gives: " + names + ")");
  }
  if (!plan.collections[found->collection].append_only()) {
    return fail(Code::invalid, "collection.single", collection,
                "this collection holds one record per subject; request it without /records");
  }
  return static_cast<std::size_t>(found - flow.gives.begin());
}

Result<vault::RowRange> range_of(const RecordsWanted& wanted, const Key256& key, bool depositor) {
  vault::RowRange out{wanted.since, wanted.until, wanted.after, wanted.before, {}};
  if (!depositor && (out.since || out.until || out.after || out.before)) {
    return fail(Code::refused, "flow.range", wanted.collection,
                "only a party that may deposit into this collection can select records by key or time; read the newest "
                "records page by page");
  }
  if (wanted.cursor.empty()) return out;
  HF_TRY(const Bytes place, unseal_cursor(key, wanted.collection, wanted.cursor));
  ByteReader reader(place);
  out.older_than = vault::RowPosition{reader.u32(), reader.u32()};
  // Positions start again once all rows have expired, and after a restore. The time keeps such newer rows out. Cursors
  // of earlier releases have none.
  if (reader.left() > 0) {
    const UnixMillis end = static_cast<UnixMillis>(reader.u64()) + 1;
    out.until = std::min(out.until.value_or(end), end);
  }
  return out;
}

/// Forms records of one collection, and then makes the release of them.
class PageFormer {
 public:
  /// Borrows all. `given` is an index into the flow's `gives`.
  PageFormer(const Trustee::Impl& self, const Asked& asked, std::size_t given)
      : self_(self),
        asked_(asked),
        plan_(*asked.active->plan),
        given_(asked.flow().gives[given]),
        former_(asked.active->formers[asked.index][given]),
        devices_(plan_, asked.flow(), asked.subject),
        people_(self, asked.flow()) {}

  const agreement::Collection& collection() const { return plan_.collections[given_.collection]; }
  /// A key may name anything. Unless the flow gives it in a form, it goes only to a party that could have given it.
  bool is_depositor() const { return collection().has_depositor(asked_.flow().to); }
  Result<void> require_known_keys() const { return trustee::require_known_keys(plan_, asked_.flow(), given_); }
  std::optional<PartialView> view() const { return view_of(plan_, asked_.flow(), given_); }
  bool allows(const vault::StoredRow& row) const { return people_.allows(collection(), row.referenced); }
  std::uint64_t records() const { return records_; }

  Result<void> append(std::string& json, const vault::StoredRow& row) {
    HF_CHECK(self_.clock.may_leave(row.deposited, collection().keep));
    if (records_++ > 0) json.push_back(',');
    json.push_back('{');
    if (is_depositor()) {
      json += R"("key":)";
      append_json_string(json, row.key);
      json += R"(,"deposited":")" + to_rfc3339(row.deposited) + R"(",)";
    }
    json += R"("fields":)";
    const vault::Record& record = as_declared(collection().fields, row.record, spare_);
    HF_CHECK(people_.form(json, collection(), former_, row.key, record, row.referenced, asked_.now));
    json.push_back('}');
    devices_.add(given_.collection, record, row.key);
    return {};
  }

  Result<Prepared> finish(const Caller& caller, Formed formed) {
    HF_TRY(Prepared prepared, with_entry(self_, caller, asked_, std::move(formed), devices_, records_));
    std::get<evidence::Released>(prepared.entry.event).collection = collection().name;
    HF_CHECK(people_.add_entries(asked_, prepared));
    return prepared;
  }

 private:
  const Trustee::Impl& self_;
  const Asked& asked_;
  const agreement::Plan& plan_;
  const agreement::GivenCollection& given_;
  const disclosure::RecordFormer& former_;
  Devices devices_;
  ReferencedPeople people_;
  std::uint64_t records_ = 0;
  vault::Record spare_;
};

Result<Formed> form_by_key(const Trustee::Impl& self, const Asked& asked, const std::string& key, PageFormer& page) {
  HF_CHECK(page.require_known_keys());
  const auto stored = self.vault->records().read_row(asked.subject, retention_of(page.collection()), key);
  if (!stored && !vault::is_without_record(stored.error())) return std::unexpected<Error>(stored.error());
  if (!stored || !page.allows({key, stored->deposited, stored->record, stored->referenced})) {
    HF_CHECK(self.require_known(asked.subject.locker(), asked.subject.pseudonym()));
    return fail(Code::not_found, "vault.record.unknown", "", "this subject has no record with this key");
  }
  Formed out;
  HF_CHECK(page.append(out.payload, {key, stored->deposited, stored->record, stored->referenced}));
  if (page.is_depositor()) {  // The version depends on fields that the flow may not give.
    out.version = stored->version;
    out.view = page.view();
  }
  return out;
}

Result<Formed> form_newest(const Trustee::Impl& self, const Asked& asked, const RecordsWanted& wanted,
                           PageFormer& page) {
  const Key256 cursor_key = asked.subject.derive_secret(kCursorPurpose);
  HF_TRY(const vault::RowRange range, range_of(wanted, cursor_key, page.is_depositor()));
  Formed out;
  std::string& json = out.payload;
  json = R"({"records":[)";
  vault::RowPosition last;
  UnixMillis last_deposited = 0;
  bool more = false;
  Result<void> formed;
  const auto visit = [&](const vault::StoredRow& row, const vault::RowPosition& at) {
    if (!page.allows(row)) return true;
    more = page.records() == wanted.newest;
    if (more) return false;
    formed = page.append(json, row);
    last = at;
    last_deposited = row.deposited;
    return formed.has_value();
  };
  HF_CHECK(self.vault->records().read_newest(asked.subject, retention_of(page.collection()), range, visit));
  HF_CHECK(std::move(formed));
  if (page.records() == 0) HF_CHECK(self.require_known(asked.subject.locker(), asked.subject.pseudonym()));
  json.push_back(']');
  if (more) {
    Bytes place;
    put_u32(place, last.chunk);
    put_u32(place, last.row);
    put_u64(place, static_cast<std::uint64_t>(last_deposited));
    json += R"(,"next":")" + seal_cursor(cursor_key, wanted.collection, place) + '"';
  }
  json.push_back('}');
  return out;
}

}  // namespace

Result<void> require_known_keys(const agreement::Plan& plan, const agreement::Flow& flow,
                                const agreement::GivenCollection& given) {
  const agreement::Collection& collection = plan.collections[given.collection];
  if (collection.has_depositor(flow.to) || (given.key && given.key->form.kind == agreement::Form::Kind::clear))
    return {};
  return fail(Code::refused, "flow.range", collection.name,
              "a read by key confirms the key, so it needs a party that may deposit into this collection, or a flow "
              "that gives the key in the clear");
}

Result<Prepared> form_page(const Trustee::Impl& self, const Caller& caller, const Asked& asked,
                           const RecordsWanted& wanted) {
  HF_TRY(const std::size_t given, find_given(*asked.active->plan, asked.flow(), wanted.collection));
  PageFormer page(self, asked, given);
  HF_TRY(Formed out, wanted.key ? form_by_key(self, asked, *wanted.key, page) : form_newest(self, asked, wanted, page));
  return page.finish(caller, std::move(out));
}

}  // namespace holdfast::trustee
