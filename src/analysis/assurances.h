// What the statements about an agreement rest on: Holdfast's enforcement, or a party's word.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agreement/plan.h"

namespace holdfast::analysis {

struct Assurance {
  bool is_enforced = false;  ///< false: it rests on a party's word
  std::string text;          ///< complete sentences, which also say what it rests on
};

/// The enforced assurances first, then the others. Empty for an agreement without workloads.
std::vector<Assurance> workload_assurances(const agreement::Plan& plan);

/// What `operated-by` rests on. Nothing if `party` declares none, or if a confined workload runs as it.
std::optional<Assurance> operation_assurance(const agreement::Plan& plan, agreement::PartyIndex party);

/// True if the workload's `collects` leaves out part of `user`.
bool narrows_collection(const agreement::Plan& plan, const agreement::Workload& workload);
/// "user.contact.email, user.name", or "nothing".
std::string collected_text(const agreement::Plan& plan, const agreement::Workload& workload);
/// "approved by 'oracle' for at most 4 hours".
std::string approval_text(const agreement::Plan& plan, const agreement::LogAccess& logs);
/// "'mailer' (IE, US)".
std::string party_and_countries(const agreement::Plan& plan, agreement::PartyIndex party);
/// "192.0.2.0/24, 2001:db8::/32", or "any address".
std::string ranges_text(const agreement::PublishedPort& port);

}  // namespace holdfast::analysis
