#include "base/result.h"

#include <cstdio>
#include <cstdlib>

namespace holdfast {

Error::Error() = default;
Error::Error(Code kind, std::string_view literal, std::string place, std::string message, int retry_after)
    : code(kind), slug(literal), where(std::move(place)), what(std::move(message)), retry_after_s(retry_after) {}
Error::Error(const Error&) = default;
Error::Error(Error&&) noexcept = default;
Error& Error::operator=(const Error&) = default;
Error& Error::operator=(Error&&) noexcept = default;
Error::~Error() = default;

std::unexpected<Error> fail(Code code, std::string_view slug, std::string where, std::string what, int retry_after_s) {
  return std::unexpected<Error>(Error(code, slug, std::move(where), std::move(what), retry_after_s));
}

std::string Error::text() const {
  std::string out = where.empty() ? what : where + ": " + what;
  out += " [";
  out += slug;
  out += ']';
  return out;
}

void throw_bad_access(const Error& error) { throw std::bad_expected_access<Error>(error); }

void assertion_failed(const char* condition, const char* file, int line) {
  std::fprintf(stderr, "holdfast: internal error: the assertion %s failed at %s:%d; please report this bug\n", condition, file, line);
  std::abort();
}

}  // namespace holdfast
