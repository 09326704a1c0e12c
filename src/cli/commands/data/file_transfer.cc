#include "cli/commands/data/file_transfer.h"

#include <charconv>

#include "base/file_writer.h"
#include "base/hash.h"
#include "cli/frame/interruption.h"
#include "cli/frame/progress.h"

namespace holdfast::cli {
namespace {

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
                                    const std::string& output, const std::function<void(ByteView)>& on_piece) {
  FileWriter out(output);
  HF_CHECK(output == "-" || output == "/dev/stdout" ? out.open_standard_output() : out.open(0600));
  const InterruptNotice notice(out.temporary_path().empty()
                                   ? "the download is incomplete"
                                   : "the download is incomplete; remove " + out.temporary_path());
  std::unique_ptr<Progress> progress;
  std::optional<std::uint64_t> total;
  std::uint64_t done = 0;
  Sha256 hash;
  bool has_digest = true;
  const auto on_header = [&](const fetch::Response& response) {
    total = announced_size(response);
    has_digest = !response.header("repr-digest").empty();
    progress = std::make_unique<Progress>("downloading", std::string(kBytesUnit), total);
  };
  const auto sink = [&](ByteView piece) {
    done += piece.size();
    if (has_digest) hash.add(piece);
    if (on_piece) on_piece(piece);
    if (progress) progress->update(std::min(done, total.value_or(done)), done);
    return out.write(piece);
  };
  auto response = client.stream("GET", path, {}, std::move(headers), sink, on_header);
  // The server has accepted the certificate by then, so the usual advice would mislead.
  if (!response && progress && fetch::is_connection_lost(response.error())) {
    response.error().what =
        "the download was interrupted. The connection was lost, a file was removed or is damaged, or your access has "
        "ended. Try again; if it stops at the same place, the server's log names the damaged file (file.unread)";
  }
  HF_CHECK(response);
  const std::string_view digest = response->header("repr-digest");
  if (!digest.empty() && digest != "sha-256=:" + to_base64(hash.finish().view()) + ":") {
    return fail(Code::corrupt, "cli.file.digest", output,
                "the downloaded file does not match the hash of the uploaded file");
  }
  HF_CHECK(out.commit());
  return response;
}

}  // namespace holdfast::cli
