// Queries and counts by an index across subjects. Each record that a query returns is a release with entries of its
// own. A count or an empty page tells something too, so it is logged and can spend a limit before it is sent.
#include <fmt/format.h>

#include "agreement/sections/indexes.h"
#include "base/hash.h"
#include "trustee/held.h"
#include "trustee/read/cursor.h"
#include "trustee/read/query_request.h"
#include "trustee/read/reads.h"
#include "trustee/read/referenced_people.h"
#include "trustee/read/view.h"
#include "vault/index/queries.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace {

/// Counting stops here.
constexpr std::uint64_t kCountMax = 1'000'000;
/// A query for more values than this runs on a job thread, so that it does not delay its event loop.
constexpr std::size_t kValuesOnLoopMax = 16;

/// A query or count after steps 1 to 3.
struct IndexRead {
  std::shared_ptr<const Active> active;
  agreement::FlowIndex flow_index = 0;
  QueryRequest request;
  UnixMillis now = 0;
  std::optional<std::uint64_t> ticket;

  const agreement::Plan& plan() const { return *active->plan; }
  const agreement::Flow& flow() const { return plan().flows[flow_index]; }
  const agreement::Collection& collection() const { return plan().collections[request.grant->collection]; }
  const agreement::Index& index() const { return index_of(plan(), *request.grant); }
  bool is_by_depositor() const { return collection().has_depositor(flow().to); }
  /// True if a depositor asks whether one subject has a record with one unique value, such as a block. A deposit of
  /// that value would tell it the same (Channel::Kind::deposit_results), so the response is never a false "no".
  bool is_existence_check() const {
    return index().unique && !request.has_alternatives && is_by_depositor() &&
           std::ranges::count(index().by, agreement::Index::Term::Kind::subject, &agreement::Index::Term::kind) > 0;
  }
};

Result<IndexRead> authorise_index_read(const Trustee::Impl& self, const Caller& caller, const std::string& flow_name,
                                       std::string_view body, const std::optional<std::uint64_t>& ticket,
                                       bool is_count) {
  IndexRead out;
  HF_TRY(out.active, self.active());
  HF_TRY(const auto party, self.party(*out.active, caller));
  HF_TRY(out.flow_index, find_flow(out.plan(), party, flow_name));
  HF_TRY(out.request, parse_query(out.plan(), out.flow(), body, is_count));
  if (out.flow().request) out.ticket = ticket;
  HF_CHECK(self.clock.known());
  HF_CHECK(self.has_witnesses(*out.active, out.flow()));
  out.now = self.clock.now();
  HF_CHECK(self.state->ledger([&](const ledger::Ledger& ledger) -> Result<void> {
    HF_CHECK(ledger.by_ticket(out.flow_index, out.ticket, out.now));
    return ledger.may_look_up(out.flow_index, out.now);
  }));
  if (self.schema_version != out.plan().version) {
    return fail(Code::unavailable, "vault.index.incomplete", out.request.grant->name,
                "a new agreement is taking effect; try again", 1);
  }
  return out;
}

vault::Selection selection_of(const Trustee::Impl& self, const IndexRead& read,
                              std::vector<std::vector<Bytes>> values) {
  const auto includes = [&self, &read](const Pseudonym& owner, std::span<const vault::Referenced> referenced) {
    return self.state->ledger([&](const ledger::Ledger& ledger) { return ledger.may_use(read.flow(), owner); }) &&
           ReferencedPeople(self, read.flow(), &read.index()).allows(read.collection(), referenced);
  };
  return {read.request.grant->name, read.request.oldest_first, std::move(values), includes};
}

/// Identifies a question, so that a cursor or a cached count serves no other.
Hash question_of(const IndexRead& read, std::span<const std::vector<Bytes>> values) {
  Bytes text = fmt::format("{}\n{}\n{}\n", read.flow().name, read.request.grant->name, read.request.oldest_first);
  for (const std::vector<Bytes>& parts : values) {
    for (const Bytes& part : parts) put_sized(text, part);
  }
  return sha256(text);
}

/// What a cursor is valid for. Positions are comparable across values, so the array may change between pages, as it
/// does when the viewer of a feed follows somebody. Only a depositor may compare positions of different values.
Hash cursor_scope_of(const IndexRead& read) {
  if (!read.request.has_alternatives || !read.is_by_depositor()) return question_of(read, read.request.values);
  return sha256({"any of", question_of(read, {&read.request.single_values, 1}).view()});
}

Result<Bytes> open_cursor(const Key256& key, const IndexRead& read) {
  auto position = unseal_cursor(key, cursor_scope_of(read).view(), read.request.cursor);
  if (position) return position;
  // Earlier releases bound every cursor to all of the values.
  return unseal_cursor(key, question_of(read, read.request.values).view(), read.request.cursor);
}

struct PreparedResult {
  Prepared prepared;
  QueryResult result;
  Bytes position;
};

void name_query(const IndexRead& read, Prepared& prepared) {
  auto& event = std::get<evidence::Released>(prepared.entry.event);
  event.query = read.request.grant->name;
  if (read.collection().key) event.collection = read.collection().name;
}

/// Steps 5 and 6 for an existence check whose record references somebody whom the flow may not use. The release has no
/// fields. It has the record's key, so that the depositor can remove the record.
Result<PreparedResult> prepare_without_fields(const Trustee::Impl& self, const Caller& caller, const IndexRead& read,
                                              vault::FoundRecord found) {
  const auto is_erased = [&](const vault::Referenced& person) {
    return person.is_held() ||
           self.state->ledger([&](const ledger::Ledger& ledger) { return ledger.erasing(person.pseudonym); });
  };
  if (found.subject.is_hold() || std::ranges::any_of(found.stored.referenced, is_erased))
    return vault::unknown_subject();
  HF_CHECK(self.clock.may_leave(found.stored.deposited, read.collection().keep));
  PreparedResult out{{}, {}, std::move(found.position)};
  if (!found.subject_id.empty()) out.result.subject = found.subject_id;
  if (read.collection().key) out.result.key = found.key;
  const Asked asked{read.active, read.flow_index, found.subject_id, std::move(found.subject), read.now, read.ticket};
  Disclosure disclosure;
  disclosure.payload = "{}";
  Devices devices(read.plan(), read.flow(), asked.subject);
  devices.add(read.request.grant->collection, {}, found.key);
  HF_TRY(out.prepared, with_entry(self, caller, asked, std::move(disclosure), devices, 1));
  name_query(read, out.prepared);
  return out;
}

/// Steps 5 and 6 for one record.
Result<PreparedResult> prepare_result(const Trustee::Impl& self, const Caller& caller, const IndexRead& read,
                                      vault::FoundRecord found) {
  const agreement::Flow& flow = read.flow();
  const agreement::Collection& collection = read.collection();
  const bool is_depositor = read.is_by_depositor();
  ReferencedPeople people(self, flow, &read.index());
  if (read.is_existence_check() && !people.allows(collection, found.stored.referenced))
    return prepare_without_fields(self, caller, read, std::move(found));
  PreparedResult out{{}, {}, std::move(found.position)};
  if (found.subject.is_hold()) {
    HF_TRY(vault::Hold hold,
           flow.legal_hold ? self.vault->lifecycle().read_hold(found.subject) : vault::unknown_subject());
    out.result.held_until = hold.until;
    if (is_depositor) out.result.erased_subject = std::move(hold.subject_id);
  }
  for (const vault::Referenced& person : found.stored.referenced) {
    if (person.is_held())
      out.result.held_until = std::min(person.held_until, out.result.held_until.value_or(person.held_until));
  }
  HF_CHECK(self.clock.may_leave(found.stored.deposited, collection.keep));
  const Asked asked{read.active, read.flow_index, found.subject_id, std::move(found.subject), read.now, read.ticket};
  const auto given =
      std::ranges::find(flow.gives, read.request.grant->collection, &agreement::GivenCollection::collection);
  const auto& former = read.active->formers[read.flow_index][static_cast<std::size_t>(given - flow.gives.begin())];
  vault::Record spare;
  const vault::Record& record = as_declared(collection.fields, found.stored.record, spare);
  Disclosure disclosure;
  HF_CHECK(people.form(disclosure.payload, collection, former, found.key, record, found.stored.referenced, read.now));
  Devices devices(read.plan(), flow, asked.subject);
  devices.add(given->collection, record, collection.key ? found.key : std::to_string(found.stored.version));
  if (is_depositor) {
    disclosure.version = found.stored.version;
    disclosure.view = view_of(read.plan(), flow, *given);
    if (!found.subject_id.empty()) out.result.subject = found.subject_id;
    if (collection.key) out.result.key = found.key;
    if (collection.key) out.result.deposited = found.stored.deposited;
  }
  HF_TRY(out.prepared, with_entry(self, caller, asked, std::move(disclosure), devices, 1));
  name_query(read, out.prepared);
  HF_CHECK(people.add_entries(asked, out.prepared));
  return out;
}

struct PreparedPage {
  std::vector<PreparedResult> results;
  std::optional<Bytes> next;
};

/// Steps 4 to 6. A failure after the first record ends the page there, and the next page reports it.
Result<PreparedPage> prepare_page(Trustee::Impl& self, const Caller& caller, const IndexRead& read, ByteView after) {
  vault::Selection selection = selection_of(self, read, read.request.values);
  // prepare_result decides about referenced people then, and the log about the subject.
  if (read.is_existence_check()) selection.includes = [](const auto&, const auto&) { return true; };
  HF_TRY(vault::QueryPage page, self.vault->queries().query(selection, after, read.request.limit));
  PreparedPage out{{}, std::move(page.next)};
  for (vault::FoundRecord& found : page.records) {
    // A record of the other shape is left over from before the collection gained or lost its key.
    if (found.key.empty() == read.collection().append_only()) continue;
    auto prepared = prepare_result(self, caller, read, std::move(found));
    if (!prepared && prepared.error().code == Code::not_found) continue;
    // Such a record can never leave, and it must not block the pages behind it.
    if (!prepared && (prepared.error().slug == "limit.size" || prepared.error().slug == "release.devices.many")) {
      self.refuse(caller, "query", read.flow().name, prepared.error());
      continue;
    }
    if (!prepared && out.results.empty()) return tl::unexpected<Error>(prepared.error());
    if (!prepared) {
      out.next = out.results.back().position;
      break;
    }
    out.results.push_back(*std::move(prepared));
  }
  return out;
}

/// Steps 7 and 8 of a count or an empty page.
Task<Disclosure> record_answer(Trustee::Impl& self, const Caller& caller, const IndexRead& read, std::string result,
                               std::string payload) {
  Disclosure out;
  Salted proof = salted(payload);
  out.payload = std::move(payload);
  out.salt = std::move(proof.salt);
  evidence::QueryAnswered event{read.flow().name, read.request.grant->name, std::move(result), proof.digest,
                                read.ticket};
  evidence::Entry entry = self.entry(*read.active, caller.name, std::move(event));
  HF_CO_TRY(const auto appended, co_await self.append(std::move(entry)));
  if (read.flow().witnessed) HF_CO_CHECK(co_await self.seen(read.active, appended.index));
  out.receipt = appended.index;
  co_return out;
}

/// True if a page skips the record whose entry the log refused, such as that of a person who was restricted meanwhile.
bool is_skipped(const IndexRead& read, const Error& error) {
  if (read.is_existence_check()) return error.slug == "subject.erased";
  return error.slug.starts_with("subject.") || error.slug == kReferenceChanged;
}

/// Steps 7 and 8. A limit that is reached ends the page.
Task<QueryResults> release_page(Trustee::Impl& self, const Caller& caller, const IndexRead& read, PreparedPage& page) {
  std::vector<Prepared*> releases;
  releases.reserve(page.results.size());
  for (PreparedResult& each : page.results) releases.push_back(&each.prepared);
  const auto answers = co_await record_releases(self, std::move(releases));
  QueryResults out;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (!answers[i] && is_skipped(read, answers[i].error())) continue;
    if (!answers[i] && out.records.empty()) co_return tl::unexpected<Error>(answers[i].error());
    if (!answers[i]) {
      page.next = page.results[i - 1].position;
      break;
    }
    QueryResult& result = out.records.emplace_back(std::move(page.results[i].result));
    result.disclosure = std::move(page.results[i].prepared.disclosure);
    result.disclosure.receipt = answers[i]->index;
  }
  if (out.records.empty()) {
    // At a limit, an empty page and a refusal would tell apart whether anybody matches.
    HF_CO_CHECK(self.state->ledger(
        [&](const ledger::Ledger& ledger) { return ledger.has_room(read.flow_index, read.now, read.ticket); }));
    std::string result = "none", payload = "[]";
    HF_CO_CHECK(co_await record_answer(self, caller, read, std::move(result), std::move(payload)));
  } else if (read.flow().witnessed) {
    HF_CO_CHECK(co_await self.seen(read.active, out.records.back().disclosure.receipt));
  }
  co_return out;
}

Task<QueryResults> query_once(Trustee::Impl& self, const Caller& caller, const IndexRead& read) {
  const Key256 key = self.vault->derive_secret("cursor of queries");
  Bytes after;
  if (!read.request.cursor.empty()) {
    HF_CO_TRY(after, open_cursor(key, read));
  }
  const auto prepare = [&] { return prepare_page(self, caller, read, after); };
  Result<PreparedPage> page;
  if (read.request.values.size() > kValuesOnLoopMax) {
    page = co_await await_job(self.jobs, prepare);
  } else {
    page = co_await self.readers.run(prepare);
  }
  if (!page) co_return tl::unexpected<Error>(page.error());
  HF_CO_TRY(QueryResults out, co_await release_page(self, caller, read, *page));
  if (const std::optional<Bytes>& next = page->next; next)
    out.next = seal_cursor(key, cursor_scope_of(read).view(), *next);
  co_return out;
}

Result<std::string> count_all(const Trustee::Impl& self, const IndexRead& read, CountCache& cache) {
  std::vector<std::uint64_t> counts;
  for (const std::vector<Bytes>& value : read.request.values) {
    const Hash question = sha256({read.plan().hash.view(), question_of(read, {&value, 1}).view()});
    const auto begun = std::chrono::steady_clock::now();
    if (const auto cached = cache.find(question, begun)) {
      counts.push_back(*cached);
      continue;
    }
    HF_TRY(counts.emplace_back(), self.vault->queries().count(selection_of(self, read, {value}), kCountMax));
    cache.keep(question, begun, counts.back());
  }
  const std::string_view capped = std::ranges::count(counts, kCountMax) > 0 ? R"(,"capped":true)" : "";
  if (read.request.has_alternatives) return fmt::format(R"({{"counts":[{}]{}}})", fmt::join(counts, ","), capped);
  return fmt::format(R"({{"count":{}{}}})", counts.front(), capped);
}

Task<Disclosure> count_once(Trustee::Impl& self, const Caller& caller, const IndexRead& read, CountCache& cache) {
  const auto work = [&] { return count_all(self, read, cache); };
  HF_CO_TRY(std::string payload, co_await await_job(self.jobs, work));
  std::string result = "count";
  co_return co_await record_answer(self, caller, read, std::move(result), std::move(payload));
}

}  // namespace

Task<QueryResults> Reads::query(Caller caller, std::string flow, std::string request,
                                std::optional<std::uint64_t> ticket) {
  for (int tries = 1;; ++tries) {
    const auto read = authorise_index_read(*impl_, caller, flow, request, ticket, false);
    Result<QueryResults> out;
    if (read) out = co_await query_once(*impl_, caller, *read);
    if (read && out) co_return out;
    const Error& error = read ? out.error() : read.error();
    if (is_overtaken(error) && tries < kTriesMax) continue;
    impl_->refuse(caller, "query", flow, error);
    co_return tl::unexpected<Error>(error);
  }
}

Task<Disclosure> Reads::count(Caller caller, std::string flow, std::string request,
                              std::optional<std::uint64_t> ticket) {
  for (int tries = 1;; ++tries) {
    const auto read = authorise_index_read(*impl_, caller, flow, request, ticket, true);
    Result<Disclosure> out;
    if (read) out = co_await count_once(*impl_, caller, *read, counts_);
    if (read && out) co_return out;
    const Error& error = read ? out.error() : read.error();
    if (is_overtaken(error) && tries < kTriesMax) continue;
    impl_->refuse(caller, "count", flow, error);
    co_return tl::unexpected<Error>(error);
  }
}

}  // namespace holdfast::trustee
