// The term `mail-sign-in`, and the channels that it opens.
#pragma once

#include <string>
#include <vector>

#include "agreement/plan.h"

namespace holdfast::agreement {

struct Draft;
struct Node;

/// Reads the term if the document has it. Parties, auditors and collections must have been read.
void read_mail_sign_in(const Node& root, Draft& draft);

/// The parties that can obtain any person's code: the relay, and those that write the address. Empty without the term.
std::vector<PartyIndex> parties_with_codes(const Plan& plan);

void list_sign_in_channels(const Plan& plan, std::vector<Channel>& out);
std::string describe_sign_in_channel(const Plan& plan, const Channel& channel);

inline bool is_sign_in_channel(const Channel& channel) {
  return channel.kind == Channel::Kind::sign_in_mail || channel.kind == Channel::Kind::mailed_code;
}

/// Completes "by …" for such a channel.
inline std::string sign_in_way_name(const Channel& channel) {
  return channel.kind == Channel::Kind::sign_in_mail ? "carrying sign-in mail"
                                                     : "signing in as the person with a mailed code";
}

}  // namespace holdfast::agreement
