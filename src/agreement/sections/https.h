// The term `https` of a published port: its host names, and the origins that its pages may contact.
#pragma once

#include "agreement/syntax/draft.h"

namespace holdfast::agreement {

/// Hosts and origins come back as browsers write them. Their characters are safe in a header and in a configuration.
HttpsTerms read_https(const Node::Member& term, Draft& draft);

}  // namespace holdfast::agreement
