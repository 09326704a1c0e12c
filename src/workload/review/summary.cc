#include "workload/review/summary.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "base/plain.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kSummaryTextBytesMax = 200, kFolderDepthMax = 32;

NamedValues settings_of(const ImageConfig& config) {
  NamedValues out{{"command", fmt::to_string(fmt::join(config.command | std::views::transform(shell_word), " "))},
                  {"user", config.user},
                  {"workdir", config.workdir},
                  {"stop signal", config.stop_signal},
                  {"volumes", fmt::to_string(fmt::join(config.volumes, ", "))}};
  std::erase_if(out, [](const auto& each) { return each.second.empty(); });
  for (const std::string& each : config.environment) out["variable " + each.substr(0, each.find('='))] = each;
  return out;
}

std::vector<protocol::ChangedValue> changed_values(const NamedValues& before, const NamedValues& after) {
  std::map<std::string, std::pair<std::string, std::string>> both;
  for (const auto& [name, value] : before) both[name].first = value;
  for (const auto& [name, value] : after) both[name].second = value;
  std::vector<protocol::ChangedValue> out;
  const auto shown = [](const std::string& text) { return shortened(text, kSummaryTextBytesMax); };
  for (const auto& [name, values] : both) {
    if (values.first != values.second) out.push_back({shown(name), shown(values.first), shown(values.second)});
  }
  return out;
}

/// The file's folder, or its ancestor with `depth` names.
std::string_view folder_at(std::string_view path, std::size_t depth) {
  std::size_t end = 0;
  for (std::size_t next = 0; depth > 0 && (next = path.find('/', end + 1)) != std::string_view::npos; --depth)
    end = next;
  return path.substr(0, std::max<std::size_t>(end, 1));
}

std::vector<protocol::ChangedFolder> changed_folders(std::span<const FileChange> changes, std::size_t rows_max) {
  std::map<std::string_view, protocol::ChangedFolder> folders;
  for (std::size_t depth = kFolderDepthMax + 1; depth-- > 0;) {
    folders.clear();
    for (const FileChange& each : changes) {
      protocol::ChangedFolder& counts = folders[folder_at(each.path, depth)];
      using enum FileChange::Kind;
      ++(each.kind == added ? counts.added : each.kind == removed ? counts.removed : counts.changed);
      if (folders.size() > rows_max && depth > 0) break;
    }
    if (folders.size() <= rows_max) break;
  }
  std::vector<protocol::ChangedFolder> out;
  for (auto& [path, counts] : folders) {
    counts.path = shortened(path, kSummaryTextBytesMax);
    out.push_back(std::move(counts));
  }
  return out;
}

}  // namespace

void add_packages(std::string_view list, NamedValues& out) {
  std::string name, architecture, version;
  bool is_installed = true;
  const auto end_paragraph = [&] {
    if (!name.empty() && is_installed) out[out.contains(name) ? name + ":" + architecture : name] = version;
    name = architecture = version = "";
    is_installed = true;
  };
  for (const auto piece : list | std::views::split('\n')) {
    const std::string_view line(piece);
    const auto take = [line](std::string_view dpkg, std::string_view apk, std::string& value) {
      if (line.starts_with(dpkg)) value = line.substr(dpkg.size());
      if (line.starts_with(apk)) value = line.substr(apk.size());
    };
    take("Package: ", "P:", name);
    take("Version: ", "V:", version);
    take("Architecture: ", "A:", architecture);
    if (line.starts_with("Status: "))
      is_installed = !line.ends_with(" config-files") && !line.ends_with(" not-installed");
    if (line.empty()) end_paragraph();
  }
  end_paragraph();
}

std::string shortened(std::string_view text, std::size_t bytes_max) {
  return to_plain(text.substr(0, bytes_max)) + (text.size() > bytes_max ? "…" : "");
}

protocol::ImageChanges summarise(const ImageFacts& before, const ImageFacts& after, const TreeChanges& files,
                                 std::size_t rows_max) {
  protocol::ImageChanges out{.claimed_labels = changed_values(before.config.labels, after.config.labels),
                             .claimed_packages = changed_values(before.packages, after.packages),
                             .settings = changed_values(settings_of(before.config), settings_of(after.config)),
                             .files = files.files,
                             .folders = changed_folders(files.changes, rows_max),
                             .left_out = files.left_out};
  for (const FileChange& each : files.changes) {
    if (each.is_new_program) out.programs.push_back(shortened(each.path, kSummaryTextBytesMax));
  }
  const auto cut = [&](auto& rows, std::string_view what) {
    if (rows.size() <= rows_max) return;
    out.left_out.push_back(fmt::format("Not listed: {} more of the {}.", with_commas(rows.size() - rows_max), what));
    rows.resize(rows_max);
  };
  cut(out.claimed_labels, "labels");
  cut(out.claimed_packages, "packages");
  cut(out.settings, "settings");
  cut(out.programs, "new programs");
  return out;
}

}  // namespace holdfast::workload
