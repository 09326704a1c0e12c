#include "audit/page/channel_rows.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <map>
#include <set>

#include "agreement/checks/channels.h"

namespace holdfast::page {
namespace {

boost::json::object party_view(const report::Party& party) {
  return {{"name", party.name},
          {"legal_name", party.legal_name},
          {"place", fmt::format("{}", fmt::join(party.countries, ", "))},
          {"abroad", party.abroad},
          {"safeguard", safeguard_text(party.safeguard)}};
}

}  // namespace

std::string safeguard_text(const std::string& safeguard) {
  return safeguard.empty() ? "" : fmt::format("safeguard: {} (declared, not proven)", safeguard);
}

boost::json::array channel_rows(const std::vector<report::StandingChannel>& channels) {
  report::Party anybody;
  anybody.name = "anybody";
  std::set<std::uint32_t> versions;
  for (const auto& channel : channels) versions.insert(channel.agreements.begin(), channel.agreements.end());
  std::map<std::pair<int, std::string>, boost::json::object> rows;
  for (const report::StandingChannel& channel : channels) {
    const boost::json::object view = party_view(channel.party.value_or(anybody));
    const int rank = channel.party ? static_cast<int>(!channel.party->abroad) : 2;
    const auto [row, fresh] = rows.try_emplace({rank, boost::json::serialize(view)}, view);
    if (fresh) row->second["does"].emplace_array();
    std::string text = channel.does;
    if (const auto& its = channel.agreements; its.size() < versions.size()) {
      text += fmt::format(" (version{} {})", its.size() == 1 ? "" : "s", fmt::join(its, ", "));
    }
    row->second["does"].as_array().push_back(boost::json::object{{"text", std::move(text)}});
  }
  boost::json::array out;
  for (auto& [order, row] : rows) out.push_back(std::move(row));
  return out;
}

boost::json::array custody_abroad(const std::vector<report::StandingChannel>& channels) {
  boost::json::array out;
  for (const report::StandingChannel& each : channels) {
    const bool is_custody = each.channel == to_string(agreement::Channel::Kind::custody);
    if (is_custody && each.party && each.party->abroad) out.push_back(party_view(*each.party));
  }
  return out;
}

}  // namespace holdfast::page
