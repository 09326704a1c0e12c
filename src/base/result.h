#pragma once

#include <expected>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace holdfast {

/// What kind of failure it was; chooses the HTTP status and the exit code.
enum class Code {
  invalid,          ///< the caller's input is wrong; the same call will fail again        (400)
  unauthenticated,  ///< nobody we know                                                    (401)
  refused,          ///< the agreement does not allow it                                   (403)
  not_found,        ///< no such subject, record, entry                                    (404)
  conflict,         ///< version or idempotency key does not match what is there           (409, 412)
  exhausted,        ///< a limit or a bound is reached; `retry_after_s` may say when       (429, 413)
  corrupt,          ///< stored or fetched bytes are not what they must be                 (500)
  unavailable,      ///< storage, lease or peer is not there now; trying again may help    (503)
  unsupported,      ///< declared, but not available in this version                       (501)
  internal,         ///< a fault of ours                                                   (500)
};

/// A failure that can be shown to whoever asked: it never holds record data or key material.
struct Error {
  Code code = Code::internal;
  std::string_view slug;  ///< stable, documented, machine-readable: always a literal, "room.thing.problem"
  std::string where;      ///< file:line:column, field or resource; may be empty
  std::string what;       ///< one sentence: what is wrong and what to do about it
  int retry_after_s = 0;  ///< for exhausted and unavailable: seconds; 0 when unknown

  // These are out of line, because each HF_TRY would otherwise compile its own copy of the code for both strings.
  Error();
  Error(Code kind, std::string_view literal, std::string place, std::string message, int retry_after = 0);
  Error(const Error&);
  Error(Error&&) noexcept;
  Error& operator=(const Error&);
  Error& operator=(Error&&) noexcept;
  ~Error();

  /// "where: what [slug]", for terminals and logs.
  std::string text() const;
};

/// Refers to the error of a failed Result, which the caller's Result then takes over. Only HF_TRY and HF_CHECK make
/// one.
struct PassedError {
  Error& error;
};

[[noreturn]] void assertion_failed(const char* condition, const char* file, int line);
/// Throws std::bad_expected_access.
[[noreturn]] void throw_bad_access(const Error& error);

template <class T>
class Result;

template <class T>
inline constexpr bool kIsResult = false;
template <class T>
inline constexpr bool kIsResult<Result<T>> = true;

/// A value or an Error. Never ignored silently.
///
/// It has the part of std::expected's interface that Holdfast uses. The compiler would evaluate the constraints of the
/// whole interface for each of the program's several hundred value types.
template <class T>
class [[nodiscard]] Result {
 public:
  Result() requires std::is_default_constructible_v<T> : value_(), has_value_(true) {}

  // `return 0;` converts here, where the compiler no longer sees that the value is a constant that fits.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
#pragma GCC diagnostic ignored "-Wsign-conversion"
  template <class U = T>
  requires(!kIsResult<std::remove_cvref_t<U>> && !std::is_same_v<std::remove_cvref_t<U>, PassedError> &&
           !std::is_same_v<std::remove_cvref_t<U>, std::unexpected<Error>> &&
           std::is_constructible_v<T, U>) explicit(!std::is_convertible_v<U, T>) Result(U&& value)
      : value_(std::forward<U>(value)), has_value_(true) {}
#pragma GCC diagnostic pop

  Result(std::unexpected<Error>&& failure) noexcept : error_(std::move(failure.error())) {}
  Result(const std::unexpected<Error>& failure) : error_(failure.error()) {}
  Result(PassedError passed) noexcept : error_(std::move(passed.error)) {}

  template <class U>
  requires(!std::is_same_v<U, T> && std::is_convertible_v<U, T>) Result(Result<U> other)
      : has_value_(other.has_value()) {
    if (has_value_) {
      ::new (&value_) Stored(std::move(*other));
    } else {
      ::new (&error_) Error(std::move(other).error());
    }
  }

  Result(const Result& other) requires std::is_copy_constructible_v<T> : has_value_(other.has_value_) {
    if (has_value_) {
      ::new (&value_) Stored(other.value_);
    } else {
      ::new (&error_) Error(other.error_);
    }
  }

  Result(Result&& other) noexcept(std::is_nothrow_move_constructible_v<T>) { take(other); }

  // If moving the value threw, nothing would be left to destroy, so that ends the program.
  Result& operator=(Result other) noexcept {
    destroy();
    take(other);
    return *this;
  }

  ~Result() { destroy(); }

  bool has_value() const noexcept { return has_value_; }
  explicit operator bool() const noexcept { return has_value_; }

  // These abort if there is no value.
  T* operator->() noexcept { return &**this; }
  const T* operator->() const noexcept { return &**this; }
  T& operator*() & noexcept { return expect(true), value_; }
  const T& operator*() const& noexcept { return expect(true), value_; }
  T&& operator*() && noexcept { return expect(true), std::move(value_); }

  // These throw if there is no value.
  T& value() & { return throw_if_failed(), value_; }
  const T& value() const& { return throw_if_failed(), value_; }
  T&& value() && { return throw_if_failed(), std::move(value_); }

  template <class U>
  T value_or(U&& otherwise) const& {
    return has_value_ ? value_ : static_cast<T>(std::forward<U>(otherwise));
  }
  template <class U>
  T value_or(U&& otherwise) && {
    return has_value_ ? std::move(value_) : static_cast<T>(std::forward<U>(otherwise));
  }

  // These abort if there is no error.
  Error& error() & noexcept { return expect(false), error_; }
  const Error& error() const& noexcept { return expect(false), error_; }
  Error&& error() && noexcept { return expect(false), std::move(error_); }

  /// True if there is a value, and it equals `other`.
  template <class U>
  requires(!kIsResult<U>) bool operator==(const U& other) const { return has_value_ && value_ == other; }

 private:
  using Stored = std::remove_const_t<T>;

  [[gnu::always_inline]] void expect(bool has_value) const noexcept {
    if (has_value_ != has_value) assertion_failed("a Result holds what is read from it", __FILE__, __LINE__);
  }

  void throw_if_failed() const {
    if (!has_value_) throw_bad_access(error_);
  }

  void take(Result& other) {
    has_value_ = other.has_value_;
    if (has_value_) {
      ::new (&value_) Stored(std::move(other.value_));
    } else {
      ::new (&error_) Error(std::move(other.error_));
    }
  }

  void destroy() noexcept {
    if (has_value_) {
      value_.~Stored();
    } else {
      error_.~Error();
    }
  }

  union {
    Stored value_;
    Error error_;
  };
  bool has_value_ = false;
};

/// Success or an Error.
template <>
class [[nodiscard]] Result<void> {
 public:
  Result() = default;
  Result(std::unexpected<Error>&& failure) noexcept : error_(std::move(failure.error())) {}
  Result(const std::unexpected<Error>& failure) : error_(failure.error()) {}
  Result(PassedError passed) noexcept : error_(std::move(passed.error)) {}

  bool has_value() const noexcept { return !error_; }
  explicit operator bool() const noexcept { return !error_; }

  /// Throws if there is an error.
  void value() const {
    if (error_) throw_bad_access(*error_);
  }

  // These abort if there is no error, because every build defines _GLIBCXX_ASSERTIONS.
  Error& error() & noexcept { return *error_; }
  const Error& error() const& noexcept { return *error_; }
  Error&& error() && noexcept { return std::move(*error_); }

 private:
  std::optional<Error> error_;
};

/// Makes the failing side of a Result: `return fail(Code::invalid, "note.text.control", "", "…");`
/// `slug` must be a string literal.
[[gnu::cold]] std::unexpected<Error> fail(Code code, std::string_view slug, std::string where, std::string what,
                                         int retry_after_s = 0);

}  // namespace holdfast

/// Broken invariants abort; outside input must never reach one.
#define HF_ASSERT(condition) ((condition) ? void() : ::holdfast::assertion_failed(#condition, __FILE__, __LINE__))

#define HF_JOIN2(a, b) a##b
#define HF_JOIN(a, b) HF_JOIN2(a, b)
#define HF_TRY_AS(name, declaration, ret, ...)          \
  auto name = (__VA_ARGS__);                            \
  if (!name) ret ::holdfast::PassedError{name.error()}; \
  declaration = std::move(*name)
#define HF_CHECK_AS(name, ret, ...)                                   \
  if (auto name = (__VA_ARGS__); !name) ret ::holdfast::PassedError { \
      name.error()                                                    \
    }

/// `HF_TRY(const auto x, call());` declares x, or returns the error. It is a statement, not an expression.
#define HF_TRY(declaration, ...) HF_TRY_AS(HF_JOIN(hf_result_, __COUNTER__), declaration, return, __VA_ARGS__)
/// The same inside a coroutine.
#define HF_CO_TRY(declaration, ...) HF_TRY_AS(HF_JOIN(hf_result_, __COUNTER__), declaration, co_return, __VA_ARGS__)
/// `HF_CHECK(call());` for Result<void>, and where the value is not wanted.
#define HF_CHECK(...) HF_CHECK_AS(HF_JOIN(hf_result_, __COUNTER__), return, __VA_ARGS__)
#define HF_CO_CHECK(...) HF_CHECK_AS(HF_JOIN(hf_result_, __COUNTER__), co_return, __VA_ARGS__)
