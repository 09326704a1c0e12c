#include "trustee/place/recovery_key.h"

#include <cctype>

#include "base/file.h"
#include "base/hash.h"
#include "escrow/crypto.h"

namespace holdfast::place {
namespace {

constexpr std::string_view kKeyHeading = "holdfast backup key 1\n", kAlphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
constexpr std::size_t kRandomCharacters = 30, kCheckCharacters = 2, kGroupCharacters = 4;

std::string spelled(ByteView bytes) {
  std::string out;
  for (const char byte : bytes) out += kAlphabet[static_cast<unsigned char>(byte) % kAlphabet.size()];
  return out;
}

std::string with_check(const std::string& random) {
  return random + spelled(sha256(random).view().substr(0, kCheckCharacters));
}

}  // namespace

Result<BackupKey> BackupKey::load(const std::string& path) {
  HF_CHECK(require_private(path));
  HF_TRY(const std::string text, read_file(path));
  const std::size_t space = text.rfind(' ');
  if (text.starts_with(kKeyHeading) && space >= kKeyHeading.size() && space != std::string::npos) {
    auto recipient = VerifierKey::parse(text.substr(kKeyHeading.size(), space - kKeyHeading.size()));
    auto authentication = Key256::from(from_hex(text.substr(space + 1, 2 * Key256::kSize)).value_or(""));
    if (recipient && authentication) return BackupKey{*std::move(recipient), *std::move(authentication)};
  }
  return fail(Code::invalid, "backup.key.malformed", path,
              "this file is damaged; delete it, and run 'holdfast backup --place PLACE' for a new recovery key");
}

Result<void> BackupKey::save(const std::string& path) const {
  return write_file(path, std::string(kKeyHeading) + recipient.text() + " " + to_hex(authentication.view()) + "\n",
                    0600);
}

std::string BackupKey::folder() const {
  return "holdfast-backup-" + to_hex(derive_key(authentication, "holdfast place folder").view().substr(0, 8));
}

Result<Bytes> BackupKey::seal(ByteView context, ByteView plain) const {
  HF_TRY(const Bytes box, escrow::seal_to(recipient, plain));
  return escrow::encrypt(derive_key(authentication, "holdfast place objects"), context, box);
}

std::string RecoveryKey::generate() {
  std::string out = with_check(spelled(random_bytes(kRandomCharacters)));
  for (std::size_t at = out.size() - kGroupCharacters; at > 0; at -= kGroupCharacters) out.insert(at, "-");
  return out;
}

Result<RecoveryKey> RecoveryKey::parse(std::string_view typed) {
  std::string text;
  for (const char each : typed) {
    if (std::isalnum(static_cast<unsigned char>(each)) == 0) continue;
    const auto upper = static_cast<char>(std::toupper(each));
    text += upper == 'O' ? '0' : upper == 'I' || upper == 'L' ? '1' : upper;
  }
  if (text.size() != kRandomCharacters + kCheckCharacters || text != with_check(text.substr(0, kRandomCharacters))) {
    return fail(Code::invalid, "backup.recovery-key.malformed", "",
                "this is not a recovery key, or it has a typing error; it is eight groups of four letters and digits");
  }
  HF_TRY(const Key256 seed, Key256::from(sha256({"holdfast recovery key ", text}).view()));
  wipe(text);
  HF_TRY(SigningKey secret, SigningKey::from_seed("recovery", derive_key(seed, "encryption").view()));
  return RecoveryKey(std::move(secret), derive_key(seed, "authentication"));
}

std::optional<Bytes> RecoveryKey::open(ByteView context, ByteView sealed) const {
  const auto box = escrow::decrypt(derive_key(backup_key_.authentication, "holdfast place objects"), context, sealed);
  return box ? escrow::open_sealed(secret_, *box) : std::nullopt;
}

}  // namespace holdfast::place
