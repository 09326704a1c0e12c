#pragma once

#include <string>

#include "server/http/exchange.h"
#include "trustee/read/disclosure.h"

namespace holdfast::server {

/// With this many pseudonyms, the header still fits the 4 KiB that nginx allows by default (proxy_buffer_size).
inline constexpr std::size_t kReferencedInHeaderMax = 128;

/// Sets the headers with which a recipient finds the log entry of a disclosure and proves what it received.
inline void set_receipt_fields(Exchange& exchange, const trustee::Disclosure& disclosure) {
  exchange.set_field("Holdfast-Receipt", std::to_string(disclosure.receipt));
  exchange.set_field("Holdfast-Salt", to_hex(disclosure.salt));
  if (disclosure.pseudonym) exchange.set_field("Holdfast-Pseudonym", to_base64url(disclosure.pseudonym->view()));
  if (disclosure.referenced.empty()) return;
  exchange.set_field("Holdfast-Referenced-Count", std::to_string(disclosure.referenced.size()));
  if (disclosure.referenced.size() > kReferencedInHeaderMax) return;
  std::string list;
  for (const Pseudonym& each : disclosure.referenced) list += (list.empty() ? "" : ", ") + to_base64url(each.view());
  exchange.set_field("Holdfast-Referenced", list);
}

}  // namespace holdfast::server
