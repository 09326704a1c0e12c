#pragma once

namespace holdfast::storage {

/// The format of a store on Ceph. When it grows, add it to kFormatsRead and kRingPlaces in rados/.
inline constexpr const char* kRadosFormat = "4";

}  // namespace holdfast::storage
