#pragma once

// Only the quick build's precompiled headers include this file. It names templates that most libraries use, so that the
// compiler instantiates them once instead of in each batch of files.

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/result.h"

namespace holdfast::common_templates {

template <class T>
Result<T> use(T value, std::vector<T> list, std::optional<T> maybe, Result<std::optional<T>> found) {
  list.push_back(value);
  list.push_back(std::move(value));
  list.emplace_back();
  list.reserve(list.size());
  list.resize(list.empty() ? 1 : 0);
  list.insert(list.end(), list.begin(), list.end());
  list.erase(list.begin(), list.end());
  list = std::vector<T>{list.front(), list.back(), list[0]};
  std::vector<T> copy = list;
  copy = list;
  std::ranges::sort(copy);
  for (const T& item : std::span<const T>(list)) maybe = item;
  maybe = std::optional<T>(maybe.value_or(T()));
  found = maybe;
  HF_TRY(maybe, std::move(found));
  if (!maybe) return T();
  std::set<T> set(list.begin(), list.end());
  set.insert(*maybe);
  if (set.contains(*maybe) || std::ranges::find(list, *maybe) == list.end()) return fail(Code::internal, {}, "", "");
  return *maybe;
}

inline void use_all(const std::string& text, std::string_view view, std::uint64_t number,
                    std::map<std::string, std::string>& map) {
  (void)use<std::string>({}, {}, {}, {});
  (void)use<std::string_view>({}, {}, {}, {});
  (void)use<std::uint64_t>({}, {}, {}, {});
  (void)use<std::uint32_t>({}, {}, {}, {});
  (void)use<Bytes>({}, {}, {}, {});
  (void)use<Hash>({}, {}, {}, {});
  map[text] = fmt::format("{}", text) + fmt::format("{}", view) + fmt::format("{}", number);
  map.emplace(fmt::format("{}{}", text, text), fmt::format("{}{}{}", text, text, text));
  const boost::json::value value =
      boost::json::object{{"text", text}, {"view", view}, {"number", number}, {"yes", true}};
  const std::function<void()> nothing = [] {};
  nothing();
}

}  // namespace holdfast::common_templates
