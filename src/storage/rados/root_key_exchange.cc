#include "storage/rados/root_key_exchange.h"

#include <cerrno>

#include "storage/rados/sealing.h"

namespace holdfast::storage {
namespace {

constexpr char kRootKeysObject[] = "root-keys";
constexpr std::string_view kPublicationItem = "keys";

std::string report_place(std::string_view server_id) { return "root key report " + std::string(server_id); }

}  // namespace

Result<void> RadosRootKeyExchange::report(ByteView report) {
  Write write;
  write.set(server_id_.c_str(), seal(cluster_key_, report_place(server_id_), report)).start(cluster_, kRootKeysObject);
  if (const int result = write.wait(); result < 0) return cluster_.error(result, kRootKeysObject);
  return {};
}

Result<std::map<std::string, Bytes>> RadosRootKeyExchange::reports() const {
  Read read;
  read.attributes().start(cluster_, kRootKeysObject);
  std::map<std::string, Bytes> out;
  const int result = read.wait();
  if (result == -ENOENT) return out;
  if (result < 0) return cluster_.error(result, kRootKeysObject);
  for (const auto& [id, sealed] : read.all_attributes()) {
    if (auto plain = unseal(cluster_key_, report_place(id), sealed)) out.emplace(id, *std::move(plain));
  }
  return out;
}

Result<void> RadosRootKeyExchange::publish(ByteView keys) {
  HF_TRY(std::vector<Secret> secret, shelf_keys_.find({&kSecret, 1}));
  if (!secret.front()) {
    HF_TRY(secret, shelf_keys_.make({&kSecret, 1}));
  }
  Write write;
  write.put(kPublicationItem, seal(*secret.front(), kRootKeysObject, keys)).start(cluster_, kRootKeysObject);
  if (const int result = write.wait(); result < 0) return cluster_.error(result, kRootKeysObject);
  return {};
}

Result<std::optional<Bytes>> RadosRootKeyExchange::published() const {
  const Bytes item(kPublicationItem);
  Read read;
  read.items({&item, 1}).start(cluster_, kRootKeysObject);
  const int result = read.wait();
  if (result == -ENOENT) return std::optional<Bytes>();
  if (result < 0) return cluster_.error(result, kRootKeysObject);
  const std::vector<Item> items = read.take_items();
  if (items.empty()) return std::optional<Bytes>();
  HF_TRY(const std::vector<Secret> secret, shelf_keys_.find({&kSecret, 1}));
  // A leader of an earlier release discards the secret when it migrates keys. The next rotation publishes again.
  if (!secret.front()) return std::optional<Bytes>();
  auto plain = unseal(*secret.front(), kRootKeysObject, items.front().value);
  if (plain) return plain;
  return fail(Code::corrupt, "storage.corrupt", kRootKeysObject,
              "this object is damaged; remove it from the pool, and copy the leader's root key file to the others");
}

}  // namespace holdfast::storage
