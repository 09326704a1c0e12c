#include "analysis/compare_channels.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "agreement/checks/channels.h"
#include "agreement/party_names.h"
#include "agreement/sections/mail_sign_in.h"
#include "agreement/span.h"
#include "analysis/danger.h"

namespace holdfast::analysis {
namespace {

using namespace agreement;
using Kind = Change::Kind;

constexpr std::string_view kPrivateMembers = "devices, notices, records, size, subject, through, ticket and use";

/// The channels that `wanted` selects, by a sentence that is the same in every version that has the channel.
std::map<std::string, const Channel*> channels_by_text(const Plan& plan, bool (*wanted)(const Plan&, const Channel&)) {
  std::map<std::string, const Channel*> out;
  for (const Channel& channel : plan.channels) {
    if (!wanted(plan, channel)) continue;
    out.emplace(fmt::format("'{}' {}", plan.parties[*channel.to].name, describe(plan, channel)), &channel);
  }
  return out;
}

void compare_selected(const Plan& before, const Plan& after, bool (*wanted)(const Plan&, const Channel&), Level level,
                      std::vector<Change>& out) {
  const auto was = channels_by_text(before, wanted), now = channels_by_text(after, wanted);
  for (const auto& [text, channel] : now) {
    if (was.contains(text)) continue;
    out.push_back({Kind::opens, danger_of(Kind::opens, level, after, *channel->to), text, "", channel->line, 0});
  }
  for (const auto& [text, channel] : was) {
    if (now.contains(text)) continue;
    out.push_back({Kind::closes, danger_of(Kind::closes, level, before, *channel->to), "no longer applies: " + text, "", 0,
                   channel->line});
  }
}

bool is_audit(const Plan& /*plan*/, const Channel& channel) { return channel.kind == Channel::Kind::audit; }

bool is_sign_in(const Plan& /*plan*/, const Channel& channel) { return is_sign_in_channel(channel); }

bool gives_keys_of_others(const Plan& plan, const Channel& channel) {
  return channel.kind == Channel::Kind::record_keys && !returns_own_data(plan, channel);
}

bool shows_parents_of_others(const Plan& plan, const Channel& channel) {
  return (channel.kind == Channel::Kind::missing_parent || channel.kind == Channel::Kind::parent_status) &&
         !returns_own_data(plan, channel);
}

void compare_auditors(const Plan& before, const Plan& after, std::vector<Change>& out) {
  if (before.auditors.empty() == after.auditors.empty()) {
    compare_selected(before, after, is_audit, Level::token, out);
  } else if (after.auditors.empty()) {
    // Anybody in any country can read the public log.
    out.push_back({Kind::opens, kDangerOpens + kDangerOpensAbroad + kDangerLevel * std::uint32_t{3},
                   fmt::format("the log no longer has auditors: the members {} return to receipts and public entries, "
                               "so anybody can link each person's new entries",
                               kPrivateMembers),
                   "", 0, before.auditors_line});
  } else {
    // The first auditors gain nothing: they could read all of it in the public log.
    out.push_back(term(Kind::tightens,
                       fmt::format("the log gets auditors ({}): the members {} leave the receipts and public entries "
                                   "about people, and move to private parts. Earlier entries stay linkable",
                                   fmt::join(names_of(after, after.auditors), ", "), kPrivateMembers),
                       after.auditors_line, 0));
  }
}

/// Data that loses or changes its category leaves the prohibitions of the old one.
void compare_category(const std::string& what, const std::string& was, const std::string& now, std::uint32_t line,
                      std::uint32_t old_line, std::vector<Change>& out) {
  if (was == now) return;
  std::string text = fmt::format("{} are {}; before: {}", what, now.empty() ? "uncategorised" : "in category " + now,
                                 was.empty() ? "uncategorised" : was);
  out.push_back(was.empty() ? term(Kind::tightens, std::move(text), line, old_line)
                            : unbound(now.empty() ? Kind::loosens : Kind::alters, std::move(text), line, old_line));
}

void compare_home(const Plan& before, const Plan& after, std::vector<Change>& out) {
  // compare_terms reports another country of the subjects, which is the whole change if neither has a region.
  if (before.home == after.home || (before.home.size() == 1 && after.home.size() == 1)) return;
  std::string text = fmt::format("the home region is {}; before: {}", after.home_name, before.home_name);
  out.push_back(std::ranges::includes(before.home, after.home) ? term(Kind::tightens, std::move(text), 0, 0)
                                                               : unbound(Kind::loosens, std::move(text), 0, 0));
}

/// A safeguard can make a rule pack allow a transfer, so no change of one is known only to close.
void compare_safeguards(const Plan& before, const Plan& after, std::vector<Change>& out) {
  const auto text = [](const Party& party) { return party.safeguard.empty() ? "none" : party.safeguard; };
  for (const Party& party : after.parties) {
    const auto index = before.find_party(party.name);
    const Party old = index ? before.parties[*index] : Party();
    if (old.safeguard == party.safeguard) continue;
    out.push_back(term(Kind::alters,
                       fmt::format("the declared safeguard for transfers to '{}' is {}; before: {}", party.name,
                                   text(party), text(old)),
                       party.line, old.line));
  }
}

/// Another legal name may be another company, and another contact sends people's requests elsewhere. Signers must see
/// both, so neither counts as a change that only closes.
void compare_identities(const Plan& before, const Plan& after, std::vector<Change>& out) {
  const auto text = [](const std::string& value) { return value.empty() ? "none" : fmt::format("\"{}\"", value); };
  for (const Party& party : after.parties) {
    const auto index = before.find_party(party.name);
    const Party old = index ? before.parties[*index] : Party();
    const auto compare = [&](std::string_view what, const std::string& was, const std::string& now) {
      if (was == now) return;
      out.push_back(term(Kind::alters,
                         fmt::format("the {} of '{}' is {}; before: {}", what, party.name, text(now), text(was)),
                         party.line, old.line));
    };
    compare("legal name", old.legal_name, party.legal_name);
    compare("contact", old.contact, party.contact);
  }
}

/// A mirror brings both a channel and a duty to erase, so no change of it is known only to close.
void compare_mirrors(const Plan& before, const Plan& after, std::vector<Change>& out) {
  const auto text = [](const Plan& plan) {
    if (!plan.mirrored_by) return std::string("no database");
    return fmt::format("the database of '{}', which holds the data in plaintext and erases people within {}",
                       plan.parties[plan.mirrored_by->party].name, span_text(plan.mirrored_by->erase_within));
  };
  const auto line = [](const Plan& plan) { return plan.mirrored_by ? plan.mirrored_by->line : 0U; };
  if (text(before) == text(after)) return;
  out.push_back(unbound(Kind::alters, fmt::format("the vault mirrors {}; before: {}", text(after), text(before)),
                        line(after), line(before)));
}

}  // namespace

void compare_channels(const Plan& before, const Plan& after, std::vector<Change>& out) {
  compare_auditors(before, after, out);
  compare_selected(before, after, gives_keys_of_others, Level::clear, out);
  compare_selected(before, after, shows_parents_of_others, Level::clear, out);
  compare_selected(before, after, is_sign_in, Level::clear, out);
  compare_category("subject ids", before.id_category, after.id_category, 0, 0, out);
  for (const Collection& collection : after.collections) {
    const auto index = before.find_collection(collection.name);
    if (!index || !collection.key || !before.collections[*index].key) continue;
    const Collection& old = before.collections[*index];
    compare_category(fmt::format("the record keys of '{}'", collection.name), old.key_category, collection.key_category,
                     collection.line, old.line, out);
  }
  compare_mirrors(before, after, out);
  compare_home(before, after, out);
  compare_safeguards(before, after, out);
  compare_identities(before, after, out);
}

}  // namespace holdfast::analysis
