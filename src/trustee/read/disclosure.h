#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/stored_file.h"
#include "trustee/read/partial_view.h"

namespace holdfast::trustee {

struct LinkedFile {
  StoredFileId id;
  std::string path;  ///< the token, a slash and the file's name
  UnixMillis expires = 0;
};

/// What a response would contain, before it is logged.
struct Formed {
  std::string payload;                   ///< JSON object: collection → fields, or an array of rows
  Bytes salt;                            ///< 16 bytes: the entry's digest is SHA-256(salt || payload)
  std::optional<std::uint64_t> version;  ///< of the record, when the flow gives just one
  std::optional<PartialView> view;       ///< of that record, unless this shows it as it is held
  std::optional<UnixMillis> renews_at;   ///< of an aggregate: until then the same figures are all there is
  std::optional<Pseudonym> pseudonym;    ///< of a flow with `erase-within`: how a notice will name the subject
  std::vector<Pseudonym> referenced;     ///< likewise, of the other people who have an entry for this release
  std::size_t files = 0;                 ///< of an export: how many it lists
  std::vector<LinkedFile> links;         ///< to the files that the payload describes
};

/// What leaves for a recipient, with what proves it. Only Exit can make one, so the server cannot send data whose entry
/// is not on disk, or that the witnesses have not cosigned.
class Disclosure : public Formed {
 public:
  std::uint64_t receipt;  ///< index of its entry in the evidence
  UnixMillis at;          ///< of that entry

 private:
  friend class Exit;
  Disclosure(Formed&& formed, std::uint64_t index, UnixMillis time)
      : Formed(std::move(formed)), receipt(index), at(time) {}
};

}  // namespace holdfast::trustee
