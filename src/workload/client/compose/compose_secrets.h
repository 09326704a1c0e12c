// Keeps a Compose project's secrets out of the public statement.
#pragma once

#include "workload/client/compose/compose_model.h"

namespace holdfast::workload {

/// Turns the markers, and the variables that have a secret's name, into references. Then it reports each public value
/// that still contains a secret.
void refer_to_secrets(const ComposeProject& project, const ComposeChoices& choices, ComposeRelease& release);

/// `text` with the secrets in place of their markers. Nothing if the project lacks one.
std::optional<std::string> with_secret_values(std::string text, const ComposeProject& project);

/// True for a password such as "postgres", which also occurs in public values by chance.
bool is_guessable_secret(const std::string& value, const ComposeProject& project);

}  // namespace holdfast::workload
