#pragma once

#include <boost/json/array.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "audit/verify/verify.h"

namespace holdfast::cli {

/// Counts what parties learned besides the fields of flows: lookups, record keys, deposit times, exports and links.
/// It sees only the entries that this run of `verify` checks.
class OtherDisclosures final : public verify::Listener {
 public:
  void on_entry(std::uint64_t index, const evidence::Entry& entry, const ledger::Ledger& before) override;
  void on_end(const ledger::Ledger& /*ledger*/) override {}

  boost::json::array to_json() const;
  /// Prints nothing if there were none.
  void print() const;

 private:
  void count(const agreement::Plan& plan, const evidence::Entry& entry, std::string shape, bool is_of_links);

  struct Row {
    std::string to, channel, flow, occasion;
    std::uint32_t agreement = 0;
    std::vector<std::string> learned;  ///< empty if entries of this kind disclose nothing more
    std::uint64_t times = 0;
  };
  /// The agreement's version, the party, and what else decides what an entry disclosed.
  using Key = std::tuple<std::uint32_t, std::string, std::string>;
  std::map<Key, Row> rows_;
};

}  // namespace holdfast::cli
