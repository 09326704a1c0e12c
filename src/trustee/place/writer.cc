#include "trustee/place/writer.h"

#include <algorithm>
#include <filesystem>

#include "base/disk_space.h"
#include "base/file.h"
#include "base/priority.h"
#include "base/process.h"
#include "escrow/transfer_key.h"
#include "escrow/units.h"
#include "evidence/compress.h"
#include "trustee/place/choices.h"

namespace holdfast::place {
namespace {

constexpr std::size_t kPackBytes = 16U << 20, kDocumentsPerPage = 256;
constexpr std::uint64_t kEntriesPerLogObject = 256 * evidence::kTileWidth;

/// An empty folder for what is about to be uploaded.
Result<std::string> empty_spool(const Writer& writer, const char* name) {
  std::string path = std::filesystem::path(writer.workdir + "/" + kUnitListFile).replace_filename(name);
  std::error_code left_to_make_folder;
  std::filesystem::remove_all(path, left_to_make_folder);
  HF_CHECK(workload::make_folder(path));
  return path;
}

Result<Object> send_object(const Writer& writer, Object object, ByteView plain) {
  HF_TRY(const Hash root, writer.log.root(object.end));
  object.tag = tag_of(root);
  HF_TRY(const Bytes sealed, object.seal(writer.key, plain));
  HF_TRY(const std::string spool, empty_spool(writer, object.kind == Object::Kind::log ? "log" : "backup"));
  HF_CHECK(write_file(spool + "/" + object.name(), sealed, 0600));
  HF_CHECK(writer.remote.upload(spool, sealed.size()));
  return object;
}

/// Visits each document that an entry may name, as a unit. A document is stored before its entry.
Result<void> visit_documents(const storage::Store& store,
                             const std::function<Result<void>(const std::string& name, const Bytes& unit)>& visit) {
  for (const std::string_view prefix : {"agreement/", "order/", "statement/"}) {
    for (std::string after;;) {
      HF_TRY(const std::vector<std::string> names, store.list_blobs(prefix, after, kDocumentsPerPage));
      if (names.empty()) break;
      after = names.back();
      for (const std::string& name : names) {
        HF_TRY(const std::optional<Bytes> content, store.get_blob(name));
        Bytes unit(1, static_cast<char>(Content::document));
        put_sized(unit, name);
        if (content) HF_CHECK(visit(name, unit + *content));
      }
    }
  }
  return {};
}

/// At most one bundle's worth.
Result<Bytes> entries_unit(const evidence::Log& log, std::uint64_t first, std::uint64_t end) {
  Bytes bundle, out(1, static_cast<char>(Content::entries));
  HF_CHECK(log.entries(first, end, [&](std::uint64_t, ByteView record) -> Result<bool> {
    put_u16(bundle, static_cast<std::uint16_t>(record.size()));
    bundle += record;
    return true;
  }));
  put_varint(out, first);
  return out + evidence::compress_bundle(bundle);
}

/// One pass over the store and the log. It writes the new units into local packs, and never waits for the place,
/// because the store frees no file meanwhile.
struct Pass {
  const Writer& writer;
  std::span<const Location> known;
  std::string spool;
  Object pack;  ///< that is being filled
  std::uint64_t bytes_max = 0;
  Bytes unwritten{};
  std::vector<Location> units{};
  std::vector<std::string> key_packs{};
  Sent sent{};
  bool is_full = false;

  Result<void> end_pack() {
    if (unwritten.empty()) return {};
    pack.size_bytes = unwritten.size();
    const std::string path = spool + "/" + pack.name();
    if (units.back().has_keys) key_packs.push_back(path);
    return write_file(path, std::exchange(unwritten, {}), 0600);
  }

  Result<void> add(const escrow::Digest& id, bool has_keys, const std::function<Result<Bytes>()>& read) {
    yield_now_and_then();
    if (writer.remote.is_stopping())
      return fail(Code::unavailable, "backup.interrupted", "", "the server is stopping; it backs up when it starts");
    // Keys have packs of their own, which go with their backup.
    if (unwritten.size() >= kPackBytes || (!has_keys && !units.empty() && units.back().has_keys)) HF_CHECK(end_pack());
    if (const auto found = std::ranges::lower_bound(known, id, {}, &Location::id);
        found != known.end() && found->id == id) {
      units.push_back(*found);
      return {};
    }
    is_full = sent.bytes - sent.key_bytes > bytes_max;
    if (is_full) return std::unexpected(Error{});
    HF_TRY(const Bytes unit, read());
    const Bytes sealed = seal_unit(id, unit);
    if (unwritten.empty()) random_bytes(&pack.tag, sizeof pack.tag);
    units.push_back({id, pack.tag, static_cast<std::uint32_t>(unwritten.size()),
                     static_cast<std::uint32_t>(sealed.size()), has_keys});
    unwritten += sealed;
    sent.bytes += sealed.size();
    if (has_keys) sent.key_bytes += sealed.size();
    return {};
  }

  /// Returns the digest of the store. The log comes last, so that it has the entry of everything in the store.
  Result<Hash> run() {
    const Key256 id_key = id_key_of(writer.key);
    HF_TRY(const Hash digest,
           escrow::scan_units(writer.store, id_key, [&](const escrow::Unit& unit, const escrow::UnitReader& read) {
             return add(unit.id, escrow::part_of(unit.first) < escrow::Part::records, [&]() -> Result<Bytes> {
               HF_TRY(const ByteView rows, read());
               return Bytes(1, static_cast<char>(Content::rows)).append(rows);
             });
           }));
    sent.entries = writer.log.size();
    HF_CHECK(visit_documents(writer.store, [&](const std::string&, const Bytes& unit) {
      return add(escrow::digest_of(unit, id_key.view()), false, [&] { return Result<Bytes>(unit); });
    }));
    for (std::uint64_t first = 0; first < sent.entries; first += evidence::kTileWidth) {
      const std::uint64_t end = std::min<std::uint64_t>(sent.entries, first + evidence::kTileWidth);
      HF_TRY(const Hash root, writer.log.root(end));
      HF_CHECK(add(escrow::digest_of(root.view(), id_key.view()), false,
                   [&] { return entries_unit(writer.log, first, end); }));
    }
    return digest;
  }
};

/// Sends all units in as many passes as the local disk needs, and completes `backup`.
Result<Sent> send_units(const Writer& writer, std::vector<Location> known, std::uint64_t entry, Backup& backup) {
  for (std::uint64_t bytes = 0;;) {
    HF_TRY(const std::string spool, empty_spool(writer, "packs"));
    const std::uint64_t room =
        writer.spool_bytes_max != 0 ? writer.spool_bytes_max : DiskSpace::at(spool).free_bytes / 4;
    Pass pass{writer, known, spool, {Object::Kind::pack, writer.generation, entry, entry + 1}, room};
    const Result<Hash> digest = pass.run();
    if (!pass.is_full) HF_CHECK(digest);
    HF_CHECK(pass.end_pack());
    if (pass.is_full) {
      for (const std::string& path : pass.key_packs) ::unlink(path.c_str());
      pass.sent.bytes -= pass.sent.key_bytes;
    }
    HF_CHECK(writer.remote.upload(spool, pass.sent.bytes));
    pass.sent.bytes = bytes += pass.sent.bytes;
    if (digest) {
      backup.digest = *digest;
      backup.units = std::move(pass.units);
      HF_CHECK(save_unit_list(writer.workdir, writer.key, backup.units));
      return pass.sent;
    }
    std::ranges::copy_if(pass.units, std::back_inserter(known), [](const Location& each) { return !each.has_keys; });
    std::ranges::sort(known, {}, &Location::id);
    known.erase(std::ranges::unique(known, {}, &Location::id).begin(), known.end());
    HF_CHECK(save_unit_list(writer.workdir, writer.key, known));
  }
}

}  // namespace

Result<Writer::Listing> Writer::list() const {
  Listing out;
  HF_TRY(out.objects, remote.list());
  HF_TRY(out.entries, check_writer(out.objects, generation, [&](const Object& each) { return continues(log, each); }));
  return out;
}

Result<std::uint64_t> Writer::send_log(std::uint64_t from) {
  // The entry before `from` shows a restore which history this continues.
  const Object object{Object::Kind::log, generation, from - 1, std::min(log.size(), from + kEntriesPerLogObject)};
  Bytes units;
  std::map<std::string, escrow::Digest> documents;
  HF_CHECK(visit_documents(store, [&](const std::string& name, const Bytes& unit) {
    documents[name] = escrow::digest_of(unit);
    if (documents[name] != sent_documents[name]) put_sized(units, unit);
    return Result<void>();
  }));
  for (std::uint64_t first = object.first; first < object.end; first += evidence::kTileWidth) {
    HF_TRY(const Bytes unit,
           entries_unit(log, first, std::min<std::uint64_t>(object.end, first + evidence::kTileWidth)));
    put_sized(units, unit);
  }
  HF_CHECK(send_object(*this, object, units));
  sent_documents = std::move(documents);
  return object.end;
}

Result<Sent> Writer::send_backup(const Listing& before, evidence::Appended taken, Bytes files,
                                 const std::function<Result<void>()>& check) const {
  std::vector<Location> known = load_unit_list(workdir, key);
  HF_CHECK(remote.remove(leftovers(before.objects, known)));
  HF_TRY(const std::optional<Bytes> seed, store.get_blob(escrow::kSeedBlob));
  Backup backup{taken.at, {}, seed.value_or(""), std::move(files)};
  Result<Sent> sent = send_units(*this, reusable_units(std::move(known), before.objects), taken.index, backup);
  HF_CHECK(empty_spool(*this, "packs"));
  HF_CHECK(sent);
  HF_CHECK(check());
  HF_TRY(const Listing uploaded, list());
  HF_CHECK(packs_of(backup.units, uploaded.objects));
  Bytes plain = backup.encode();
  const auto object = send_object(*this, {Object::Kind::backup, generation, taken.index, sent->entries}, plain);
  wipe(plain);
  wipe(backup.files);
  HF_CHECK(object);
  sent->bytes += object->size_bytes;
  HF_TRY(const Listing after, list());
  const std::vector<Object> backups = newest_first(after.objects, Object::Kind::backup);
  if (backups.empty() || backups.front().name() != object->name()) return damaged(object->name());
  HF_CHECK(remote.remove(superseded(after.objects, *object, backup.units)));
  return sent;
}

}  // namespace holdfast::place
