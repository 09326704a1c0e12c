// Decides whose rows a table holds, by following its foreign keys to a table of people.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "importer/draft/people.h"
#include "importer/draft/source.h"

namespace holdfast::importer::draft {

/// Foreign keys that lead from a table to a table of people. It is empty for that table itself.
using Path = std::vector<ForeignKey>;

/// The usual reason for leaving a table out.
inline constexpr std::string_view kNoLinkToPerson = "the draft found no link to a person, and no sign of personal data";
inline constexpr std::string_view kSeemsConfiguration =
    "it seems to be configuration, and names only the one or two accounts that entered it";

struct Owned {
  std::size_t table = 0;
  Path path;
  bool is_one_per_person = false;
  bool is_pointed_at = false;            ///< the people's table holds the foreign key, as with customer.address_id
  bool may_have_several_owners = false;  ///< several people can point to one row
  bool may_be_shared = false;            ///< the rows may not be this person's alone, so no drafted SQL deletes them
  std::string doubt{};
};

class Ownership {
 public:
  /// `source` must outlive this.
  explicit Ownership(const Source& source);

  const std::vector<PersonTable>& people() const { return people_; }
  /// The tables of people come first.
  const std::vector<Owned>& owned() const { return owned_; }
  /// Null if the table lists no people.
  const PersonTable* person_table(std::size_t table) const;
  /// The path to the person whom `key` names. Nothing if it names something else.
  std::optional<Path> path_to_person(const ForeignKey& key) const;
  /// True if the path ends at staff, or passes a table such as "salesperson" on its way to the people.
  bool leads_to_staff(const Path& path) const;
  /// Why a table that is not among owned() was left out, and what to do about it.
  std::string why_left_out(std::size_t table) const;

 private:
  struct Candidate {
    Path path;
    int score = 0;
    std::string doubt{};
    bool may_be_shared = false;
  };
  void drop_clashing_files();
  std::optional<Candidate> by_person(const SourceTable& table, const ForeignKey& key, Path path) const;
  std::optional<Candidate> by_parent(std::size_t table, const ForeignKey& key) const;
  std::optional<Candidate> by_observation(std::size_t table, const ForeignKey& key) const;
  std::optional<Candidate> best_candidate(std::size_t table) const;
  std::optional<Candidate> by_holder(std::size_t table) const;
  bool stands_for_person(std::size_t table) const;
  bool is_group(const SourceTable& table, bool is_named_after_owner) const;
  void note_rival(const SourceTable& table, Candidate& best, const Candidate& rival) const;
  bool reaches_person(std::size_t table) const;
  bool is_importable(const SourceTable& table, const ForeignKey& key) const;
  void add_owned(std::size_t table, const Candidate& owner);
  void add_pointed_at(std::size_t table);

  const Source& source_;
  std::vector<PersonTable> people_;
  std::vector<std::size_t> clashing_;             ///< files of people whose ids another file may use too
  std::vector<std::optional<Candidate>> owners_;  ///< for each table
  std::vector<Owned> owned_;
};

}  // namespace holdfast::importer::draft
