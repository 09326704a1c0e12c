// Links in bulk: those that a query or a batch returns with its records.
#pragma once

#include <string>
#include <vector>

#include "trustee/read/release.h"

namespace holdfast::trustee {

/// refused "flow.file" unless the flow gives a file called `name` ("posts.video") in the clear.
Result<agreement::Datum> require_given_file(const agreement::Plan& plan, const agreement::Flow& flow,
                                            std::string_view name);
/// refused "flow.links" unless the flow makes links, of this lifetime if one is given.
Result<void> require_links(const agreement::Plan& plan, const agreement::Flow& flow,
                           std::optional<std::chrono::seconds> lifetime = std::nullopt);

/// Collects the links of one release after another. Only the leader can make any.
class RecordLinks {
 public:
  /// Makes no links.
  RecordLinks() = default;
  /// With `collection`, only its files count. Errors depend on the agreement alone: refused "flow.file", "flow.links",
  /// "flow.range".
  static Result<RecordLinks> create(const Trustee::Impl& self, const FlowAccess& access, const LinksWanted& wanted,
                                    std::optional<agreement::CollectionIndex> collection = std::nullopt);

  /// For a record that the release gives. `key` is ignored in a collection without one.
  void add(const Asked& asked, agreement::CollectionIndex collection, ByteView key, const vault::Record& record,
           std::span<const vault::Referenced> referenced);
  /// Moves the links into the release, and names them in its entry. refused "release.links.many".
  Result<void> finish(const agreement::Flow& flow, Prepared& prepared);

 private:
  struct FileField {
    agreement::CollectionIndex collection = 0;
    vault::FieldTag tag = 0;
    std::string name;
    bool is_used = false;
  };

  const Trustee::Impl* self_ = nullptr;
  std::vector<FileField> fields_;
  std::chrono::seconds lifetime_{0};
  UnixMillis expires_ = 0;
  std::uint64_t since_ = 0;  ///< as of Permit
  std::vector<LinkedFile> links_;
  std::uint64_t size_bytes_ = 0;
};

}  // namespace holdfast::trustee
