// Has the app erase a person: by SQL, by its own endpoint, or by a program.
#pragma once

#include "mirror/source/catalogue.h"

namespace holdfast::mirror {

/// Checks the names and privileges that the hook needs, without running it.
/// `statement` gets the number of the one that fails, counted from 1 through `before`, `sql` and `clean-up`.
Result<void> check_hook(Connection& source, const Catalogue& catalogue, const CollectionMapping& people,
                        std::int64_t* statement = nullptr);

/// The ids are the app's own, without a prefix. It returns the results of the first few: at least one, and as many as
/// it can begin within some seconds. No error contains an id or a value.
/// Errors: those of Connection and SqlErasure; "mirror.erase".
std::vector<Result<void>> run_hook(const Mapping& mapping, const CollectionMapping& people,
                                   const std::vector<std::string>& ids);

/// For the programs of 'clean-up'. Errors: "mirror.erase".
Result<void> run_program(const Program& program, const std::string& id);
/// The SQL of an erasure, in the order in which messages number it from 1.
std::vector<std::string> numbered_statements(const CollectionMapping& people);

}  // namespace holdfast::mirror
