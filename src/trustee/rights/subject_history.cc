#include "trustee/rights/subject_history.h"

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <set>
#include <tuple>

#include "agreement/checks/workload_channels.h"
#include "agreement/span.h"
#include "ledger/subjects/disclosed.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;
using agreement::Datum;
using agreement::Plan;

constexpr std::string_view kErasureLimit =
    "Erasure in the vault does not reach this workload's own database or its destinations, and this export does not "
    "include what they hold. Ask the app to export or delete that data.";
constexpr std::string_view kMirroredErasureLimit =
    "Erasure in the vault is passed on to this workload's database. It does not reach backups or the workload's "
    "destinations, and this export includes only what the vault mirrors.";

json::object& member_object(json::object& parent, const std::string& name) {
  json::value& member = parent[name];
  return member.is_object() ? member.get_object() : member.emplace_object();
}

/// Fields and keys go into `gives`, in place of the form that the flow gives them in. The rest goes into `also`.
void add_besides(const Plan& plan, const std::vector<Datum>& besides, json::object& item) {
  json::array also;
  for (const Datum& datum : besides) {
    if (datum.kind != Datum::Kind::field && datum.kind != Datum::Kind::key) {
      also.emplace_back(name_of(plan, datum));
      continue;
    }
    const agreement::Collection& collection = plan.collections[datum.collection];
    const std::string& name = datum.kind == Datum::Kind::key ? *collection.key : collection.fields[datum.field].name;
    member_object(member_object(item, "gives"), collection.name)[name] = datum.form.text();
  }
  if (!also.empty()) item["also"] = std::move(also);
}

/// Versions of the agreement share an item, so `names` may have the name already.
void add_name(const Plan& plan, const Datum& datum, json::array& names) {
  json::value name(name_of(plan, datum));
  if (std::ranges::find(names, name) == names.end()) names.push_back(std::move(name));
}

void add_carried(const Plan& plan, const agreement::Channel& channel, json::array& names) {
  for (const Datum& datum : carried_by(plan, channel)) add_name(plan, datum, names);
}

/// One item of `recipients`, without its counts. Empty if the entry disclosed nothing to a party.
json::object describe_recipient(const Plan* plan, const evidence::Entry& entry) {
  json::object out;
  if (const auto* released = std::get_if<evidence::Released>(&entry.event)) {
    boost::system::error_code ignored;
    out = {{"to", released->to}, {"flow", released->flow}, {"gives", json::parse(released->gives, ignored)}};
    if (released->lookup) out["found-by"] = json::value_from(*released->lookup);
    if (released->query) out["query"] = *released->query;
    if (released->reference) out["referenced-by"] = *released->reference;
    if (released->linked) out["linked"] = json::value_from(*released->linked);
    if (released->file) {
      const std::size_t dot = released->file->find('.');
      out["file"] = *released->file;
      out["gives"] =
          json::object{{released->file->substr(0, dot), json::object{{released->file->substr(dot + 1), "clear"}}}};
    }
    // Such a release has records of one collection only, or names the person in only one.
    if (const auto& name = released->reference ? released->reference : released->query;
        name && !released->file && out["gives"].is_object()) {
      const std::string collection = name->substr(0, name->find('.'));
      out["gives"] = json::object{{collection, json::value(out["gives"].get_object()[collection])}};
    }
  }
  const auto disclosed = plan != nullptr ? ledger::disclosed_by(*plan, entry) : std::nullopt;
  if (!disclosed) return out;
  if (!disclosed->flow) out = {{"to", plan->parties[disclosed->to].name}, {"flow", ""}, {"gives", json::object()}};
  if (disclosed->flow) out["use"] = plan->flows[*disclosed->flow].use;
  out["channel"] = to_string(disclosed->channel);
  if (const std::string& name = plan->parties[disclosed->to].legal_name; !name.empty()) out["legal-name"] = name;
  out["countries"] = json::value_from(plan->parties[disclosed->to].countries);
  out["abroad"] = plan->is_abroad(disclosed->to);
  add_besides(*plan, out.contains("file") ? std::vector<Datum>() : disclosed->besides, out);
  return out;
}

/// Counts entries that disclosed the same. Versions of the agreement that describe a recipient alike share an item.
class Recipients {
 public:
  explicit Recipients(const Declared& declared) : declared_(declared) {}

  void add(const evidence::Entry& entry) {
    const auto [known, is_new] = item_of_shape_.try_emplace(shape_of(entry), nullptr);
    if (is_new) {
      const auto plan = declared_.plans.find(entry.agreement);
      json::object item = describe_recipient(plan == declared_.plans.end() ? nullptr : plan->second.get(), entry);
      if (!item.empty()) {
        const std::string text = json::serialize(item);
        known->second = &items_.try_emplace(text, Item{std::move(item), 0, entry.at, entry.at}).first->second;
      }
    }
    if (known->second == nullptr) return;
    ++known->second->times;
    known->second->last = entry.at;
  }

  json::array list() const {
    json::array out;
    for (const auto& [text, item] : items_) {
      json::object& added = out.emplace_back(item.description).as_object();
      added["times"] = item.times;
      added["first"] = to_rfc3339(item.first);
      added["last"] = to_rfc3339(item.last);
    }
    return out;
  }

 private:
  struct Item {
    json::object description;
    std::uint64_t times = 0;
    UnixMillis first = 0, last = 0;
  };
  /// All that the description of an entry depends on.
  using Shape = std::tuple<std::uint32_t, std::size_t, std::string, std::string, std::optional<std::string>,
                           std::optional<std::vector<std::string>>, std::optional<std::string>,
                           std::optional<std::string>, std::optional<std::string>, bool, std::optional<std::vector<std::string>>>;

  static Shape shape_of(const evidence::Entry& entry) {
    if (const auto* released = std::get_if<evidence::Released>(&entry.event)) {
      return {entry.agreement,  entry.event.index(), entry.party,         released->flow, released->collection,
              released->lookup, released->query,     released->reference, released->file, released->link.has_value(), released->linked};
    }
    const auto* const opened = std::get_if<evidence::SessionOpened>(&entry.event);
    return {entry.agreement,
            entry.event.index(),
            entry.party,
            opened != nullptr ? opened->how : "",
            {},
            {},
            {},
            {},
            {},
            false,
            {}};
  }

  const Declared& declared_;
  std::map<std::string, Item> items_;
  std::map<Shape, Item*> item_of_shape_;
};

/// `may-hold` names everything that can reach the workload, and so each of its destinations.
void add_holdings(const Plan& plan, const agreement::Workload& workload, json::array& names) {
  for (const Datum& datum : *workload.holds) add_name(plan, datum, names);
}

/// The newest version that has `snapshots` for the workload comes first, and sets the time.
void add_snapshot_terms(const agreement::Workload& workload, bool in_force, json::object& item) {
  if (!workload.snapshots || item.contains("snapshots-kept-seconds")) return;
  item["snapshots-kept-seconds"] = workload.snapshots->keep.count();
  if (workload.snapshots->keeps_last) item["last-snapshot-kept"] = true;
  item["erasure"].as_string().append(
      std::string(in_force ? " The trustee keeps" : " Under an earlier version, the trustee kept") +
      " snapshots of this workload's data. An erased person stays in them for up to " +
      agreement::span_text(workload.snapshots->keep) + agreement::last_snapshot_text(workload.snapshots->keeps_last) +
      ", and in a backup of them until it is replaced.");
}

/// One item of `destinations`: a server that the workload or its pages connect to, a party that connects to the
/// workload, or a party that can read its logs or administer it.
json::object describe_destination(const Plan& plan, const agreement::Channel& channel,
                                  const agreement::Workload& workload, agreement::PartyIndex to) {
  json::object out{{"channel", to_string(channel.kind)}};
  if (channel.kind == agreement::Channel::Kind::destination) {
    out["name"] = workload.destinations[channel.endpoint].name;
    out["address"] = workload.destinations[channel.endpoint].address();
  } else if (channel.kind == agreement::Channel::Kind::workload_logs) {
    out["name"] = "logs";
  } else if (channel.kind == agreement::Channel::Kind::administrators) {
    out["name"] = "administrators";
  } else if (channel.kind == agreement::Channel::Kind::workload_staff) {
    out["name"] = "staff";
  } else {
    out["name"] = workload.ports[channel.endpoint].name;
    if (const agreement::BrowserOrigin* origin = browser_origin_of(plan, channel)) out["address"] = origin->origin;
  }
  out["to"] = plan.parties[to].name;
  if (!plan.parties[to].legal_name.empty()) out["legal-name"] = plan.parties[to].legal_name;
  out["countries"] = json::value_from(plan.parties[to].countries);
  out["abroad"] = plan.is_abroad(to);
  out["use"] = use_of(plan, channel);
  return out;
}

json::object describe_standing(const Plan& plan, const agreement::Channel& channel) {
  json::object item{{"channel", to_string(channel.kind)}, {"does", describe(plan, channel)}};
  if (channel.to) {
    item["to"] = plan.parties[*channel.to].name;
    item["countries"] = json::value_from(plan.parties[*channel.to].countries);
    item["abroad"] = plan.is_abroad(*channel.to);
  } else if (channel.kind == agreement::Channel::Kind::log) {
    item["linkable"] = plan.auditors.empty();
  } else if (channel.flow && plan.flows[*channel.flow].link_cache.count() > 0) {
    item["link-cache-seconds"] = std::chrono::seconds(plan.flows[*channel.flow].link_cache).count();
  }
  if (channel.flow) item["flow"] = plan.flows[*channel.flow].name;
  if (channel.collection) item["collection"] = plan.collections[*channel.collection].name;
  return item;
}

}  // namespace

Result<SubjectHistory> read_history(evidence::subjects::Index& subjects, const Declared& declared,
                                    const Pseudonym& subject, const std::function<void(std::string_view)>& on_entry) {
  SubjectHistory out;
  Recipients recipients(declared);
  HF_CHECK(subjects.search(subject, [&](std::uint64_t index, ByteView record) {
    const auto entry = evidence::Entry::decode(record);
    if (!entry || entry->subject() == nullptr || *entry->subject() != subject) return;
    if (entry->salt)
      on_entry(json::serialize(json::object{{"index", index}, {"private", evidence::private_part_of(record)}}));
    if (const auto* objected = std::get_if<evidence::SubjectObjected>(&entry->event)) {
      out.chosen_at[objected->use] = entry->at;
    } else if (const auto* consented = std::get_if<evidence::SubjectConsented>(&entry->event)) {
      out.chosen_at[consented->use] = entry->at;
    }
    recipients.add(*entry);
  }));
  out.recipients = recipients.list();
  return out;
}

json::array standing_channels(const Declared& declared, std::uint32_t version_in_force) {
  json::array out;
  std::map<std::string, std::size_t> listed;
  // The newest comes first, so a channel that is still open is listed as such.
  for (auto each = declared.plans.rbegin(); each != declared.plans.rend(); ++each) {
    const Plan& plan = *each->second;
    for (const agreement::Channel& channel : plan.channels) {
      if (is_logged_per_subject(channel.kind)) continue;
      json::object item = describe_standing(plan, channel);
      const auto [place, is_new] = listed.try_emplace(json::serialize(item), out.size());
      if (is_new) {
        item["in-force"] = plan.version == version_in_force;
        item["carries"] = json::array();
        out.push_back(std::move(item));
      }
      add_carried(plan, channel, out[place->second].as_object()["carries"].as_array());
    }
  }
  return out;
}

json::object describe_holder(const Plan& version, const ledger::Custody::Holder& holder, UnixMillis now) {
  const agreement::Channel channel{agreement::Channel::Kind::custody, version.find_party(holder.party)};
  json::object item = describe_standing(version, channel);
  if (holder.role == ledger::Custody::Holder::Role::rehearser) {
    item["does"] = "may open a backup of all data to rehearse a recovery. That it deletes the data is only its claim";
    item["rehearsal"] = true;
  }
  item["in-force"] = holder.is_current(now);
  add_carried(version, channel, item["carries"].emplace_array());
  return item;
}

json::array list_workloads(const Declared& declared, std::uint32_t version_in_force) {
  using Kind = agreement::Channel::Kind;
  json::array out;
  std::map<std::string, std::size_t> place_of_workload;
  std::set<std::pair<std::string, std::string>> listed;
  // The newest comes first, so what is still in force is listed as such.
  for (auto each = declared.plans.rbegin(); each != declared.plans.rend(); ++each) {
    const Plan& plan = *each->second;
    const bool in_force = plan.version == version_in_force;
    for (const agreement::Workload& workload : plan.workloads) {
      const auto [place, is_new] = place_of_workload.try_emplace(workload.name, out.size());
      if (is_new) {
        const bool is_mirrored = in_force && plan.is_mirror(plan.parties[workload.party].name);
        out.push_back(json::object{{"name", workload.name},
                                   {"in-force", in_force},
                                   {"erasure", is_mirrored ? kMirroredErasureLimit : kErasureLimit},
                                   {"may-hold", json::array()},
                                   {"destinations", json::array()}});
      }
      add_snapshot_terms(workload, in_force, out[place->second].as_object());
      add_holdings(plan, workload, out[place->second].as_object()["may-hold"].as_array());
    }
    for (const agreement::Channel& channel : plan.channels) {
      const bool is_outlet = channel.kind == Kind::destination || channel.kind == Kind::published_port ||
                             needs_workload_ticket(channel) || channel.kind == Kind::browser_origin ||
                             channel.kind == Kind::administrators;
      if (!is_outlet || !channel.workload || !channel.to) continue;
      const agreement::Workload& workload = plan.workloads[*channel.workload];
      json::object item = describe_destination(plan, channel, workload, *channel.to);
      if (!listed.emplace(workload.name, json::serialize(item)).second) continue;
      item["in-force"] = in_force;
      out[place_of_workload[workload.name]].as_object()["destinations"].as_array().push_back(std::move(item));
    }
  }
  return out;
}

}  // namespace holdfast::trustee
