#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "base/note.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"

namespace holdfast::cli {

/// Where orders go, and who asks; nobody has to say who.
struct CounterOptions {
  std::string server, dir, ca, as;
};
/// --server, --dir, --as, --ca.
void add_counter_options(CLI::App& command, CounterOptions& options);

/// Takes orders, and tells what stands: the server's own address, or that of the evidence, which needs no certificates
/// at all.
class Counter {
 public:
  static Result<Counter> find(const CounterOptions& options);

  /// What stands: {"agreement":…,"suspended":[…]}.
  Result<boost::json::object> standing();
  /// What was asked for, and what became of it: {"agreement":…,"tickets":[…]}.
  Result<boost::json::object> tickets();
  /// `staff_name` accompanies a delegation (ledger::StaffName).
  Result<boost::json::object> give(const std::string& note, const std::string& staff_name);
  /// The private part of an entry. It needs the certificate of the entry's party or of an auditor.
  Result<boost::json::object> private_part(std::uint64_t entry);
  /// The file of the CA that this machine knows for the server, or an empty text.
  const std::string& authority() const { return authority_; }

 private:
  Counter(fetch::HttpClient http, std::string url, std::string authority)
      : http_(std::move(http)), url_(std::move(url)), authority_(std::move(authority)) {}
  /// An order is worth insisting on: others may be crowding the address.
  Result<std::string> call(const fetch::Request& request);
  /// An object that has all of `members`.
  Result<boost::json::object> read(const std::string& body, std::initializer_list<std::string_view> members) const;

  fetch::HttpClient http_;
  std::string url_, authority_;
};

/// Signs and submits the approval of a waiting ticket (order.cc).
Result<void> approve_as_asked(Counter& counter, std::uint64_t ticket, const SigningKey& key);

}  // namespace holdfast::cli
