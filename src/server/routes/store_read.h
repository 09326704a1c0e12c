#pragma once

#include "server/routes/routes.h"
#include "trustee/read/store_readers.h"
#include "trustee/trustee.h"

namespace holdfast::server {

/// Runs `work`, which may read the store, without making the event loop wait for a remote one. `work` is borrowed.
template <class Work>
auto read_store(const Service& service, const Work& work) {
  return service.trustee.readers().run(work);
}

}  // namespace holdfast::server
