// The requests with which a mirror or a repeated import keeps the vault in step with a database.
#pragma once

#include <map>
#include <set>
#include <span>

#include "agreement/plan.h"
#include "fetch/http_client.h"
#include "importer/postgres/sync_state.h"
#include "protocol/mirror.h"

namespace holdfast::mirror {

struct RecordName {
  std::string subject, key;  ///< the key is empty in a collection without one
};

struct ListedRecord : RecordName {
  std::map<std::string, std::string> digests;  ///< by field; only for the mirror
};

struct Notice {
  std::int64_t number = 0;
  std::string pseudonym;  ///< empty if nobody requested the erasure
  UnixMillis due = 0, erased = 0;
};

struct Rejection {
  std::string code, field, detail;
  bool is_absent() const { return code == "vault.subject.unknown"; }
};
/// By the row's position among those that were sent.
using Rejections = std::map<std::size_t, Rejection>;

/// corrupt "cli.import.answer".
std::unexpected<Error> unfit_response();

/// Errors: those of the transport; unfit_response(). Not thread-safe.
class VaultClient {
 public:
  /// Sends one request, whose `url` is a path, and returns the body. Any status other than 2xx is an error.
  using Transport = std::function<Result<std::string>(fetch::Request)>;
  explicit VaultClient(Transport transport) : transport_(std::move(transport)) {}

  Result<agreement::PlanPtr> agreement();
  Result<importer::postgres::ServerBasis> basis(const std::string& collection);
  Result<void> list(const std::string& collection, bool with_records,
                    const std::function<Result<void>(const ListedRecord&)>& take,
                    const std::function<Result<void>()>& between_pages = {});

  /// Clears `fields`, or removes the records if `fields` is empty. One that is gone already is no error.
  Result<void> remove(const agreement::Collection& collection, std::span<const RecordName> records,
                      const std::vector<std::string>& fields);
  Result<void> erase(std::span<const std::string> subjects);

  // ---- only for the party in `mirrored-by`
  /// Replaces each person's last known pseudonym by the current one (registerSubjects in docs/openapi.yaml).
  Result<void> register_subjects(const std::string& collection,
                                 std::map<std::string, std::optional<std::string>>& people);
  /// When each of these people was erased on request, also if the notice is acknowledged. It leaves out the others.
  Result<std::map<std::string, UnixMillis>> erased_among(const std::string& collection,
                                                         const std::vector<std::string>& pseudonyms);
  /// The collections to which this party may have written since the server had this time.
  Result<std::set<std::string>> written_since(const std::string& collection, UnixMillis time);
  /// Returns the server's generation (generation.h), which first grows by one if `own` is higher.
  Result<std::int64_t> report_generation(const std::string& collection, std::int64_t own);
  /// With `declares`, the rows have only a subject, who can then be referenced.
  Result<Rejections> import(const std::string& collection, std::string csv, std::size_t rows, bool declares = false);
  Result<std::vector<Notice>> notices(std::int64_t after);
  Result<void> report_outcome(const std::string& outcome, const std::vector<std::int64_t>& notices);
  /// Errors: those of check_protocol.
  Result<protocol::MirrorReply> report(const protocol::MirrorReport& report);
  Result<protocol::RightsDemand> report_rights(const protocol::RightsReport& report);

 private:
  Result<void> write(std::string lines, std::size_t count);
  Transport transport_;
};

}  // namespace holdfast::mirror
