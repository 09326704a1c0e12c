#include "importer/postgres/local_host.h"

#include <cstdlib>
#include <string>

#include "base/address.h"

namespace holdfast::importer {

bool is_local_database(std::string_view host) {
  if (host.empty() || host.starts_with('/') || host.starts_with('@') || is_loopback(host)) return true;
  const char* const server = std::getenv("HOLDFAST_SERVER");
  const bool is_confined = server != nullptr && server == std::string("https://") + kVaultHost;
  const bool is_service = host.ends_with(".svc") || host.ends_with(".svc.cluster.local");
  return is_confined && (is_service || host.find_first_of(".:") == std::string_view::npos);
}

}  // namespace holdfast::importer
