#pragma once

#include <atomic>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "trustee/loops/task.h"
#include "trustee/read/count_cache.h"
#include "trustee/read/disclosure.h"
#include "trustee/read/pages.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

struct BatchItem {
  std::string subject;
  Result<Disclosure> disclosure;
};

/// Somebody who was found by values of theirs.
struct Found {
  Disclosure disclosure;
  std::optional<std::string> id;  ///< when the flow's recipient may know it (Flow::tells_id), and the vault does
};

/// What a query says of a record besides its fields.
struct QueryMatch {
  /// These three are set only if the recipient may deposit into the collection; the last two only for a row.
  std::optional<std::string> subject, key;
  std::optional<UnixMillis> deposited;
  /// Of a record under a legal hold: its end. `subject` then names the hold, and `erased_subject` the person.
  std::optional<UnixMillis> held_until;
  std::optional<std::string> erased_subject;
};
/// One record that a query found. It is a release of its own.
struct QueryResult : QueryMatch {
  Disclosure disclosure;
};
struct QueryResults {
  std::vector<QueryResult> records;
  std::optional<std::string> next;
};

struct ChangesWanted {
  std::string collection;
  std::string cursor;  ///< empty: from now on
};
struct ChangesTold {
  /// Its payload is JSON: [{"subject":"u-1","kind":"changed"},…]. Nothing if no change came.
  std::optional<Disclosure> changes;
  std::string cursor;   ///< for the next call
  bool missed = false;  ///< changes from before may never be told: list the subjects anew
  bool ended = false;   ///< the server stops
};

/// What recipients read by their flows, and what depositors learn about their collections.
class Reads {
 public:
  explicit Reads(Trustee::Impl& impl) : impl_(&impl) {}

  /// `ticket`: of a flow that gives by request, and passed over by all others.
  /// Refusals: flow.unknown, flow.party (not this party's flow), flow.kind.unavailable, ticket.…, limit.exceeded,
  /// subject.restricted, subject.objected, subject.unconsented, subject.erased; not_found vault.subject.unknown. All
  /// before anything is read or said. Of a flow that runs a sealed module also module.none; and when its run was
  /// contained, sealed.run.<how>. `wanted`: only some records, as form_page (release.h) has them.
  Task<Disclosure> disclose(Caller caller, std::string flow, std::string subject,
                            std::optional<RecordsWanted> wanted = std::nullopt,
                            std::optional<std::uint64_t> ticket = std::nullopt);
  /// Many under one sync; an item that fails does not stop the others.
  Async<std::vector<BatchItem>> disclose_batch(Caller caller, std::string flow, std::vector<std::string> subjects,
                                               std::optional<std::uint64_t> ticket = std::nullopt,
                                               const LinksWanted* links = nullptr);

  /// What the flow gives of the one person who has the values in `wanted`, a JSON object: {"profile.email": "…"}. A
  /// miss spends a limit and is on record, as a release is. Refusals: as disclose; flow.finds (this flow finds nobody
  /// by that). invalid find.values, find.value; not_found vault.find.none, also of who is restricted or being erased;
  /// conflict vault.find.several; unavailable vault.find.incomplete.
  Task<Found> find(Caller caller, std::string flow, std::string wanted,
                   std::optional<std::uint64_t> ticket = std::nullopt);

  /// A page of the records that an index has for some values. `request` is JSON (query_request.h). People whom the flow
  /// may not use are left out. A page ends early when a limit is reached. Refusals: as disclose; flow.index. Errors: as
  /// parse_query; invalid "page.cursor"; unavailable "vault.index.incomplete".
  Task<QueryResults> query(Caller caller, std::string flow, std::string request,
                           std::optional<std::uint64_t> ticket = std::nullopt);
  /// How many records such a query would find: {"count":3}, or {"counts":[3,0]} for an array of values. Errors: as
  /// query.
  Task<Disclosure> count(Caller caller, std::string flow, std::string request,
                         std::optional<std::uint64_t> ticket = std::nullopt);

  /// Sums over all subjects by a flow that aggregates, of a JSON that disclosure::Aggregator describes. The first call
  /// within a window of the privacy budget spends it, and takes as long as all records take to read; the others answer
  /// the same bytes. Refusals: flow.unknown, flow.party; exhausted flow.kind (it gives single subjects); exhausted
  /// aggregate.spent (on other terms), aggregate.groups, aggregate.large. unavailable aggregate.busy.
  Task<Disclosure> aggregate(Caller caller, std::string flow);

  /// On whom the collection holds something, for who may deposit there, as JSON: {"subjects":["u-1",…],"unnamed":0},
  /// and "next" when more may follow. Left out are those whose data is restricted or being erased. "unnamed": how many
  /// there are beside, deposited before ids were kept. Errors: as depositable; invalid "page.cursor".
  Task<Disclosure> list_subjects(Caller caller, SubjectsWanted wanted);
  /// What changed in the collection since `wanted.cursor` was handed out, for who may deposit there; waits for so long
  /// until there is something. Errors: as list_subjects.
  Task<ChangesTold> follow(Caller caller, ChangesWanted wanted, std::chrono::milliseconds patience);

 private:
  Trustee::Impl* impl_;
  CountCache counts_;
  std::atomic<bool> is_aggregating_ =
      false;  ///< while one flow reads all records; a second caller gets "aggregate.busy"
};

}  // namespace holdfast::trustee
