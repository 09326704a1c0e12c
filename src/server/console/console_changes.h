#pragma once

#include "server/routes/routes.h"

namespace holdfast::server {

/// What one adopted agreement changes as against another, both by their hashes, as `holdfast agreement diff` has it.
/// For anyone: both documents are public. Errors: not_found "agreement.document.unknown"; that of a document which
/// cannot be read any more.
Task<void> show_changes(Service& service, Exchange& exchange);

/// The analysis of one version, as analysis::analysis_json gives it.
Task<void> show_analysis(Service& service, Exchange& exchange);

}  // namespace holdfast::server
