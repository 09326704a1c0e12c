// What the steps of a Compose project's translation read and fill.
#pragma once

#include <algorithm>

#include "sealed/provenance/workload_spec.h"
#include "workload/client/compose/compose_images.h"

namespace holdfast::workload {

/// What the workload file says about the project. Paths are as compose_path() gives them.
struct ComposeChoices {
  std::set<std::string> secret_variables, secret_paths, public_paths;
  std::set<std::string> volumes;     ///< those that it lists
  std::multiset<std::string> ports;  ///< the service of each port
  std::string images_folder;
  bool is_draft = false;  ///< A problem with a guessed secret must not keep the user from getting a file to correct.
};

/// Collects messages, and joins the services that have the same one.
class ComposeMessages {
 public:
  void add(const std::string& service, const std::string& text) { services_[text].insert(service); }
  std::vector<std::string> lines() const;

 private:
  std::map<std::string, std::set<std::string>> services_;
};

struct ComposeRelease {
  using Place = std::pair<std::string, std::string>;  ///< a container, and a variable's name or a file's path

  sealed::WorkloadSpec spec;
  ServiceImages images;
  ComposeMessages problems, notes;
  std::map<std::string, std::string> secret_values, host_folders;  ///< as in WorkloadFile
  std::map<Place, std::string> file_sources;                       ///< the host's path of each mounted file
  std::set<Place> leaks;                                           ///< public values that contain a secret
  std::set<std::string> used;  ///< the variables and paths of ComposeChoices that apply
};

/// The services that have a replica.
std::map<std::string, boost::json::value> running_services(const ComposeProject& project);

inline bool is_among(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::count(words, word) > 0;
}

inline bool mentions(std::string_view text, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts,
                             [text](std::string_view part) { return text.find(part) != std::string_view::npos; });
}

inline bool is_at_or_below(const std::string& path, const std::string& folder) {
  return (path + "/").starts_with(folder + "/");
}

}  // namespace holdfast::workload
