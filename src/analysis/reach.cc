#include "analysis/reach.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <tuple>
#include <unordered_map>

#include "agreement/checks/workload_channels.h"
#include "agreement/form.h"
#include "agreement/sections/emergency.h"
#include "agreement/taxonomy.h"

namespace holdfast::analysis {
namespace {

using namespace agreement;

/// Nothing for the channels that make no cell.
std::optional<Source::Kind> cell_kind_of(Channel::Kind kind) {
  switch (kind) {
    case Channel::Kind::fields:
    case Channel::Kind::record_keys:
    case Channel::Kind::subject_ids:
    case Channel::Kind::record_ids:
    case Channel::Kind::references:
    case Channel::Kind::parent_status:
    case Channel::Kind::sign_in_mail:
      return Source::Kind::gives;
    case Channel::Kind::lookup:
    case Channel::Kind::query:
    case Channel::Kind::count:
      return Source::Kind::finds;
    case Channel::Kind::module_output:
      return Source::Kind::run;
    case Channel::Kind::aggregate:
      return Source::Kind::aggregate;
    case Channel::Kind::module_log:
      return Source::Kind::logs;
    case Channel::Kind::exports:
    case Channel::Kind::mailed_code:
      return Source::Kind::exports;
    case Channel::Kind::destination:
    case Channel::Kind::browser_origin:
    case Channel::Kind::published_port:
    case Channel::Kind::workload_logs:
    case Channel::Kind::workload_staff:
    case Channel::Kind::administrators:
      return Source::Kind::sends;
    case Channel::Kind::deposit_times:
    case Channel::Kind::flow_errors:
    case Channel::Kind::listing:
    case Channel::Kind::change_feed:
    case Channel::Kind::deposit_results:
    case Channel::Kind::missing_parent:
    case Channel::Kind::link:
    case Channel::Kind::shared_exports:
    case Channel::Kind::file_link:
    case Channel::Kind::choices:
    case Channel::Kind::mirror:
    case Channel::Kind::request_results:
    case Channel::Kind::notices:
    case Channel::Kind::custody:
    case Channel::Kind::escrow:
    case Channel::Kind::receipts:
    case Channel::Kind::audit:
    case Channel::Kind::log:
    case Channel::Kind::workload_host:
    case Channel::Kind::workload_audit:
    case Channel::Kind::workload_status:
      break;
  }
  return std::nullopt;
}

bool has_ended(const std::optional<Until>& until, const Without& without) {
  return until && without.on && *until < *without.on;
}

bool is_open(const Plan& plan, const Channel& channel, const Without& without) {
  if (cell_kind_of(channel.kind) == Source::Kind::sends && has_ended(plan.until, without)) return false;
  if (!channel.flow) return !without.all_but;
  if (without.flow == channel.flow || (without.all_but && without.all_but != channel.flow)) return false;
  if (!has_ended(plan.until_of(plan.flows[*channel.flow]), without)) return true;
  // What a module wrote before its flow ended can still be read.
  return channel.kind == Channel::Kind::module_log && !has_ended(plan.until, without);
}

/// A copy of `plan` whose workloads hold only what `without` leaves them; nothing if it takes nothing away. A flow that
/// has ended takes nothing away, because a workload can keep what it received.
std::optional<Plan> with_reduced_holdings(const Plan& plan, const Without& without) {
  if (plan.workloads.empty() || (!without.flow && !without.workloads_but)) return std::nullopt;
  Plan out = plan;
  std::erase_if(out.channels, [&](const Channel& channel) {
    if (channel.workload) return false;
    return (without.flow && channel.flow == without.flow) ||
           (without.workloads_but && channel.flow != without.workloads_but);
  });
  if (without.workloads_but) {
    for (Workload& workload : out.workloads) workload.collects.clear();
    // No workload runs as the trustee, so none holds what it deposits.
    for (Collection& collection : out.collections) collection.depositors = {plan.trustee()};
  }
  find_workload_holdings(out);
  return out;
}

void add_sources(const Plan& plan, const Channel& channel, std::vector<Source>& out) {
  if (!channel.to) return;  // Answers state these, and a sole depositor's own data, as caveats.
  const Source::Kind kind = cell_kind_of(channel.kind).value_or(Source::Kind::gives);
  const bool needs_opening =
      channel.flow ? plan.flows[*channel.flow].by != Flow::By::itself : agreement::needs_workload_ticket(channel);
  for (const Datum& datum : carried_by(plan, channel)) {
    if (agreement::category_of(plan, datum).empty() || returns_own_data(plan, channel, datum)) continue;
    out.push_back({kind, channel.flow.value_or(0), *channel.to, datum.collection, datum.field, datum.level, datum.form,
                   datum.line, datum.reader, needs_opening, datum.kind, &channel});
  }
}

/// The words of a plan as small numbers in their order, so that cells compare as one integer.
class Words {
 public:
  void add(std::string_view word) { numbers_.try_emplace(word, 0); }
  void order() {
    for (const auto& [word, number] : numbers_) words_.push_back(word);
    std::ranges::sort(words_);
    for (std::size_t i = 0; i < words_.size(); ++i) numbers_[words_[i]] = static_cast<std::uint32_t>(i);
  }
  std::uint32_t number(std::string_view word) const { return numbers_.find(word)->second; }
  std::string_view word(std::uint32_t number) const { return words_[number]; }
  std::size_t size() const { return words_.size(); }

 private:
  std::unordered_map<std::string_view, std::uint32_t> numbers_;
  std::vector<std::string_view> words_;
};

/// The best of one category for one use at the party where it leaves; then at everyone it spreads to.
struct Best {
  std::uint64_t key = 0;  ///< party, category, use: the order of cells
  SourceIndex source = 0;
  std::uint16_t steps = 0;
};

/// Sorted by key, the best of each only.
void keep_best(const std::vector<Source>& sources, std::vector<Best>& all) {
  std::ranges::sort(all, [&](const Best& a, const Best& b) {
    return a.key != b.key ? a.key < b.key : better_way(sources, a.source, a.steps, b.source, b.steps);
  });
  all.erase(std::ranges::unique(all, {}, &Best::key).begin(), all.end());
}

constexpr int kWordBits = 24;
std::uint64_t key_of(PartyIndex party, std::uint64_t words) { return std::uint64_t{party} << (2 * kWordBits) | words; }
std::uint64_t words_of(std::uint64_t key) { return key & ((std::uint64_t{1} << (2 * kWordBits)) - 1); }

std::vector<Cell> cells_of(const Plan& plan, const Spread& spread, const std::vector<Source>& sources) {
  Words categories, uses;
  for (const Source& source : sources) {
    categories.add(category_of(plan, source));
    uses.add(use_of(plan, *source.channel));
  }
  categories.order();
  uses.order();
  std::vector<Best> direct;
  direct.reserve(sources.size());
  for (std::size_t i = 0; i < sources.size(); ++i) {
    if (!sources[i].makes_cell()) continue;
    const std::uint64_t words = std::uint64_t{categories.number(category_of(plan, sources[i]))} << kWordBits |
                                uses.number(use_of(plan, *sources[i].channel));
    direct.push_back({key_of(sources[i].to, words), static_cast<SourceIndex>(i), 0});
  }
  keep_best(sources, direct);
  std::vector<Best> all;
  for (const Best& best : direct) {
    const PartyIndex from = sources[best.source].to;
    for (const PartyIndex to : spread.from(from))
      all.push_back({key_of(to, words_of(best.key)), best.source, *spread.distance(from, to)});
  }
  if (all.size() != direct.size()) keep_best(sources, all);
  std::vector<Cell> out;
  out.reserve(all.size());
  for (const Best& best : all) {
    const auto mask = (std::uint32_t{1} << kWordBits) - 1;
    out.push_back({static_cast<PartyIndex>(best.key >> (2 * kWordBits)),
                   categories.word(static_cast<std::uint32_t>(best.key >> kWordBits) & mask),
                   uses.word(static_cast<std::uint32_t>(best.key) & mask), sources[best.source].level, best.source,
                   best.steps});
  }
  return out;
}

}  // namespace

bool Source::makes_cell() const {
  return cell_kind_of(channel->kind) && datum != Datum::Kind::deposit_time && datum != Datum::Kind::activity;
}

bool overlap(std::string_view a, std::string_view b) { return covers(a, b) || covers(b, a); }

bool is_held(const Reach& reach, std::string_view category) {
  const auto is_collected = [&](const Collected& each) { return overlap(category, each.category); };
  if (std::ranges::any_of(reach.plan->collected, is_collected)) return true;
  return std::ranges::any_of(reach.sources, [&](const Source& source) {
    return source.channel->kind == Channel::Kind::custody && overlap(category, category_of(*reach.plan, source));
  });
}

bool better_way(const std::vector<Source>& sources, SourceIndex a, std::uint16_t steps_a, SourceIndex b,
                std::uint16_t steps_b) {
  const Source &x = sources[a], &y = sources[b];
  return std::make_tuple(y.level, x.needs_opening, !x.makes_cell(), steps_a, -precision(x.form), a) <
         std::make_tuple(x.level, y.needs_opening, !y.makes_cell(), steps_b, -precision(y.form), b);
}

std::int64_t precision(const Form& form) {
  switch (form.kind) {
    case Form::Kind::range:
    case Form::Kind::age_band:
      return -form.argument;
    case Form::Kind::first:
    case Form::Kind::place:
      return form.argument;
    case Form::Kind::month:
      return 1;
    case Form::Kind::year:
    case Form::Kind::clear:
    case Form::Kind::token:
    case Form::Kind::redacted:
      break;
  }
  return 0;
}

bool comparable(const Form& a, const Form& b) {
  const auto is_date = [](const Form& form) { return form.kind == Form::Kind::year || form.kind == Form::Kind::month; };
  return a.kind == b.kind || (is_date(a) && is_date(b));
}

std::span<const Cell> Reach::of_party(PartyIndex party) const {
  return std::ranges::equal_range(cells, party, {}, &Cell::party);
}

std::vector<Step> Reach::path(const Cell& cell) const { return spread.path(sources[cell.source].to, cell.party); }

Reach analyse(PlanPtr plan, const Without& without) {
  Spread spread(plan->parties);
  std::vector<const Channel*> channels;
  std::vector<Source> sources;
  const std::optional<Plan> reduced = with_reduced_holdings(*plan, without);
  for (const Channel& channel : plan->channels) {
    if (!is_open(*plan, channel, without)) continue;
    channels.push_back(&channel);
    add_sources(reduced && channel.workload ? *reduced : *plan, channel, sources);
  }
  std::vector<Cell> cells = cells_of(*plan, spread, sources);
  return {std::move(plan), std::move(spread), std::move(sources), std::move(cells), std::move(channels)};
}

std::string form_text(const Source& source) {
  if (source.level == Level::aggregate) return "aggregate";
  return source.level == Level::clear ? "in the clear" : source.form.text();
}

std::string describe_source(const Plan& plan, const Source& source) {
  const std::string field = name_of(plan, source);
  const std::string to = fmt::format("'{}' (line {})", plan.parties[source.to].name, plan.parties[source.to].line);
  if (source.channel->kind == Channel::Kind::exports) {
    return fmt::format("{} passes on subjects' own exports (line {}), with {} in the clear", to, source.line, field);
  }
  if (source.channel->kind == Channel::Kind::escrow) {
    return fmt::format("{} is a keyholder (line {}), and a backup has {} in the clear", to, source.line, field);
  }
  if (!source.has_flow()) {
    return fmt::format("{} {} (line {}), and so can learn {}", to, describe(plan, *source.channel), source.line, field);
  }
  const Flow& flow = plan.flows[source.flow];
  const auto until = plan.until_of(flow);
  std::string name = fmt::format("flow '{}' (line {})", flow.name, flow.line);
  if (source.needs_opening) name += ", " + describe_by(plan, flow);
  if (until) name += ", until " + until->text();
  if (flow.needs_consent()) name += ", with their consent";
  if (source.needs_opening || until || flow.needs_consent()) name += ",";
  const std::string whom = flow.to_subject ? to + ", who passes it on to the subject" : to;
  switch (source.kind) {
    case Source::Kind::run:
      if (*source.reader != source.flow) {
        const Flow& maker = plan.flows[*source.reader];
        return fmt::format(
            "{} runs '{}' with '{}', for which flow '{}' (line {}) reads {} of all subjects (line {}), and so may "
            "output it in the clear, to {}",
            name, flow.module, *flow.with, maker.name, maker.line, field, source.line, whom);
      }
      return fmt::format("{} runs '{}', which reads {} (line {}) and so may output it in the clear, to {}", name,
                         flow.module, field, source.line, whom);
    case Source::Kind::logs:
      return fmt::format("{} runs '{}', which may write {} (line {}) in the clear to its log, which is read by {}",
                         name, flow.module, field, source.line, to);
    case Source::Kind::aggregate:
      return fmt::format("{} releases aggregates of {} (line {}) to {}", name, field, source.line, whom);
    case Source::Kind::finds:
      if (source.channel->kind == Channel::Kind::count) {
        return fmt::format("{} gives exact counts of {} (line {}), which can show {} in the clear, to {}", name,
                           flow.counts[source.channel->endpoint].name, source.line, field, whom);
      }
      if (source.channel->kind == Channel::Kind::query) {
        return fmt::format("{} answers queries of {} (line {}), and so confirms {} in the clear, to {}", name,
                           flow.queries[source.channel->endpoint].name, source.line, field, whom);
      }
      return fmt::format("{} finds people by {} (line {}), and so confirms in the clear whom a value belongs to, for {}", name,
                         field, source.line, whom);
    case Source::Kind::gives:
    case Source::Kind::exports:  // told above
    case Source::Kind::sends:
      break;
  }
  if (source.channel->kind == Channel::Kind::parent_status) {
    return fmt::format("{} shows by its child records that a person has a record with {}, though not its value, to {}", name, field, whom);
  }
  if (source.channel->kind == Channel::Kind::references) {
    return fmt::format("{} does not give {}, but its log entries or counts reveal the referenced person, to {}", name,
                       field, whom);
  }
  return fmt::format("{} gives {} as '{}' (line {}) to {}", name, field, source.form.text(), source.line, whom);
}

std::string describe_path(const Reach& reach, const Cell& cell) {
  std::string out = describe_source(*reach.plan, reach.sources[cell.source]);
  for (const Step& step : reach.path(cell)) out += "; " + describe(reach.plan->parties, step);
  return out;
}

}  // namespace holdfast::analysis
