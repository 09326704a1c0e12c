// What the mirror remembers: ids, keys, keyed hashes and a few encrypted values. state.cc has the tables.
#pragma once

#include "base/clock.h"
#include "base/secret.h"
#include "mirror/state/sqlite.h"

namespace holdfast::mirror {

inline UnixMillis now() { return SystemClock().now(); }

/// SipHash-2-4. It is never 0.
std::int64_t keyed_hash(const Key256& key, std::string_view text);

/// The key of the state's hashes.
Key256 state_key(const Key256& key_from_server);

/// The hash of a row whose record is stored, but must be sent again. No keyed hash is even.
inline constexpr std::int64_t kStale = 2;

/// How long the fingerprints of an erased person or a changed row stay. A dump of the database may still have that row.
inline constexpr UnixMillis kFingerprintsKept = 86'400'000;

struct Person {
  enum class Stage : std::uint8_t {
    unknown,
    live,
    deleted,  ///< in the app; the vault still has them
    erased,   ///< in the vault; the app may still have them
  };
  Stage stage = Stage::unknown;
  std::int64_t collection = 0;  ///< whose table lists them; 0 if that has left the mapping
  std::string pseudonym;        ///< empty until the server has given one
  /// Whether their id may be somebody else's in this database (identities.h).
  enum class Doubt : std::uint8_t {
    none,
    unseen,     ///< no live row has the id
    contested,  ///< a row has it, and does not resemble them
  };
  Doubt doubt = Doubt::none;

  /// The stage of the person who owns the database's rows with this id.
  Stage stage_of_rows() const { return doubt == Doubt::none ? stage : Stage::unknown; }
  bool has_records() const { return stage_of_rows() == Stage::live || stage_of_rows() == Stage::deleted; }
};

/// XSalsa20-Poly1305, in base64.
class StateCipher {
 public:
  StateCipher() = default;
  explicit StateCipher(const Key256& key_from_server);
  std::string encrypt(std::string_view text) const;
  /// Empty if the text is damaged, or was encrypted under another key.
  std::string decrypt(std::string_view sealed) const;

 private:
  Key256 key_;
};

class State : public Database {
 public:
  /// Errors: unavailable "mirror.state".
  static constexpr std::int64_t kFormat = 3;  ///< A session migrates an earlier one (state_migration.h).
  static Result<State> open(const std::string& folder);
  const std::string& folder() const { return folder_; }

  /// The key comes from the server and is never saved. invalid "mirror.state.foreign" if it is another than before.
  Result<void> use_key(const Key256& key);
  std::int64_t hash(std::string_view text) const { return keyed_hash(key_, text); }
  /// For hashes on another thread.
  Key256 hash_key() const { return key_.copy(); }
  std::string encrypt(std::string_view text) const { return cipher_.encrypt(text); }
  std::string decrypt(std::string_view sealed) const { return cipher_.decrypt(sealed); }

  Value setting(std::string_view name) { return value("SELECT value FROM settings WHERE name = ?", {name}); }
  void set(std::string_view name, Argument to) { run("REPLACE INTO settings VALUES (?, ?)", {name, to}); }

  /// It is cached, and valid until the next call. people.h writes the table. Call people_changed() after an
  /// update of `doubts`.
  const Person& person(const std::string& id);
  void people_changed() { people_ = {}; }
  void person_changed(const std::string& id) { people_.erase(id); }

  /// Has the collection's table compared with the vault again.
  void require_copy(std::int64_t collection) {
    run("UPDATE copies SET basis = NULL WHERE collection = ?", {collection});
  }
  void require_all_copies() { run("UPDATE copies SET basis = NULL"); }
  /// Has the rows read again that depend on `target`: a person's id, or a joined row.
  void wake(std::string_view target);
  /// Removes the id of somebody whom the vault no longer has, except from their open check.
  void forget(const std::string& id);
  /// The person's notices are then acknowledged with this outcome.
  void end_check(const std::string& id, std::string_view outcome);

 private:
  explicit State(Database database) : Database(std::move(database)) {}
  std::string folder_;
  Key256 key_;
  StateCipher cipher_;
  std::unordered_map<std::string, Person> people_;
};

}  // namespace holdfast::mirror
