#pragma once

#include <cstdint>
#include <span>
#include <string>

namespace holdfast::importer::draft {

/// What values are, whatever their column is called.
enum class ValueShape : std::uint8_t { unknown, password_hash, token, email, ip_address, iban, phone_number };

/// The shape of at least nine in ten of the values that are not empty. One password hash or token is enough.
ValueShape shape_of_values(std::span<const std::string> values);

}  // namespace holdfast::importer::draft
