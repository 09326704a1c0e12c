#include "trustee/place/format.h"

#include <fmt/format.h>

#include <charconv>
#include <filesystem>

#include "base/file.h"
#include "base/hash.h"
#include "base/process.h"

namespace holdfast::place {
namespace {

constexpr std::array<std::string_view, 3> kKindNames{"backup", "log", "pack"};
constexpr std::string_view kObjectHeading = "holdfast place 1\n";

/// A place that renames an object cannot make it pass for another.
std::string context_of(Object object) {
  object.size_bytes = 0;
  return std::string(kObjectHeading) + object.name();
}

Key256 key_of_unit(const escrow::Digest& id) {
  Key256 out;
  std::ranges::copy(sha256({"holdfast place unit ", id.view()}).bytes, out.data());
  return out;
}

}  // namespace

std::string Object::name() const {
  return fmt::format("{}-{}-{}-{}-{}-{}", kKindNames.at(static_cast<std::size_t>(kind)), generation, first, end, tag,
                     size_bytes);
}

std::optional<Object> Object::parse(std::string_view name, std::uint64_t size_bytes) {
  const auto* const kind = std::ranges::find(kKindNames, name.substr(0, name.find('-')));
  if (kind == kKindNames.end()) return std::nullopt;
  Object out{static_cast<Kind>(kind - kKindNames.begin())};
  const char *at = name.data() + kind->size(), *const stop = name.data() + name.size();
  for (std::uint64_t* const number : {&out.generation, &out.first, &out.end, &out.tag, &out.size_bytes}) {
    if (at != stop) at = std::from_chars(at + 1, stop, *number).ptr;
  }
  out.is_whole = out.size_bytes == size_bytes;
  return out.name() == name ? std::optional(out) : std::nullopt;
}

Result<Bytes> Object::seal(const BackupKey& key, ByteView plain) {
  HF_TRY(Bytes out, key.seal(context_of(*this), plain));
  size_bytes = out.insert(0, kObjectHeading).size();
  return out;
}

Result<Bytes> Object::open(const RecoveryKey& key, ByteView sealed) const {
  auto plain = sealed.starts_with(kObjectHeading) ? key.open(context_of(*this), sealed.substr(kObjectHeading.size()))
                                                  : std::nullopt;
  if (!plain) return damaged(name());
  return *std::move(plain);
}

std::uint64_t tag_of(const Hash& log_root) { return ByteReader(log_root.view()).u64(); }

bool continues(const evidence::Log& log, const Object& object) {
  if (object.end > log.size()) return false;
  const Result<Hash> root = log.root(object.end);
  return root && tag_of(*root) == object.tag;
}

std::unexpected<Error> damaged(std::string where) {
  return fail(Code::corrupt, "backup.place.damaged", std::move(where),
              "this file at the place is damaged, missing or from a newer release. If the server still runs, delete "
              "the file there, and run 'holdfast backup'");
}

Bytes seal_unit(const escrow::Digest& id, ByteView unit) { return escrow::encrypt(key_of_unit(id), {}, unit); }

Result<Bytes> open_unit(const escrow::Digest& id, ByteView sealed) {
  return escrow::decrypt(key_of_unit(id), {}, sealed);
}

Key256 id_key_of(const BackupKey& key) { return derive_key(key.authentication, "holdfast place unit ids"); }

Bytes Backup::encode() const {
  Bytes out;
  put_varint(out, static_cast<std::uint64_t>(at));
  for (const ByteView part : {digest.view(), ByteView(seed), ByteView(files)}) put_sized(out, part);
  Location last;
  for (const Location& each : units) {
    const bool jumps = each.pack != last.pack || each.offset != last.offset + last.size_bytes;
    out += each.id.view();
    put_varint(out, std::uint64_t{each.size_bytes} << 2U | (each.has_keys ? 2U : 0U) | (jumps ? 1U : 0U));
    if (jumps) {
      put_varint(out, each.pack);
      put_varint(out, each.offset);
    }
    last = each;
  }
  return out;
}

Result<Backup> Backup::decode(ByteView bytes) {
  ByteReader in(bytes);
  Backup out{static_cast<UnixMillis>(in.varint()), Hash::from(in.sized()).value_or(Hash{}), Bytes(in.sized()),
             Bytes(in.sized())};
  for (Location next; in.ok() && !in.done(); out.units.push_back(next)) {
    next.id = escrow::Digest::from(in.take(escrow::Digest::kSize)).value_or(escrow::Digest{});
    const std::uint64_t word = in.varint();
    next.offset += std::exchange(next.size_bytes, static_cast<std::uint32_t>(word >> 2U));
    next.has_keys = (word & 2U) != 0;
    if ((word & 1U) == 0) continue;
    next.pack = in.varint();
    next.offset = static_cast<std::uint32_t>(in.varint());
  }
  if (!in.ok()) return damaged("");
  return out;
}

std::vector<Location> load_unit_list(const std::string& workdir, const BackupKey& key) {
  const Bytes sealed = read_file(workdir + "/" + kUnitListFile, SIZE_MAX / 2).value_or("");
  const Key256 list_key = derive_key(key.authentication, "holdfast place unit list");
  return Backup::decode(escrow::decrypt(list_key, {}, sealed).value_or("")).value_or(Backup{}).units;
}

Result<void> save_unit_list(const std::string& workdir, const BackupKey& key, std::vector<Location> units) {
  const auto path = std::filesystem::path(workdir) / kUnitListFile;
  std::erase_if(units, [](const Location& each) { return each.has_keys; });
  HF_CHECK(workload::make_folder(path.parent_path()));
  const Key256 list_key = derive_key(key.authentication, "holdfast place unit list");
  return write_file(path, escrow::encrypt(list_key, {}, Backup{.units = std::move(units)}.encode()), 0600);
}

}  // namespace holdfast::place
