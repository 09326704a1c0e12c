#include "succession/download.h"

#include <thread>

#include "agreement/syntax/yaml.h"
#include "base/file.h"
#include "base/of_file.h"
#include "base/service_status.h"
#include "escrow/copy.h"
#include "succession/restore.h"

namespace holdfast::succession {

Result<DownloadedStore> download_store(Client& client, const std::string& path, const Bytes& known_ids,
                                       const escrow::FrameVisitor& take, const Reporter& reporter) {
  DownloadedStore out;
  out.bytes = known_ids.size();
  escrow::FrameParser parser([&](const escrow::Frame& frame) -> Result<void> {
    if (frame.kind != escrow::Frame::Kind::manifest) return take(frame);
    out.signed_text = frame.payload;
    return {};
  });
  const auto progress = reporter.progress("store", "bytes");
  const auto start = std::chrono::steady_clock::now();
  WaitStatus waiting;
  const auto sink = [&](ByteView piece) {
    waiting.clear();
    out.bytes += piece.size();
    progress(out.bytes, 0);
    return parser.take(piece);
  };
  while (true) {
    const auto sent = client.stream("POST", path, known_ids, {{"Content-Type", "application/octet-stream"}}, sink);
    if (sent) break;
    const auto waited = std::chrono::steady_clock::now() - start;
    if (sent.error().slug != "escrow.busy" || waited > std::chrono::hours(1)) HF_CHECK(sent);
    if (const std::string text = "waiting while the server sends another backup"; waiting.set(text))
      reporter.warn(text);
    std::this_thread::sleep_for(std::chrono::seconds(1) + waited / 10);
  }
  HF_TRY(out.manifest, escrow::Manifest::open(out.signed_text));
  return out;
}

Result<std::string> read_note_text(const std::string& path) {
  HF_TRY(std::string text, read_input(path, kNoteBytesMax));
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff"))
    return fail(Code::invalid, "note.malformed", path, "this file was saved as UTF-16; save it as UTF-8");
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  agreement::normalise_saved_text(text);
  return text;
}

Result<escrow::Manifest> read_manifest(const std::string& place) {
  std::filesystem::path path = place;
  if (std::error_code ignored; std::filesystem::is_directory(path, ignored)) path /= escrow::kManifestFile;
  if (std::error_code ignored; log_copy::is_escrow_copy(place) && !std::filesystem::exists(path, ignored)) {
    return fail(Code::not_found, "file.missing", path,
                "this copy has the log, but no backup; run 'holdfast escrow fetch' without --log-only");
  }
  HF_TRY(const std::string text, read_note_text(path));
  HF_TRY(escrow::Manifest manifest, of_file(escrow::Manifest::open(text), path));
  if (escrow::has_key_change(place, manifest.key_id)) {
    HF_TRY(const Descriptor lock, escrow::lock_copy(place));
    HF_CHECK(escrow::finish_key_change(place, manifest.key_id));
  }
  return manifest;
}

}  // namespace holdfast::succession
