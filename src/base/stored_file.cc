#include "base/stored_file.h"

#include "base/json.h"

namespace holdfast {

Bytes StoredFile::encode() const {
  Bytes out(1, kTypeCode);
  out.append(id.view()).append(key).append(sha256.view());
  put_u64(out, size_bytes);
  put_sized(out, media_type);
  put_sized(out, name);
  return out;
}

std::optional<StoredFile> StoredFile::decode(ByteView value) {
  if (!value.starts_with(kTypeCode)) return std::nullopt;
  ByteReader in(value.substr(1));
  StoredFile out;
  out.id = StoredFileId::from(in.take(StoredFileId::kSize)).value_or(StoredFileId());
  out.key = in.take(kKeyBytes);
  out.sha256 = Hash::from(in.take(Hash::kSize)).value_or(Hash());
  out.size_bytes = in.u64();
  out.media_type = in.sized();
  out.name = in.sized();
  if (!in.done() || out.size_bytes > kFileBytesMax || !is_utf8(out.media_type) || !is_utf8(out.name))
    return std::nullopt;
  return out;
}

std::string StoredFile::json() const {
  std::string out = R"({"id":")" + to_hex(id.view()) + R"(","name":)";
  append_json_string(out, name);
  out += R"(,"type":)";
  append_json_string(out, media_type);
  return out + R"(,"size":)" + std::to_string(size_bytes) + R"(,"sha256":")" + to_hex(sha256.view()) + "\"}";
}

}  // namespace holdfast
