#include <cstdint>

#include "ledger/governance/order.h"

/// What is read as an order is written as it was, and says one thing on one line.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast;
  const std::string_view in(reinterpret_cast<const char*>(data), size);
  const auto order = ledger::Order::parse(in);
  if (!order) {
    HF_ASSERT(order.error().slug == "order.malformed" && !order.error().what.empty());
    return 0;
  }
  HF_ASSERT(in.size() <= ledger::kOrderBytesMax && order->text() == in);
  HF_ASSERT(order->says().find('\n') == std::string::npos);
  HF_ASSERT(!order->until || *order->until > order->signed_at);
  const bool approves = order->does == ledger::Order::Does::approve;
  HF_ASSERT(order->lasts.has_value() == (approves || order->does == ledger::Order::Does::open));
  HF_ASSERT(approves == (order->subjects > 0));
  return 0;
}
