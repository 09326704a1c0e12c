#pragma once

#include <string>

#include "server/http/exchange.h"
#include "trustee/read/disclosure.h"

namespace holdfast::server {

/// Sets the headers with which a recipient finds the log entry of a disclosure and proves what it received.
inline void set_receipt_fields(Exchange& exchange, const trustee::Disclosure& disclosure) {
  exchange.set_field("Holdfast-Receipt", std::to_string(disclosure.receipt));
  exchange.set_field("Holdfast-Salt", to_hex(disclosure.salt));
  if (disclosure.pseudonym) exchange.set_field("Holdfast-Pseudonym", to_base64url(disclosure.pseudonym->view()));
}

}  // namespace holdfast::server
