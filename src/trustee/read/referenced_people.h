// The people whom the records of one release reference. Each counts in that release as its subject does.
#pragma once

#include <map>
#include <set>
#include <span>

#include "trustee/read/release.h"
#include "vault/records/record.h"

namespace holdfast::trustee {

class ReferencedPeople {
 public:
  /// One release can name this many.
  static constexpr std::size_t kMax = 5000;

  /// Borrows all. `queried` is the index that led to the records, if any.
  ReferencedPeople(const Trustee::Impl& self, const agreement::Flow& flow, const agreement::Index* queried = nullptr)
      : self_(self), flow_(flow), queried_(queried) {}

  /// False if the flow must leave the record out, because a person in it is restricted, erased or has objected, or
  /// could not be logged, or because only a legal hold keeps it.
  bool allows(const agreement::Collection& collection, std::span<const vault::Referenced> referenced) const;
  /// Steps 5 and 6 for a record that is allowed and has its declared types. Appends it as a JSON object, with its key
  /// if the flow gives that, and without the references of people who may not be named.
  Result<void> form(std::string& json, const agreement::Collection& collection, const disclosure::RecordFormer& former,
                    ByteView key, const vault::Record& record, std::span<const vault::Referenced> referenced,
                    UnixMillis now);
  /// For a release of one of the record's files: notes those without whom the record must not leave.
  void note_needed(const agreement::Collection& collection, std::span<const vault::Referenced> referenced);
  std::vector<Pseudonym> noted() const;
  /// Adds an entry for each person, modelled on `prepared.entry`. Errors: refused "release.references.many"; those of
  /// Ledger::may_release.
  Result<void> add_entries(const Asked& asked, Prepared& prepared) const;

 private:
  bool may_name(const vault::Referenced& person) const;
  /// True if the record must not leave without this person.
  bool depends_on(const agreement::Field* field, const vault::Referenced& person) const;

  const Trustee::Impl& self_;
  const agreement::Flow& flow_;
  const agreement::Index* queried_;
  std::map<Pseudonym, std::string> people_;  ///< with the first field that names them
  std::set<Pseudonym> in_several_collections_;
};

}  // namespace holdfast::trustee
