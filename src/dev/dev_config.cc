#include "dev/dev_config.h"

#include <algorithm>

namespace holdfast::dev {
namespace {

/// The lines of a top-level key and its value, as a part of `text`. Empty if the key is absent.
std::string_view setting_lines(std::string_view text, const std::string& key) {
  std::size_t begin = std::string_view::npos;
  std::size_t end = 0;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t next = std::min(text.find('\n', at), text.size() - 1) + 1;
    const std::string_view line = text.substr(at, next - at);
    const std::size_t first = line.find_first_not_of(" \t\r\n");
    if (begin == std::string_view::npos) {
      if (line.starts_with(key + ":")) begin = at;
      end = next;
    } else if (first != std::string_view::npos && line[first] != '#') {
      if (first == 0 && line.front() != '-' && line.front() != '}' && line.front() != ']') break;
      end = next;
    }
    at = next;
  }
  return begin == std::string_view::npos ? std::string_view() : text.substr(begin, end - begin);
}

/// An editor may change the spacing without changing the setting.
bool is_same_setting(std::string_view one, std::string_view other) {
  const auto squeezed = [](std::string_view lines) {
    std::string out(lines);
    std::erase_if(out, [](char c) { return c == ' ' || c == '\n'; });
    return out;
  };
  return squeezed(one) == squeezed(other);
}

}  // namespace

MergedConfig merge_config(std::string_view current, const std::optional<std::string>& previous, std::string_view wanted,
                          const std::set<std::string>& required) {
  MergedConfig out{.text = std::string(current), .generated = {}, .replaced = {}};
  if (!out.text.ends_with('\n')) out.text += '\n';
  for (const std::string key : {"listen", "evidence-listen", "console", "rules", "witnesses"}) {
    const std::string_view now = setting_lines(out.text, key);
    const std::string_view next = setting_lines(wanted, key);
    const bool has_console_options = key == "console" && now.find_first_of(",\n") + 1 < now.size();
    std::string_view before = has_console_options ? std::string_view() : now;
    if (previous) before = setting_lines(*previous, key);
    if (!is_same_setting(now, before)) {
      // `dev` cannot work without its API and its log, so a deleted address comes back.
      const bool is_needed = required.contains(key) || (now.empty() && key.ends_with("listen"));
      if (!is_needed) {
        out.generated += before;
        continue;
      }
      if (!is_same_setting(now, next)) out.replaced.push_back(key);
    }
    out.generated += next;
    out.text.replace(now.empty() ? out.text.size() : static_cast<std::size_t>(now.data() - out.text.data()), now.size(),
                     next);
  }
  return out;
}

}  // namespace holdfast::dev
