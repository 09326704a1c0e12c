#include "trustee/write/increment.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "disclosure/value.h"
#include "trustee/held.h"

namespace holdfast::trustee {
namespace {

std::optional<disclosure::Decimal> exact_of(ByteView value) {
  const auto whole = disclosure::integer_of(value);
  return whole ? std::optional(disclosure::Decimal{*whole, 0}) : disclosure::decimal_of(value);
}

/// The sum as text; nothing if it does not fit, or if `held` is no number of the same kind.
std::optional<std::string> sum_of(ByteView held, ByteView amount) {
  if (const auto addend = disclosure::float_of(amount)) {
    const auto value = disclosure::float_of(held);
    return value ? std::optional(fmt::format("{}", *value + *addend)) : std::nullopt;
  }
  auto a = exact_of(held), b = exact_of(amount);
  if (!a || !b) return std::nullopt;
  if (a->scale > b->scale) std::swap(*a, *b);
  for (; a->scale < b->scale; ++a->scale) {
    if (__builtin_mul_overflow(a->mantissa, 10, &a->mantissa)) return std::nullopt;
  }
  if (__builtin_add_overflow(a->mantissa, b->mantissa, &a->mantissa)) return std::nullopt;
  return a->text();
}

/// Whether a sum overflows, or absorbs the amount, tells something about the stored value. With amounts of any size,
/// a depositor could read the value by bisection.
bool is_moderate(ByteView amount) {
  constexpr double kLargest = 1e9, kSmallest = 1e-6;
  constexpr int kDecimalsMax = 6;
  const auto exact = exact_of(amount);
  if (exact && exact->scale > kDecimalsMax) return false;
  const double size = std::abs(exact ? static_cast<double>(exact->mantissa) / std::pow(10.0, exact->scale)
                                     : disclosure::float_of(amount).value_or(0));
  return size <= kLargest && (exact || size == 0 || size >= kSmallest);
}

}  // namespace

Result<void> check_increment(const agreement::Collection& collection, const vault::Record& amounts) {
  if (amounts.values.empty())
    return fail(Code::invalid, "record.increment", "",
                R"(expected the amount for at least one field, as in {"likes": 1})");
  for (const agreement::Field& field : collection.fields) {
    const Bytes* const amount = amounts.find(field.tag);
    if (!amount) continue;
    if (exact_of(*amount) || disclosure::float_of(*amount)) {
      if (is_moderate(*amount)) continue;
      return fail(Code::invalid, "record.increment", field.name,
                  "expected an amount from 0.000001 to 1000000000, or its negative; a decimal has at most six places");
    }
    return fail(Code::invalid, "record.increment", field.name,
                fmt::format("this field is {}; only an integer, a decimal or a float can be incremented",
                            to_string(field.type)));
  }
  return {};
}

Result<void> increment(const agreement::Collection& collection, const vault::Record& amounts, vault::Record& record) {
  vault::Record spare;
  const vault::Record held = as_declared(collection.fields, record, spare);
  for (const agreement::Field& field : collection.fields) {
    const Bytes *const amount = amounts.find(field.tag), *const value = held.find(field.tag);
    if (!amount) continue;
    auto sum = value ? disclosure::value_from_text(field.type, sum_of(*value, *amount).value_or("")) : *amount;
    if (!sum)
      return fail(Code::conflict, "record.overflow", field.name,
                  "the sum does not fit this field's type; nothing was changed");
    record.set(field.tag, *std::move(sum));
  }
  return {};
}

}  // namespace holdfast::trustee
