#include "trustee/place/reader.h"

#include <fcntl.h>

#include <algorithm>
#include <map>

#include "base/descriptor.h"
#include "base/file.h"
#include "evidence/compress.h"
#include "trustee/place/choices.h"

namespace holdfast::place {
namespace {

constexpr std::uint64_t kDownloadBytes = 128U << 20;

Result<Bytes> open_download(const Reader& reader, const Object& object) {
  return object.open(reader.key, read_file(reader.folder + "/" + object.name(), object.size_bytes).value_or(""));
}

}  // namespace

Result<void> Reader::open() {
  HF_TRY(const std::vector<Object> objects, remote.list());
  Result<void> opened = fail(Code::not_found, "backup.place.empty", remote.folder,
                             "this folder has no backup yet; the server takes one when an agreement is in force");
  // There is a second one only if a run was interrupted before it had deleted the former.
  for (const Object& each : newest_first(objects, Object::Kind::backup)) {
    HF_CHECK(remote.download({&each, 1}, folder));
    opened = [&]() -> Result<void> {
      HF_TRY(const Bytes plain, open_download(*this, each));
      HF_TRY(backup, Backup::decode(plain));
      HF_TRY(packs, packs_of(backup.units, objects));
      return {};
    }();
    object = each;
    if (opened) break;
    warnings.push_back(each.name() + " cannot be used, so an earlier backup was restored");
  }
  logs = newest_first(objects, Object::Kind::log);
  std::erase_if(logs,
                [&](const Object& each) { return each.generation < object.generation || each.end <= object.end; });
  return opened;
}

Result<void> Reader::download(const std::function<void(std::uint64_t, std::uint64_t)>& progress) const {
  std::vector<Object> all = logs, batch;
  all.insert(all.end(), packs.begin(), packs.end());
  std::uint64_t total = 0, done = 0, batched = 0;
  for (const Object& each : all) total += each.size_bytes;
  for (const Object& each : all) {
    batch.push_back(each);
    batched += each.size_bytes;
    if (batched < kDownloadBytes && &each != &all.back()) continue;
    progress(done, total);
    HF_CHECK(remote.download(std::exchange(batch, {}), folder));
    done += std::exchange(batched, 0);
  }
  return {};
}

Result<void> Reader::read_backup(const UnitVisitor& visit) const {
  std::map<std::uint64_t, std::string> names;
  for (const Object& each : packs) names[each.tag] = each.name();
  for (const Location& each : backup.units) {
    const std::string path = folder + "/" + names[each.pack];
    const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    Bytes sealed(each.size_bytes, '\0');
    const bool is_read = ::pread(file.get(), sealed.data(), sealed.size(), each.offset) == std::ssize(sealed);
    const Bytes unit = is_read ? open_unit(each.id, sealed).value_or("") : "";
    if (unit.empty()) return damaged(names[each.pack]);
    HF_CHECK(visit(each.id, static_cast<Content>(unit.front()), ByteView(unit).substr(1)));
  }
  return {};
}

Result<void> Reader::read_log(const Object& log, const UnitVisitor& visit) const {
  HF_TRY(const Bytes units, open_download(*this, log));
  for (ByteReader in(units); !in.done();) {
    const ByteView unit = in.sized();
    if (unit.empty()) return damaged(log.name());
    HF_CHECK(visit({}, static_cast<Content>(unit.front()), unit.substr(1)));
  }
  return {};
}

Result<Records> Records::decode(ByteView content) {
  ByteReader header(content);
  Records out{header.varint()};
  HF_TRY(const Bytes bundle, evidence::decompress_bundle(header.take(header.left())));
  for (ByteReader in(bundle); !in.done();) {
    out.records.emplace_back(in.take(in.u16()));
    if (!in.ok()) return damaged("");
  }
  return out;
}

}  // namespace holdfast::place
