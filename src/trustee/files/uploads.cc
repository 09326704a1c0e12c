// An upload goes through three stages, each of which is on disk before it is acknowledged: its bytes arrive, all of
// them are there, and the file is in its record. The second makes the bytes immutable before anybody can read them.
#include "trustee/files/uploads.h"

#include <algorithm>

#include "base/json.h"
#include "importer/ingest/rows.h"
#include "trustee/files/file_set.h"
#include "trustee/files/links.h"
#include "trustee/held.h"
#include "trustee/read/release.h"
#include "trustee/write/erasure_check.h"
#include "trustee/write/writes.h"
#include "vault/files/file_segments.h"
#include "vault/files/uploads.h"
#include "vault/records/answers.h"
#include "vault/records/drafts.h"
#include "vault/records/records.h"

namespace holdfast::trustee {
namespace {

constexpr std::size_t kFileNameBytesMax = 1024;
/// A resumable upload is saved this often, which bounds what a crash makes its client send again.
constexpr std::uint64_t kSaveEveryBytes = 16u << 20;
constexpr std::chrono::seconds kSaveEvery{10};

enum class Stage : std::uint8_t { receiving, received, deposited };

/// What is stored of an upload.
struct UploadState {
  std::string party;
  NewUpload wanted;
  UnixMillis latest = 0;  ///< it expires then, whatever arrives
  Stage stage = Stage::receiving;
  bool needs_record = false;
  std::uint64_t receipt = 0;
  Bytes progress;  ///< FileWriter::state() while it is receiving, and then StoredFile::encode()

  Bytes encode() const {
    const FilePlace& place = wanted.place;
    Bytes out(1, static_cast<char>(stage));
    out.push_back(needs_record ? '\1' : '\0');
    for (const std::string& text :
         {party, place.subject, place.collection, place.field, place.key.value_or(""), progress})
      put_sized(out, text);
    for (const std::uint64_t number : {wanted.size_bytes.value_or(0), static_cast<std::uint64_t>(wanted.idle.count()),
                                       static_cast<std::uint64_t>(latest), receipt})
      put_varint(out, number);
    put_sized(out, wanted.metadata);
    out.push_back(static_cast<char>(wanted.precondition.expect.kind));
    put_varint(out, wanted.precondition.expect.version);
    for (const KnownVersion& each : wanted.precondition.alternatives) put_varint(out, each.version);
    return out;
  }

  /// `bytes` are authenticated, and are those of a resumable upload.
  static UploadState decode(ByteView bytes) {
    ByteReader in(bytes);
    UploadState out;
    FilePlace& place = out.wanted.place;
    out.stage = static_cast<Stage>(in.u8());
    out.needs_record = in.u8() == 1;
    for (std::string* text : {&out.party, &place.subject, &place.collection, &place.field}) *text = in.sized();
    if (const ByteView key = in.sized(); !key.empty()) place.key = key;
    out.progress = in.sized();
    out.wanted.size_bytes = in.varint();
    out.wanted.is_resumable = true;
    out.wanted.idle = std::chrono::seconds(in.varint());
    out.latest = static_cast<UnixMillis>(in.varint());
    out.receipt = in.varint();
    if (in.left() == 0) return out;  // An earlier release stored no more.
    out.wanted.metadata = in.sized();
    Precondition& precondition = out.wanted.precondition;
    precondition.expect.kind = static_cast<vault::Expect::Kind>(in.u8());
    precondition.expect.version = in.varint();
    while (in.ok() && in.left() > 0) precondition.alternatives.push_back({in.varint()});
    return out;
  }
};

Result<void> check_place(const agreement::Collection& collection, const FilePlace& place) {
  HF_CHECK(ingest::check_addressing(collection, place.key));
  HF_CHECK(ingest::find_file_field(collection, place.field));
  return {};
}

class RunningUpload final : public Upload {
 public:
  RunningUpload(Trustee::Impl& self, Writes& writes, UploadState state, vault::Subject owner)
      : self_(self),
        writes_(writes),
        work_(self.role.leader().files),
        state_(std::move(state)),
        owner_(std::move(owner)) {}
  RunningUpload(const RunningUpload&) = delete;
  RunningUpload& operator=(const RunningUpload&) = delete;
  ~RunningUpload() override { wipe(state_.progress); }

  /// Blocks. The state is stored before the file exists, so that the collector finds whatever a crash leaves.
  Result<void> create() {
    writer_ = std::make_unique<vault::FileWriter>(self_.store.files(), state_.wanted.media_type, state_.wanted.name);
    turn_ = work_.turns().try_take(FileWork::turn_of(file().id));
    permit_ = {self_.log().size(), {}, state_.party, {owner_.pseudonym()}};
    token_ = seal_link(self_, LinkKind::upload, {permit_, state_.latest, Bytes(file().id.view())});
    permit_.party.clear();
    state_.progress = writer_->state();
    HF_CHECK(store());
    work_.note_upload(expires_);
    auto created = self_.store.files().create(file().id, state_.wanted.size_bytes.value_or(0));
    // It can then be resumed after a power cut. Any other upload is synced once, when it is complete.
    if (created && state_.wanted.is_resumable) created = self_.store.files().sync(file().id);
    if (!created) static_cast<void>(self_.vault->files().drop_uploads({&file().id, 1}));  // Otherwise it expires.
    return created;
  }

  void take_over(std::string token, Permit permit, SubjectTurns::Turn turn, UnixMillis expires) {
    token_ = std::move(token);
    permit_ = std::move(permit);
    turn_ = std::move(turn);
    expires_ = expires;
    if (state_.stage == Stage::receiving) {
      writer_ = std::make_unique<vault::FileWriter>(self_.store.files(), state_.progress);
    } else {
      received_ = StoredFile::decode(state_.progress).value_or(StoredFile());
    }
    if (state_.stage == Stage::deposited) deposit_ = Deposit{.receipt = state_.receipt};
    saved_bytes_ = file().size_bytes;
  }

  const std::string& token() const override { return token_; }
  const StoredFile& file() const override { return writer_ ? writer_->file() : received_; }
  std::optional<std::uint64_t> size_bytes() const override { return state_.wanted.size_bytes; }
  const std::string& metadata() const override { return state_.wanted.metadata; }
  const Precondition& precondition() const override { return state_.wanted.precondition; }
  UnixMillis expires() const override { return expires_; }
  bool is_by_depositor() const override { return permit_.party.empty(); }
  const std::optional<Deposit>& deposit() const override { return deposit_; }

  TransferCheck check() const override {
    return [&self = self_, permit = permit_, turn = FileWork::turn_of(file().id),
            latest = state_.latest]() -> Result<void> {
      HF_CHECK(permit.check(self));
      if (self.clock.now() >= latest) return link_ended();
      if (!self.role.leader().files.turns().is_awaited(turn)) return {};
      return fail(Code::conflict, "file.upload.superseded", "", "another request has taken over this upload");
    };
  }

  Task<void> write(ByteView bytes) override {
    HF_CO_CHECK(check_file_size(file().size_bytes + bytes.size(), size_bytes()));
    if (bytes.empty()) co_return Result<void>{};
    const auto append = [&] { return writer_->append(bytes); };
    // Bytes that complete no segment are only copied, which is cheaper than waking a thread.
    if (file().size_bytes % vault::kSegmentBytes + bytes.size() < vault::kSegmentBytes) {
      HF_CO_CHECK(append());
    } else {
      HF_CO_CHECK(co_await await_job(work_.upload_threads(), append));
    }
    const bool is_due = file().size_bytes - saved_bytes_ >= kSaveEveryBytes ||
                        std::chrono::steady_clock::now() - saved_at_ >= kSaveEvery;
    if (is_due && state_.wanted.is_resumable && file().size_bytes != size_bytes()) co_return co_await save();
    co_return Result<void>{};
  }

  Task<void> save() override {
    // A client takes an offset at the end for a success, so that offset is never stored without the file's hash.
    if (file().size_bytes == size_bytes()) co_return co_await finish();
    if (file().size_bytes == saved_bytes_) co_return Result<void>{};
    const auto sync = [&]() -> Result<void> {
      HF_CHECK(writer_->sync());
      state_.progress = writer_->state();
      return store();
    };
    co_return co_await await_job(work_.upload_threads(), sync);
  }

  Task<void> finish() override {
    if (state_.stage == Stage::deposited) co_return Result<void>{};
    const auto complete = [&]() -> Result<void> {
      HF_CHECK(writer_->finish());
      received_ = writer_->file();
      writer_.reset();
      state_.stage = Stage::received;
      state_.progress = received_.encode();
      return state_.wanted.is_resumable ? store() : Result<void>();
    };
    if (state_.stage == Stage::receiving) HF_CO_CHECK(co_await await_job(work_.upload_threads(), complete));
    Result<Deposit> deposited = co_await attach();
    const bool can_retry =
        !deposited && (deposited.error().code == Code::unavailable || vault::is_overtaken(deposited.error()));
    if (!state_.wanted.is_resumable || (!deposited && !can_retry)) co_await drop_or_let_expire();
    if (!deposited) co_return std::unexpected<Error>(std::move(deposited).error());
    deposit_ = *deposited;
    if (!state_.wanted.is_resumable) co_return Result<void>{};
    // From now on the record has the only key, so that the file ends with the record.
    received_.key.assign(StoredFile::kKeyBytes, '\0');
    state_.progress = StoredFile{received_.id, received_.key, received_.size_bytes, {}, {}, {}}.encode();
    state_.stage = Stage::deposited;
    state_.receipt = deposited->receipt;
    const auto note = [&] { return store(); };
    co_return co_await await_job(work_.upload_threads(), note);
  }

  Task<void> drop() override {
    const auto work = [&]() -> Result<void> {
      HF_TRY(const bool is_finished, is_deposited());
      if (!is_finished) return self_.vault->files().drop_uploads({&file().id, 1});
      return fail(Code::conflict, "file.upload.finished", "",
                  "the upload has finished and its file is in the record, so nothing was removed. To remove the file, "
                  "set its field to null or remove the record");
    };
    co_return co_await await_job(work_.upload_threads(), work);
  }

 private:
  /// No header can hold this key, so no caller's key is the same.
  std::string own_idempotency_key() const { return "upload\n" + to_hex(received_.id.view()); }

  /// Blocks. A crash can come between the deposit and the note of it, but the deposit's key is stored with the record.
  Result<bool> is_deposited() const {
    if (state_.stage != Stage::received) return state_.stage == Stage::deposited;
    HF_TRY(const auto answer, self_.vault->answers().recall(owner_, state_.party + "\n" + own_idempotency_key()));
    return answer.has_value();
  }

  Result<void> store() {
    expires_ = std::min(state_.latest, self_.clock.now() + std::chrono::milliseconds(state_.wanted.idle).count());
    saved_bytes_ = file().size_bytes;
    saved_at_ = std::chrono::steady_clock::now();
    Bytes encoded = state_.encode();
    auto saved =
        self_.vault->files().save_upload(owner_, file().id, expires_, state_.stage == Stage::deposited, encoded);
    wipe(encoded);
    return saved;
  }

  Async<void> drop_or_let_expire() {
    const auto work = [&] { return self_.vault->files().drop_uploads({&file().id, 1}); };
    const Result<void> dropped = co_await await_job(work_.upload_threads(), work);
    static_cast<void>(dropped);
  }

  bool is_of_set() const {
    const auto active = self_.state->active();
    const auto collection = active->plan->find_collection(state_.wanted.place.collection);
    if (!collection) return false;
    const auto field = ingest::find_file_field(active->plan->collections[*collection], state_.wanted.place.field);
    return field && (*field)->is_set;
  }

  /// The write's JSON leaves out the file's id, so that a retry with the same bytes is the same request.
  Task<Deposit> attach() {
    const NewUpload& wanted = state_.wanted;
    const auto check_set = [&]() -> Result<void> {
      HF_TRY([[maybe_unused]] const auto set, FileSet::open(self_.store.files(), received_));
      return {};
    };
    if (is_of_set()) HF_CO_CHECK(co_await await_job(work_.upload_threads(), check_set));
    StoredFile content = received_;
    content.id = {};
    std::string json = "{";
    append_json_string(json, wanted.place.field);
    json += ":" + content.json() + "}";
    std::vector<Write> writes;
    writes.push_back({Write::Op::attach, wanted.place.collection, wanted.place.key, std::move(json),
                      wanted.precondition,
                      Attachment{wanted.place.field, received_, owner_.pseudonym(), state_.needs_record}});
    std::optional<std::string> key = wanted.idempotency_key;
    if (wanted.is_resumable) key = own_idempotency_key();
    Caller depositor{Caller::Kind::party, state_.party};
    co_return co_await writes_.write(std::move(depositor), wanted.place.subject, std::move(writes), std::move(key));
  }

  Trustee::Impl& self_;
  Writes& writes_;
  FileWork& work_;
  UploadState state_;
  vault::Subject owner_;
  std::unique_ptr<vault::FileWriter> writer_;  ///< while it is receiving
  StoredFile received_;                        ///< afterwards
  std::optional<Deposit> deposit_;
  std::string token_;
  Permit permit_;
  SubjectTurns::Turn turn_;
  UnixMillis expires_ = 0;
  std::uint64_t saved_bytes_ = 0;
  std::chrono::steady_clock::time_point saved_at_ = std::chrono::steady_clock::now();
};

/// An upload that is bound to be refused makes no key, and is refused before its body is read. Any other writes nothing
/// into the subject's locker before it finishes, so an erased person does not pass another write's "If-Match: *".
Result<vault::Subject> open_upload_owner(Trustee::Impl& self, const Caller& caller, const NewUpload& wanted) {
  const std::string& id = wanted.place.subject;
  if (vault::is_hold_id(id))
    return fail(Code::refused, "subject.hold", "", "this id names a legal hold, which takes no uploads");
  if (const auto& key = wanted.idempotency_key) HF_CHECK(refuse_erased_retry(self, id, caller.name + "\n" + *key));
  const vault::Expect::Kind expected = wanted.precondition.expect.kind;
  if (expected != vault::Expect::Kind::version && expected != vault::Expect::Kind::present)
    return self.vault->open_or_create(id);
  auto opened = self.open_with_records(id);
  return !opened && vault::is_unknown(opened.error()) ? vault::wrong_version() : std::move(opened);
}

/// Nothing if there is no such record.
Result<std::optional<vault::StoredRecord>> stored_record(const Trustee::Impl& self, const vault::Subject& owner,
                                                         const agreement::Collection& collection,
                                                         const std::optional<std::string>& key) {
  auto record = key ? self.vault->records().read_row(owner, retention_of(collection), *key)
                    : self.vault->records().read(owner, retention_of(collection));
  if (!record && !vault::is_without_record(record.error())) return std::unexpected<Error>(record.error());
  return record ? std::optional(*std::move(record)) : std::nullopt;
}

/// Drafts the record that the upload would create, so that a missing parent is refused before the bytes are sent.
Result<void> check_parent(const Trustee::Impl& self, const agreement::Collection& collection, const FilePlace& place) {
  HF_TRY(vault::Subject owner, self.vault->open(place.subject));
  HF_TRY(vault::Draft draft, self.vault->drafts().begin(std::move(owner)));
  const vault::Row row{place.key.value_or(""), {}};
  auto appended = self.vault->drafts().append(draft, retention_of(collection), {&row, 1});
  if (appended) return {};
  if (vault::is_unknown_parent(appended.error()) && collection.parent && collection.parent->field)
    appended.error().what += ". Create the record with that field, and then upload to it";
  return std::unexpected<Error>(std::move(appended).error());
}

/// An upload stores only version numbers, so the stored version stands in for the ETag of a recipient's read.
void resolve_recipient_tags(const Trustee::Impl& self, const Active& active, const agreement::Collection& collection,
                            const vault::StoredRecord& record, Precondition& given) {
  if (given.expect.kind != vault::Expect::Kind::version) return;
  const auto matches = [&](const KnownVersion& tag) {
    return is_recipient_version(self, active, collection, record, tag.version, tag.view);
  };
  if (matches({given.expect.version, given.seen}) || std::ranges::any_of(given.alternatives, matches))
    given.alternatives.push_back({record.version});
}

bool is_satisfied(const Precondition& given, std::optional<std::uint64_t> version) {
  switch (given.expect.kind) {
    case vault::Expect::Kind::anything:
      return true;
    case vault::Expect::Kind::absent:
      return !version;
    case vault::Expect::Kind::present:
      return version.has_value();
    case vault::Expect::Kind::version:
      break;
  }
  const auto matches = [&](const KnownVersion& each) { return each.version == version; };
  return given.expect.version == version || std::ranges::any_of(given.alternatives, matches);
}

/// It logs no refusal, because whoever has the link may be anybody.
bool may_continue(const agreement::Plan& plan, const UploadState& state, bool is_by_link) {
  const auto party = plan.find_party(state.party);
  const auto index = plan.find_collection(state.wanted.place.collection);
  if (!party || !index) return false;
  const agreement::Collection& collection = plan.collections[*index];
  // An upload's offset could carry data out of a confined workload, past its byte limits.
  return collection.has_depositor(*party) && check_place(collection, state.wanted.place) &&
         !(is_by_link && plan.workload_of(*party));
}

}  // namespace

Result<void> check_file_size(std::uint64_t size_bytes, std::optional<std::uint64_t> declared) {
  if (size_bytes <= declared.value_or(kFileBytesMax)) return {};
  return fail(Code::invalid, "file.large", "",
              declared ? "this is more than the " + std::to_string(*declared) + " bytes that the upload was created for"
                       : "a file can have at most 5 GiB (" + std::to_string(kFileBytesMax) + " bytes)");
}

Task<std::unique_ptr<Upload>> Uploads::begin(Caller caller, NewUpload wanted) {
  HF_CO_TRY(const auto active, impl_->active());
  HF_CO_TRY(const auto index, depositable(*impl_, *active, caller, wanted.place.collection));
  const agreement::Collection& collection = active->plan->collections[index];
  HF_CO_CHECK(check_place(collection, wanted.place));
  HF_CO_CHECK(check_file_size(wanted.size_bytes.value_or(0)));
  if (wanted.name.size() > kFileNameBytesMax || !is_utf8(wanted.name))
    co_return fail(Code::invalid, "file.name", "", "a file name must be at most 1024 bytes of UTF-8");
  const auto create = [&]() -> Result<std::unique_ptr<Upload>> {
    HF_TRY(vault::Subject owner, open_upload_owner(*impl_, caller, wanted));
    HF_TRY(const auto record, stored_record(*impl_, owner, collection, wanted.place.key));
    const auto version = record ? std::optional(record->version) : std::nullopt;
    if (wanted.is_resumable && record)
      resolve_recipient_tags(*impl_, *active, collection, *record, wanted.precondition);
    // A PUT is checked only at its end, where a retry gets the first response although the version has changed.
    if (wanted.is_resumable && !is_satisfied(wanted.precondition, version)) return vault::wrong_version();
    if (collection.parent && !record) HF_CHECK(check_parent(*impl_, collection, wanted.place));
    const bool needs_record = wanted.place.key && version;
    const UnixMillis latest = impl_->clock.now() + std::chrono::milliseconds(agreement::kLinkLifetimeMax).count();
    UploadState state{caller.name, std::move(wanted), latest, Stage::receiving, needs_record, 0, {}};
    auto upload = std::make_unique<RunningUpload>(*impl_, trustee_.writes(), std::move(state), std::move(owner));
    HF_CHECK(upload->create());
    return upload;
  };
  auto out = co_await await_job(impl_->role.leader().files.upload_threads(), create);
  if (!out) impl_->note_failed_write(caller.name, out.error());
  co_return out;
}

Task<std::unique_ptr<Upload>> Uploads::resume(Caller caller, std::string token) {
  HF_CO_TRY(LinkContent link, open_link(*impl_, LinkKind::upload, token, caller));
  const StoredFileId id = StoredFileId::from(link.target).value_or(StoredFileId());
  FileWork& work = impl_->role.leader().files;
  const auto wait = [&](auto granted) { work.turns().wait(FileWork::turn_of(id), std::move(granted)); };
  SubjectTurns::Turn turn = co_await await_callback<SubjectTurns::Turn>(wait);
  const auto load = [&] { return impl_->vault->files().load_upload(id); };
  HF_CO_TRY(std::optional<vault::StoredUpload> stored, co_await await_job(work.upload_threads(), load));
  if (!stored) co_return link_ended();
  UploadState state = UploadState::decode(stored->state);
  wipe(stored->state);
  HF_CO_TRY(const auto active, impl_->active());
  if (!may_continue(*active->plan, state, !link.permit.party.empty())) co_return link_ended();
  auto upload = std::make_unique<RunningUpload>(*impl_, trustee_.writes(), std::move(state), std::move(stored->owner));
  upload->take_over(std::move(token), std::move(link.permit), std::move(turn), stored->expires);
  co_return std::unique_ptr<Upload>(std::move(upload));
}

}  // namespace holdfast::trustee
