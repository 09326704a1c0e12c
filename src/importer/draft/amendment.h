// Adds drafted collections and a mirror to an agreement's text. Its comments and layout stay.
#pragma once

#include <string>

#include "base/result.h"

namespace holdfast::importer::draft {

struct Amendment {
  std::string app, trustee;
  std::string id_category;     ///< empty: leave it as it is
  std::string collections;     ///< as write_collections returns them
  std::string mail_sign_in{};  ///< the term's value on one line; empty: none
};

/// `document` must be a valid agreement, apart from its keys. Errors: invalid "cli.draft.into" for a layout that
/// cannot be extended.
Result<std::string> amend_document(std::string document, const Amendment& amendment);

/// Gives a workload the term `staff` with this value, which is one line. It takes the place of a blank one.
std::string with_staff_term(std::string document, const std::string& workload, const std::string& value);

/// Puts `host` before the other hosts of a workload's HTTPS port.
std::string with_first_host(std::string document, const std::string& workload, const std::string& port,
                            const std::string& host);

}  // namespace holdfast::importer::draft
