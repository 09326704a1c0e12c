#include "cli/commands/custody/download.h"

#include <thread>

#include "base/file.h"
#include "cli/commands/custody/log_copy.h"
#include "cli/frame/command.h"
#include "cli/frame/progress.h"
#include "escrow/copy.h"

namespace holdfast::cli {

Result<DownloadedStore> download_store(Client& client, const std::string& path, const Bytes& known_ids,
                                       const escrow::FrameVisitor& take) {
  DownloadedStore out;
  out.bytes = known_ids.size();
  escrow::FrameParser parser([&](const escrow::Frame& frame) -> Result<void> {
    if (frame.kind != escrow::Frame::Kind::manifest) return take(frame);
    out.signed_text = frame.payload;
    return {};
  });
  Progress progress("store", std::string(kBytesUnit), std::nullopt);
  const auto sink = [&](ByteView piece) {
    out.bytes += piece.size();
    progress.update(out.bytes, out.bytes);
    return parser.take(piece);
  };
  for (bool is_first = true;; is_first = false) {
    const auto sent = client.stream("POST", path, known_ids, {{"Content-Type", "application/octet-stream"}}, sink);
    if (sent) break;
    if (sent.error().slug != "escrow.busy" || progress.elapsed() > std::chrono::hours(1)) HF_CHECK(sent);
    if (is_first) print_warning("waiting while the server sends another backup");
    std::this_thread::sleep_for(std::chrono::seconds(1) + progress.elapsed() / 10);
  }
  HF_TRY(out.manifest, escrow::Manifest::open(out.signed_text));
  return out;
}

Result<escrow::Manifest> read_escrow_manifest(const std::string& place) {
  std::filesystem::path path = place;
  if (std::error_code ignored; std::filesystem::is_directory(path, ignored)) path /= escrow::kManifestFile;
  if (std::error_code ignored; log_copy::is_escrow_copy(place) && !std::filesystem::exists(path, ignored)) {
    return fail(Code::not_found, "file.missing", path,
                "this copy has the log, but no backup; run 'holdfast escrow fetch' without --log-only");
  }
  HF_TRY(const std::string text, read_note_text(path));
  return of_file(escrow::Manifest::open(text), path);
}

}  // namespace holdfast::cli
