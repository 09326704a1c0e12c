// An image of the running program, from which a gateway runs the mirror. It needs no registry and no package.
#pragma once

#include "workload/image/store.h"

namespace holdfast::workload {

/// The image has the program, its libraries, the time zones and the public certificate authorities.
OwnImage own_image();

}  // namespace holdfast::workload
