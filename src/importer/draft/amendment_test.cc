#include "importer/draft/amendment.h"

#include <gtest/gtest.h>

namespace holdfast::importer::draft {
namespace {

std::string amended(const std::string& document) {
  return amend_document(document, {"app", "keeper", "", "\n# Note\ncollections:\n  users:\n    keep: 5y\n"})
      .value_or("refused");
}

TEST(Amendment, KeepsCommentsAndIndentation) {
  EXPECT_EQ(amended("subjects:\n    served-by:\n    - a  # é\n\n# Data\ncollections:\n    old: 1\n# Flows\nflows: 1\n"),
            "subjects:\n    served-by:\n    - app\n    - a  # é\n    mirrored-by: {party: app, erase-within: 7d}\n\n"
            "# Data\ncollections:\n    old: 1\n\n    users:\n      keep: 5y\n# Flows\nflows: 1\n");
}

TEST(Amendment, ExtendsTermsInBraces) {
  EXPECT_EQ(amended("subjects: {mirrored-by: x}\n"),
            "subjects: {served-by: [app, keeper], mirrored-by: x}\n\n# Note\ncollections:\n  users:\n    keep: 5y\n");
  EXPECT_EQ(amended("subjects: {mirrored-by: é, served-by: 'a'}\ncollections: {} # none\n"),
            "subjects: {mirrored-by: é, served-by: [app, 'a']}\ncollections:  # none\n\n  users:\n    keep: 5y\n");
  EXPECT_EQ(amended("subjects: {country: DE}\ncollections: {old: 1}\n"), "refused");
}

TEST(Amendment, AddsATermToAWorkloadInEitherLayout) {
  const std::string document = "workloads:\n  a: {runs-as: x}\n  b:\n    # Ours\n    runs-as: y\n";
  EXPECT_EQ(with_staff_term(document, "b", "1"),
            "workloads:\n  a: {runs-as: x}\n  b:\n    # Ours\n    staff: 1\n    runs-as: y\n");
  EXPECT_EQ(with_staff_term(document, "a", "1"),
            "workloads:\n  a: {staff: 1, runs-as: x}\n  b:\n    # Ours\n    runs-as: y\n");
}

TEST(Amendment, FillsABlankStaffTerm) {
  for (const std::string blank : {" \"\"", " ''", ""}) {
    EXPECT_EQ(with_staff_term("workloads:\n  a:\n    staff:" + blank + "  # ours\n    runs-as: x\n", "a", "1"),
              "workloads:\n  a:\n    staff: 1  # ours\n    runs-as: x\n");
  }
}

}  // namespace
}  // namespace holdfast::importer::draft
