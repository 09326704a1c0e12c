#include "cli/commands/audit/other_disclosures.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/plain.h"
#include "cli/frame/command.h"
#include "ledger/subjects/disclosed.h"
#include "ledger/subjects/mail_sign_in.h"

namespace holdfast::cli {
namespace {

/// A forged log can name any number of flows and fields.
constexpr std::size_t kDisclosureRowsMax = 16'384;
constexpr const char* kByLink = ", by a link that anybody who has it can use";

/// Equal for the entries of one party that disclose the same. Empty for an entry that cannot disclose more than
/// `gives`.
std::string disclosure_shape(const evidence::Entry& entry) {
  if (const auto* released = std::get_if<evidence::Released>(&entry.event)) {
    if (!released->lookup && !released->collection && !released->query && !released->reference && !released->file)
      return {};
    return fmt::format("{} {} {} {} {} {} {}", released->flow, released->file.value_or(""),
                       released->file && released->link, released->collection.value_or(""),
                       released->query.value_or(""), released->reference.value_or(""),
                       fmt::join(released->lookup.value_or(std::vector<std::string>()), ","));
  }
  if (const auto* answered = std::get_if<evidence::QueryAnswered>(&entry.event)) {
    return fmt::format("{} {} {}", answered->flow, answered->query, answered->result);
  }
  if (const auto* mailed = std::get_if<evidence::SignInMailed>(&entry.event))
    return ledger::is_mailed_to_nobody(entry) ? "" : "mail to " + mailed->to;
  if (const auto* opened = std::get_if<evidence::SessionOpened>(&entry.event)) return opened->how;
  return std::holds_alternative<evidence::SubjectExported>(entry.event) ? "export" : "";
}

/// Tells rows apart that disclose the same data through one flow.
std::string occasion_of(const evidence::Entry& entry) {
  if (const auto* answered = std::get_if<evidence::QueryAnswered>(&entry.event))
    return (answered->result == "count" ? ", count of " : ", empty result of ") + answered->query;
  const auto* released = std::get_if<evidence::Released>(&entry.event);
  if (!released) return {};
  const std::string file = !released->file ? "" : released->link ? kByLink : ", the file itself";
  return file + (released->query ? ", query " + *released->query : "") +
         (released->reference ? ", the person in " + *released->reference : "");
}

}  // namespace

void OtherDisclosures::on_entry(std::uint64_t /*index*/, const evidence::Entry& entry, const ledger::Ledger& before) {
  if (!before.plan()) return;
  if (std::string shape = disclosure_shape(entry); !shape.empty())
    count(*before.plan(), entry, std::move(shape), false);
  const auto* const released = std::get_if<evidence::Released>(&entry.event);
  if (released && released->linked && !released->reference)
    count(*before.plan(), entry, fmt::format("{}:{}", released->flow, fmt::join(*released->linked, ",")), true);
}

void OtherDisclosures::count(const agreement::Plan& plan, const evidence::Entry& entry, std::string shape,
                             bool is_of_links) {
  Key key(plan.version, entry.party, std::move(shape));
  if (const auto known = rows_.find(key); known != rows_.end()) {
    ++known->second.times;
    return;
  }
  if (rows_.size() == kDisclosureRowsMax) return;
  Row& row = rows_[std::move(key)];
  const auto disclosed = is_of_links ? ledger::disclosed_by_links(plan, entry) : ledger::disclosed_by(plan, entry);
  if (!disclosed) return;
  row.to = plan.parties[disclosed->to].name;
  row.channel = to_string(disclosed->channel);
  if (disclosed->flow) row.flow = plan.flows[*disclosed->flow].name;
  row.occasion = is_of_links ? kByLink : occasion_of(entry);
  row.agreement = plan.version;
  for (const agreement::Datum& datum : disclosed->besides) row.learned.push_back(name_of(plan, datum));
  row.times = 1;
}

boost::json::array OtherDisclosures::to_json() const {
  boost::json::array out;
  for (const auto& [key, row] : rows_) {
    if (row.learned.empty()) continue;
    out.push_back(boost::json::object{{"to", row.to},
                                      {"channel", row.channel},
                                      {"flow", row.flow},
                                      {"agreement", row.agreement},
                                      {"learned", boost::json::value_from(row.learned)},
                                      {"times", row.times}});
  }
  return out;
}

void OtherDisclosures::print() const {
  bool is_first = true;
  for (const auto& [key, row] : rows_) {
    if (row.learned.empty()) continue;
    if (std::exchange(is_first, false)) print_line("\nAlso disclosed, in the entries that this run checked:");
    const std::string what =
        row.channel == "sign-in-mail" ? row.learned.front() + " and a sign-in code, if the address was known"
        : row.flow.empty()            ? fmt::format("everything about a person ({})", row.channel)
                           : fmt::format("{}{} (flow {}{})", row.channel == "count" ? "exact counts by " : "",
                                         fmt::join(row.learned, ", "), row.flow, row.occasion);
    print_line(to_plain(fmt::format("    to {}, {} under version {}: {}", row.to, counted(row.times, "time", "times"),
                                    row.agreement, what)));
  }
}

}  // namespace holdfast::cli
