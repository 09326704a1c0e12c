#include "base/near.h"

#include <algorithm>
#include <vector>

#include "base/ascii.h"

namespace holdfast {
namespace {

constexpr std::size_t kWordMax = 64;

/// Optimal string alignment, letters of either case being the same: insertions, deletions, substitutions and swaps of
/// neighbours, each once.
std::size_t distance(std::string_view a, std::string_view b) {
  std::vector<std::vector<std::size_t>> cost(a.size() + 1, std::vector<std::size_t>(b.size() + 1));
  for (std::size_t i = 0; i <= a.size(); ++i) cost[i][0] = i;
  for (std::size_t j = 0; j <= b.size(); ++j) cost[0][j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t change = ascii_lower(a[i - 1]) == ascii_lower(b[j - 1]) ? 0 : 1;
      cost[i][j] = std::min({cost[i - 1][j] + 1, cost[i][j - 1] + 1, cost[i - 1][j - 1] + change});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        cost[i][j] = std::min(cost[i][j], cost[i - 2][j - 2] + 1);
      }
    }
  }
  return cost[a.size()][b.size()];
}

}  // namespace

std::string did_you_mean(std::string_view word, std::span<const std::string_view> known) {
  if (word.empty() || word.size() > kWordMax) return {};
  std::vector<std::pair<std::size_t, std::string_view>> near;
  for (const std::string_view name : known) {
    if (name.size() > kWordMax) continue;
    const std::size_t apart = distance(word, name);
    if (apart <= std::max<std::size_t>(1, std::min(word.size(), name.size()) / 3)) near.emplace_back(apart, name);
  }
  if (near.empty()) return {};
  std::sort(near.begin(), near.end());
  near.resize(std::min<std::size_t>(near.size(), 3));
  std::string out = "; did you mean ";
  for (std::size_t i = 0; i < near.size(); ++i) {
    if (i > 0) out += i + 1 == near.size() ? " or " : ", ";
    out.append("'").append(near[i].second).append("'");
  }
  return out + "?";
}

}  // namespace holdfast
