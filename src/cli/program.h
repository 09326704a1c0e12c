#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace CLI {
class App;
}

namespace holdfast::cli {

struct Session;

/// The tree of commands, their actions writing to `session`, which must outlive it. Declaring all of them is a quarter
/// of a start, so if `command` names one, the tree has only that one and its siblings from the same file.
std::unique_ptr<CLI::App> make_program(Session& session, std::string_view command = {});

/// The first word of `arguments` that should name a command and does not: said with near names; nothing when all is
/// well so far. CLI11 itself would only say that the word was not expected.
std::optional<Error> find_unknown_command(const CLI::App& program, const std::vector<std::string>& arguments);

/// `holdfast`: parses, runs, prints; answers the exit code.
int run(int argc, char** argv);

}  // namespace holdfast::cli
