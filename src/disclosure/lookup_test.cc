#include "disclosure/lookup.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>
#include <random>

#include "disclosure/lookup_v1.h"
#include "disclosure/unicode.h"

namespace holdfast::disclosure {
namespace {

using As = agreement::FindBy::As;

TEST(Lookup, TakesForTheSameWhatPeopleDo) {
  EXPECT_EQ(comparable_as({As::email}, " Ada@Example.ORG\n"), "ada@example.org");
  EXPECT_EQ(comparable_as({As::email}, "ＡＤＡ＠example.org"), "ada@example.org");
  EXPECT_EQ(comparable_as({As::email}, "Mu\u0308ller@example.org"),
            comparable_as({As::email}, "M\u00dcLLER@example.org"));
  EXPECT_EQ(comparable_as({As::name}, "  Ada\u00a0 Love\u200blace "), "ada lovelace");
  EXPECT_EQ(comparable_as({As::name}, "Straße"), comparable_as({As::name}, "STRASSE"));
  EXPECT_NE(comparable_as({As::name}, "ada"), comparable_as({As::name}, "àda"));
  EXPECT_NE(comparable_as({As::email}, "a.da@example.org"), comparable_as({As::email}, "ada@example.org"));
}

TEST(Lookup, KeepsNumbersOnlyWithinAScope) {
  const agreement::FindBy american{.as = As::phone, .country = "US"}, german{.as = As::phone, .country = "DE"};
  PhoneScope::Forms forms;
  {
    const PhoneScope scope(forms);
    for (int repeats = 0; repeats < 2; ++repeats) {
      EXPECT_EQ(comparable_as(american, "415 555 2671"), "+14155552671");
      EXPECT_EQ(lookup_key(german, "415 555 2671"), "+494155552671");
      EXPECT_FALSE(check_findable(american, "none"));
    }
  }
  EXPECT_EQ(comparable_as(american, "415 555 2672"), "+14155552672");
  EXPECT_EQ(forms.size(), 3u);
}

TEST(Lookup, KnowsWhatIsNoValue) {
  for (const char* text :
       {"", " ", "ada", "@", "ada@", "@example.org", "ada @example.org", "ada@exam ple.org", "\u200b"}) {
    EXPECT_EQ(comparable_as({As::email}, text), "") << text;
  }
  EXPECT_EQ(comparable_as({As::name}, " \t\u3000"), "");
}

TEST(Lookup, KnowsATelephoneNumberHoweverItIsWritten) {
  const agreement::FindBy us{As::phone, false, 0, "US"};
  for (const char* text : {"(415) 555-2671", "415.555.2671", "+1 415 555 2671", "1-415-555-2671",
                           "４１５５５５２６７１", "tel:+1-415-555-2671", " 011 1 415 555 2671"}) {
    EXPECT_EQ(comparable_as(us, text), "+14155552671") << text;
  }
  EXPECT_EQ(comparable_as(us, "(415) 555-2671 ext. 12"), "+14155552671x12");
  EXPECT_EQ(comparable_as({As::phone, false, 0, "CH"}, "044 668 18 00"), comparable_as(us, "+41 44 668 1800"));
  for (const char* text : {"", " ", "911", "555-2671", "ada", "+", "+999 123 456 789", "415 555 2671 415 555 2671"}) {
    EXPECT_EQ(comparable_as(us, text), "") << text;
  }
  EXPECT_EQ(check_findable(us, "ada").error().slug, "find.value");
  EXPECT_TRUE(check_findable(us, "415 555 2671"));
}

using Pairs = std::vector<std::pair<std::string, std::string>>;

TEST(Lookup, ComparesDomainsByIdna2008AndKeepsMailboxesApart) {
  for (const auto& [a, b] : Pairs{{"ida@bücher.example", "ida@XN--BCHER-KVA.example"},
                                  {"ida@BÜCHER。example", "ida@xn--bcher-kva.example"},
                                  {"ida@MAẞE.example", "ida@maße.example"},
                                  {"ida@bü\u200ccher.example\u200e", "\u200f ida@bücher.example"},
                                  {"ida@نامه\u200cای.example", "ida@xn--mgba3gch31f060k.example"},
                                  {"ida@a_b.bücher.example", "ida@a_b.xn--bcher-kva.example"},
                                  {"ida@i❤.example", "ida@xn--i-7iq.example"},
                                  {"ida@-Ü-.example", "ida@-ü-.example"},
                                  {"İpek@example.org", "ipek@example.org"},
                                  {"i\u0307pek@example.org", "IPEK@example.org"},
                                  {"ΟΔΟΣ@example.org", "οδος@example.org"}}) {
    EXPECT_NE(comparable_as({As::email}, a), "") << a;
    EXPECT_EQ(comparable_as({As::email}, a), comparable_as({As::email}, b)) << a;
  }
  for (const auto& [a, b] : Pairs{{"info@maße.example", "info@masse.example"},
                                  {"info@βόλος.example", "info@βόλοσ.example"},
                                  {"ida@نامه\u200cای.example", "ida@نامهای.example"},
                                  {"info@xn--github-.example", "info@github.example"},
                                  {"info@gıthub.example", "info@github.example"},
                                  {"weiß@example.org", "weiss@example.org"},
                                  {"mıke@example.org", "MIKE@example.org"},
                                  {"ﬁn@example.org", "fin@example.org"},
                                  {"ida²@example.org", "ida2@example.org"}}) {
    EXPECT_NE(comparable_as({As::email}, a), comparable_as({As::email}, b)) << a;
    EXPECT_FALSE(is_case_variant({As::email}, a, b)) << a;
  }
}

TEST(Lookup, MatchesNamesByTheCaseRulesOfTheirLanguage) {
  for (const auto& [a, b] : Pairs{{"GROẞ", "gross"},
                                  {"Οδυσσεύς", "ΟΔΥΣΣΕΎΣ"},
                                  {"ᏣᎳᎩ", "ꮳꮃꭹ"},
                                  {"ᲜᲘᲜᲝ", "ნინო"},
                                  {"ﬁn²", "FIN2"},
                                  {"علی\u200cرضا", "علیرضا"}}) {
    EXPECT_EQ(comparable_as({As::name}, a), comparable_as({As::name}, b)) << a;
  }
  for (const auto& [a, b] : Pairs{{"İpek", "ipek"},
                                  {"İpek", "IPEK"},
                                  {"I\u0307smayıl", "İSMAYIL"},
                                  {"Işık", "ışık"},
                                  {"Yıldız", "YILDIZ"},
                                  {"Νίκος", "ΝΙΚΟΣ"},
                                  {"Ìlgas", "i\u0307\u0300lgas"},
                                  {"Į\u0301", "į\u0307\u0301"}}) {
    EXPECT_TRUE(is_case_variant({As::name}, a, b) && is_case_variant({As::name}, b, a)) << a;
    EXPECT_EQ(lookup_key({As::name}, a), lookup_key({As::name}, b)) << a;
  }
  for (const auto& [a, b] : Pairs{{"sıla", "sila"}, {"Αθηνά", "Αθήνα"}, {"RENE", "René"}, {"Ėglė", "Egle"}}) {
    EXPECT_NE(comparable_as({As::name}, a), comparable_as({As::name}, b)) << a;
    EXPECT_FALSE(is_case_variant({As::name}, a, b)) << a;
  }
}

TEST(Lookup, LeavesAnExactValueAsItIs) {
  for (const char* text : {"aB3", " aB3", "ａB3", "e\u0301"}) EXPECT_EQ(lookup_key({As::exact}, text), text);
  EXPECT_FALSE(is_case_variant({As::exact}, "aB3", "ab3"));
  EXPECT_FALSE(check_findable({As::exact}, " "));
}

TEST(Lookup, ReadsTheLettersAroundATelephoneNumber) {
  const agreement::FindBy us{As::phone, false, 0, "US"};
  for (const auto& [text, number] : Pairs{{"+49 171 3920012 (Mobil)", "+491713920012"},
                                          {"+49 171 3920012 mobil", "+491713920012"},
                                          {"+49 800 1234567 (Büro)", "+498001234567"},
                                          {"Handy: +49 171 3920012", "+491713920012"},
                                          {"Tel.(202) 555-0143, work", "+12025550143"},
                                          {"202 555 0143 x12 (work)", "+12025550143x12"},
                                          {"tel:+1-202-555-0143;ext=12", "+12025550143x12"},
                                          {"tel:555-0143;phone-context=+1-202", "+12025550143"},
                                          {"+81 90ー1234ー5678 携帯", "+819012345678"},
                                          {"+٢٠ ١٠٠ ١٢٣ ٤٥٦٧", "+201001234567"},
                                          {"1-800-FLOWERS", "+18003569377"}}) {
    EXPECT_EQ(comparable_as(us, text), number) << text;
  }
  for (const char* text :
       {"ida2025550143", "ida_2025550143", "ида2025550143", "2025550143ida", "2025550ida", "2025550143@sms.example",
        "ida+12025550143", "+49 171 392OO12", "+49 171 3920 CALL", "a2025550143b", "+49 171 3920012 (Mobil 2)"}) {
    EXPECT_EQ(comparable_as(us, text), "") << text;
  }
}

TEST(Lookup, TakesANumberThatIsNewerThanTheMetadata) {
  const agreement::FindBy benin{As::phone, false, 0, "BJ"};
  for (const char* text : {"+229 01 40 12 34 56", "01 40 12 34 56", "00229 0140123456", "+229 0140123456 mobile"}) {
    EXPECT_EQ(comparable_as(benin, text), "+2290140123456") << text;
  }
  for (const char* text : {"+229 01 40 12 34 56 78 90", "+229 0140", "+1 202 555 01433"}) {
    EXPECT_EQ(comparable_as(benin, text), "") << text;
  }
}

/// Stores hold hashes of these keys.
TEST(Lookup, KeepsTheKeysOfVersion1) {
  EXPECT_EQ(comparable_v1({As::email}, " Info@Maße.example"), "info@masse.example");
  EXPECT_EQ(comparable_v1({As::name}, "İpek  Ａ"), "i\u0307pek a");
  EXPECT_EQ(comparable_v1({As::phone, false, 0, "US"}, "ida2025550143"), "+12025550143");
  EXPECT_GT(std::ranges::count(keys_v1({As::email}, "ida@xn--bcher-kva.example"), "ida@bücher.example"), 0);
  EXPECT_GT(std::ranges::count(keys_v1({As::email}, "ida@bücher.example"), "ida@xn--bcher-kva.example"), 0);
  EXPECT_GT(std::ranges::count(keys_v1({As::name}, "ibrahim"), "i\u0307brahim"), 0);
}

/// Whatever somebody typed: typed again in another case, form or between spaces it is the same, and so is what it
/// became.
TEST(Lookup, IsStable) {
  const auto seed = std::random_device{}();
  std::cout << "seed " << seed << '\n';
  std::mt19937 random(seed);
  const std::vector<std::string> pieces{
      "a",  "Z", "é",      "e\u0301", "ß",      "İ",      "ı",  "ﬁ", "Σ", "ς", "ǅ", "東", "ｱ", "Å",       "\u212b",
      "가", " ", "\u00a0", "\u3000",  "\u200b", "\u00ad", "\t", "1", "①", ".", "+", "ͅ",   "ᾳ", "👩\u200d🚀"};
  for (int i = 0; i < 20'000; ++i) {
    std::string text = "x";
    for (auto left = random() % 8; left > 0; --left) text += pieces[random() % pieces.size()];
    for (const As as : {As::name, As::email}) {
      const std::string typed = as == As::email ? text + "@Example.org" : text;
      const std::string plain = comparable_as({as}, typed);
      ASSERT_EQ(comparable_as({as}, to_nfd(typed)), plain) << typed;
      ASSERT_EQ(comparable_as({as}, to_nfc(typed)), plain) << typed;
      ASSERT_EQ(comparable_as({as}, as == As::name ? fold_case(typed) : to_lower(typed)), plain) << typed;
      ASSERT_EQ(comparable_as({as}, "\n " + typed + "\u3000"), plain) << typed;
      ASSERT_EQ(comparable_as({as}, plain), plain) << typed;
    }
  }
}

}  // namespace
}  // namespace holdfast::disclosure
