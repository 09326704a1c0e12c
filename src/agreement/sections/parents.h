// A collection's `parent`: its records belong to the records of another collection.
#pragma once

#include <string>
#include <vector>

#include "agreement/plan.h"

namespace holdfast::agreement {

struct Draft;
struct Node;

/// The unique index by the key alone, which finds a parent among all subjects. Null if there is none.
const Index* find_key_index(const Collection& collection);
/// "each record belongs to the record of 'posts' whose key is in post, and is deleted with it". Empty without a parent.
std::string describe_parent(const Collection& collection);
/// Adds the channels by which depositors and recipients of children learn whether parents exist.
void list_parent_channels(const Plan& plan, std::vector<Channel>& out);

/// `collections` is the section, which has been read except for this term.
void read_parents(const Node& collections, Draft& draft);
/// Refuses a module or an aggregate that reads children.
void check_read_children(const Plan& plan, const Flow& flow, Findings& findings);

}  // namespace holdfast::agreement
