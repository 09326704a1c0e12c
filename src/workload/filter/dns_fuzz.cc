#include "base/plain.h"
#include "base/result.h"
#include "workload/filter/dns.h"

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto query = holdfast::workload::parse_dns_query({reinterpret_cast<const char*>(data), size});
  if (!query) return 0;
  HF_ASSERT(query->name.size() <= 253 && holdfast::is_plain_line(query->name));
  HF_ASSERT(holdfast::workload::dns_response(*query, holdfast::IpAddress::from_v4(1)).size() <= size + 16);
  return 0;
}
