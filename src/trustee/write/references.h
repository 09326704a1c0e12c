// What all writers need to know about references. The vault enforces them when it drafts a record.
#pragma once

#include <string_view>

#include "trustee/impl.h"
#include "vault/records/record.h"

namespace holdfast::trustee {

/// The id in a reference, after the byte that gives the value's type. Empty for any other field or for no value.
inline std::string_view referenced_id(const agreement::Field& field, const vault::Record& record) {
  const Bytes* const value = field.is_reference() ? record.find(field.tag) : nullptr;
  return value == nullptr || value->empty() ? std::string_view() : std::string_view(*value).substr(1);
}

/// True if nobody with this id has records. Any other failure is left for the deposit to report.
inline bool is_missing_person(const Trustee::Impl& self, std::string_view id) {
  const auto person = self.open_with_records(id);
  return !person && vault::is_unknown(person.error());
}

/// True if a write for another subject can remove the cause, by creating the referenced person or freeing the value.
inline bool depends_on_others(const Error& error) {
  return vault::is_taken(error) || vault::is_unknown_reference(error);
}

}  // namespace holdfast::trustee
