// Each start of the program declares every option of every command, which takes a fifth of an unoptimised start.
// These addresses make the compiler emit optimised copies, as in optimised_templates.cc.

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>

namespace holdfast::optimised {

using CLI::App;
using CLI::Option;

Option* (App::*add_option)(std::string, CLI::callback_t, std::string, bool,
                           std::function<std::string()>) = &App::add_option;
App* (App::*add_subcommand)(std::string, std::string) = &App::add_subcommand;
Option* (Option::*check)(CLI::Validator, const std::string&) = &Option::check;

}  // namespace holdfast::optimised
