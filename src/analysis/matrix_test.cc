#include "analysis/matrix.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <boost/json.hpp>

#include "analysis/fixture_test.h"
#include "base/json_access.h"

namespace holdfast::analysis {
namespace {

using testing::ElementsAre;
using testing::UnorderedElementsAre;

std::string birthdate_flow(std::string_view name, std::string_view use, std::string_view form,
                           std::string_view terms = "") {
  return fmt::format("  {}: {{to: maker, use: {}, gives: {{profile: {{birthdate: {}}}}}{}}}\n", name, use, form, terms);
}

/// Each way by which the birth date reaches maker, as "form flow until".
std::vector<std::string> birthdate_ways(const std::string& flows) {
  const std::string document = base_document({{"\nflows:\n", "\nflows:\n" + flows}});
  const boost::json::value all = analysis_json(reach_of(document));
  std::vector<std::string> out;
  for (const boost::json::value& cell : json_items(all, "cells")) {
    if (json_string(cell, "party") != "maker" || !json_string(cell, "category").ends_with("date_of_birth")) continue;
    out.push_back(
        fmt::format("{} {} {}", json_string(cell, "form"), json_string(cell, "flow"), json_string(cell, "until")));
  }
  return out;
}

TEST(Matrix, TheMorePreciseFormStandsWhateverItsUse) {
  for (const auto& [first, second] : {std::pair("analytics", "marketing"), std::pair("marketing", "analytics")}) {
    EXPECT_THAT(birthdate_ways(birthdate_flow("a", first, "year") + birthdate_flow("b", second, "month")),
                ElementsAre("month b "));
  }
}

TEST(Matrix, ALesserFormStaysIfItLastsLonger) {
  EXPECT_THAT(birthdate_ways(birthdate_flow("a", "analytics", "month") +
                             birthdate_flow("b", "analytics", "clear", ", until: 2030-01-31")),
              ElementsAre("clear b 2030-01-31", "month a "));
}

TEST(Matrix, FormsThatCannotBeComparedBothStay) {
  EXPECT_THAT(
      birthdate_ways(birthdate_flow("a", "analytics", "month") + birthdate_flow("b", "marketing", "age band of 5")),
      UnorderedElementsAre("month a ", "age band of 5 b "));
}

}  // namespace
}  // namespace holdfast::analysis
