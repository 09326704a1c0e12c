#include "escrow/sender.h"

#include <algorithm>

#include "escrow/frames.h"
#include "escrow/units.h"
#include "vault/files/completeness.h"

namespace holdfast::escrow {
namespace {

constexpr std::size_t kWriteBytes = 256U << 10;

std::vector<Digest> sorted_ids(ByteView ids) {
  std::vector<Digest> out;
  out.reserve(ids.size() / Digest::kSize);
  for (ByteReader in(ids); const auto id = Digest::from(in.take(Digest::kSize));) out.push_back(*id);
  std::ranges::sort(out);
  return out;
}

void add_root_keys(const vault::RootKeys& roots, Secrets& secrets) {
  for (vault::RootKey& root : roots.copy_keys()) {
    const auto is_same = [&](const Key256& key) { return equal_in_constant_time(key.view(), root.key.view()); };
    if (std::ranges::none_of(secrets.root_keys, is_same)) secrets.root_keys.push_back(std::move(root.key));
  }
}

}  // namespace

Result<void> send_store(storage::Store& store, const vault::RootKeys& roots, const Signer& log_key, Transfer transfer,
                        const std::function<Result<void>(Bytes)>& write) {
  const std::vector<Digest> known = sorted_ids(std::exchange(transfer.known_ids, {}));
  Manifest& manifest = transfer.manifest;
  Secrets secrets{transfer.transfer_key.copy(), {}};
  add_root_keys(roots, secrets);
  Bytes out;
  bool is_first = true;
  const auto send = [&](const Unit& unit, const UnitReader& read) -> Result<void> {
    // A rotation may have added a root key just before the snapshot.
    if (std::exchange(is_first, false)) add_root_keys(roots, secrets);
    if (part_of(unit.first) != Part::files) ++manifest.first_file;
    const bool has_keys = part_of(unit.first) < Part::records;
    if ((!has_keys || manifest.shares.empty()) && std::ranges::binary_search(known, unit.id)) {
      put_frame(out, {Frame::Kind::reference, unit.id});
    } else {
      HF_TRY(const ByteView rows, read());
      const Bytes sealed = has_keys ? encrypt_keys(transfer.secret, unit.id.view(), rows)
                                    : encrypt(transfer.transfer_key, unit.id.view(), rows);
      put_frame(out, {has_keys ? Frame::Kind::keys : Frame::Kind::unit, unit.id, sealed});
    }
    // Erasures may wait while the keys shelf is read, so that part must not wait for the receiver.
    const bool is_due = out.size() >= kWriteBytes && part_of(unit.first) != Part::keys;
    return is_due ? write(std::exchange(out, {})) : Result<void>();
  };
  HF_TRY(manifest.digest, scan_units(store, transfer.transfer_key, send));
  // A disk may have gone away meanwhile. Without the manifest, a keyholder keeps its previous backup.
  HF_CHECK(vault::check_completeness(store, "The transfer was abandoned."));
  manifest.secrets = secrets.seal(transfer.secret);
  HF_TRY(const std::string text, manifest.sign(log_key));
  put_frame(out, {Frame::Kind::manifest, {}, text});
  return write(std::move(out));
}

}  // namespace holdfast::escrow
