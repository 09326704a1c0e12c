#include "audit/verify/memory.h"

#include <algorithm>
#include <filesystem>
#include <vector>

#include "base/file.h"
#include "base/hash.h"
#include "ledger/limits/window.h"

// The file: magic | log key | parties' digest | checkpoint | tree | ledger | kinds | time of the last entry, in
// older files not there | place | elsewhere, both in older files not there | declared gaps | SHA-256 of all before.

namespace holdfast::verify {
namespace {

constexpr std::string_view kMagic = "holdfast verify 1\n";
constexpr std::size_t kFileBytesMax = std::size_t{4} << 30;

}  // namespace

Hash parties_digest(const std::vector<VerifierKey>& parties) {
  std::vector<std::string> texts;
  for (const VerifierKey& key : parties) texts.push_back(key.text());
  std::sort(texts.begin(), texts.end());
  std::string all;
  for (const std::string& text : texts) all += text + '\n';
  return sha256(all);
}

Result<std::optional<Memory>> Memory::load(const std::string& path) {
  const auto corrupt = [&] {
    return fail(Code::invalid, "verify.state.corrupt", path,
                "this is not a state file from an earlier run, or it is damaged; keep it for investigation, and use a "
                "new state file to check the log from the beginning");
  };
  std::error_code ignored;
  if (std::filesystem::is_other(path, ignored)) return corrupt();  // a device may have no end
  auto file = read_file(path, kFileBytesMax);
  if (!file && file.error().code == Code::not_found) return std::optional<Memory>();
  HF_CHECK(file);
  auto out = decode(*file);
  if (!out) return corrupt();
  return out;
}

std::optional<Memory> Memory::decode(ByteView whole) {
  if (whole.size() < kMagic.size() + Hash::kSize || !whole.starts_with(kMagic)) return std::nullopt;
  const ByteView body = whole.substr(0, whole.size() - Hash::kSize);
  if (sha256(body).view() != whole.substr(body.size())) return std::nullopt;
  ByteReader in(body.substr(kMagic.size()));
  auto key = VerifierKey::parse(in.sized());
  const auto parties = Hash::from(in.take(Hash::kSize));
  Memory out;
  out.checkpoint = in.sized();
  auto tree = TileTree::decode(in.sized());
  out.ledger = in.sized();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    std::string kind(in.sized());
    out.kinds[std::move(kind)] = in.varint();
  }
  if (!in.done()) {
    out.newest_at = static_cast<UnixMillis>(in.u64());
    if (!ledger::is_entry_time(*out.newest_at)) return std::nullopt;
  }
  if (!in.done()) {
    out.place = in.sized();
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      std::string place(in.sized());
      out.elsewhere.emplace_back(std::move(place), in.sized());
    }
  }
  while (in.ok() && !in.done())
    out.gaps.push_back({in.varint(), in.varint(), Hash::from(in.take(Hash::kSize)).value_or(Hash{})});
  if (!in.done() || !key || !parties || !tree) return std::nullopt;
  out.log_key = *std::move(key);
  out.parties = *parties;
  out.tree = *std::move(tree);
  return out;
}

Result<void> Memory::save(const std::string& path) const { return write_file(path, encode(), 0600); }

Bytes Memory::encode() const {
  Bytes out(kMagic);
  put_sized(out, log_key.text());
  out += parties.view();
  put_sized(out, checkpoint);
  put_sized(out, tree.encode());
  put_sized(out, ledger);
  put_varint(out, kinds.size());
  for (const auto& [kind, count] : kinds) {
    put_sized(out, kind);
    put_varint(out, count);
  }
  if (newest_at) {
    put_u64(out, static_cast<std::uint64_t>(*newest_at));
    put_sized(out, place);
    put_varint(out, elsewhere.size());
    for (const auto& [where, note] : elsewhere) {
      put_sized(out, where);
      put_sized(out, note);
    }
  }
  for (const agreement::Gap& gap : gaps) {
    put_varint(out, gap.from);
    put_varint(out, gap.to);
    out += gap.root.view();
  }
  out += sha256(out).view();
  return out;
}

}  // namespace holdfast::verify
