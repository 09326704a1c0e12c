#include "cli/commands/workloads/image_review.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/orders/order.h"
#include "cli/frame/command.h"
#include "protocol/message.h"
#include "protocol/review.h"
#include "workload/client/responses.h"

namespace holdfast::cli {
namespace {

constexpr std::size_t kReadFilesShownMax = 20;

std::string comparison_path(const std::string& workload, const std::string& hash) {
  return fmt::format("/v1/workloads/{}/comparisons/{}", workload, hash);
}

void print_image_row(std::string_view label, const std::string& text) {
  print_line(to_plain(fmt::format("  {:11} {}", label, text)));
}

void print_changed_values(std::string_view label, const std::vector<protocol::ChangedValue>& values,
                          std::string_view note = {}) {
  for (const auto& [name, before, after] : values) {
    const std::string change = before.empty()  ? "added " + after
                               : after.empty() ? "removed " + before
                                               : fmt::format("{} -> {}", before, after);
    print_image_row(label, fmt::format("{}: {}{}", name, change, note));
  }
}

std::string file_counts_text(const protocol::ChangedFolder& counts) {
  std::vector<std::string> parts;
  for (const auto& [count, word] :
       {std::pair(counts.changed, "changed"), {counts.added, "added"}, {counts.removed, "removed"}}) {
    if (count > 0) parts.push_back(with_commas(count) + " " + word);
  }
  return parts.empty() ? "none changed" : fmt::to_string(fmt::join(parts, ", "));
}

void print_image_changes(const protocol::ImageChanges& image) {
  protocol::ChangedFolder total;
  for (const protocol::ChangedFolder& each : image.folders)
    total = {"", total.added + each.added, total.changed + each.changed, total.removed + each.removed};
  print_line(to_plain(fmt::format("image of {}: {}; {}", fmt::join(image.containers, ", "),
                                  counted(image.files, "file", "files"), file_counts_text(total))));
  for (const std::string& each : image.left_out) print_image_row("INCOMPLETE", each);
  for (const std::string& each : image.claimed_names) print_image_row("name", each + " (claimed)");
  print_changed_values("label", image.claimed_labels, " (claimed)");
  print_changed_values("package", image.claimed_packages, " (claimed)");
  print_changed_values("setting", image.settings);
  for (const protocol::ChangedFolder& each : image.folders)
    print_image_row("folder", each.path + ": " + file_counts_text(each));
  for (const std::string& each : image.programs) print_image_row("new program", each);
}

}  // namespace

Result<boost::json::value> fetch_comparison(Client& client, const std::string& workload, const std::string& hash) {
  return workload::parse_response(client.call("GET", comparison_path(workload, hash)));
}

void print_image_comparison(const boost::json::value& comparison) {
  if (!comparison.is_object()) return;
  if (const std::string why = json_text(comparison, "missing"); !why.empty())
    return print_line("The images' files are NOT COMPARED: " + why + ".");
  const auto images = boost::json::try_value_to<std::vector<protocol::ImageChanges>>(json_member(comparison, "images"));
  if (!images) return print_line("The images' files are NOT COMPARED: this program is older than the server.");
  if (images->empty()) return;
  print_line(
      fmt::format("The trustee's machine compared the images with those of version {}. What is claimed is the "
                  "operator's own statement.",
                  json_number(comparison, "compared_with")));
  for (const protocol::ImageChanges& each : *images) print_image_changes(each);
}

void print_code_reads(const boost::json::value& comparison) {
  for (const boost::json::value& read : json_items(comparison, "reads")) {
    const boost::json::array& files = json_items(read, "files");
    const std::uint64_t ticket = json_number(read, "ticket");
    print_line(fmt::format("code read by  {}{}: {}, last at {}", json_text(read, "party"),
                           ticket == 0 ? "" : fmt::format(", under ticket {}", ticket),
                           counted(files.size(), "file", "files"), json_text(read, "last")));
    for (std::size_t i = 0; i < std::min(files.size(), kReadFilesShownMax); ++i)
      print_image_row("", json_string(files[i]));
    if (files.size() > kReadFilesShownMax) print_image_row("", "… --json lists all");
  }
}

Result<void> print_differences(Client& client, const DifferenceRequest& request, bool as_json) {
  protocol::FileSelection selection{request.path};
  for (bool has_more = true; has_more;) {
    HF_TRY(const auto page,
           workload::decode_response<protocol::FileDifferences>(
               client.call("POST", comparison_path(request.workload, request.hash) + "/reads",
                           protocol::encode(selection), with_ticket(workload::json_body_headers(), request.ticket))));
    for (const protocol::FileDifference& each : page.files) {
      as_json ? print_json(boost::json::value_from(each))
              : print_text(fmt::format("--- {0}\n+++ {0}\n{1}", to_plain(each.file), to_plain(each.text, "\n\t")));
    }
    selection.skip += page.files.size();
    has_more = page.remaining > 0 && !page.files.empty();
  }
  std::fflush(stdout);
  if (selection.skip == 0 && !request.path.empty()) {
    return fail(Code::not_found, "workload.logs.none", to_plain(request.path),
                "no file has changed there; give a folder that 'holdfast workload show' lists, or CONTAINER:PATH");
  }
  fmt::print(stderr, "You read {}. The log has their names, and the operator sees them.\n",
             counted(selection.skip, "file", "files"));
  return {};
}

}  // namespace holdfast::cli
