// Has Docker Compose read a project. That needs no Docker engine.
#pragma once

#include <boost/json/value.hpp>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"

namespace holdfast::workload {

/// Compose gets each secret's name between these two, in place of its value.
inline constexpr std::string_view kMarkerStart = "hf0secret0", kMarkerEnd = "0terces0fh";
std::string secret_marker(std::string_view name);

/// What Compose gets as `-f` and `--profile`.
struct ComposeSources {
  std::vector<std::string> files{}, profiles{};
};

struct ComposeProject {
  boost::json::value model;  ///< the output of `config`, with "$" for each "$$"
  std::filesystem::path folder;
  std::map<std::string, std::string> values{};  ///< of the variables that the project uses, including secret ones
  std::vector<std::string> inputs{}, notes{};
  ComposeSources sources{};  ///< with the override file
  /// Like `model`, but with the secrets' values. Null if Compose cannot read the project without the trustee's.
  boost::json::value rendered{};
  std::set<std::string> inferred{};  ///< the `values` that .env lacks, and that were taken from one service
  boost::json::value written{};      ///< before interpolation, with all profiles. Null if that is not valid.
};

/// A single file is read together with its override file. Errors: unavailable "workload.tool.missing"; invalid
/// "workload.compose.invalid"; those of read_file.
Result<ComposeProject> read_compose_project(const ComposeSources& sources, const std::set<std::string>& secrets);
/// Has Compose read the same project with other secrets. Errors: as above.
Result<void> mark_compose_secrets(const std::set<std::string>& secrets, ComposeProject& project);

/// Absolute and normal, without a trailing slash, as Compose writes paths. Links are not resolved.
std::string compose_path(const std::filesystem::path& path);
std::string replace_every(std::string text, std::string_view from, std::string_view to);
/// The home folder of the person who ran the command, also under sudo.
std::string invoking_home();

}  // namespace holdfast::workload
