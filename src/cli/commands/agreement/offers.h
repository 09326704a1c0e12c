// An agreement and a release that are proposed and signed together.
#pragma once

#include <boost/json/array.hpp>
#include <optional>
#include <string>

#include "base/note.h"
#include "workdir/client.h"

namespace holdfast::cli {

struct NextAgreement {
  std::string document;  ///< empty if the file says the same as the agreement in force
  bool is_first = false;
};
/// The file with the next version's number and the parties' keys, from the server. The file is not changed.
/// Errors: its first finding; invalid "cli.draft.key".
Result<NextAgreement> read_next_agreement(Client& client, const std::string& path, const std::string& rules);

/// The releases whose signatures the server collects.
Result<boost::json::array> list_offers(Client& client);
/// Says how far one is, and what comes next.
void print_offer(const boost::json::value& offer);

// These two are in agreement_proposals.cc.
/// Shows `next`, asks and signs it. Nothing if it is empty, or if `key` has signed this proposal before.
Result<std::optional<Note>> sign_next_agreement(Client& client, const NextAgreement& next, const SigningKey& key,
                                                const ClientOptions& connection, const std::string& rules,
                                                bool is_confirmed);
/// Proposes what sign_next_agreement has returned, for its last signer to adopt. It withdraws the other proposals that
/// the key's party has made in this way.
Result<void> propose_next_agreement(Client& client, const NextAgreement& next, const std::optional<Note>& note,
                                    const SigningKey& key, bool as_json);

}  // namespace holdfast::cli
