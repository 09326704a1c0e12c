#include "audit/page/export_reader.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>

namespace holdfast::page {
namespace {

TEST(ExportReader, FindsTheRecordsWhereverThePiecesEnd) {
  constexpr std::string_view kExport = R"({"subject":"a\"[:{\\","collections":{"records":{"categories":{"records":"x"},
    "records":[{"fields":{"records":["]"]}} , {"key":"2"}]},"entries":{"records":[]}},
    "referenced-in":{"mail":{"records":[{"key":"3"}]}},"entries":[{"index":1}],"last":[1]})";
  for (std::size_t size = 1; size <= kExport.size(); ++size) {
    std::string seen;
    ExportReader reader([&seen](const ExportReader::List& list, const boost::json::object& record) {
      seen += std::to_string(list.number) + list.collection + (list.is_of_others ? "!" : "") + serialize(record);
    });
    for (std::size_t at = 0; at < kExport.size(); at += size) ASSERT_TRUE(reader.read(kExport.substr(at, size)));
    EXPECT_EQ(seen, R"(0records{"fields":{"records":["]"]}}0records{"key":"2"}2mail!{"key":"3"})");
    EXPECT_EQ(serialize(reader.finish().value()),
              R"({"subject":"a\"[:{\\","collections":{"records":{"categories":{"records":"x"},"records":[0]},)"
              R"("entries":{"records":[1]}},"referenced-in":{"mail":{"records":[2]}},"entries":[],"last":[1]})");
  }
}

TEST(ExportReader, AnExportThatIsCutOffHasNoOutline) {
  constexpr std::string_view kExport = R"({"collections":{"a":{"records":[{"key":"1"}]}},"entries":[{"index":1}]})";
  for (std::size_t size = 0; size < kExport.size(); ++size) {
    ExportReader reader;
    ASSERT_TRUE(reader.read(kExport.substr(0, size)));
    EXPECT_FALSE(reader.finish());
  }
}

}  // namespace
}  // namespace holdfast::page
