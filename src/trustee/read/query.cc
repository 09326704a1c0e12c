// Queries and counts by an index across subjects. Each record that a query returns is a release with entries of its
// own. A count or an empty page tells something too, so it is logged and can spend a limit before it is sent.
#include <fmt/format.h>

#include "agreement/sections/indexes.h"
#include "base/hash.h"
#include "disclosure/search.h"
#include "trustee/files/record_links.h"
#include "trustee/held.h"
#include "trustee/read/cursor.h"
#include "trustee/read/query_request.h"
#include "trustee/read/reads.h"
#include "trustee/read/referenced_people.h"
#include "trustee/read/view.h"
#include "trustee/upkeep/recovered_rights.h"
#include "vault/index/queries.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace {

/// Counting stops here.
constexpr std::uint64_t kCountMax = 1'000'000;
/// A query for more values than this, or for words, runs on a job thread, so that it does not delay its event
/// loop.
constexpr std::size_t kValuesOnLoopMax = 16;

/// A query or count after steps 1 to 3.
struct IndexRead : FlowAccess {
  QueryRequest request{};

  const agreement::Collection& collection() const { return plan().collections[request.grant->collection]; }
  const agreement::Index& queried() const { return index_of(plan(), *request.grant); }
  bool is_by_depositor() const { return collection().has_depositor(flow().to); }
  /// True if a depositor asks whether one subject has a record with one unique value, such as a block. A deposit of
  /// that value would tell it the same (Channel::Kind::deposit_results), so the response is never a false "no".
  bool is_existence_check() const {
    return queried().unique && !request.has_alternatives && request.range == vault::SortRange() && is_by_depositor() &&
           std::ranges::count(queried().by, agreement::Index::Term::Kind::subject, &agreement::Index::Term::kind) > 0;
  }
};

/// Once a ticket or a limit is spent, a page's length, cursor or error would show what matches among the people whom it
/// has not counted. Only a query that names counted subjects can still be answered.
Result<void> check_room(const Trustee::Impl& self, const IndexRead& read) {
  auto room = has_room(self, read);
  const auto& terms = read.queried().by;
  const auto term = std::ranges::find(terms, agreement::Index::Term::Kind::subject, &agreement::Index::Term::kind);
  if (room || term == terms.end()) return room;
  for (const std::vector<Bytes>& values : read.request.values) {
    const auto subject = self.vault->open(values[static_cast<std::size_t>(term - terms.begin())]);
    if (!subject || !has_room(self, read, subject->pseudonym())) return room;
  }
  return {};
}

Result<IndexRead> authorise_index_read(const Trustee::Impl& self, const Caller& caller, const std::string& flow_name,
                                       std::string_view body, const std::optional<std::uint64_t>& ticket,
                                       bool is_count) {
  HF_TRY(FlowAccess access, authorise(self, caller, flow_name, FlowOperation::query, ticket));
  IndexRead out{std::move(access)};
  HF_TRY(out.request, parse_query(out.plan(), out.flow(), body, is_count));
  if (self.schema_version != out.plan().version) {
    return fail(Code::unavailable, "vault.index.incomplete", out.request.grant->name,
                "a new agreement is taking effect; try again", 1);
  }
  return out;
}

vault::Selection selection_of(const Trustee::Impl& self, const IndexRead& read,
                              std::vector<std::vector<Bytes>> values) {
  const auto includes = [&self, &read](const Pseudonym& owner, std::span<const vault::Referenced> referenced) {
    if (is_withheld(self, owner)) return false;
    return self.state->ledger([&](const ledger::Ledger& ledger) { return ledger.may_use(read.flow(), owner); }) &&
           ReferencedPeople(self, read.flow(), &read.queried()).allows(read.collection(), referenced);
  };
  return {read.request.grant->name, read.request.oldest_first, std::move(values), includes,
          read.request.words,       read.request.range};
}

/// Identifies a question, so that a cursor or a cached count serves no other.
Hash question_of(const IndexRead& read, std::span<const std::vector<Bytes>> values) {
  Bytes text = fmt::format("{}\n{}\n{}\n", read.flow().name, read.request.grant->name, read.request.oldest_first);
  for (const std::vector<Bytes>& parts : values) {
    for (const Bytes& part : parts) put_sized(text, part);
  }
  // A rebuilt index orders ties differently, so an earlier cursor would skip records.
  if (!read.request.words.empty()) put_sized(text, disclosure::search_version());
  const auto& [low, high] = read.request.range;
  if (read.request.words.empty() && read.request.range == vault::SortRange()) return sha256(text);
  return sha256({sha256(text).view(), fmt::format("{} {}\n{}", low, high, fmt::join(read.request.words, "\n"))});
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
  QueryMatch result;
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
  const Asked asked{read, found.subject_id, std::move(found.subject)};
  Formed formed;
  formed.payload = "{}";
  Devices devices(read.plan(), read.flow(), asked.subject);
  devices.add(read.request.grant->collection, {}, found.key);
  HF_TRY(out.prepared, with_entry(self, caller, asked, std::move(formed), devices, 1));
  name_query(read, out.prepared);
  return out;
}

/// Steps 5 and 6 for one record.
Result<PreparedResult> prepare_result(const Trustee::Impl& self, const Caller& caller, const IndexRead& read,
                                      vault::FoundRecord&& found, RecordLinks& links) {
  const agreement::Flow& flow = read.flow();
  const agreement::Collection& collection = read.collection();
  const bool is_depositor = read.is_by_depositor();
  ReferencedPeople people(self, flow, &read.queried());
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
  const Asked asked{read, found.subject_id, std::move(found.subject)};
  const auto given =
      std::ranges::find(flow.gives, read.request.grant->collection, &agreement::GivenCollection::collection);
  const auto& former = read.active->formers[read.index][static_cast<std::size_t>(given - flow.gives.begin())];
  vault::Record spare;
  const vault::Record& record = as_declared(collection.fields, found.stored.record, spare);
  Formed formed;
  formed.payload.reserve(256);
  HF_CHECK(people.form(formed.payload, collection, former, found.key, record, found.stored.referenced, read.now));
  Devices devices(read.plan(), flow, asked.subject);
  devices.add(given->collection, record, collection.key ? found.key : std::to_string(found.stored.version));
  if (is_depositor) {
    formed.version = found.stored.version;
    formed.view = view_of(read.plan(), flow, *given);
    if (!found.subject_id.empty()) out.result.subject = found.subject_id;
    if (collection.key) out.result.key = found.key;
    if (collection.key) out.result.deposited = found.stored.deposited;
  }
  HF_TRY(out.prepared, with_entry(self, caller, asked, std::move(formed), devices, 1));
  name_query(read, out.prepared);
  links.add(asked, given->collection, found.key, record, found.stored.referenced);
  HF_CHECK(links.finish(flow, out.prepared));
  HF_CHECK(people.add_entries(asked, out.prepared));
  return out;
}

struct PreparedPage {
  std::vector<PreparedResult> results;
  std::optional<Bytes> next;
};

/// Steps 4 to 6. A failure after the first record ends the page there, and the next page reports it. `skipped`
/// gets the refusals of single records, which the caller logs.
Result<PreparedPage> prepare_page(const Trustee::Impl& self, const Caller& caller, const IndexRead& read,
                                  ByteView after, std::vector<Error>& skipped) {
  HF_TRY(RecordLinks links, RecordLinks::create(self, read, read.request.links, read.request.grant->collection));
  HF_CHECK(check_room(self, read));
  vault::Selection selection = selection_of(self, read, read.request.values);
  // prepare_result decides about referenced people then, and the log about the subject.
  if (read.is_existence_check()) selection.includes = [](const auto&, const auto&) { return true; };
  HF_TRY(vault::QueryPage page, self.vault->queries().query(selection, after, read.request.limit));
  PreparedPage out{{}, std::move(page.next)};
  out.results.reserve(page.records.size());
  for (vault::FoundRecord& found : page.records) {
    HF_CHECK(vault::ReadBudget::spend());
    // A record of the other shape is left over from before the collection gained or lost its key.
    if (found.key.empty() == read.collection().append_only()) continue;
    auto prepared = prepare_result(self, caller, read, std::move(found), links);
    if (!prepared && prepared.error().code == Code::not_found) continue;
    // Such a record can never leave, and it must not block the pages behind it.
    if (!prepared && (prepared.error().slug == "limit.size" || prepared.error().slug == "release.devices.many")) {
      skipped.push_back(prepared.error());
      continue;
    }
    if (!prepared && out.results.empty()) return std::unexpected<Error>(prepared.error());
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
  Prepared out;
  out.formed.payload = std::move(payload);
  evidence::QueryAnswered event{read.flow().name, read.request.grant->name, std::move(result), salt_payload(out.formed),
                                read.ticket};
  out.entry = self.entry(*read.active, caller.name, std::move(event));
  co_return co_await Exit::release(self, out);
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
  auto answers = co_await Exit::release_all(self, std::move(releases));
  QueryResults out;
  out.records.reserve(answers.size());
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (!answers[i] && is_skipped(read, answers[i].error())) continue;
    if (!answers[i] && out.records.empty()) co_return std::unexpected<Error>(answers[i].error());
    if (!answers[i]) {
      page.next = page.results[i - 1].position;
      break;
    }
    out.records.push_back({std::move(page.results[i].result), *std::move(answers[i])});
  }
  if (out.records.empty()) {
    std::string result = "none", payload = "[]";
    HF_CO_CHECK(co_await record_answer(self, caller, read, std::move(result), std::move(payload)));
  }
  co_return out;
}

Task<QueryResults> query_once(Trustee::Impl& self, const Caller& caller, const IndexRead& read) {
  const Key256& key = self.query_cursor_key;
  Bytes after;
  if (!read.request.cursor.empty()) {
    HF_CO_TRY(after, open_cursor(key, read));
  }
  Result<PreparedPage> page;
  std::vector<Error> skipped;
  const auto prepare = [&] {
    skipped.clear();
    page = prepare_page(self, caller, read, after, skipped);
  };
  if (read.request.values.size() > kValuesOnLoopMax || !read.request.words.empty()) {
    const std::function<void()> job = std::cref(prepare);
    co_await run_on(self.jobs, job);
  } else {
    co_await self.readers.run_repeatable(prepare);
  }
  for (const Error& refusal : skipped) self.refuse(caller, "query", read.flow().name, refusal);
  if (!page) co_return std::unexpected<Error>(page.error());
  HF_CO_TRY(QueryResults out, co_await release_page(self, caller, read, *page));
  if (const std::optional<Bytes>& next = page->next; next)
    out.next = seal_cursor(key, cursor_scope_of(read).view(), *next);
  co_return out;
}

Result<std::string> count_all(const Trustee::Impl& self, const IndexRead& read, CountCache& cache) {
  // An agreement from before revision 3 can have counts in a flow with tickets.
  if (read.ticket) HF_CHECK(check_room(self, read));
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
  for (Attempts attempts(*impl_, caller, "query", flow);;) {
    const auto read = authorise_index_read(*impl_, caller, flow, request, ticket, false);
    if (!read) {
      if (attempts.should_retry(read.error())) continue;
      co_return std::unexpected<Error>(read.error());
    }
    auto out = co_await query_once(*impl_, caller, *read);
    if (out || !attempts.should_retry(out.error())) co_return out;
  }
}

Task<Disclosure> Reads::count(Caller caller, std::string flow, std::string request,
                              std::optional<std::uint64_t> ticket) {
  for (Attempts attempts(*impl_, caller, "count", flow);;) {
    const auto read = authorise_index_read(*impl_, caller, flow, request, ticket, true);
    if (!read) {
      if (attempts.should_retry(read.error())) continue;
      co_return std::unexpected<Error>(read.error());
    }
    auto out = co_await count_once(*impl_, caller, *read, counts_);
    if (out || !attempts.should_retry(out.error())) co_return out;
  }
}

}  // namespace holdfast::trustee
