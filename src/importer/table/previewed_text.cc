#include "importer/table/previewed_text.h"

namespace holdfast::importer {

Result<PreviewedText> PreviewedText::open(InputFile input, const std::string& encoding) {
  constexpr std::size_t kPreviewBytes = 4u << 20;
  const bool is_gzip = input.is_gzip();
  HF_TRY(TextFile file, TextFile::open(std::move(input), encoding));
  PreviewedText out(std::move(file));
  HF_TRY(out.head_, out.file_.next());
  if (out.file_.is_regular()) return out;
  out.previews_all_ = false;
  while (out.head_.size() < kPreviewBytes && !out.previews_all_) {
    auto piece = out.file_.next();
    // Damage to compressed data shows only after the rows that it changed, so none of them is used.
    if (!piece && is_gzip) return std::unexpected<Error>(std::move(piece).error());
    if (!piece) break;  // read() gets the same error after the rows before it
    out.head_ += *piece;
    out.previews_all_ = piece->empty();
  }
  return out;
}

void PreviewedText::preview(const OnPiece& take) {
  static_cast<void>(file_.is_regular() ? read(take).has_value() : take(head()));
}

Result<void> PreviewedText::read(const OnPiece& take) {
  std::string_view piece = head_;
  if (file_.is_regular()) {
    file_.rewind();
    HF_TRY(piece, file_.next());
  }
  if (!take(piece.substr(std::min(skipped_, piece.size())))) return {};
  do {
    HF_TRY(piece, file_.next());
  } while (!piece.empty() && take(piece));
  return {};
}

}  // namespace holdfast::importer
