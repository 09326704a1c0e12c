#include "trustee/workloads/machine_lineage.h"

namespace holdfast::trustee {
namespace {

/// The number follows an empty name. Format 1 has neither.
constexpr std::uint64_t kLineageFormat = 2;

}  // namespace

void MachineLineage::note_restore(const std::string& from, const std::string& to, std::uint64_t entry,
                                  const std::set<std::string>& running) {
  const auto origin_of = [this](const std::string& name) {
    return machines[name].origin.empty() ? name : machines[name].origin;
  };
  const std::string origin = origin_of(from);
  for (auto& [name, machine] : machines) {
    // An earlier disk of `to` is replaced too. The new one has confirmed this entry.
    if (name != from && name != to && (origin_of(name) != origin || running.contains(name))) continue;
    machine.replaced_at = entry;
    if (name != to) machine.mount.clear();
  }
  machines[to].origin = origin;
}

void MachineLineage::note_move(const std::string& from, const std::string& to, std::uint64_t entry) {
  Machine &former = machines[from], &next = machines[to];
  former.replaced_at = next.replaced_at = entry;
  former.mount.clear();
  next.origin = former.origin.empty() ? from : former.origin;
}

Bytes MachineLineage::encode() const {
  Bytes out;
  put_sized(out, "");
  put_varint(out, kLineageFormat);
  for (const auto& [name, machine] : machines) {
    put_sized(out, name);
    put_sized(out, machine.origin);
    put_varint(out, machine.replaced_at);
    put_sized(out, machine.mount);
    put_varint(out, machine.trustee);
  }
  return out;
}

MachineLineage MachineLineage::decode(ByteView encoded) {
  MachineLineage out;
  std::uint64_t format = 1;
  for (ByteReader in(encoded); in.ok() && !in.done();) {
    const std::string name(in.sized());
    if (name.empty()) {
      format = in.varint();
      continue;
    }
    Machine& machine = out.machines[name];
    machine = {std::string(in.sized()), in.varint()};
    if (format < kLineageFormat) continue;
    machine.mount = in.sized();
    machine.trustee = in.varint();
  }
  return out;
}

}  // namespace holdfast::trustee
