#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "agreement/plan.h"
#include "dev/dev_data.h"
#include "dev/dev_folder.h"

namespace holdfast::dev {

/// One call, as a line for a terminal in each language. They need nothing but curl, Node and Python themselves.
struct CallLines {
  std::string url, curl, typescript, python;
};

/// This program, as a word for a shell: "holdfast" if PATH has one, or else its path.
std::string program_word();

/// What to type to call the server that `ready` speaks of with the certificates in `folder`.
class DevLines {
 public:
  DevLines(const DevFolder& folder, std::string server) : folder_(folder), server_(std::move(server)) {}

  /// Reads what the flow gives on `subject`, or its sums.
  CallLines read(const agreement::Plan& plan, const agreement::Flow& flow, const std::string& subject) const;
  /// The same with `holdfast get`.
  std::string get(const agreement::Plan& plan, const agreement::Flow& flow, const std::string& subject) const;
  /// Checks the evidence at `evidence_url` with the public keys of the parties, as an auditor if the plan has one.
  std::string verify(const agreement::Plan& plan, const std::string& evidence_url) const;
  /// Finds the person who has these values: a flow that finds people, by the first field that it names.
  CallLines find(const agreement::Plan& plan, const agreement::Flow& flow, const FirstRow& person) const;
  /// Deposits a made-up record, by curl.
  std::string deposit(const agreement::Plan& plan, const agreement::Collection& collection,
                      const std::string& subject) const;
  /// What makes a flow that needs consent give this subject; some party must serve subjects.
  std::string consent(const agreement::Plan& plan, const agreement::Flow& flow, const std::string& subject) const;
  /// Asks for a ticket of a flow that gives by request, approves it, and leaves its number in $TICKET for the other
  /// lines.
  std::string ticket(const agreement::Plan& plan, const agreement::Flow& flow) const;
  /// Opens a flow that gives in an emergency alone, signed by all parties.
  std::string emergency(const agreement::Plan& plan, const agreement::Flow& flow) const;
  /// A flow for people: to whom, for what, and the lines. `why_not`: what its module lacks, if anything; `person`:
  /// whose values somebody can be found by.
  std::string describe(const agreement::Plan& plan, const agreement::Flow& flow, const std::string& subject,
                       const std::optional<std::string>& why_not, const FirstRow& person) const;

 private:
  /// A command for each index that the flow may query or count, each on a new line.
  std::string index_calls(const agreement::Plan& plan, const agreement::Flow& flow, const std::string& subject) const;
  /// `body`: of a POST, in JSON; empty: a GET. `by_ticket`: it names the one in $TICKET.
  CallLines call(const std::string& party, const std::string& path, const std::string& body = {},
                 bool by_ticket = false) const;

  const DevFolder& folder_;
  std::string server_;
};

}  // namespace holdfast::dev
