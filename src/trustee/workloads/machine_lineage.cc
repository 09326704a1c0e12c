#include "trustee/workloads/machine_lineage.h"

namespace holdfast::trustee {

void MachineLineage::note_restore(const std::string& from, const std::string& to, std::uint64_t entry,
                                  const std::set<std::string>& running) {
  const auto origin_of = [this](const std::string& name) {
    return machines[name].origin.empty() ? name : machines[name].origin;
  };
  const std::string origin = origin_of(from);
  for (auto& [name, machine] : machines) {
    // An earlier disk of `to` is replaced too. The new one has confirmed this entry.
    if (name == from || name == to || (origin_of(name) == origin && !running.contains(name)))
      machine.replaced_at = entry;
  }
  machines[to].origin = origin;
}

Bytes MachineLineage::encode() const {
  Bytes out;
  for (const auto& [name, machine] : machines) {
    put_sized(out, name);
    put_sized(out, machine.origin);
    put_varint(out, machine.replaced_at);
  }
  return out;
}

MachineLineage MachineLineage::decode(ByteView encoded) {
  MachineLineage out;
  for (ByteReader in(encoded); in.ok() && !in.done();) {
    Machine& machine = out.machines[std::string(in.sized())];
    machine = {std::string(in.sized()), in.varint()};
  }
  return out;
}

}  // namespace holdfast::trustee
