#include "mirror/mapped_sql.h"

#include <fmt/format.h>

#include <cctype>

#include "base/plain.h"

namespace holdfast::mirror {

/// The line feed ends a comment.
std::string enclosed(std::string_view sql) { return fmt::format("({}\n)", sql); }

bool has_word(std::string_view sql, std::string_view word) {
  const auto is_letter = [sql](std::size_t at) {
    return at < sql.size() && (std::isalnum(static_cast<unsigned char>(sql[at])) != 0 || sql[at] == '_');
  };
  for (std::size_t at = 0; at + word.size() <= sql.size(); ++at) {
    if (!is_letter(at - 1) && (word.ends_with('(') || !is_letter(at + word.size())) &&
        ::strncasecmp(&sql[at], word.data(), word.size()) == 0)
      return true;
  }
  return false;
}

std::string joins_sql(const Catalogue& catalogue, const CollectionMapping& mapped) {
  std::string out;
  for (const Join& join : mapped.joins) {
    out += fmt::format(" LEFT JOIN {} {} ON {}", catalogue.at(join.table).name, quote_identifier(join.alias),
                       enclosed(join.on));
  }
  return out;
}

Result<std::string> from_sql(const Catalogue& catalogue, const CollectionMapping& mapped) {
  for (const std::string& name : mapped.tables()) {
    if (catalogue.at(name).oid == 0)
      return fail(Code::invalid, "mirror.mapping", "",
                  "the database has no table " + to_plain(name) + "; correct the mapping");
  }
  return catalogue.at(mapped.table).name + " t" + joins_sql(catalogue, mapped);
}

std::string is_kept_sql(const CollectionMapping& mapped) {
  return fmt::format("({} OR {}) IS NOT TRUE", enclosed(mapped.deleted_when),
                     mapped.is_people ? enclosed(mapped.anonymised_when) : "false");
}

Result<std::optional<std::string>> id_as_value_of(Connection& source, const std::string& from, const std::string& sql,
                                                  const std::string& prefix, const std::string& subject) {
  if (!subject.starts_with(prefix)) return std::nullopt;
  std::string id = subject.substr(prefix.size());
  auto probe = source.query(fmt::format("SELECT FROM {} WHERE {} = $1 LIMIT 0", from, enclosed(sql)), {id});
  if (is_bad_value(probe)) return std::nullopt;
  HF_CHECK(std::move(probe));
  return id;
}

}  // namespace holdfast::mirror
