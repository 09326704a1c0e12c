#include "base/cosignature.h"

#include <algorithm>

#include "base/dated_note.h"
#include "base/hash.h"

namespace holdfast {
namespace {

constexpr char kNoteType = 0x01, kCosignatureType = 0x04;
constexpr std::size_t kKeyBytes = 32, kSignatureBytes = 64, kTimeBytes = 8;
/// "It MUST NOT exceed 2^63 - 1."
constexpr std::uint64_t kTimeMax = (std::uint64_t{1} << 63) - 1;

/// SHA-256(name || LF || type || key)[:4], big-endian.
std::uint32_t id_of(std::string_view name, ByteView typed) {
  return ByteReader(sha256({name, "\n", typed}).view()).u32();
}

std::string key_text(std::string_view name, char type, ByteView key) {
  const Bytes typed = type + Bytes(key);
  Bytes id;
  put_u32(id, id_of(name, typed));
  return std::string(name) + "+" + to_hex(id) + "+" + to_base64(typed);
}

/// What stands behind the second plus; a name has none, base64 may.
std::optional<Bytes> typed_key(std::string_view text) {
  const std::size_t first = text.find('+');
  const std::size_t second = first == std::string_view::npos ? first : text.find('+', first + 1);
  return second == std::string_view::npos ? std::nullopt : from_base64(text.substr(second + 1));
}

/// "Ed25519 signed message".
std::string message_of(std::string_view checkpoint_text, std::uint64_t time) {
  return "cosignature/v1\ntime " + std::to_string(time) + "\n" + std::string(checkpoint_text);
}

}  // namespace

Result<WitnessKey> WitnessKey::parse(std::string_view text) {
  while (text.ends_with('\n') || text.ends_with('\r') || text.ends_with(' ')) text.remove_suffix(1);
  const auto malformed = [](std::string what) {
    return fail(Code::invalid, "witness.key.malformed", "", std::move(what));
  };
  const auto typed = typed_key(text);
  if (!typed || typed->empty()) return malformed("a witness's verifier key must have the form name+hhhhhhhh+base64");
  if (typed->front() == kNoteType) {
    return malformed(
        "this is the key of a log or a party; a witness key has type 0x04, as 'holdfast witness' prints it");
  }
  if (typed->front() != kCosignatureType || typed->size() != 1 + kKeyBytes) {
    return malformed("only witness keys of type 0x04 (Ed25519, timestamped) are supported");
  }
  const std::string name(text.substr(0, text.find('+')));
  const ByteView key = ByteView(*typed).substr(1);
  const auto plain = VerifierKey::parse(key_text(name, kNoteType, key));
  if (!plain) return malformed(plain.error().what);
  WitnessKey out = of(*plain);
  if (out.text() != text) return malformed("the key id does not match this name and key; copy the whole key");
  return out;
}

WitnessKey WitnessKey::of(const VerifierKey& key) {
  WitnessKey out;
  out.key_ = key;
  out.material_ = typed_key(key.text())->substr(1);
  out.id_ = id_of(key.name(), kCosignatureType + out.material_);
  return out;
}

std::string WitnessKey::text() const { return key_text(name(), kCosignatureType, material_); }

std::optional<std::uint64_t> WitnessKey::verifies(std::string_view checkpoint_text,
                                                  const NoteSignature& signature) const {
  if (signature.key_id != id_ || signature.name != name()) return std::nullopt;
  if (signature.signature.size() != kTimeBytes + kSignatureBytes) return std::nullopt;
  ByteReader reader(signature.signature);
  const std::uint64_t time = reader.u64();
  if (time > kTimeMax) return std::nullopt;
  if (!key_.verifies(message_of(checkpoint_text, time), reader.take(kSignatureBytes))) return std::nullopt;
  return time;
}

NoteSignature cosign(const SigningKey& key, std::string_view checkpoint_text, std::uint64_t time) {
  NoteSignature out{key.verifier().name(), WitnessKey::of(key.verifier()).id(), {}};
  put_u64(out.signature, time);
  out.signature += key.sign(message_of(checkpoint_text, time));
  return out;
}

Result<std::string> date_checkpoint(std::string_view checkpoint, const Signer& log, UnixMillis now) {
  HF_TRY(Note note, Note::parse(checkpoint));
  const auto time = static_cast<std::uint64_t>(now / 1000);
  HF_TRY(const Bytes signature, log.sign(message_of(note.text, time)));
  Bytes dated;
  put_u64(dated, time);
  note.signatures.push_back({log.verifier().name(), WitnessKey::of(log.verifier()).id(), dated + signature});
  return note.encode();
}

std::optional<UnixMillis> date_of_checkpoint(std::string_view dated, const VerifierKey& log) {
  constexpr std::uint64_t kEndOfYear9999 = 253'402'300'799;
  const auto note = Note::parse(dated);
  if (!note) return std::nullopt;
  const WitnessKey key = WitnessKey::of(log);
  for (const NoteSignature& signature : note->signatures) {
    if (const auto time = key.verifies(note->text, signature))
      return static_cast<UnixMillis>(std::min(*time, kEndOfYear9999)) * 1000;
  }
  return std::nullopt;
}

bool WitnessPolicy::is_met(const std::vector<bool>& by) const {
  std::vector<bool> met = by;
  for (const Group& group : groups) {
    const auto there = std::ranges::count_if(group.members, [&](std::uint16_t member) { return met[member]; });
    met.push_back(there >= static_cast<std::ptrdiff_t>(group.need));
  }
  return groups.empty() || met.back();
}

std::vector<bool> WitnessPolicy::cosigners(const Note& checkpoint) const {
  std::vector<bool> out;
  for (const Witness& witness : witnesses) {
    out.push_back(std::ranges::any_of(checkpoint.signatures, [&](const NoteSignature& signature) {
      return witness.key.verifies(checkpoint.text, signature).has_value();
    }));
  }
  return out;
}

std::string WitnessPolicy::missing(const std::vector<bool>& by) const {
  std::string out;
  for (std::size_t i = 0; i < witnesses.size(); ++i) {
    if (!by[i]) out += (out.empty() ? "'" : ", '") + witnesses[i].name + "'";
  }
  return out;
}

std::string WitnessPolicy::text() const {
  return empty() ? "nobody" : text_of(witnesses.size() + groups.size() - 1, false);
}

std::string WitnessPolicy::text_of(std::size_t member, bool inner) const {
  if (member < witnesses.size()) return witnesses[member].name;
  const Group& group = groups[member - witnesses.size()];
  std::string out = group.need == group.members.size() ? "all" : std::to_string(group.need);
  for (std::size_t i = 0; i < group.members.size(); ++i) {
    out += (i == 0 ? " of " : ", ") + text_of(group.members[i], true);
  }
  return inner ? group.name + " (" + out + ")" : out;
}

}  // namespace holdfast
