#include "workload/review/difference.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <filesystem>

#include "base/file.h"
#include "base/plain.h"
#include "base/size_text.h"
#include "base/stream.h"
#include "workload/review/summary.h"

namespace holdfast::workload {
namespace {

constexpr off_t kDifferedFileBytesMax = 16 << 20;
constexpr std::chrono::seconds kDiffWithin{5};

/// The mode is 0 if the path is missing, or leads through anything but folders. A link would lead into the host.
struct stat facts_in_image(const std::string& root, const std::string& path) {
  struct stat out {};
  if (root.empty()) return out;
  for (std::size_t end = path.find('/', 1); end != std::string::npos; end = path.find('/', end + 1)) {
    if (lstat((root + path.substr(0, end)).c_str(), &out) != 0 || !S_ISDIR(out.st_mode)) return {};
  }
  if (lstat((root + path).c_str(), &out) != 0) return {};
  return out;
}

std::string kind_text(const struct stat& facts, const std::string& file) {
  if (facts.st_mode == 0) return "";
  std::error_code failed;
  if (S_ISLNK(facts.st_mode))
    return "a link to " + shortened(std::filesystem::read_symlink(file, failed).string(), 4096);
  const char* const kind = S_ISREG(facts.st_mode) ? "a file" : S_ISDIR(facts.st_mode) ? "a folder" : "a special file";
  return fmt::format("{} of {}:{} with mode {:04o}", kind, facts.st_uid, facts.st_gid, facts.st_mode & 07777U);
}

/// GNU diff runs as a child, so that a file which is hard to compare costs only its timeout.
Result<std::string> run_diff(const std::string& before, const std::string& after) {
  HF_TRY(const std::string diff, find_program("diff", "diffutils"));
  std::string out;
  const auto keep = [&out](ByteView bytes) -> Result<void> {
    if (out.size() <= kDifferenceBytesMax) out.append(bytes);
    return {};
  };
  const Command command{{diff, "--text", "--unified", "--label=before", "--label=after", "--", before, after}};
  HF_TRY(const CommandEnd end, stream_command(command, {.output = keep, .timeout = kDiffWithin}));
  if (end.exit_code > 1) return fail(Code::unavailable, "workload.tool.failed", diff, "it could not compare the files");
  return out;
}

/// One zero byte must not hide a script from its reviewer, so only a file with many counts as binary.
bool is_text(const std::string& file) {
  constexpr std::size_t kBytesPerZeroMin = 1000;
  const std::string content = read_file(file, kDifferedFileBytesMax).value_or("");
  return static_cast<std::size_t>(std::ranges::count(content, '\0')) <= 1 + content.size() / kBytesPerZeroMin;
}

std::string content_difference(const std::string& before, const std::string& after) {
  if (!is_text(before) || !is_text(after)) return "[binary content, which is not shown]\n";
  const Result<std::string> printed = run_diff(before, after);
  if (!printed) return "[the contents are not shown: " + to_plain(printed.error().what) + "]\n";
  std::string text = printed->substr(std::min(printed->find("@@ "), printed->size()));
  const bool is_cut = printed->size() > kDifferenceBytesMax;
  boost::algorithm::replace_all(text, "\r\n", "␍\n");
  if (text.size() <= kDifferenceBytesMax && !is_cut) return to_plain(text, "\n\t");
  return fmt::format("{}\n[the rest is not shown, because the difference is longer than {}]\n",
                     to_plain(text.substr(0, kDifferenceBytesMax), "\n\t"), size_text(kDifferenceBytesMax));
}

}  // namespace

std::string describe_difference(const std::string& old_root, const std::string& new_root, const std::string& path) {
  const struct stat was = facts_in_image(old_root, path), now = facts_in_image(new_root, path);
  const std::string old_kind = kind_text(was, old_root + path), new_kind = kind_text(now, new_root + path);
  std::string head = old_kind == new_kind ? ""
                     : old_kind.empty()   ? fmt::format("[added: {}]\n", new_kind)
                     : new_kind.empty()   ? fmt::format("[removed: {}]\n", old_kind)
                                          : fmt::format("[was {}, and is {}]\n", old_kind, new_kind);
  if (!S_ISREG(was.st_mode) && !S_ISREG(now.st_mode)) return head;
  if (std::max(was.st_size, now.st_size) > kDifferedFileBytesMax)
    return fmt::format("{}[a file of more than {} is not shown]\n", head, size_text(kDifferedFileBytesMax));
  return head + content_difference(S_ISREG(was.st_mode) ? old_root + path : "/dev/null",
                                   S_ISREG(now.st_mode) ? new_root + path : "/dev/null");
}

std::string read_in_image(const std::string& root, const std::string& path, std::size_t bytes_max) {
  return S_ISREG(facts_in_image(root, path).st_mode) ? read_file(root + path, bytes_max).value_or("") : "";
}

}  // namespace holdfast::workload
