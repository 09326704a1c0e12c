// The rules of adopted packs, held against everything that the flows let out.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <set>

#include "agreement/checks/control.h"
#include "agreement/checks/shares.h"
#include "agreement/checks/spread.h"
#include "agreement/checks/workload_channels.h"
#include "agreement/rules/rule_items.h"
#include "agreement/sections/mail_sign_in.h"
#include "agreement/sections/transfers.h"
#include "agreement/syntax/draft.h"

namespace holdfast::agreement {
namespace {

using Rule = RulePack::Rule;
using Flags = std::vector<bool>;

constexpr std::size_t kLimitsMax = 4000;

/// Sets that grow together.
class Groups {
 public:
  explicit Groups(std::size_t size) : above_(size) { std::iota(above_.begin(), above_.end(), std::size_t{0}); }
  std::size_t of(std::size_t i) {
    while (above_[i] != i) i = above_[i] = above_[above_[i]];
    return i;
  }
  void join(std::size_t a, std::size_t b) { above_[of(a)] = of(b); }

 private:
  std::vector<std::size_t> above_;
};

bool within(const std::vector<std::string>& categories, std::string_view category) {
  return std::ranges::any_of(categories, [&](const std::string& each) { return covers(each, category); });
}

/// An item that a flow releases, and that the flow's limits can therefore count.
struct Exit : Outlet {
  RuleItem item;
  std::optional<Form> form;  ///< a sealed module's output has none
};

/// An item that a covered party receives by a channel that no limit counts.
struct Exposure {
  const Channel* channel;
  Datum datum;
  RuleItem item;
  PartyIndex reached;
};

/// How a pack's rules apply to a channel.
enum class Treatment : std::uint8_t {
  outlets,    ///< Draft::outlets has what it carries
  with_flow,  ///< it accompanies a flow's releases
  uncounted,
  ignored,  ///< it repeats another channel, or has no single recipient
};

Treatment treatment_of(Channel::Kind kind) {
  using Kind = Channel::Kind;
  switch (kind) {
    case Kind::fields:
    case Kind::lookup:
    case Kind::module_output:
    case Kind::aggregate:
      return Treatment::outlets;
    case Kind::record_keys:
    case Kind::deposit_times:
    case Kind::subject_ids:
    case Kind::flow_errors:
    case Kind::parent_status:
    case Kind::query:
    case Kind::record_ids:
      return Treatment::with_flow;
    case Kind::count:
    case Kind::references:
    case Kind::module_log:
    case Kind::listing:
    case Kind::change_feed:
    case Kind::deposit_results:
    case Kind::missing_parent:
    case Kind::exports:
    case Kind::choices:
    case Kind::notices:
    case Kind::custody:
    case Kind::escrow:
    case Kind::receipts:
    case Kind::audit:
    case Kind::destination:
    case Kind::browser_origin:
    case Kind::published_port:
    case Kind::workload_host:
    case Kind::workload_audit:
    case Kind::workload_logs:
    case Kind::workload_staff:
    case Kind::administrators:
    case Kind::workload_status:
    case Kind::sign_in_mail:
    case Kind::mailed_code:
      return Treatment::uncounted;
    case Kind::link:
    case Kind::mirror:
    case Kind::request_results:
    case Kind::shared_exports:
    case Kind::file_link:
    case Kind::log:
      break;
  }
  return Treatment::ignored;
}

/// Recipients whom a rule takes together.
struct Scope {
  std::string name, text;
  std::vector<PartyIndex> parties;
};

/// One pack against one agreement.
class Holder {
 public:
  Holder(const AdoptedRules& adopted, const Spread& spread, Draft& draft)
      : pack_(adopted.pack), at_(adopted.at), spread_(spread), draft_(draft), plan_(draft.plan), items_(pack_, plan_) {
    find_covered(adopted.named);
    shares_ = shares_reaching(plan_, spread_, [this](PartyIndex party) -> bool { return covered_[party]; });
    find_exits();
    find_links();
  }

  void hold() {
    for (const Rule& rule : pack_.rules) {
      const std::size_t before = draft_.findings.count();
      RuleStanding standing{
          pack_.reference(), rule.id, rule.cite, rule.says, rule.from_memory, RuleStanding::Stands::always, {}};
      const bool exports_checked = hold_against_exports(rule);
      hold_against_links(rule, standing);
      note_safeguards(standing);
      if (rule.kind == Rule::Kind::never || rule.kind == Rule::Kind::only) {
        hold_against_flows(rule);
      } else {
        limit_flows(rule, standing);
      }
      for (const std::uint32_t revision : {1U, 3U}) check_exposures(rule, standing, exports_checked, revision);
      reported_.clear();
      if (!standing.limits.empty()) standing.stands = RuleStanding::Stands::limited;
      if (draft_.findings.count() != before) standing.stands = RuleStanding::Stands::broken;
      plan_.rules.push_back(std::move(standing));
    }
  }

 private:
  PartyIndex to_of(const Exit& outlet) const { return plan_.flows[outlet.flow].to; }

  void find_exits() {
    for (const Outlet& outlet : draft_.outlets) {
      exits_.push_back({outlet, items_.of_field(outlet.collection, outlet.field), form_of(outlet)});
    }
    for (const Channel& channel : plan_.channels) {
      const Treatment treatment = treatment_of(channel.kind);
      if (treatment == Treatment::outlets || treatment == Treatment::ignored) continue;
      if (channel.kind == Channel::Kind::escrow && !shares_.can_open) continue;
      const auto reached = nearest(*channel.to);
      if (!reached) continue;
      for (const Datum& datum : carried_by(plan_, channel)) {
        if (returns_own_data(plan_, channel, datum)) continue;
        if (channel.kind == Channel::Kind::query && datum.kind == Datum::Kind::field) continue;  // It is an outlet.
        // A corrected check must not change the limits of an adopted agreement, so it adds no exit.
        const bool is_released =
            treatment == Treatment::with_flow && datum.kind != Datum::Kind::status && datum.revision == 1;
        if (is_released && pack_.covers_all_channels) {
          const Outlet outlet{
              *channel.flow,    datum.collection, 0, datum.level, "gives " + agreement::name_of(plan_, datum),
              {channel.line, 1}};
          exits_.push_back({outlet, items_.of(datum), datum.form});
        } else if (pack_.covers_all_channels || is_checked_for_any_pack(channel, datum)) {
          exposures_.push_back({&channel, datum, items_.of(datum), *reached});
        }
      }
    }
  }

  static bool is_checked_for_any_pack(const Channel& channel, const Datum& datum) {
    if (channel.workload || channel.kind == Channel::Kind::count || channel.kind == Channel::Kind::escrow) return true;
    if (is_sign_in_channel(channel)) return true;
    if (datum.kind == Datum::Kind::field) return channel.kind == Channel::Kind::custody || datum.revision > 1;
    return datum.kind == Datum::Kind::key || datum.kind == Datum::Kind::subject_id;
  }

  void find_covered(const std::vector<PartyIndex>& named) {
    covered_.assign(plan_.parties.size(), false);
    for (const PartyIndex party : named) {
      concern_.party = party;
      cover(find_control(plan_.parties, concern_));
    }
    if (named.empty()) find_covered_by_country();
    for (std::size_t i = 0; i < covered_.size(); ++i) {
      if (!covered_[i]) continue;
      const auto party = static_cast<PartyIndex>(i);
      add_scope({"to " + plan_.parties[i].name, "'" + plan_.parties[i].name + "'", {party}});
    }
  }

  void find_covered_by_country() {
    std::vector<RulePack::Country> countries = pack_.countries;
    if (pack_.outside) countries = other_countries();
    if (pack_.by_place) {
      for (const RulePack::Country& country : countries) find_covered_by_place(country);
      return;
    }
    for (const RulePack::Country& country : countries) {
      const auto controls = find_control(plan_.parties, {country.codes, {}, pack_.control_at});
      Scope scope{country.name, country.name, {}};
      for (std::size_t i = 0; i < controls.size(); ++i) {
        if (controls[i].counts()) scope.parties.push_back(static_cast<PartyIndex>(i));
      }
      add_scope(std::move(scope));
      concern_.countries.insert(concern_.countries.end(), country.codes.begin(), country.codes.end());
    }
    std::ranges::sort(concern_.countries);
    concern_.control_at = pack_.control_at;
    controls_ = find_control(plan_.parties, concern_);
    cover(controls_);
  }

  /// Who is there. A party's own people who look at its data from elsewhere are the party itself, and a subsidiary is
  /// not where its parent is, while nobody there sees its data (EDPB Guidelines 05/2021, examples 5 and 12). Where both
  /// come together, those who look are taken for the parent's.
  void find_covered_by_place(const RulePack::Country& country) {
    const Concern concern{country.codes, {}, pack_.control_at};
    const auto controls = find_control(plan_.parties, concern);
    Scope scope{country.name, country.name, {}};
    for (std::size_t i = 0; i < controls.size(); ++i) {
      if (!controls[i].counts() || controls[i].why == Control::Why::viewed) continue;
      const Party& party = plan_.parties[i];
      const auto from = std::ranges::find_first_of(party.viewed_from, country.codes);
      if (controls[i].why != Control::Why::located && from == party.viewed_from.end()) continue;
      const auto index = static_cast<PartyIndex>(i);
      if (pack_.accepts_safeguards && !party.safeguard.empty()) {
        safeguarded_.insert(index);
        continue;
      }
      std::string reason = explain_control(plan_.parties, concern, controls, index);
      if (controls[i].why != Control::Why::located) {
        reason += fmt::format("; and the data that '{}' receives is viewed from {} (line {})", party.name, *from, party.line);
      }
      reasons_.emplace(index, std::move(reason));
      covered_[i] = true;
      scope.parties.push_back(index);
    }
    add_scope(std::move(scope));
  }

  /// Every country that the parties have to do with, but for those of the pack.
  std::vector<RulePack::Country> other_countries() const {
    std::set<std::string> codes;
    for (const Party& party : plan_.parties) {
      codes.insert(party.country);
      codes.insert(party.controlled_by.begin(), party.controlled_by.end());
      codes.insert(party.viewed_from.begin(), party.viewed_from.end());
      for (const Owner& owner : party.owners) codes.insert(owner.country);
    }
    codes.erase("");
    for (const RulePack::Country& country : pack_.countries) {
      for (const std::string& code : country.codes) codes.erase(code);
    }
    std::vector<RulePack::Country> out;
    for (const std::string& code : codes) out.push_back({code, {code}});
    return out;
  }

  void cover(const std::vector<Control>& controls) {
    for (std::size_t i = 0; i < controls.size(); ++i) {
      if (controls[i].counts()) covered_[i] = true;
    }
  }

  void add_scope(Scope scope) {
    const auto same = [&](const Scope& other) { return other.parties == scope.parties; };
    if (!scope.parties.empty() && std::ranges::none_of(scopes_, same)) scopes_.push_back(std::move(scope));
  }

  /// The nearest covered party that what `to` gets comes to.
  std::optional<PartyIndex> nearest(PartyIndex to) const {
    for (const PartyIndex party : spread_.from(to)) {
      if (covered_[party]) return party;
    }
    return std::nullopt;
  }

  /// Which flows can be joined to which: those to the same party and to related ones. Whoever asks by a flow names the
  /// subject, in the clear, so what related parties get has that column in common whatever else is given.
  void find_links() {
    reaches_.assign(plan_.flows.size(), false);
    for (const Exit& outlet : exits_) {
      if (outlet.level >= Level::token && nearest(to_of(outlet))) reaches_[outlet.flow] = true;
    }
    Groups related(plan_.parties.size());
    for (std::size_t i = 0; i < plan_.parties.size(); ++i) {
      for (const PartyIndex other : spread_.from(static_cast<PartyIndex>(i))) related.join(i, other);
    }
    for (std::size_t i = 0; i < plan_.parties.size(); ++i) party_links_.push_back(related.of(i));
    for (const Flow& flow : plan_.flows) links_.push_back(party_links_[flow.to]);
  }

  bool counts(const Rule& rule, const Exit& outlet) const {
    if (outlet.level < Level::token || !outlet.item.is_under(rule)) return false;
    return !outlet.form || std::ranges::find(rule.forms, *outlet.form) == rule.forms.end();
  }

  /// Of a flow that gives; a sealed module's output has none.
  std::optional<Form> form_of(const Outlet& outlet) const {
    if (outlet.finds) return Form{Form::Kind::clear};
    for (const GivenCollection& given : plan_.flows[outlet.flow].gives) {
      if (given.collection != outlet.collection) continue;
      for (const Given& each : given.fields) {
        if (each.field == outlet.field) return each.form;
      }
    }
    return std::nullopt;
  }

  /// The flows that carry what the rule is about to someone covered.
  Flags carriers(const Rule& rule) const {
    Flags out(plan_.flows.size(), false);
    for (const Exit& outlet : exits_) {
      if (reaches_[outlet.flow] && counts(rule, outlet)) out[outlet.flow] = true;
    }
    return rule.kind == Rule::Kind::identifiers ? in_combination(rule, std::move(out)) : out;
  }

  /// Identifiers count only with another identifier, or with what a bulk rule is about; those in `alone` not if they
  /// are linked to one another only.
  Flags in_combination(const Rule& rule, Flags carriers) const {
    // By field: of two numbers of one category, as of a passport and of a licence, each identifies.
    std::map<std::size_t, std::map<decltype(RuleItem::id), std::string_view>> found;
    std::set<std::size_t> sensitive;
    for (const Exit& outlet : exits_) {
      if (!reaches_[outlet.flow]) continue;
      if (counts(rule, outlet)) {
        found[links_[outlet.flow]][outlet.item.id] = outlet.item.category;
      }
      for (const Rule& bulk : pack_.rules) {
        if (bulk.kind == Rule::Kind::bulk && counts(bulk, outlet)) sensitive.insert(links_[outlet.flow]);
      }
    }
    for (std::size_t flow = 0; flow < carriers.size(); ++flow) {
      if (!carriers[flow] || sensitive.contains(links_[flow])) continue;
      const auto& together = found[links_[flow]];
      const bool others =
          std::ranges::any_of(together, [&](const auto& each) { return !within(rule.alone, each.second); });
      carriers[flow] = together.size() > 1 && others;
    }
    return carriers;
  }

  bool reaches(std::size_t flow, const Scope& scope) const {
    return std::ranges::any_of(spread_.from(plan_.flows[flow].to),
                               [&](PartyIndex party) { return std::ranges::binary_search(scope.parties, party); });
  }

  /// Data combined, or an identifier linked to other data, counts whole under the lowest threshold among what is
  /// there: so a rule counts the flows that carry what it is about, and all that is linked to them and under a
  /// threshold itself.
  void limit_flows(const Rule& rule, RuleStanding& standing) {
    const Flags carrying = carriers(rule);
    if (std::ranges::find(carrying, true) == carrying.end()) return;
    if (rule.limit->counts == Limit::Counts::devices) count_devices(rule, carrying);
    add_uncounted(rule, carrying);
    Flags counted_by_any(carrying.size(), false);
    for (const Rule& other : pack_.rules) {
      if (!other.limit) continue;
      const Flags each = carriers(other);
      for (std::size_t flow = 0; flow < each.size(); ++flow) counted_by_any[flow] = counted_by_any[flow] || each[flow];
    }
    for (const Scope& scope : scopes_) {
      std::set<std::size_t> links;
      for (std::size_t flow = 0; flow < carrying.size(); ++flow) {
        if (carrying[flow] && reaches(flow, scope)) links.insert(links_[flow]);
      }
      if (!links.empty()) add_limit(rule, scope, links, counted_by_any, standing);
    }
  }

  void add_limit(const Rule& rule, const Scope& scope, const std::set<std::size_t>& links, const Flags& counted,
                 RuleStanding& standing) {
    if (plan_.limits.size() >= kLimitsMax) {
      draft_.findings.add("agreement.term.many", at_,
                          fmt::format("the rules produce more than {} limits for these parties", kLimitsMax));
      return;
    }
    Limit limit = *rule.limit;
    limit.name = fmt::format("{}/{}/{}", pack_.name, rule.id, scope.name);
    limit.of_rule = Limit::OfRule{pack_.name + "/" + rule.id, name_of(rule), scope.text, {}};
    for (const PartyIndex party : scope.parties) limit.of_rule->recipients.push_back(plan_.parties[party].name);
    std::ranges::sort(limit.of_rule->recipients);
    const auto index = static_cast<LimitIndex>(plan_.limits.size());
    for (std::size_t flow = 0; flow < counted.size(); ++flow) {
      if (counted[flow] && links.contains(links_[flow])) plan_.flows[flow].limits.push_back(index);
    }
    plan_.limits.push_back(std::move(limit));
    standing.limits.push_back(index);
  }

  std::string name_of(const Rule& rule) const {
    return fmt::format("rule '{}' of {} ({})", rule.id, pack_.reference(), rule.cite);
  }

  /// True if `rule` lets an item that it is about leave in this way without a limit.
  static bool allows(const Rule& rule, Level level, const std::optional<Form>& form) {
    if (rule.kind == Rule::Kind::never) return level <= rule.allowed;
    return level <= Level::aggregate || (form && std::ranges::count(rule.forms, *form) > 0);
  }

  void hold_against_flows(const Rule& rule) {
    for (const Exit& outlet : exits_) {
      if (!outlet.item.is_under(rule) || allows(rule, outlet.level, outlet.form)) continue;
      if (const auto reached = nearest(to_of(outlet))) add_broken(rule, outlet, *reached);
    }
  }

  void add_broken(const Rule& rule, const Exit& outlet, PartyIndex reached) {
    const Flow& flow = plan_.flows[outlet.flow];
    draft_.findings.add(
        "agreement.rules.broken", outlet.at,
        fmt::format("{} can reach {}: flow '{}' (line {}) {} ({}), to '{}'{}; {} says: {}", outlet.item.text(),
                    place_of(reached), flow.name, flow.line, outlet.how, to_string(outlet.level),
                    plan_.parties[flow.to].name, way(flow.to, reached), name_of(rule), rule.says));
  }

  /// What brings it there, and why that party is covered.
  std::string way(PartyIndex to, PartyIndex reached) const {
    std::string out;
    for (const Step& step : spread_.path(to, reached)) out += "; " + describe(plan_.parties, step);
    if (!controls_.empty()) out += "; " + explain_control(plan_.parties, concern_, controls_, reached);
    if (const auto reason = reasons_.find(reached); reason != reasons_.end()) out += "; " + reason->second;
    return out;
  }

  std::string place_of(PartyIndex party) const {
    return fmt::format("'{}' (line {}: {})", plan_.parties[party].name, plan_.parties[party].line,
                       fmt::join(plan_.parties[party].countries, ", "));
  }

  /// Has the flows that carry what `rule` is about say by what the records in which it lies tell devices apart.
  void count_devices(const Rule& rule, const Flags& carrying) {
    for (const Exit& outlet : exits_) {
      if (!carrying[outlet.flow] || !counts(rule, outlet)) continue;
      Flow& flow = plan_.flows[outlet.flow];
      const bool given = std::ranges::count(flow.gives, outlet.collection, &GivenCollection::collection) > 0;
      if (flow.kind == Flow::Kind::gives && std::get<Datum::Kind>(outlet.item.id) == Datum::Kind::subject_id) {
        continue;  // An id belongs to no record, so each subject counts as one device.
      }
      if (flow.kind == Flow::Kind::gives && given) {
        tell_apart(flow, outlet.collection, rule.told_apart_by);
        continue;
      }
      draft_.findings.add(
          "agreement.rules.devices", outlet.at,
          fmt::format("flow '{}' (line {}) {}, and {} counts devices; devices cannot be counted in a module's output, "
                      "so such a flow must not release this data to covered parties",
                      flow.name, flow.line, outlet.how, name_of(rule)));
    }
  }

  /// A field within one of `categories` tells devices apart. Several, and several rules, make the finer division, of
  /// which the finest is by records: so no rule counts less than it says.
  void tell_apart(Flow& flow, CollectionIndex collection, const std::vector<std::string>& categories) {
    std::vector<FieldIndex> fields;
    const auto& declared = plan_.collections[collection].fields;
    for (std::size_t i = 0; i < declared.size(); ++i) {
      if (within(categories, declared[i].category)) fields.push_back(static_cast<FieldIndex>(i));
    }
    const auto before = std::ranges::find(flow.devices, collection, &CountedDevices::collection);
    if (before == flow.devices.end()) {
      flow.devices.push_back({collection, std::move(fields)});
    } else if (fields.empty() || before->fields.empty()) {
      before->fields.clear();
    } else {
      std::vector<FieldIndex> both;
      std::ranges::set_union(before->fields, fields, std::back_inserter(both));
      before->fields = std::move(both);
    }
  }

  /// A product is made of all subjects, and there is no counting those of whom its readers tell.
  void add_uncounted(const Rule& rule, const Flags& carrying) {
    for (const Exit& outlet : exits_) {
      if (!outlet.of_all || !carrying[outlet.flow] || !counts(rule, outlet)) continue;
      draft_.findings.add(
          "agreement.rules.broken", outlet.at,
          fmt::format("{} of any number of subjects can reach {}: flow '{}' (line {}) {}, and data released through a "
                      "product cannot be counted; {} says: {}",
                      outlet.item.text(), place_of(*nearest(to_of(outlet))), plan_.flows[outlet.flow].name,
                      plan_.flows[outlet.flow].line, outlet.how, name_of(rule), rule.says));
    }
  }

  /// Whoever passes on subjects' requests sees their exports: every field, in the clear, without a limit.
  /// Returns true if the rule is about a field, so that the exports need no further check.
  bool hold_against_exports(const Rule& rule) {
    if (rule.kind == Rule::Kind::never && rule.allowed >= Level::clear) return false;
    std::optional<RuleItem> held;
    for (CollectionIndex collection = 0; collection < plan_.collections.size(); ++collection) {
      for (FieldIndex field = 0; !held && field < plan_.collections[collection].fields.size(); ++field) {
        if (const RuleItem item = items_.of_field(collection, field); item.is_under(rule)) held = item;
      }
    }
    for (std::size_t i = 0; held && i < plan_.served_by.size(); ++i) {
      const auto reached = nearest(plan_.served_by[i]);
      if (!reached) continue;
      draft_.findings.add(
          "agreement.rules.broken", draft_.served_by_at[i],
          fmt::format("{} can reach {}: subjects are served by '{}', which passes on their exports, every field in the "
                      "clear and without a limit{}; {} says: {}",
                      held->text(), place_of(*reached), plan_.parties[plan_.served_by[i]].name,
                      way(plan_.served_by[i], *reached), name_of(rule), rule.says));
    }
    return held.has_value();
  }

  /// A link reaches whoever holds it, covered or not. A rule of the kind `only` is about the recipients that the
  /// agreement names, so its citation says what it leaves out.
  void hold_against_links(const Rule& rule, RuleStanding& standing) {
    for (const Channel& channel : plan_.channels) {
      if (channel.kind != Channel::Kind::file_link) continue;
      for (const Datum& datum : carried_by(plan_, channel)) {
        const RuleItem item = items_.of(datum);
        if (!item.is_under(rule) || allows(rule, datum.level, datum.form)) continue;
        if (rule.kind == Rule::Kind::only) {
          standing.cite += fmt::format("; not for those who hold a link to {}", agreement::name_of(plan_, datum));
          continue;
        }
        draft_.findings.add("agreement.rules.broken", {datum.line, 1},
                            fmt::format("{} can reach covered persons: anybody {}; {} says: {}", item.text(),
                                        describe(plan_, channel), name_of(rule), rule.says));
      }
    }
  }

  /// The people whom a release references count in the flow's limits.
  bool is_counted(const Channel& channel, const RuleStanding& standing) const {
    return channel.kind == Channel::Kind::references &&
           std::ranges::find_first_of(standing.limits, plan_.flows[*channel.flow].limits) != standing.limits.end();
  }

  /// Reports each party once, by the first channel that breaks `rule` with the data that `revision` knows of.
  void check_exposures(const Rule& rule, const RuleStanding& standing, bool exports_checked, std::uint32_t revision) {
    // Agreements were adopted under the other packs before this check existed. None had workloads or an escrow.
    const bool is_original = pack_.covers_all_channels || !plan_.workloads.empty() || plan_.escrow.has_value();
    Findings& findings = draft_.findings_of(std::max(revision, is_original ? 1U : 2U));
    for (const Exposure& exposure : exposures_) {
      const Channel& channel = *exposure.channel;
      if (exposure.datum.revision > revision || is_counted(channel, standing)) continue;
      if (reported_.contains(*channel.to) || (exports_checked && channel.kind == Channel::Kind::exports)) continue;
      if (!exposure.item.is_under(rule) || allows(rule, exposure.datum.level, exposure.datum.form)) continue;
      if (rule.kind == Rule::Kind::identifiers && !is_combined(rule, exposure, revision)) continue;
      reported_.insert(*channel.to);
      const bool is_escrow = channel.kind == Channel::Kind::escrow;
      if (is_escrow) reported_.insert(shares_.holders.begin(), shares_.holders.end());
      const std::string does = is_escrow ? "is a keyholder, and " + describe_shares(plan_, shares_) : describe(plan_, channel);
      std::string finding = fmt::format(
          "{} can reach {}: '{}' {}, which discloses {}{}{}; {} says: {}", exposure.item.text(),
          place_of(exposure.reached), plan_.parties[*channel.to].name, does, agreement::name_of(plan_, exposure.datum),
          rule.limit ? " without this threshold counting it" : "", way(*channel.to, exposure.reached), name_of(rule),
          rule.says);
      findings.add("agreement.rules.broken", {std::max(channel.line, 1U), 1}, with_advice(channel, std::move(finding)));
    }
  }

  /// True if the recipient or a related party also gets another identifier, or data that a bulk rule is about.
  bool is_combined(const Rule& rule, const Exposure& exposure, std::uint32_t revision) const {
    // What a workload collects under one category may be several identifiers.
    if (exposure.datum.kind == Datum::Kind::collected && !within(rule.alone, exposure.item.category)) return true;
    const auto combines = [&](PartyIndex to, const RuleItem& other, Level level, const std::optional<Form>& form) {
      if (party_links_[to] != party_links_[*exposure.channel->to] || other.id == exposure.item.id) return false;
      const auto applies = [&](const Rule& each) { return other.is_under(each) && !allows(each, level, form); };
      if (applies(rule) && !(within(rule.alone, other.category) && within(rule.alone, exposure.item.category))) {
        return true;
      }
      return std::ranges::any_of(pack_.rules,
                                 [&](const Rule& each) { return each.kind == Rule::Kind::bulk && applies(each); });
    };
    return std::ranges::any_of(
               exits_, [&](const Exit& each) { return combines(to_of(each), each.item, each.level, each.form); }) ||
           std::ranges::any_of(exposures_, [&](const Exposure& each) {
             return each.datum.revision <= revision &&
                    combines(*each.channel->to, each.item, each.datum.level, each.datum.form);
           });
  }

  /// Every view of a standing shows its citation, so the citation carries the caveat.
  void note_safeguards(RuleStanding& standing) const {
    for (const PartyIndex index : safeguarded_) {
      const Party& party = plan_.parties[index];
      standing.cite += fmt::format("; for '{}' by {}, {}: declared, not proven", party.name, party.safeguard,
                                   article_of_safeguard(party.safeguard));
    }
  }

  const RulePack& pack_;
  Position at_;
  const Spread& spread_;
  Draft& draft_;
  Plan& plan_;
  RuleItems items_;
  std::vector<Exit> exits_;
  std::vector<Exposure> exposures_;
  Shares shares_;  ///< that reach any covered party
  std::set<PartyIndex> reported_;         ///< by check_exposures, for the current rule
  std::set<PartyIndex> safeguarded_;      ///< who would be covered without a declared safeguard
  std::vector<std::size_t> party_links_;  ///< by party: the same for related ones
  Concern concern_;
  std::vector<Control> controls_;   ///< for concern_; of a pack that goes by countries
  Flags covered_;                   ///< by party
  Flags reaches_;                   ///< by flow: anything that names a subject reaches someone covered
  std::vector<std::size_t> links_;  ///< by flow: the same where what they carry can be joined
  std::vector<Scope> scopes_;
  /// Why parties are covered, of a pack that goes by place.
  std::map<PartyIndex, std::string> reasons_;
};

}  // namespace

void apply_rules(Draft& draft) {
  if (draft.adopted.empty()) return;
  const Spread spread(draft.plan.parties);
  std::optional<Spread> passed_on;  // for packs to which owners are nothing; made when there is one
  for (const AdoptedRules& adopted : draft.adopted) {
    if (adopted.pack.by_place && !passed_on) passed_on.emplace(draft.plan.parties, false);
    Holder(adopted, adopted.pack.by_place ? *passed_on : spread, draft).hold();
  }
}

}  // namespace holdfast::agreement
