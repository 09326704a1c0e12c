#include "audit/report/countries.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "audit/report/subjects.h"

namespace holdfast::report {
namespace {

void add_to_country(Country& country, const Recipient& recipient, std::size_t index) {
  country.recipients.push_back(index);
  country.releases += recipient.releases;
  country.records += recipient.records;
  country.bytes += recipient.bytes;
  country.withheld = country.withheld || recipient.withheld;
  std::ranges::copy(recipient.flows, std::back_inserter(country.flows));
  std::ranges::copy(recipient.disclosures, std::back_inserter(country.disclosures));
  std::ranges::copy(recipient.endpoints, std::back_inserter(country.endpoints));
}

}  // namespace

std::vector<Country> sum_by_country(const Report& report, const std::vector<std::string>& home) {
  std::map<std::string, Country> by_code;
  for (std::size_t i = 0; i < report.recipients.size(); ++i) {
    const Recipient& recipient = report.recipients[i];
    for (const std::string& code : recipient.party.countries) add_to_country(by_code[code], recipient, i);
  }
  std::vector<Country> out;
  for (auto& [code, country] : by_code) {
    country.code = code;
    country.abroad = std::ranges::find(home, code) == home.end();
    SubjectSet subjects;
    for (const std::size_t i : country.flows) subjects.add(report.flows[i].subjects);
    for (const std::size_t i : country.disclosures) subjects.add(report.disclosures[i].subjects);
    country.subjects = subjects.count();
    out.push_back(std::move(country));
  }
  std::ranges::stable_sort(out, std::ranges::greater{}, &Country::abroad);
  return out;
}

std::vector<std::string> parties_of(const Report& report, const Country& country) {
  std::set<std::string> names;
  for (const std::size_t i : country.recipients) names.insert(report.recipients[i].party.name);
  return {names.begin(), names.end()};
}

std::uint64_t handovers_of(const Report& report, const Country& country) {
  std::uint64_t count = 0;
  for (const std::size_t i : country.disclosures) {
    if (!report.disclosures[i].flow) count += report.disclosures[i].trace.entries.count();
  }
  return count;
}

std::uint64_t counts_of(const Report& report, const Country& country) {
  std::uint64_t count = 0;
  for (const std::size_t i : country.disclosures) {
    if (report.disclosures[i].channel == "count") count += report.disclosures[i].trace.entries.count();
  }
  return count;
}

}  // namespace holdfast::report
