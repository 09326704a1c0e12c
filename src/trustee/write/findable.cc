#include "trustee/write/findable.h"

#include "disclosure/lookup.h"
#include "disclosure/search.h"
#include "disclosure/value.h"
#include "trustee/write/record_schema.h"

namespace holdfast::trustee {

std::vector<Error> unfindable(const agreement::Collection& collection, const vault::Record& received) {
  std::vector<Error> out;
  for (const agreement::Field& field : collection.fields) {
    const Bytes* const value = field.find_by ? received.find(field.tag) : nullptr;
    if (value == nullptr || value->empty()) continue;
    const auto text = disclosure::text_of(*value);
    if (!text || text->empty()) continue;
    if (auto findable = disclosure::check_findable(*field.find_by, *text); !findable) {
      findable.error().where = collection.name + "." + field.name;
      out.push_back(std::move(findable).error());
    }
  }
  for (const agreement::Index& index : collection.indexes) {
    for (const agreement::FieldIndex field : index.searched) {
      auto counted = disclosure::check_word_count(index.search, searched_text(collection.fields[field], received));
      if (counted) continue;
      counted.error().where = collection.name + "." + collection.fields[field].name;
      out.push_back(std::move(counted).error());
    }
  }
  return out;
}

Result<void> check_findable(const agreement::Collection& collection, const vault::Record& received) {
  std::vector<Error> faults = unfindable(collection, received);
  if (faults.empty()) return {};
  Error out = std::move(faults.front());
  for (std::size_t i = 1; i < faults.size(); ++i) out.what += "; " + faults[i].where + ": " + faults[i].what;
  return std::unexpected<Error>(std::move(out));
}

std::vector<UniqueValue> unique_values(const agreement::Collection& collection, const vault::Record& received) {
  std::vector<UniqueValue> out;
  for (const agreement::Field& field : collection.fields) {
    const Bytes* const value = field.find_by && field.find_by->unique ? received.find(field.tag) : nullptr;
    if (value == nullptr) continue;
    const auto text = disclosure::text_of(*value);
    out.push_back({field.tag, text ? disclosure::comparable_as(*field.find_by, *text) : std::string()});
  }
  return out;
}

}  // namespace holdfast::trustee
