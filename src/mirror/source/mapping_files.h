// The mapping's terms `stores` and `files`.
#pragma once

#include "agreement/syntax/terms.h"
#include "mirror/source/mapping.h"

namespace holdfast::mirror {

inline constexpr std::string_view kMappingError = "mirror.mapping";

/// Leaves `out` as it is without a node.
void read_text(const agreement::Node* node, std::string& out, agreement::Findings& findings);

std::vector<StoreAddress> read_stores(const agreement::Node& node, agreement::Findings& findings);
std::vector<FileMapping> read_files(const agreement::Node& node, const CollectionMapping& mapped,
                                    const std::vector<StoreAddress>& stores, agreement::Findings& findings);

}  // namespace holdfast::mirror
