// Who can read a workload's code. It is the operator's secret, and not personal data, so it is no channel.
#pragma once

#include <vector>

#include "analysis/answer.h"

namespace holdfast::analysis {

/// One sentence for each way. Empty without workloads.
std::vector<Ground> code_readers(const agreement::Plan& plan);
Answer answer_who_reads_code(const agreement::Plan& plan);

}  // namespace holdfast::analysis
