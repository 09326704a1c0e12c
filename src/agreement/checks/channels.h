// The model of disclosure. Checks, analysis, suspension, report and exports all derive from Plan::channels.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"

namespace holdfast::agreement {

/// Something about a person that a channel carries.
struct Datum {
  enum class Kind : std::uint8_t {
    field,
    key,           ///< of a record
    deposit_time,  ///< of a record
    subject_id,
    status,     ///< whether the person is known, restricted or erased, and what they chose
    activity,   ///< when the person's data was deposited, read or changed
    collected,  ///< by a workload from its users; `field` is an index into Plan::collected
  };
  Kind kind = Kind::field;
  CollectionIndex collection = 0;  ///< of field, key and deposit_time
  FieldIndex field = 0;
  Level level = Level::clear;
  Form form{Form::Kind::clear};
  std::uint32_t line = 0;
  std::optional<FlowIndex> reader{};  ///< of a module's output and log, and of an aggregate: the flow that reads it
  /// The revision of the rules that added it to its channel. Agreements may have been adopted without it.
  std::uint32_t revision = 1;
};

/// For Plan::channels. The plan is otherwise complete.
std::vector<Channel> list_channels(const Plan& plan);
/// What `channel` can carry at worst. Redacted fields are left out.
std::vector<Datum> carried_by(const Plan& plan, const Channel& channel);

/// Empty if it is uncategorised.
std::string_view category_of(const Plan& plan, const Datum& datum);
/// "profile.email", "invites.email (the record key)", "subject ids".
std::string name_of(const Plan& plan, const Datum& datum);

/// The stable name in JSON: "fields", "record-keys", "change-feed".
std::string_view to_string(Channel::Kind kind);
/// What the recipient does, for people: "lists the ids of the subjects in 'profile'".
std::string describe(const Plan& plan, const Channel& channel);

/// True if the channel closes while its recipient is suspended. The others stay open because they protect the person,
/// or because nothing can close them.
bool closes_on_suspension(Channel::Kind kind);
/// True if the channel carries nothing from the records of a person who is restricted.
bool closes_on_restriction(const Plan& plan, const Channel& channel);
/// True if each use leaves an entry that names the person.
bool is_logged_per_subject(Channel::Kind kind);
/// True if the recipient is the only depositor of the channel's collection, so that it learns only what it supplied.
bool returns_own_data(const Plan& plan, const Channel& channel);
/// The same for one datum. A write also shows things about a person that come from other collections.
bool returns_own_data(const Plan& plan, const Channel& channel, const Datum& datum);
/// True if another party can make a person known: by a deposit, or by an objection that it passes on.
bool has_other_source(const Plan& plan, PartyIndex party);

/// The channels that one release of `flow` uses. `page_of` is the collection of a page of records; `found` is true
/// for a lookup. Queries and references add their own channels (ledger/subjects/disclosed.cc).
std::vector<Channel> channels_of_release(const Plan& plan, FlowIndex flow, std::optional<CollectionIndex> page_of,
                                         bool found);
/// The use that the agreement states for the channel; empty if it states none.
std::string_view use_of(const Plan& plan, const Channel& channel);

/// True if the channel gives all that a workload holds, but only under a ticket.
inline bool needs_workload_ticket(const Channel& channel) {
  return channel.kind == Channel::Kind::workload_logs || channel.kind == Channel::Kind::workload_staff;
}

}  // namespace holdfast::agreement
