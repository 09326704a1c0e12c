#include "workload/snapshots/inventory.h"

#include <boost/json.hpp>

#include "base/hash.h"
#include "base/json_access.h"
#include "workload/snapshots/format.h"

namespace holdfast::workload {
namespace {

boost::json::object encode_server(const ServerInventory& server) {
  boost::json::object databases;
  for (const auto& [database, tables] : server.tables) {
    boost::json::array& names = databases[database].emplace_array();
    for (const auto& each : tables) names.emplace_back(each.first);
  }
  return {{"engine", server.engine},
          {"identity", server.identity},
          {"databases", std::move(databases)},
          {"closed", boost::json::value_from(server.closed)}};
}

ServerInventory decode_server(const boost::json::value& stored) {
  ServerInventory out{json_string(stored, "engine"), json_string(stored, "identity")};
  for (const auto& database : json_object(stored, "databases")) {
    auto& tables = out.tables[database.key()];
    for (const auto& each : json_items(json_member(stored, "databases"), database.key())) tables[json_string(each)];
  }
  for (const auto& each : json_items(stored, "closed")) out.closed.insert(json_string(each));
  return out;
}

}  // namespace

Result<void> Inventory::write(SnapshotWriter& writer) const {
  boost::json::object described;
  for (const auto& [name, volume] : volumes) {
    boost::json::object one{{"form", volume.form}};
    if (volume.form == "files") one.insert({{"files", volume.files}, {"listing", volume.listing}});
    if (volume.server) one["server"] = encode_server(*volume.server);
    described[name] = std::move(one);
  }
  for (const std::string& each : gaps) HF_CHECK(write_part(writer, "gap/" + each, "\n"));
  return write_part(writer, kInventoryPart,
                    boost::json::serialize(boost::json::object{{"volumes", std::move(described)},
                                                               {"gaps", boost::json::value_from(gaps)}}));
}

Result<std::optional<Inventory>> Inventory::read(SnapshotStore& store, const SnapshotInfo& snapshot) {
  if (std::ranges::count(snapshot.parts, kInventoryPart) == 0) return std::nullopt;
  HF_TRY(const boost::json::value stored, read_json_part(store, snapshot.snapshot, kInventoryPart));
  Inventory out;
  for (const auto& each : json_object(stored, "volumes")) {
    Volume& volume = out.volumes[each.key()] = {json_string(each.value(), "form"), json_number(each.value(), "files"),
                                                json_string(each.value(), "listing")};
    if (const auto& server = json_member(each.value(), "server"); server.is_object())
      volume.server = decode_server(server);
  }
  for (const auto& each : json_items(stored, "gaps")) out.gaps.insert(json_string(each));
  return out;
}

std::string listing_digest(const Listing& listing) {
  Sha256 digest;
  Bytes facts;
  for (const ListedEntry& each : listing.entries) {
    facts.assign(1, each.type);
    put_varint(facts, each.size);
    put_sized(facts, each.path);
    digest.add(facts);
  }
  return to_hex(digest.finish().view());
}

}  // namespace holdfast::workload
