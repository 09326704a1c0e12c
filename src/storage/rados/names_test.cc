#include "storage/rados/names.h"

#include <random>
#include <set>

#include "storage/rados/cluster_test.h"
#include "storage/rados/item_key.h"

namespace holdfast::storage {
namespace {

TEST(ItemKey, keeps_order_and_prefixes_without_a_zero) {
  std::mt19937 random(7);
  std::vector<Bytes> keys{"", Bytes("\0", 1), "\1", Bytes("\0\0", 2), Bytes("\0\1", 2), Bytes("\1\0", 2), "\2", "a"};
  for (int i = 0; i < 200; ++i) {
    Bytes key(random() % 6, '\0');
    for (char& c : key) c = static_cast<char>(random() % 4 == 0 ? random() : random() % 3);
    keys.push_back(key);
  }
  for (const Bytes& a : keys) {
    const Bytes stored = to_omap_key(a);
    EXPECT_EQ(stored.find('\0'), Bytes::npos);
    EXPECT_EQ(from_omap_key(stored), a);
    for (const Bytes& b : keys) {
      EXPECT_EQ(a < b, stored < to_omap_key(b));
      EXPECT_EQ(stored.starts_with(escape(b)), a.starts_with(b));
      EXPECT_EQ(stored > escape(b), a >= b) << "what starts at a key comes after its escaped form";
    }
  }
  for (const Bytes& odd : {Bytes(), Bytes("a"), Bytes("\1\3\1"), Bytes("\0\1", 2)}) EXPECT_FALSE(from_omap_key(odd));
}

TEST(RadosNames, come_in_the_order_of_whole_names_from_any_prefix_and_start) {
  const auto cluster = Cluster::connect(TestCluster::fresh());
  ASSERT_TRUE(cluster) << cluster.error().text();
  Splitter splitter(**cluster, 4);  // so small that folders get parts during the test
  splitter.start();
  Maps maps(**cluster, splitter);
  Names names(maps);
  std::mt19937 random(11);
  const auto any = [&](std::size_t length) {
    std::string out;
    while (out.size() < length) out += "a-./Zz0_/"[random() % 9];
    return out;
  };
  std::set<std::string> model;
  while (model.size() < 120) model.insert(any(1 + random() % 7));
  const std::vector<std::string> all(model.begin(), model.end());
  ASSERT_TRUE(names.add(all));
  const std::vector<std::string> gone(all.begin() + 20, all.begin() + 30);
  ASSERT_TRUE(names.remove(gone));
  for (const std::string& name : gone) model.erase(name);
  const auto keep = [](std::span<const std::string> asked) -> Result<std::vector<bool>> {
    return std::vector<bool>(asked.size(), true);
  };
  for (int i = 0; i < 300; ++i) {
    const std::string prefix = any(random() % 4), after = i % 3 == 0 ? "" : any(random() % 6);
    const std::size_t count = i % 2 == 0 ? 1000 : 1 + random() % 5;
    std::vector<std::string> expected;
    for (const std::string& name : model) {
      if (name.starts_with(prefix) && name > after && expected.size() < count) expected.push_back(name);
    }
    EXPECT_EQ(*names.list(prefix, after, count, keep), expected)
        << "prefix '" << prefix << "', after '" << after << "'";
  }
}

}  // namespace
}  // namespace holdfast::storage
