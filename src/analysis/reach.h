#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/checks/channels.h"
#include "agreement/checks/control.h"
#include "agreement/checks/spread.h"
#include "agreement/plan.h"

namespace holdfast::analysis {

using SourceIndex = std::uint32_t;

/// One categorised datum that one of Plan::channels carries to one party: a field or what is computed from it, a record
/// key, a subject id or a time.
struct Source {
  enum class Kind : std::uint8_t {
    gives,      ///< a field in its agreed form, or any other datum as its channel carries it
    finds,      ///< people are found by it: who has a value learns whose it is, so it arrives in the clear
    run,        ///< a sealed module reads it, or a product that was made of it, so its output may carry it in the clear
    aggregate,  ///< noisy sums of it
    logs,       ///< a sealed module reads it, and may write it to its log, which overseers read
    exports,    ///< a party in `served-by` passes on subjects' own requests, whole and in the clear
    sends,      ///< a workload holds it, and can send it to a destination or from a port to a party
  };
  Kind kind = Kind::gives;
  agreement::FlowIndex flow = 0;  ///< only if `has_flow()`
  agreement::PartyIndex to = 0;
  agreement::CollectionIndex collection = 0;
  agreement::FieldIndex field = 0;
  agreement::Level level = agreement::Level::nothing;
  agreement::Form form;    ///< of gives; of all others clear
  std::uint32_t line = 0;  ///< in the document
  /// Of run and logs: the flow that reads it. Another than `flow` when it comes by a product, which that one's job
  /// makes.
  std::optional<agreement::FlowIndex> reader = std::nullopt;
  bool needs_opening = false;  ///< only while parties have its flow open: in an emergency, or by request
  agreement::Datum::Kind datum = agreement::Datum::Kind::field;
  const agreement::Channel* channel = nullptr;  ///< borrowed from the plan

  bool has_flow() const { return channel->flow.has_value(); }
  /// True for the fields, keys and ids that flows, module logs, exports and destinations carry. Times, custody, the
  /// audit and what depositors see have no use to file them under, so they count in answers but make no cell.
  bool makes_cell() const;
  /// Does a release of `flow` bring it, and not a log, a workload or a subject's own request?
  bool is_released() const { return makes_cell() && has_flow() && kind != Kind::logs; }
};

/// The most revealing form in which a category can reach a party for a use, and the shortest way there.
struct Cell {
  agreement::PartyIndex party = 0;
  std::string_view category;  ///< of the field: the narrowest that is declared; borrowed from the plan
  std::string_view use;       ///< empty for subjects' own requests; borrowed from the plan
  agreement::Level level = agreement::Level::nothing;
  SourceIndex source = 0;   ///< the witness: what leaves, to sources[source].to
  std::uint16_t steps = 0;  ///< from there to `party`
};

/// What an analysis leaves out, for questions such as "what if this flow were removed".
struct Without {
  std::optional<agreement::FlowIndex> flow;             ///< this one
  std::optional<agreement::FlowIndex> all_but;          ///< every flow but this one, and subjects' own requests
  std::optional<agreement::Until> on{};                 ///< what has ended before this day
  std::optional<agreement::FlowIndex> workloads_but{};  ///< all that workloads hold, except what this flow gives them
};

/// Everything that can reach anyone under an agreement. What the running server releases is within it (sound), and for
/// every cell there is a request that brings it about (complete). Level `nothing` (redacted) makes no cell.
struct Reach {
  agreement::PlanPtr plan;
  agreement::Spread spread;
  std::vector<Source> sources;  ///< in the document's order
  std::vector<Cell> cells;      ///< sorted by party, category, use; one each
  /// Those of the plan that `Without` leaves open. What they carry and `sources` lacks is in notes.h.
  std::vector<const agreement::Channel*> channels;

  std::span<const Cell> of_party(agreement::PartyIndex) const;
  /// The way of a cell's witness after it left: empty when it leaves to the party itself.
  std::vector<agreement::Step> path(const Cell&) const;
};

/// Near linear in the document.
Reach analyse(agreement::PlanPtr plan, const Without& without = {});

/// Which of two ways is the better witness: what reveals more, then the one whose flow is always open, then the one
/// that makes a cell, then the shorter way, then the earlier line.
bool better_way(const std::vector<Source>& sources, SourceIndex a, std::uint16_t steps_a, SourceIndex b,
                std::uint16_t steps_b);

/// Of two forms that are `comparable` the more precise is greater: a longer prefix, a narrower band, a month before a
/// year.
std::int64_t precision(const agreement::Form& form);
/// Can `precision` tell which of two generalised forms reveals more? A month says the year; a range says no prefix.
bool comparable(const agreement::Form&, const agreement::Form&);

/// The form of a source as people read it: "token", "year", "aggregate", "in the clear".
std::string form_text(const Source&);
/// The category of what leaves.
inline std::string_view category_of(const agreement::Plan& plan, const Source& source) {
  return agreement::category_of(plan, agreement::Datum{source.datum, source.collection, source.field});
}
/// "profile.email", "subject ids".
inline std::string name_of(const agreement::Plan& plan, const Source& source) {
  return agreement::name_of(plan, agreement::Datum{source.datum, source.collection, source.field});
}
/// True if either category covers the other: data of a broader category may hold the narrower one.
bool overlap(std::string_view a, std::string_view b);
/// True if the trustee holds a field, key, id or time that may be of `category`, or if a workload collects it.
bool is_held(const Reach& reach, std::string_view category);
/// "flow 'support' (line 31) gives profile.email as 'token' (line 34) to 'maker' (line 8)".
std::string describe_source(const agreement::Plan&, const Source&);
/// The same with what follows: "…; 'maker' may pass it on to 'partner' (line 9)".
std::string describe_path(const Reach&, const Cell&);

}  // namespace holdfast::analysis
