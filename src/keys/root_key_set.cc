#include "keys/root_key_set.h"

#include <algorithm>

namespace holdfast::keys {

Bytes wrap_context(const vault::RootKeyId& id) { return Bytes("holdfast root key in token 1").append(id.view()); }

Result<RootKeySet> RootKeySet::load(const std::string& path, pkcs11::Tokens& tokens) {
  HF_TRY(const vault::RootKeyFile file, vault::RootKeyFile::read(path));
  RootKeySet out;
  if (!file.uri.empty()) {
    auto uri = pkcs11::Uri::parse(file.uri);
    if (!uri) uri.error().where = path;
    HF_TRY(out.uri, std::move(uri));
  }
  for (const vault::RootKeyFile::Line& line : file.lines) {
    HF_TRY(Key256 key, out.uri ? tokens.unwrap(*out.uri, line.value, wrap_context(line.id)) : Key256::from(line.value));
    out.keys.push_back({{line.id, std::move(key)}, out.uri ? line.value : Bytes(), !out.uri || line.was_file});
  }
  return out;
}

Result<void> RootKeySet::save(const std::string& path) const {
  vault::RootKeyFile file;
  if (uri) file.uri = uri->text();
  for (const Key& key : keys) {
    file.lines.push_back({key.root.id, uri ? key.wrapped : Bytes(key.root.key.view()), key.was_file});
  }
  return file.write(path);
}

RootKeySet RootKeySet::copy() const {
  RootKeySet out{uri, {}};
  for (const Key& key : keys) out.keys.push_back({key.root.copy(), key.wrapped, key.was_file});
  return out;
}

std::vector<vault::RootKeyId> RootKeySet::ids() const {
  std::vector<vault::RootKeyId> out;
  out.reserve(keys.size());
  for (const Key& key : keys) out.push_back(key.root.id);
  return out;
}

const RootKeySet::Key* RootKeySet::find(const vault::RootKeyId& id) const {
  const auto found = std::ranges::find_if(keys, [&id](const Key& key) { return key.root.id == id; });
  return found == keys.end() ? nullptr : &*found;
}

Result<void> RootKeySet::add(vault::RootKey root, bool was_file, pkcs11::Tokens& tokens) {
  Bytes wrapped;
  if (uri) {
    HF_TRY(wrapped, tokens.wrap(*uri, root.key, wrap_context(root.id)));
  }
  keys.push_back({std::move(root), std::move(wrapped), was_file || !uri});
  return {};
}

bool RootKeySet::has_former_file_key() const { return uri && std::ranges::any_of(keys, &Key::was_file); }

}  // namespace holdfast::keys
