#include "workload/cluster/kubectl.h"

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/process.h"

namespace holdfast::workload {

Result<std::string> Kubectl::run(const std::vector<std::string>& arguments, const std::string& input) const {
  std::vector<std::string> words{program,       "--kubeconfig", kubeconfig,
                                 "--cache-dir", cache_folder,   "--request-timeout=20s"};
  // Objects in a file name their own namespaces.
  if (input.empty()) words.push_back("--namespace=" + workload);
  words.insert(words.end(), arguments.begin(), arguments.end());
  return read_output({std::move(words), network}, input);
}

Result<boost::json::array> Kubectl::objects(std::vector<std::string> arguments,
                                            const boost::json::array& objects) const {
  std::string input;
  if (!objects.empty()) {
    input = boost::json::serialize(boost::json::object{{"apiVersion", "v1"}, {"kind", "List"}, {"items", objects}});
    arguments.emplace_back("--filename=-");
  }
  arguments.emplace_back("--output=json");
  HF_TRY(const std::string printed, run(arguments, input));
  if (printed.empty()) return boost::json::array();
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(printed, error);
  if (error) return fail(Code::unavailable, "workload.tool.failed", program, "its output is not JSON");
  return json_string(parsed, "kind") == "List" ? json_items(parsed, "items") : boost::json::array(1, parsed);
}

Result<boost::json::array> Kubectl::apply(const boost::json::array& objects, bool is_dry_run) const {
  if (objects.empty()) return objects;
  return this->objects({"apply", "--server-side", "--force-conflicts", "--field-manager", kFieldManager,
                        is_dry_run ? "--dry-run=server" : "--dry-run=none"},
                       objects);
}

Command Kubectl::command(std::vector<std::string> arguments) const {
  arguments.insert(arguments.begin(),
                   {program, "--kubeconfig", kubeconfig, "--cache-dir", cache_folder, "--namespace=" + workload});
  return {std::move(arguments), network};
}

boost::json::value new_object(const char* kind, const std::string& space, const std::string& name) {
  return boost::json::object{
      {"apiVersion", "v1"}, {"kind", kind}, {"metadata", boost::json::object{{"name", name}, {"namespace", space}}}};
}

}  // namespace holdfast::workload
