// holdfast file put, get and link
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <boost/json.hpp>
#include <charconv>
#include <filesystem>
#include <thread>

#include "base/descriptor.h"
#include "base/media_type.h"
#include "base/plain.h"
#include "base/retry.h"
#include "cli/commands/data/file_transfer.h"
#include "cli/commands/groups.h"
#include "cli/commands/orders/order.h"
#include "cli/frame/command.h"
#include "cli/frame/interruption.h"
#include "cli/frame/progress.h"
#include "workdir/certificates.h"

namespace holdfast::cli {
namespace {

/// An interrupted upload is resumed this often without progress, with pauses of 1, 2, 4, 8 and 16 seconds.
constexpr int kResumesMax = 5;

struct FileOptions {
  std::string flow, field, subject, record, path, name, type;
  std::optional<std::uint64_t> ticket, seconds;
  ClientOptions client;
};

/// The collection and the field, each encoded for a path.
Result<std::pair<std::string, std::string>> split_field(const FileOptions& options) {
  const std::size_t dot = options.field.find('.');
  if (dot == 0 || dot == std::string::npos || dot + 1 == options.field.size())
    return fail(Code::invalid, "cli.usage", options.field, "expected a collection and a field, such as profile.avatar");
  return std::pair(percent_encode(options.field.substr(0, dot)), percent_encode(options.field.substr(dot + 1)));
}

Result<std::string> path_in_flow(const FileOptions& options) {
  HF_TRY(const auto names, split_field(options));
  const std::string subject =
      fmt::format("/v1/flows/{}/subjects/{}", percent_encode(options.flow), percent_encode(options.subject));
  if (options.record.empty()) return fmt::format("{}/files/{}/{}", subject, names.first, names.second);
  return fmt::format("{}/records/{}/{}/files/{}", subject, names.first, percent_encode(options.record), names.second);
}

/// Sends a regular file by the tus protocol, and resumes after a lost connection or a restart of the server.
class ResumingUpload {
 public:
  ResumingUpload(Client& client, int file, const struct stat& status, std::string name)
      : client_(client),
        file_(file),
        status_(status),
        size_(static_cast<std::uint64_t>(status.st_size)),
        name_(std::move(name)),
        progress_("uploading", std::string(kBytesUnit), size_) {}

  /// Returns the last response, which has the receipt.
  Result<fetch::Response> run(const std::string& path, const std::string& metadata) {
    HF_TRY(
        fetch::Response created,
        client_.call(
            "POST", path, {},
            {tus_version(), {"Upload-Length", std::to_string(size_)}, {"Upload-Metadata", metadata}, kIdsAsWritten}));
    if (size_ == 0) return created;
    const std::string location(created.header("location"));
    Result<fetch::Response> response = send_from(location, 0);
    std::uint64_t reached = 0;
    for (int failures = 0; !response && can_resume(response.error()) && failures < kResumesMax; ++failures) {
      print_warning("the upload was interrupted, and will be resumed: " + response.error().text());
      std::this_thread::sleep_for(std::chrono::seconds(1 << failures));
      response = client_.call("HEAD", location, {}, {tus_version()});
      if (!response) continue;
      const std::string_view text = response->header("upload-offset");
      std::uint64_t offset = 0;
      std::from_chars(text.data(), text.data() + text.size(), offset);
      if (std::exchange(reached, offset) < offset) failures = -1;
      if (offset < size_) response = send_from(location, offset);
    }
    return response;
  }

 private:
  static std::pair<std::string, std::string> tus_version() { return {"Tus-Resumable", "1.0.0"}; }

  static bool can_resume(const Error& error) {
    return error.code == Code::unavailable && error.retry_after_s != kRetryNever;
  }

  /// The last bytes are held back if the file has changed, so that a mix of two versions is never stored.
  Result<std::size_t> read_at(std::uint64_t offset, char* out, std::size_t size) const {
    const ssize_t got = ::pread(file_, out, std::min<std::uint64_t>(size, size_ - offset), static_cast<off_t>(offset));
    struct stat now = status_;
    if (got > 0 && offset + static_cast<std::uint64_t>(got) == size_) ::fstat(file_, &now);
    const bool is_same = now.st_size == status_.st_size && now.st_mtim.tv_sec == status_.st_mtim.tv_sec &&
                         now.st_mtim.tv_nsec == status_.st_mtim.tv_nsec;
    if (got > 0 && is_same) return static_cast<std::size_t>(got);
    return fail(Code::invalid, "cli.file.changed", name_,
                "the file changed or became unreadable during the upload, so nothing was stored");
  }

  Result<fetch::Response> send_from(const std::string& location, std::uint64_t start) {
    std::uint64_t offset = start;
    const auto source = [&](char* out, std::size_t size) -> Result<std::size_t> {
      if (offset == size_) return 0;
      HF_TRY(const std::size_t got, read_at(offset, out, size));
      offset += got;
      progress_.update(offset, offset);
      return got;
    };
    return client_.upload(
        "PATCH", location, source,
        {tus_version(), {"Upload-Offset", std::to_string(start)}, {"Content-Type", "application/offset+octet-stream"}});
  }

  Client& client_;
  int file_;
  struct stat status_;
  std::uint64_t size_;
  std::string name_;
  Progress progress_;
};

/// A pipe cannot be read twice, so it goes in one request.
Result<fetch::Response> upload_pipe(Client& client, int pipe, const std::string& path, const std::string& type,
                                    std::uint64_t& size) {
  Progress progress("uploading", std::string(kBytesUnit), std::nullopt);
  const auto source = [&](char* out, std::size_t most) -> Result<std::size_t> {
    const ssize_t got = ::read(pipe, out, most);
    if (got < 0) return fail(Code::invalid, "file.io", "", "cannot read the input, so nothing was stored");
    size += static_cast<std::uint64_t>(got);
    progress.update(size, size);
    return static_cast<std::size_t>(got);
  };
  return client.upload("PUT", path, source, {{"Content-Type", type}, kIdsAsWritten});
}

Result<int> upload_file(const FileOptions& options, bool as_json) {
  HF_TRY(const auto names, split_field(options));
  const bool is_stdin = options.path == "-";
  if (!is_stdin) HF_CHECK(require_input(options.path));
  const Descriptor file(is_stdin ? ::dup(STDIN_FILENO) : ::open(options.path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat status {};
  if (!file || ::fstat(file.get(), &status) != 0)
    return fail(Code::invalid, "file.io", options.path, "cannot read this file");
  std::string name = options.name;
  if (name.empty() && !is_stdin) name = to_plain(std::filesystem::path(options.path).filename().string());
  const std::string type = options.type.empty() ? media_type_of_file(name) : to_plain(options.type);
  const std::string path =
      fmt::format("/v1/collections/{}/subjects/{}{}/files/{}", names.first, percent_encode(options.subject),
                  options.record.empty() ? "" : "/records/" + percent_encode(options.record), names.second);
  HF_TRY(Client client, Client::create(options.client));
  const InterruptNotice notice("the upload is not confirmed; run the command again");
  const bool is_regular = S_ISREG(status.st_mode) && !is_stdin;
  std::uint64_t size = is_regular ? static_cast<std::uint64_t>(status.st_size) : 0;
  HF_TRY(const fetch::Response response,
         is_regular ? ResumingUpload(client, file.get(), status, options.path)
                          .run(path, fmt::format("filename {},filetype {}", to_base64(name), to_base64(type)))
                    : upload_pipe(client, file.get(), path + "?name=" + percent_encode(name), type, size));
  const std::string_view receipt = response.header("holdfast-receipt");
  print_line(as_json ? fmt::format(R"({{"size":{},"receipt":{}}})", size, receipt)
                     : fmt::format("stored {} as {} in {}: log entry {}", size_text(size), type,
                                   to_plain(options.field), receipt));
  return exit_ok;
}

Result<int> save_file(const FileOptions& options, bool as_json) {
  HF_TRY(const std::string path, path_in_flow(options));
  if (options.path != "-") HF_CHECK(require_output(options.path, files_of(options.client)));
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const fetch::Response response,
         download_to(client, path, with_ticket({kIdsAsWritten}, options.ticket), options.path));
  const std::string_view receipt = response.header("holdfast-receipt"), salt = response.header("holdfast-salt");
  if (as_json && options.path != "-") print_line(fmt::format(R"({{"receipt":{},"salt":"{}"}})", receipt, salt));
  fmt::print(stderr, "receipt {}, salt {}\n", receipt, salt);
  return exit_ok;
}

Result<int> print_link(const FileOptions& options, bool as_json) {
  HF_TRY(const std::string path, path_in_flow(options));
  HF_TRY(Client client, Client::create(options.client));
  const std::string query = options.seconds ? fmt::format("?seconds={}", *options.seconds) : "";
  HF_TRY(const fetch::Response response,
         client.call("POST", path + "/link" + query, {}, with_ticket({kIdsAsWritten}, options.ticket)));
  boost::system::error_code wrong;
  const boost::json::value link = boost::json::parse(response.body, wrong);
  const boost::json::value *url = link.find_pointer("/url", wrong), *expires = link.find_pointer("/expires", wrong);
  if (as_json || !url || !url->is_string() || !expires || !expires->is_string()) {
    print_body(response.body);
    return exit_ok;
  }
  print_line(to_plain(url->get_string()));
  fmt::print(stderr, "anybody who has this link can download the file until {}; receipt {}, salt {}\n",
             to_plain(expires->get_string()), response.header("holdfast-receipt"), response.header("holdfast-salt"));
  return exit_ok;
}

}  // namespace

void add_file(CLI::App& program, Session& session) {
  const auto options = std::make_shared<FileOptions>();
  CLI::App* const group = add_group(program, "file", "Upload and download the files that records hold");
  const auto add = [&](const char* name, const char* summary, const char* examples, auto action, bool has_flow) {
    CLI::App* const command = add_command(*group, session, name, summary, examples,
                                          [&session, options, action] { return action(*options, session.json); });
    if (has_flow) command->add_option("FLOW", options->flow, "Flow in the agreement that gives the file")->required();
    command->add_option("FIELD", options->field, "Collection and field, such as profile.avatar")->required();
    command->add_option("SUBJECT", options->subject, "Subject id")->required();
    command->add_option("--record", options->record, "Key of the record, in a collection that has a key");
    if (has_flow) add_ticket_option(*command, options->ticket);
    add_client_options(*command, options->client);
    return command;
  };
  CLI::App* const put = add("put", "Upload a file of up to 5 GiB into a record, resuming after interruptions",
                            "  holdfast file put profile.avatar u-1007 me.jpg --as app-us\n"
                            "  holdfast file put posts.video u-1007 clip.mp4 --record p-1 --as app-us",
                            upload_file, false);
  put->add_option("FILE", options->path, "File to upload, or - for standard input")->required();
  put->add_option("--name", options->name, "Name to store (default: that of the file)");
  put->add_option("--type", options->type, "Media type, such as video/mp4 (default: by the name's extension)");
  add("get", "Download a file by a flow, and check its hash",
      "  holdfast file get watch profile.avatar u-1007 -o avatar.jpg --as app-us\n"
      "  holdfast file get watch posts.video u-1007 --record p-1 -o - --as app-us | sha256sum",
      save_file, true)
      ->add_option("--output,-o", options->path, "Write to this file, mode 0600, or - for standard output")
      ->required();
  add("link", "Get a short-lived link to a file, which works without a certificate",
      "  holdfast file link watch profile.avatar u-1007 --as app-us\n"
      "  holdfast file link watch posts.video u-1007 --record p-1 --seconds 60 --as app-us",
      print_link, true)
      ->add_option("--seconds", options->seconds, "Lifetime of the link (default: the longest that the flow allows)")
      ->check(whole_number());
}

}  // namespace holdfast::cli
