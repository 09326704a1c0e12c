#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace holdfast::importer {

/// Iterates over the members of a JSON object or the elements of an array. Values are returned as they are written, so
/// that numbers keep their digits. It does not validate the text.
class JsonMembers {
 public:
  explicit JsonMembers(std::string_view container);
  struct Member {
    std::string name;  ///< of an element: its index, from 0
    std::string_view value;
  };
  std::optional<Member> next();

 private:
  void skip(std::string_view signs);
  void skip_string();

  std::string_view text_;
  std::size_t at_ = 0, index_ = 0;
  bool is_array_ = false;
};

/// The text of a JSON string, or nothing for any other value.
std::optional<std::string> json_text(std::string_view value);

/// Turns "emails[0].value" into "emails.0.value".
std::string normal_json_path(std::string_view path);

struct JsonMatch {
  std::string_view value;
  std::size_t count = 0;        ///< of the members that match
  bool is_null_parent = false;  ///< the path leads through a null, which `value` then is
  /// What the path cannot lead through, such as "an array"; empty if there is none. It matters only without a match.
  std::string_view obstacle;
  std::size_t behind_obstacle = 0;  ///< the bytes of the path that follow the obstacle's name
};
/// Finds a path such as "address.zip" in an object. A member's own name may contain points. The case of ASCII letters
/// matters only where a member matches exactly.
JsonMatch find_json_path(std::string_view object, std::string_view path);
/// True if the path is the member `name` or leads into it.
bool json_path_begins_with(std::string_view path, std::string_view name, bool ignore_case = true);

}  // namespace holdfast::importer
