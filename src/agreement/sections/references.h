// Fields of `type: subject`, which reference another person.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"

namespace holdfast::agreement {

class Terms;

std::string_view to_string(OnErasure on_erasure);
/// "removes the record", "blanks the reference" or "keeps the record under its legal hold".
std::string_view describe(OnErasure on_erasure);
/// The reference that `name` ("messages.sender") names among the collections that `flow` gives; null if there is none.
const Field* find_reference(const Plan& plan, const Flow& flow, std::string_view name);
/// The form in which `flow` gives a field; redacted if it does not give it.
Form given_form(const Plan& plan, const Flow& flow, const Field& field);
/// True if a release by `flow` has an entry for the person in this reference.
bool logs_reference(const Plan& plan, const Flow& flow, CollectionIndex collection, FieldIndex field);
/// The references of `collection` that `flow` does not give, but that cause entries or change its counts.
std::vector<FieldIndex> hidden_references(const Plan& plan, const Flow& flow, CollectionIndex collection);

void read_on_erasure(const Terms& terms, Field& field, Findings& findings);
/// Checks the references of a collection that is otherwise complete.
void check_references(const Collection& collection, Findings& findings);
/// Refuses a module or an aggregate that reads records about two people.
void check_read_references(const Plan& plan, const Flow& flow, Findings& findings);

}  // namespace holdfast::agreement
