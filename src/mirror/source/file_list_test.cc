#include "mirror/source/file_list.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace holdfast::mirror {
namespace {

using Paths = std::vector<std::string>;

FileMapping list_at(Paths steps) {
  FileMapping out;
  out.steps = std::move(steps);
  return out;
}

std::string php(std::string_view text) { return fmt::format("s:{}:\"{}\";", text.size(), text); }

TEST(FileList, ReadsNamesFromJsonAndPhpRelativeToAPath) {
  EXPECT_EQ(locations_in(list_at({"*"}), R"(||["a\/1.png", null, "", "\u00e9"])"), (Paths{"a/1.png", "é"}));
  EXPECT_EQ(locations_in(list_at({"1", "url"}), R"(a|-|-b/||[{"url": "x"}, {"url": "y"}])"), Paths{"a||b/y"});
  const std::string sizes = R"(a:2:{s:5:"width";d:1.5;s:5:"sizes";a:3:{i:0;a:1:{s:4:"file";s:6:"é.png";})"
                            R"(i:1;O:8:"stdClass":1:{s:4:"file";s:3:"";}";}i:2;b:0;}})";
  EXPECT_EQ(locations_in(list_at({"sizes", "*", "file"}), "2026/01/x.png||" + sizes),
            (Paths{"2026/01/é.png", "2026/01/\";}"}));
  for (const char* const empty : {"||", "||null", "||[]", "||a:0:{}", "||b:0;"})
    EXPECT_EQ(locations_in(list_at({"*"}), empty), Paths()) << empty;
}

TEST(FileList, ATextThatLooksLikeAnEntryNamesNothing) {
  const std::string caption = php("\";" + php("file") + php("other.png"));
  EXPECT_EQ(locations_in(list_at({"file"}), "||a:2:{" + php("file") + php("own.png") + php("caption") + caption + "}"),
            Paths{"own.png"});
}

TEST(FileList, AnUnreadableListRemovesNothingButKeepsItsClaims) {
  std::string deep;
  for (int i = 0; i < 100'000; ++i) deep += "a:1:{i:0;";
  for (const std::string& text : Paths{"a.png,b.png", R"("a.png")", R"([{"url": "a.png"}])", R"(["a.png")",
                                       R"(a:1:{i:0;s:4:"a.png";})", R"(a:1:{i:0;s:18446744073709551615:"a";})",
                                       "a:99999999999:{}", "a:0:{}x", deep, std::string(100'000, '[')})
    EXPECT_EQ(locations_in(list_at({"*"}), "||" + text), Paths{std::string(kUnreadableList)}) << text.substr(0, 40);
  EXPECT_EQ(locations_in(list_at({"*"}), std::string(2000, 'x') + R"(/||["a"])"), Paths{std::string(kUnreadableList)});
  EXPECT_EQ(paths_claimed_by(list_at({"*"}), R"(d/||["e\/a.png", "b.p)", {"d/e/a.png"}), Paths{"d/e/a.png"});
}

TEST(FileList, AClaimHoldsInAnySpelling) {
  EXPECT_EQ(paths_claimed_by(list_at({"*"}), R"(/d/||["./a", "../e//b", "c"])", {"d/a", "e/b", "f"}),
            (Paths{"d/a", "e/b"}));
}

TEST(FileList, AListPastTheLimitsIsRefusedButKeepsItsClaims) {
  const auto list_of = [](const std::string& folder, std::size_t count) {
    std::string text = fmt::format("{}||a:{}:{{", folder, count);
    for (std::size_t i = 0; i < count; ++i) text += fmt::format("i:{};{}", i, php(fmt::format("{:06}", i)));
    return text + "}";
  };
  const Paths refused{std::string(kOverlongList)};
  EXPECT_EQ(locations_in(list_at({"*"}), list_of("", kListNamesMax)).size(), kListNamesMax);
  EXPECT_EQ(locations_in(list_at({"*"}), list_of("", kListNamesMax + 1)), refused);
  const std::string folder = std::string(1017, 'x') + "/";
  EXPECT_EQ(locations_in(list_at({"*"}), list_of(folder, 1024)).size(), 1024);
  EXPECT_EQ(locations_in(list_at({"*"}), list_of(folder, 1025)), refused);
  EXPECT_EQ(paths_claimed_by(list_at({"*"}), list_of("d/", 200'000), {"d/199999"}), Paths{"d/199999"});
}

}  // namespace
}  // namespace holdfast::mirror
