#include "keys/server_report.h"

namespace holdfast::keys {

Bytes ServerReport::encode() const {
  Bytes out(1, static_cast<char>(has_former_file_key));
  out.append(sample_id.view());
  for (const Bytes* part : {&root_uri, &log_uri, &sample, &problem}) put_sized(out, *part);
  return out;
}

std::optional<ServerReport> ServerReport::decode(ByteView bytes) {
  ByteReader in(bytes);
  ServerReport out;
  out.has_former_file_key = in.u8() != 0;
  out.sample_id = vault::RootKeyId::from(in.take(vault::RootKeyId::kSize)).value_or(vault::RootKeyId());
  for (Bytes* part : {&out.root_uri, &out.log_uri, &out.sample, &out.problem}) *part = in.sized();
  return in.ok() ? std::optional(std::move(out)) : std::nullopt;
}

}  // namespace holdfast::keys
