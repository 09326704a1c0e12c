#include "trustee/rights/export_parties.h"

#include <boost/json.hpp>
#include <set>
#include <string>
#include <utility>

namespace holdfast::trustee {

boost::json::array list_parties(const Declared& declared, std::uint32_t version_in_force) {
  boost::json::array out;
  std::set<std::pair<std::string, std::string>> seen;  // name and legal name
  for (auto each = declared.plans.rbegin(); each != declared.plans.rend(); ++each) {
    const agreement::Plan& plan = *each->second;
    for (const agreement::Party& party : plan.parties) {
      const bool is_new = seen.emplace(party.name, party.legal_name).second;
      // An earlier version without a legal name describes the same party, and its contact is outdated.
      seen.emplace(party.name, "");
      if (!is_new || (party.legal_name.empty() && party.contact.empty())) continue;
      boost::json::object item{{"name", party.name}, {"role", to_string(party.role)}};
      if (!party.legal_name.empty()) item["legal-name"] = party.legal_name;
      if (!party.contact.empty()) item["contact"] = party.contact;
      item["countries"] = boost::json::value_from(party.countries);
      item["in-force"] = plan.version == version_in_force;
      out.push_back(std::move(item));
    }
  }
  return out;
}

}  // namespace holdfast::trustee
