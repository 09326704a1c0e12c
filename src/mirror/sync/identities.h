// Another or an older database can give an id to another person. An id is therefore in doubt until its row resembles
// the person whom the vault has under it. Meanwhile nothing is stored under it, and no erasure passes in either
// direction.
#pragma once

#include "mirror/source/row_source.h"
#include "mirror/state/state.h"
#include "mirror/sync/vault_client.h"

namespace holdfast::mirror {

class Identities {
 public:
  explicit Identities(State& state) : state_(state) {}

  /// Keeps the fingerprints of a live person's row.
  void remember(const SourceRow& row);
  void doubt_everybody();
  /// For a person whom only the vault knows.
  void doubt(const RowSource& people, const ListedRecord& record);
  /// The same in a collection with other depositors, whose people must not be withheld. Only claim() begins the doubt.
  void note_unclaimed(const RowSource& people, const ListedRecord& record);
  /// Call it when a row or a record shows that the id is the app's.
  void claim(const std::string& id);
  /// The vault has a person under the id of somebody whom a restored state must erase again. It withholds them.
  void note_successor(const RowSource& people, const std::string& id);
  /// Ends an erasure. A successor then counts as missing, because the restored app has never had them.
  void forget_erased(const std::string& id);
  /// For those whom a copy has not found, because the table's sequence may have gone back too.
  void doubt_missing(const RowSource& people);

  /// Ends the doubt about the row's id if it can. Returns false if the row may be another person's.
  bool recognise(RowSource& people, SourceRow& row);
  /// True if the row has a fingerprint that was remembered for its id.
  bool resembles(RowSource& people, SourceRow& row);
  void note_deleted_row(const RowSource& people, const std::string& row);
  /// Applies the administrator's confirmations, and drops the fingerprints that have expired.
  void advance(const RowSource& people);

 private:
  std::vector<std::int64_t> of_distinctive_values(const SourceRow& row) const;
  std::int64_t of_whole_row(const SourceRow& row) const;
  std::vector<std::int64_t> of_digests(const RowSource& people, std::map<std::string, std::string> digests) const;
  void remember(const RowSource& people, const ListedRecord& record);
  void end_doubt(const std::string& id);

  State& state_;
};

/// Returns a warning if the table's sequence can hand out an id that is in doubt. While a saved state is being
/// restored, it moves the sequence past those ids instead, if the role may.
std::string protect_doubted_ids(Connection& database, State& state, const RowSource& people);

}  // namespace holdfast::mirror
