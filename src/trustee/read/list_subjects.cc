// Lists a collection's subjects for its depositors, page by page. With the key of each record, a depositor can find
// what its source has deleted. The mirror then also gets a digest of each value, and restricted people.
#include "base/json.h"
#include "importer/ingest/rows.h"
#include "trustee/governance/unfit.h"
#include "trustee/held.h"
#include "trustee/read/cursor.h"
#include "trustee/read/exit.h"
#include "trustee/read/reads.h"
#include "trustee/write/sync.h"
#include "vault/records/records.h"

namespace holdfast::trustee {
namespace {

constexpr std::size_t kListedBytesMax = 2u << 20;

/// Where a page begins: after one locker, and perhaps within the rows of the next.
struct ListingPlace {
  std::optional<LockerId> after, within;
  vault::RowPosition row;

  Bytes encode() const {
    Bytes out(after.value_or(LockerId()).view());
    if (!within) return out;
    out += within->view();
    put_u32(out, row.chunk);
    put_u32(out, row.row);
    return out;
  }
  static ListingPlace decode(ByteView encoded) {
    ByteReader in(encoded);
    ListingPlace out{
        LockerId::from(in.take(LockerId::kSize)), LockerId::from(in.take(LockerId::kSize)), {in.u32(), in.u32()}};
    if (out.after == LockerId()) out.after.reset();
    return out;
  }
};

struct RecordListing {
  const Trustee::Impl& self;
  const agreement::Collection& collection;
  bool is_for_mirror;
  ListingPlace place{};
  std::string json{};

  bool is_full() const { return json.size() >= kListedBytesMax; }

  void add(std::string_view id, std::string_view key, const vault::Record& stored,
           std::span<const vault::Referenced> referenced) {
    // As in a flow, a record is hidden with a person whom it references.
    const auto hides = [this](const vault::Referenced& person) {
      return person.is_held() || (person.on_erasure != vault::OnErasure::blank && !self.readable(person.pseudonym));
    };
    if (!is_for_mirror && std::ranges::any_of(referenced, hides)) return;
    json += json.empty() ? R"({"subject":)" : R"(,{"subject":)";
    append_json_string(json, id);
    json += R"(,"key":)";
    append_json_string(json, key);
    if (is_for_mirror) {
      vault::Record converted;
      const vault::Record& record = as_declared(collection.fields, stored, converted);
      json += R"(,"digests":{)";
      for (const agreement::Field& field : collection.fields) {
        if (const Bytes* const value = record.find(field.tag))
          json.append(json.back() == '{' ? "\"" : ",\"")
              .append(field.name)
              .append("\":\"")
              .append(ingest::value_digest(*value)) += '"';
      }
      json += '}';
    }
    json += '}';
  }

  Result<void> add_subject(const std::string& id) {
    HF_TRY(const vault::Subject subject, self.vault->open(id));
    if (!collection.key) {
      HF_TRY(const vault::StoredRecord stored, self.vault->records().read(subject, retention_of(collection)));
      if (!stored.record.values.empty()) add(id, "", stored.record, stored.referenced);
      place.after = subject.locker();
      return {};
    }
    vault::RowRange range;
    if (place.within == subject.locker()) range.older_than = place.row;
    const auto visit = [&](const vault::StoredRow& row, const vault::RowPosition& position) {
      add(id, row.key, row.record, row.referenced);
      if (is_full()) place = {place.after, subject.locker(), position};
      return !is_full();
    };
    HF_CHECK(self.vault->records().read_newest(subject, retention_of(collection), range, visit));
    if (!is_full()) place.after = subject.locker();
    return {};
  }
};

Result<Prepared> list_holders(Trustee::Impl& self, const Caller& caller, const SubjectsWanted& wanted) {
  HF_TRY(const auto active, self.active());
  HF_TRY(const auto index, depositable(self, *active, caller, wanted.collection, "list"));
  RecordListing listing{self, active->plan->collections[index],
                        wanted.has_records && active->plan->is_mirror(caller.name)};
  if (wanted.has_records && listing.collection.depositors.size() > 1) HF_CHECK(require_mirror(self, *active, caller));
  const Key256 key = self.vault->derive_secret("cursor of subjects");
  if (!wanted.cursor.empty()) {
    HF_TRY(const Bytes place, unseal_cursor(key, wanted.collection, wanted.cursor));
    listing.place = ListingPlace::decode(place);
  }
  HF_TRY(const vault::Holders held,
         self.vault->records().holders(retention_of(listing.collection), listing.place.after, wanted.limit));
  Formed out;
  out.payload = R"({"subjects":[)";
  std::uint64_t named = 0, unnamed = 0;
  for (const vault::Holder& holder : held.found) {
    if (listing.is_full()) break;
    // A restore can bring back the key of an erased person until upkeep destroys it again.
    const auto is_erased = [&](const ledger::Ledger& ledger) { return ledger.erased(holder.pseudonym); };
    if (listing.is_for_mirror ? self.state->ledger(is_erased) : !self.readable(holder.pseudonym)) continue;
    if (holder.id.empty()) {
      ++unnamed;
      continue;
    }
    const Result<void> added = wanted.has_records ? listing.add_subject(holder.id) : Result<void>();
    if (!added && (added.error().code == Code::not_found || vault::is_erased_since(added.error()))) continue;
    HF_CHECK(added);
    if (named++ > 0) out.payload += ',';
    append_json_string(out.payload, holder.id);
  }
  // After a failed write, a person can seem erased until the store opens again. A mirror relies on a complete list.
  if (listing.is_for_mirror) HF_CHECK(self.store.health());
  out.payload += R"(],"unnamed":)" + std::to_string(unnamed);
  if (wanted.has_records) out.payload += R"(,"records":[)" + listing.json + "]";
  if (!listing.is_full()) listing.place.after = held.next;
  if (listing.is_full() || held.next)
    out.payload += R"(,"next":")" + seal_cursor(key, wanted.collection, listing.place.encode()) + '"';
  out.payload += '}';
  evidence::SubjectsListed event{wanted.collection, named, salt_payload(out), out.payload.size()};
  return Prepared{std::move(out), self.entry(*active, caller.name, std::move(event))};
}

}  // namespace

Task<Disclosure> Reads::list_subjects(Caller caller, SubjectsWanted wanted) {
  const std::function<Result<Prepared>()> prepare = [&] {
    return wanted.cursor.starts_with(kUnfitCursor) ? list_unfit(*impl_, caller, wanted)
                                                   : list_holders(*impl_, caller, wanted);
  };
  co_return co_await Exit::prepare_and_release(*impl_, prepare);
}

}  // namespace holdfast::trustee
