#include "cli/commands/data/file_transfer.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <charconv>
#include <cstring>

#include "base/descriptor.h"
#include "base/file.h"
#include "base/hash.h"
#include "cli/frame/interruption.h"
#include "cli/frame/progress.h"

namespace holdfast::cli {
namespace {

tl::unexpected<Error> output_failure(const std::string& path) {
  return fail(Code::unavailable, "file.io", path, "cannot write: " + std::generic_category().message(errno));
}

/// A file that gets its name when it is complete. A pipe or a device is written directly.
class StreamedOutput {
 public:
  explicit StreamedOutput(std::string path) : path_(std::move(path)) {}
  StreamedOutput(const StreamedOutput&) = delete;
  StreamedOutput& operator=(const StreamedOutput&) = delete;
  ~StreamedOutput() {
    if (!partial_.empty()) ::unlink(partial_.c_str());
  }

  Result<void> open() {
    struct stat there {};
    if (path_ == "-" || path_ == "/dev/stdout") {
      file_ = Descriptor(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0));
    } else if (::stat(path_.c_str(), &there) == 0 && !S_ISREG(there.st_mode)) {
      file_ = Descriptor(::open(path_.c_str(), O_WRONLY | O_CLOEXEC));
    } else {
      path_ = behind_links(path_);
      std::string pattern = path_ + ".part-XXXXXX";
      file_ = Descriptor(::mkostemp(pattern.data(), O_CLOEXEC));
      if (file_) partial_ = pattern;
    }
    return file_ ? Result<void>() : output_failure(path_);
  }

  Result<void> write(ByteView bytes) const {
    while (!bytes.empty()) {
      const ssize_t written = ::write(file_.get(), bytes.data(), bytes.size());
      if (written < 0 && errno != EINTR) return output_failure(path_);
      if (written > 0) bytes.remove_prefix(static_cast<std::size_t>(written));
    }
    return {};
  }

  Result<void> keep() {
    if (partial_.empty()) return {};
    if (::fsync(file_.get()) != 0 || ::rename(partial_.c_str(), path_.c_str()) != 0) return output_failure(path_);
    partial_.clear();
    return sync_folder_of(path_);
  }

  const std::string& partial() const { return partial_; }

 private:
  std::string path_, partial_;
  Descriptor file_;
};

std::optional<std::uint64_t> announced_size(const fetch::Response& response) {
  for (const char* const name : {"content-length", "holdfast-content-size"}) {
    const std::string_view text = response.header(name);
    std::uint64_t size = 0;
    if (std::from_chars(text.data(), text.data() + text.size(), size).ec == std::errc()) return size;
  }
  return std::nullopt;
}

}  // namespace

Result<fetch::Response> download_to(Client& client, const std::string& path, fetch::Headers headers,
                                    const std::string& output) {
  StreamedOutput out(output);
  HF_CHECK(out.open());
  const InterruptNotice notice(out.partial().empty() ? "the download is incomplete"
                                                     : "the download is incomplete; remove " + out.partial());
  std::unique_ptr<Progress> progress;
  std::optional<std::uint64_t> total;
  std::uint64_t done = 0;
  Sha256 hash;
  const auto on_header = [&](const fetch::Response& response) {
    total = announced_size(response);
    progress = std::make_unique<Progress>("downloading", std::string(kBytesUnit), total);
  };
  const auto sink = [&](ByteView piece) {
    done += piece.size();
    hash.add(piece);
    if (progress) progress->update(std::min(done, total.value_or(done)), done);
    return out.write(piece);
  };
  HF_TRY(fetch::Response response, client.stream("GET", path, {}, std::move(headers), sink, on_header));
  const std::string_view digest = response.header("repr-digest");
  if (!digest.empty() && digest != "sha-256=:" + to_base64(hash.finish().view()) + ":") {
    return fail(Code::corrupt, "cli.file.digest", output, "the bytes that arrived are not those that were uploaded");
  }
  HF_CHECK(out.keep());
  return response;
}

}  // namespace holdfast::cli
