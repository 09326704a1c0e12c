#include "cli/commands/workloads/cluster_release.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <boost/json.hpp>
#include <filesystem>

#include "base/ascii.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/frame/command.h"
#include "workload/image/store.h"
#include "workload/manifests/adapt.h"
#include "workload/manifests/checks.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/ingress.h"
#include "workload/manifests/secret_keys.h"
#include "workload/manifests/yaml_objects.h"

namespace holdfast::cli {
namespace {

/// A file can be larger and deeper than a release, because of the objects that are omitted.
constexpr std::size_t kManifestFileBytesMax = 32U << 20, kObjectDepthMax = 24;

/// A folder stands for the manifests below it, without hidden files such as those that macOS adds.
Result<std::set<std::string>> list_manifest_files(const std::vector<std::string>& paths) {
  namespace fs = std::filesystem;
  std::set<std::string> out;
  for (const std::string& path : paths) {
    std::error_code failed;
    if (!fs::is_directory(path, failed)) {
      out.insert(path);
      continue;
    }
    for (fs::recursive_directory_iterator each(path, failed), end; !failed && each != end; each.increment(failed)) {
      if (each->path().filename().string().starts_with('.')) {
        each.disable_recursion_pending();
      } else if (workload::is_among(each->path().extension().string(), ".yaml .yml .json")) {
        out.insert(each->path());
      } else if (!fs::is_directory(each->symlink_status(failed))) {
        print_warning(to_plain(each->path().string()) + " is skipped, because it does not end in .yaml, .yml or .json");
      }
    }
    if (failed)
      return fail(Code::invalid, "workload.manifest", path, "this folder cannot be read: " + failed.message());
  }
  return out;
}

Result<void> check_depth(const boost::json::value& object, const std::string& origin) {
  boost::system::error_code too_deep;
  boost::json::parse_options options;
  options.max_depth = kObjectDepthMax;
  boost::json::parse(boost::json::serialize(object), too_deep, {}, options);
  if (!too_deep || !workload::allowed_kind_of(object)) return {};
  return fail(Code::invalid, "workload.manifest", origin, "this object is nested too deeply");
}

/// Returns whether the Secret has any other key.
bool drop_omitted_keys(boost::json::value& secret, const std::function<bool(const std::string&)>& is_omitted) {
  const std::string prefix = workload::kind_and_name(secret) + "/";
  bool has_keys = false;
  for (const char* part : {"data", "stringData"}) {
    boost::json::object kept;
    for (const auto& each : json_object(secret, part)) {
      if (!is_omitted(prefix + std::string(each.key()))) kept[each.key()] = each.value();
    }
    has_keys = has_keys || !kept.empty();
    secret.as_object()[part] = std::move(kept);
  }
  return has_keys;
}

Result<workload::ClusterRelease> read_checked_manifests(const workload::WorkloadFile& file) {
  workload::ClusterRelease out;
  out.services = file.services;
  std::vector<std::string> origins;
  boost::json::array secrets;
  std::set<std::string> unmatched(file.omitted.begin(), file.omitted.end());
  const auto is_omitted = [&](const std::string& name) {
    unmatched.erase(name);
    return std::ranges::count(file.omitted, name) > 0;
  };
  const auto note_image = [&](const std::string& /*path*/, const boost::json::value& container) {
    const std::string name = json_string(container, "image");
    if (name == sealed::kOwnImageName) out.images[name] = sealed::kOwnImage;
    if (file.named_images.contains(name)) out.images[name] = {};
  };
  HF_TRY(const auto paths, list_manifest_files(file.manifests));
  for (const std::string& path : paths) {
    HF_CHECK(require_input(path));
    HF_TRY(const std::string text, read_input(path, kManifestFileBytesMax));
    auto objects = workload::read_yaml_objects(text);
    if (!objects) objects.error().where.insert(0, path + ":");
    if (!objects) return std::unexpected<Error>(objects.error());
    // A failed `helm template > FILE` leaves an empty file, and its objects would be pruned.
    if (objects->empty() && text.find('#') == std::string::npos)
      return fail(Code::invalid, "workload.manifest", path, "this file is empty; render it again, or remove it");
    for (workload::LocatedObject& each : *objects) {
      const std::string kind = json_string(each.object, "kind");
      const bool is_left_out = is_omitted(workload::kind_and_name(each.object)) || is_omitted(kind);
      // The keys of an omitted Secret are named too, or a new setting would be lost unnoticed.
      if (kind == "Secret" && (drop_omitted_keys(each.object, is_omitted) || !is_left_out))
        secrets.push_back(each.object);
      if (kind == "Secret" || is_left_out) continue;
      workload::visit_fields(workload::pod_template_of(each.object), workload::kContainersPath, note_image);
      origins.push_back(fmt::format("{}:{}", path, each.line));
      HF_CHECK(check_depth(each.object, origins.back()));
      out.objects.push_back(std::move(each.object));
    }
  }
  if (!unmatched.empty()) {
    return fail(Code::invalid, "workload.manifest", "omit",
                "'" + *unmatched.begin() + "' matches no object; expected KIND, KIND/NAME or Secret/NAME/KEY");
  }
  HF_TRY(const auto unused, workload::add_secrets(out, secrets, file.signed_keys));
  for (const std::string& notice : unused) print_warning(to_plain(notice));
  for (const std::string& notice : workload::adapt_objects(out.objects, file.name)) print_warning(to_plain(notice));
  HF_CHECK(workload::check_release(out, file.name, origins));
  const std::string document = out.encode();
  HF_CHECK(workload::ClusterRelease::parse(document, out.spec(document)));  // This checks its size.
  return out;
}

/// JSON in which each character that a terminal would hide or obey is an escape.
std::string visible_json(const boost::json::value& value) {
  if (value.is_double()) return fmt::format("{}", value.get_double());
  const std::string text = boost::json::serialize(value);
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    const auto lead = static_cast<unsigned char>(rest.front());
    const std::string_view character = rest.substr(0, static_cast<std::size_t>(std::max(std::countl_one(lead), 1)));
    unsigned code = lead & (0x7fU >> std::countl_one(lead));
    for (const char byte : character.substr(1)) code = code << 6 | (static_cast<unsigned char>(byte) & 0x3fU);
    out += is_plain_line(character) ? std::string(character) : fmt::format("\\u{:04x}", code);
    rest.remove_prefix(character.size());
  }
  return out;
}

bool is_plain_key(std::string key) {
  key = ascii_lower(key);
  return !key.empty() && key.find_first_not_of("abcdefghijklmnopqrstuvwxyz") == std::string::npos &&
         !workload::is_among(key, "y n yes no on off true false null");
}

/// Values are written as JSON, which is YAML too, so that none can pass for another field.
void print_yaml(const boost::json::value& value, const std::string& lead, const std::string& indent) {
  const bool is_empty = value == boost::json::object() || value == boost::json::array();
  if (!value.is_structured() || is_empty) return print_line(lead + " " + visible_json(value));
  std::string start = indent;
  if (lead.ends_with(" -")) {
    start = lead + " ";
  } else {
    print_line(lead);
  }
  if (value.is_array()) {
    for (const auto& item : value.get_array()) print_yaml(item, std::exchange(start, indent) + "-", indent + "  ");
    return;
  }
  for (const auto& each : value.get_object()) {
    const std::string key = each.key();
    print_yaml(each.value(), std::exchange(start, indent) + (is_plain_key(key) ? key : visible_json(each.key())) + ":",
               indent + "  ");
  }
}

void print_signed_value(const std::string& key, const std::string& value) {
  if (!is_utf8(value))
    return print_line(fmt::format("  {}: {} of binary data", key, counted(value.size(), "byte", "bytes")));
  std::string lead = fmt::format("  {}: ", key);
  std::string_view rest = value;
  do {
    const std::string_view line = rest.substr(0, std::min(rest.find('\n'), rest.size()) + 1);
    print_line(std::exchange(lead, "      ") + visible_json(boost::json::string(line)));
    rest.remove_prefix(line.size());
  } while (!rest.empty());
}

void print_secrets(const workload::ClusterRelease& release, bool with_values) {
  for (const auto& [name, use] : workload::trustee_secrets(release)) {
    const boost::json::value& secret = workload::find_object(release.objects, "Secret/" + name);
    std::set<std::string> provided = use.required_keys;
    if (release.trustee_keys.contains(name)) {
      for (const std::string& key : release.trustee_keys.at(name))
        provided.insert(use.required_keys.contains(key) ? key : key + " (optional)");
    }
    if (!provided.empty() || secret.is_null()) {
      print_line(to_plain(fmt::format("secret        {}, from the trustee{}{}", name, provided.empty() ? "" : ": ",
                                      fmt::join(provided, ", "))));
    }
    if (secret.is_null()) continue;
    const auto values = workload::secret_values(secret);
    std::string keys;
    for (const auto& each : values) keys.append(keys.empty() ? "" : ", ").append(each.first);
    print_line(to_plain(fmt::format("secret        {}, signed: {}", name, keys.empty() ? "no keys" : keys)));
    if (!with_values) continue;
    for (const auto& [key, value] : values) print_signed_value(to_plain(key), value);
  }
}

void print_routes(const workload::Ingresses& ingresses) {
  for (const workload::IngressRoute& each : ingresses.routes) {
    print_line(to_plain(fmt::format("route         {}{}{} to {}:{}", each.host.empty() ? "*" : each.host,
                                    each.path.empty() ? " (default)" : each.path, each.is_exact ? " (exact)" : "",
                                    each.service, each.port)));
  }
}

/// Each line of a text gets a line of its own, in quotes.
std::string changed_value_text(const boost::json::value& value) {
  if (value.is_null()) return "(absent)";
  if (!value.is_string()) return visible_json(value);
  std::string out;
  std::string_view rest = value.get_string();
  do {
    const std::string_view line = rest.substr(0, std::min(rest.find('\n'), rest.size()) + 1);
    out.append(out.empty() ? "" : "\n                 ").append(visible_json(boost::json::string(line)));
    rest.remove_prefix(line.size());
  } while (!rest.empty());
  return out;
}

}  // namespace

/// A chart puts its version into labels of every object. Equal changes of a label are printed once, and last, so that
/// they do not bury the others.
void print_release_changes(const boost::json::value& shown) {
  const boost::json::array& changes = json_items(shown, "changes");
  const std::uint64_t before = json_number(shown, "compared_with");
  print_line(before == 0 ? "This is the first release:"
                         : fmt::format("Changes since version {}:{}", before, changes.empty() ? " none" : ""));
  std::map<std::vector<std::string>, std::string> relabelled;
  const auto print = [](const std::string& change, const std::string& objects, const std::vector<std::string>& field) {
    print_line(fmt::format("  {:8}{}{}{}", change, objects, field[0].empty() ? "" : ": ", field[0]));
    if (field[0].empty()) return;
    print_line("          before " + field[1]);
    print_line("          after  " + field[2]);
  };
  for (const boost::json::value& each : changes) {
    std::vector<std::string> field{json_text(each, "field")};
    for (const char* side : {"before", "after"}) field.push_back(changed_value_text(json_member(each, side)));
    if (field[0].starts_with("metadata.labels.") || field[0].starts_with("spec.template.metadata.labels.")) {
      std::string& objects = relabelled[field];
      objects.append(objects.empty() ? "" : ", ").append(json_text(each, "object"));
    } else {
      print(json_text(each, "change"), json_text(each, "object"), field);
    }
  }
  for (const auto& [field, objects] : relabelled) print("changed", objects, field);
}

Result<workload::ClusterRelease> build_cluster_release(const workload::WorkloadFile& file, const std::string& scratch,
                                                       std::uint64_t image_bytes_max) {
  HF_TRY(workload::ClusterRelease out, read_checked_manifests(file));
  for (const auto& [name, source] : file.named_images) {
    if (!out.images.contains(name)) {
      print_warning("no manifest uses the image '" + name + "', so it is not in the release");
      continue;
    }
    fmt::print(stderr, "checking {}\n", source.path);
    HF_TRY(const auto archive, workload::ImageArchive::open(source.path, scratch, image_bytes_max));
    HF_TRY(const workload::Image* const image, archive.choose(source.digest));
    HF_TRY(const auto sizes, archive.verify_layers(*image));
    out.images[name] = sha256(workload::canonical_manifest(*image, sizes));
  }
  return out;
}

void print_cluster_release(const workload::ClusterRelease& release, const boost::json::value& shown) {
  print_line(fmt::format("manifests     {}", counted(release.objects.size(), "object", "objects")));
  for (const auto& [name, digest] : release.images)
    print_line(fmt::format("image         {} {}", to_plain(name), sealed::image_digest_text(digest)));
  print_secrets(release, !shown.is_null());
  print_routes(workload::read_ingresses(release.objects));
  for (const boost::json::value& each : json_items(shown, "warnings"))
    print_line("warning       " + to_plain(json_string(each)));
  if (shown.is_null()) return;
  print_release_jobs(json_items(shown, "jobs"));
  print_line("--manifests prints all objects.");
}

void print_release_jobs(const boost::json::array& jobs) {
  if (jobs.empty()) return;
  std::map<std::string, std::string> reasons{{"if-unfinished", "unchanged; runs only if it has not succeeded yet"},
                                             {"if-installing", "runs only in a new or unfinished installation"},
                                             {"if-upgrading", "runs only if the cluster already has data"},
                                             {"no", "Helm has no such hook"}};
  std::vector<std::string> due, others;
  for (const boost::json::value& each : jobs) {
    const std::string line = fmt::format("  {:14}Job/{}", json_text(each, "phase"), json_text(each, "job"));
    const auto runs_this_job = [&each](const boost::json::value& step) {
      return json_text(step, "runs") == "yes" && json_text(step, "job") == json_text(each, "job");
    };
    if (runs_this_job(each)) {
      due.push_back(line);
    } else if (std::ranges::none_of(jobs, runs_this_job)) {
      others.push_back(fmt::format("{} ({})", line, reasons[json_text(each, "runs")]));
    }
  }
  print_line(due.empty() ? "Jobs that will run: none" : "Jobs that will run, in order:");
  for (const std::string& line : due) print_line(line);
  if (!others.empty()) print_line("Jobs that will not run:");
  for (const std::string& line : others) print_line(line);
}

void print_manifests(const workload::ClusterRelease& release) {
  for (const boost::json::value& each : release.objects) print_yaml(each, "---", "");
}

}  // namespace holdfast::cli
