#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/secret.h"
#include "base/stored_file.h"
#include "trustee/loops/task.h"
#include "trustee/read/partial_view.h"
#include "trustee/trustee.h"
#include "trustee/write/request_key.h"
#include "trustee/write/whom.h"
#include "vault/records/drafts.h"

namespace holdfast::trustee {

struct Deposit {
  enum class Outcome : std::uint8_t { created, replaced, unchanged, removed } outcome = Outcome::created;
  std::uint64_t version = 0;  ///< 0 for a row that was appended or removed
  std::uint64_t receipt = 0;
  /// Of several writes in one request: the outcome and version of each after the first.
  std::vector<std::pair<Outcome, std::uint64_t>> further{};
};

/// One entity tag of an If-Match list.
struct KnownVersion {
  std::uint64_t version = 0;
  std::optional<PartialView> view = std::nullopt;  ///< what the writer saw of it, unless that was all
  bool operator==(const KnownVersion&) const = default;
};

/// What a writer takes a record to be.
struct Precondition {
  vault::Expect expect;
  std::optional<PartialView> seen = std::nullopt;  ///< all that the writer has seen of the record, unless that was all
  std::vector<KnownVersion> alternatives = {};     ///< the rest of an If-Match list
};

/// An uploaded file on its way into a record.
struct Attachment {
  std::string field;
  StoredFile file;
  Pseudonym owner;            ///< for whom it was uploaded; nobody who has the same id after an erasure gets it
  bool needs_record = false;  ///< the row was there when the upload began, and must not come back with only the file
};

/// One change to one record.
struct Write {
  enum class Op : std::uint8_t {
    put,        ///< creates or replaces it; conflict "record.unseen" if it has more than the writer has seen
    create,     ///< of a row: conflict "vault.record.exists" if another stands under its key
    merge,      ///< changes the fields that are given (RFC 7396); a row must exist
    remove,     ///< of a row
    increment,  ///< adds the given numbers to the fields; a missing record or field counts as 0
    attach,     ///< sets one field to `attachment`, and creates the record if there is none
  } op = Op::put;
  std::string collection;
  std::optional<std::string> key;  ///< of a row
  std::string json;                ///< an object of fields
  Precondition precondition{};
  std::optional<Attachment> attachment{};
  bool recreates = false;  ///< its subject may have been erased; only a request's first write can say so
};
inline constexpr std::size_t kWritesMax = 100;  ///< of one request

struct RequestClaim {
  std::optional<Bytes> response;  ///< of an earlier request with this key: then nothing is to be done
  std::shared_ptr<void> running;  ///< while this lives, other requests with the key are told to wait
};

/// What a batch of rows came to. Each row is in one of the four: accepted, unchanged, without_values, rejected.
struct ImportSummary {
  std::uint64_t rows = 0, accepted = 0, unchanged = 0, rejected = 0;
  /// Of those accepted: they made a record, changed one, or said anew what the row before them had said of the subject.
  std::uint64_t created = 0, changed = 0, replaced = 0;
  std::uint64_t emptied = 0;         ///< values that were held and are no more, since a row has none in their place
  std::uint64_t without_values = 0;  ///< they say nothing of somebody of whom nothing is held, and nothing was made
  std::uint64_t first_receipt = 0, last_receipt = 0;  ///< of the deposited entries, when accepted > 0
  struct Problem {
    std::uint64_t line = 0;
    std::string field, code, detail;
  };
  std::vector<Problem> problems;  ///< the first kImportProblemsMax
  /// Only with Sync: the rejected rows, in no order. Each is in one list: `absent_lines` has those whose subject was
  /// erased or is not held. The lists end after kImportBatchRows lines in all.
  std::vector<std::uint64_t> rejected_lines, absent_lines;
  /// ReferenceReport::json, if the rows were checked instead of deposited. The counts then mean nothing.
  std::optional<std::string> deferred;
};
inline constexpr std::size_t kImportProblemsMax = 100, kMirrorProblemsMax = 65'536;
/// So many rows wait for each other: the more, the more of one subject's rows share one opening and one sealing.
inline constexpr std::size_t kImportBatchRows = 262144;
inline constexpr std::size_t kImportBatchBytes = 32u << 20;  ///< of the stream; bounds what waits when rows are long

enum class ImportFormat : std::uint8_t { ndjson, csv };

struct AnsweredId;  // spelling.h
struct IdDoubt;
struct WriteBatch;  // batch.h
struct BatchOutcomes;

/// An import that mirrors a database. A row changes the record that has its key, a quoted empty CSV cell is an empty
/// value, and the summary lists all rejected lines. It takes no idempotency key.
enum class Sync : std::uint8_t {
  off,
  skip_erased,  ///< also rejects subjects who were erased before it began, for as long as the vault remembers them
  all,
  /// A row's subject is "PSEUDONYM ID", and the row is stored only while that person has that pseudonym. The summary
  /// has up to kMirrorProblemsMax problems.
  mirror,
};

/// The steps by which a depositor imports rows that reference people whom other rows create. It sends `defer` until
/// a request is deferred, and `check` for the rest. It then declares the people whose rows will be stored, and sends
/// the deferred rows again.
enum class ReferenceStep : std::uint8_t {
  none,
  defer,    ///< deposits the rows if all referenced people exist, and otherwise acts as `check`
  check,    ///< deposits nothing, and reports what the rows need
  declare,  ///< the rows have only a subject, who can then be referenced before their first record
};

/// What a depositor needs to keep state between imports.
struct SyncBasis {
  Key256 key;  ///< for hashing that state; the same for one party throughout the life of the store
  std::uint64_t erasures = 0;
  UnixMillis now = 0;
  UnixMillis remembered_since = 0;  ///< Sync::skip_erased covers all erasures after this time
  std::optional<UnixMillis> restored_at;
  std::uint32_t agreement = 0;     ///< the version in force
  std::uint64_t acknowledged = 0;  ///< as Notices::last_acknowledged
};

/// How rows are taken that come out of a file of somebody's.
struct ImportTerms {
  /// A field that a row does not have stays as it is held, and one that it has without a value goes: RFC 7396.
  /// Otherwise a row is the whole record. Of an append-only collection a row always is, unless with `sync`.
  bool merge = false;
  bool as_written = false;  ///< each subject and reference is found as Writes::find_spelling does
  Whom whom = Whom::anybody;
  Sync sync = Sync::off;
  ReferenceStep references = ReferenceStep::none;
  bool blanks_erased = false;  ///< a `blank` reference to somebody who is not held counts as no value
  bool recreates = false;      ///< it creates subjects who were erased before it began
};

/// A stream of rows into one collection: NDJSON objects or CSV with a header, with the members `subject`, for an
/// append-only collection its key's name, and the collection's fields. Rows are deposited in batches, each with its
/// own entry; a bad row is told and passed over. Not for two threads at once.
class Import {
 public:
  virtual ~Import() = default;
  /// Takes the next bytes, cut anywhere. Waits while the vault is behind.
  virtual Task<void> write(std::string bytes) = 0;
  /// The rest, and the sum.
  virtual Task<ImportSummary> finish() = 0;
};

/// Deposits and imports, with the id spellings and idempotency keys that other changes use too.
class Writes {
 public:
  Writes(Trustee& trustee, Trustee::Impl& impl) : trustee_(trustee), impl_(&impl) {}

  /// Applies all of the writes to one subject in order, or none. With `idempotency_key` a retry returns what the first
  /// call returned.
  Task<Deposit> write(Caller caller, std::string subject, std::vector<Write> writes,
                      std::optional<std::string> idempotency_key);
  /// After an error, some lines may have been applied, and a retry with the same key applies only the others.
  Task<BatchOutcomes> write_batch(const WriteBatch& batch);
  /// Who may not deposit is refused here, before any byte is taken.
  Result<std::unique_ptr<Import>> import(const Caller& caller, const std::string& collection, ImportFormat format,
                                         std::optional<std::string> idempotency_key, ImportTerms terms = {});
  /// Refuses those whom import() refuses.
  Result<SyncBasis> sync_basis(const Caller& caller, const std::string& collection);
  /// Gives the mirror each person's pseudonym, before any data is stored. Both texts are JSON (docs/openapi.yaml).
  /// Errors: those of sync_basis; refused "caller.mirror"; invalid "request.sync".
  Task<std::string> register_subjects(Caller caller, std::string collection, std::string request);

  /// The id of whom a person means that wrote `id`, into a table or on a command line: just this one, if there is such
  /// a subject; otherwise as disclosure::visible_id has it, or in Unicode's form NFD if only that is there. Two
  /// that look the same are so one subject, and who was deposited under another spelling is found.
  Result<std::string> find_spelling(std::string id) const;
  /// All of these that somebody is held under, that one first: programs may have deposited one person under several.
  Result<std::vector<std::string>> find_spellings(std::string id) const;
  /// For each id, whether it may have missed the person who was meant. Call it only after the caller's request on these
  /// ids was allowed, because the result reveals who is held. A subject learns nothing.
  Task<std::vector<IdDoubt>> doubt_ids(Caller caller, std::vector<AnsweredId> ids);

  // ---- Idempotency-Key, for operations that do not store their own result
  /// Errors: unavailable "idempotency.running"; conflict "idempotency.erased".
  Task<RequestClaim> claim_request(RequestKey request);
  /// Stores the response for at least a day. Call it while the claim lives.
  Task<void> store_response(RequestKey request, Bytes response);

 private:
  Trustee& trustee_;
  Trustee::Impl* impl_;
};

}  // namespace holdfast::trustee
