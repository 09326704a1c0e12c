#include "cli/commands/workloads/cluster_release.h"

#include <fmt/format.h>

#include <bit>
#include <boost/json.hpp>
#include <filesystem>

#include "base/file.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/frame/command.h"
#include "workload/image/store.h"
#include "workload/manifests/checks.h"
#include "workload/manifests/fields.h"
#include "workload/manifests/yaml_objects.h"

namespace holdfast::cli {
namespace {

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

Result<workload::ClusterRelease> read_checked_manifests(const WorkloadFile& file) {
  workload::ClusterRelease out;
  out.services = file.services;
  std::vector<std::string> origins;
  std::set<std::string> unmatched(file.omitted.begin(), file.omitted.end());
  const auto is_omitted = [&](const std::string& name) {
    unmatched.erase(name);
    return std::ranges::count(file.omitted, name) > 0;
  };
  const auto note_image = [&](const std::string& /*path*/, const boost::json::value& container) {
    if (const std::string name = json_string(container, "image"); file.named_images.contains(name))
      out.images[name] = {};
  };
  HF_TRY(const auto paths, list_manifest_files(file.manifests));
  for (const std::string& path : paths) {
    HF_CHECK(require_input(path));
    HF_TRY(const std::string text, read_input(path, workload::kManifestBytesMax));
    auto objects = workload::read_yaml_objects(text);
    if (!objects) objects.error().where.insert(0, path + ":");
    if (!objects) return tl::unexpected<Error>(objects.error());
    // A failed `helm template > FILE` leaves an empty file, and its objects would be pruned.
    if (objects->empty() && text.find('#') == std::string::npos)
      return fail(Code::invalid, "workload.manifest", path, "this file is empty; render it again, or remove it");
    for (workload::LocatedObject& each : *objects) {
      if (is_omitted(workload::kind_and_name(each.object)) || is_omitted(json_string(each.object, "kind"))) continue;
      workload::visit_fields(workload::pod_template_of(each.object), workload::kContainersPath, note_image);
      origins.push_back(fmt::format("{}:{}", path, each.line));
      out.objects.push_back(std::move(each.object));
    }
  }
  if (!unmatched.empty()) {
    return fail(Code::invalid, "workload.manifest", "omit",
                "'" + *unmatched.begin() + "' matches no object; expected a kind such as Secret, or Secret/NAME");
  }
  HF_CHECK(workload::check_release(out, file.name, origins));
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
  for (char& c : key) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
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

}  // namespace

Result<workload::ClusterRelease> build_cluster_release(const WorkloadFile& file, const std::string& scratch,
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
  for (const auto& [name, use] : workload::secrets_used(release.objects)) {
    print_line(to_plain(fmt::format("secret        {}, from the trustee{}{}", name,
                                    use.required_keys.empty() ? "" : ": ", fmt::join(use.required_keys, ", "))));
  }
  if (shown.is_null()) return;
  const boost::json::array& changes = json_items(shown, "changes");
  const std::uint64_t before = json_number(shown, "compared_with");
  print_line(before == 0 ? "This is the first release:"
                         : fmt::format("Changes since version {}:{}", before, changes.empty() ? " none" : ""));
  for (const boost::json::value& each : changes) {
    const std::string field = json_text(each, "field");
    print_line(fmt::format("  {:8}{}{}{}", json_text(each, "change"), json_text(each, "object"),
                           field.empty() ? "" : ": ", field));
    for (const char* side : {"before", "after"}) {
      const boost::json::value& value = json_member(each, side);
      if (!field.empty())
        print_line(fmt::format("          {:7}{}", side, value.is_null() ? "(absent)" : visible_json(value)));
    }
  }
  print_line("--manifests prints all objects.");
}

void print_manifests(const workload::ClusterRelease& release) {
  for (const boost::json::value& each : release.objects) print_yaml(each, "---", "");
}

}  // namespace holdfast::cli
