#include "trustee/files/downloads.h"

#include <algorithm>

#include "agreement/sections/files.h"
#include "importer/ingest/rows.h"
#include "trustee/files/links.h"
#include "trustee/files/record_links.h"
#include "trustee/held.h"
#include "trustee/read/referenced_people.h"
#include "trustee/rights/export_records.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/records/records.h"

namespace holdfast::trustee {
namespace {

constexpr std::chrono::milliseconds kRecordCheckedEvery{250};
constexpr std::chrono::minutes kArchiveLinkLifetime{2};
/// An export also has what is past its keep and not swept yet, and what no agreement declares any more.
constexpr std::chrono::seconds kAnyAge = std::chrono::seconds::max();

std::unexpected<Error> no_file(const std::string& where) {
  return fail(Code::not_found, "file.none", where, "there is no such file; it was never uploaded, or has been removed");
}

struct HeldFile {
  StoredFile file;
  vault::StoredRecord stored;
};

/// Nothing if the record or its file is not there.
Result<std::optional<HeldFile>> read_held_file(const Trustee::Impl& self, const vault::Subject& subject,
                                               const FileAddress& address, std::chrono::seconds keep) {
  const vault::Retention retention{address.collection, keep};
  auto stored = address.key.empty() ? self.vault->records().read(subject, retention)
                                    : self.vault->records().read_row(subject, retention, address.key);
  if (!stored && !vault::is_without_record(stored.error())) return std::unexpected<Error>(stored.error());
  const Bytes* const value = stored ? stored->record.find(address.field) : nullptr;
  auto file = value ? StoredFile::decode(*value) : std::nullopt;
  if (!file) return std::optional<HeldFile>();
  return std::optional(HeldFile{*std::move(file), *std::move(stored)});
}

/// The file at `address`, if it is still the one with this id. A hold that has ended holds nothing.
Result<HeldFile> read_again(const Trustee::Impl& self, const FileAddress& address, const StoredFileId& id,
                            std::chrono::seconds keep) {
  const auto subject = self.vault->open_locker(address.locker);
  if (!subject && !vault::is_unknown(subject.error())) return std::unexpected<Error>(subject.error());
  if (!subject || subject->pseudonym() != address.owner) return link_ended();
  if (subject->is_hold() && keep != kAnyAge && !self.vault->lifecycle().read_hold(*subject)) return link_ended();
  auto held = read_held_file(self, *subject, address, keep);
  if (!held && !vault::is_erased_since(held.error())) return std::unexpected<Error>(held.error());
  std::optional<HeldFile> found = held ? *std::move(held) : std::nullopt;
  if (!found || found->file.id != id) return link_ended();
  return *std::move(found);
}

/// Adds everybody whose erasure removes the record.
void add_people(const vault::StoredRecord& stored, Permit& permit) {
  for (const vault::Referenced& person : stored.referenced) {
    if (person.on_erasure == vault::OnErasure::remove) permit.people.push_back(person.pseudonym);
  }
}

/// A caller without a link would take a 404 to mean that the file is gone. Its next request gets the file or the
/// reason.
TransferCheck without_link(TransferCheck check) {
  return [check = std::move(check)]() -> Result<void> {
    Result<void> allowed = check();
    if (allowed || allowed.error().code != Code::not_found) return allowed;
    return fail(Code::unavailable, "file.interrupted", "",
                "the file or the permission to read it changed as the download began; try again", 1);
  };
}

std::unique_ptr<Download> start_download(Trustee::Impl& self, StoredFile file, const Permit& permit,
                                         FileAddress address, std::chrono::seconds keep, bool has_link = true) {
  const auto is_held = [&self, address = std::move(address), id = file.id, keep]() -> Result<void> {
    HF_CHECK(read_again(self, address, id, keep));
    return {};
  };
  if (has_link) return std::make_unique<Download>(self, std::move(file), permit.as_check(self), is_held);
  return std::make_unique<Download>(self, std::move(file), without_link(permit.as_check(self)), without_link(is_held));
}

struct PreparedFile {
  Prepared prepared;
  StoredFile file;
  FileAddress address;
  Permit permit;
  std::chrono::seconds keep{0}, lifetime{0};
};

/// What a caller asks of a flow.
struct FileRequest {
  Caller caller;
  std::string flow;
  FilePlace place;
  std::optional<std::uint64_t> ticket;
  bool is_link = false;
  std::optional<std::chrono::seconds> lifetime{};
};

/// Step 2 for the file. It depends on the agreement alone, so it tells nothing of the subject.
Result<agreement::Datum> find_requested(const agreement::Plan& plan, const agreement::Flow& flow,
                                        const FileRequest& request) {
  const FilePlace& place = request.place;
  HF_TRY(const agreement::Datum datum, require_given_file(plan, flow, place.collection + "." + place.field));
  HF_CHECK(ingest::check_addressing(plan.collections[datum.collection], place.key));
  const auto given = std::ranges::find(flow.gives, datum.collection, &agreement::GivenCollection::collection);
  if (place.key) HF_CHECK(require_known_keys(plan, flow, *given));
  if (request.is_link) HF_CHECK(require_links(plan, flow, request.lifetime));
  return datum;
}

/// Steps 1 to 6.
Result<PreparedFile> prepare_file(const Trustee::Impl& self, const FileRequest& request) {
  HF_TRY(const Asked asked, ask(self, request.caller, request.flow, request.place.subject, request.ticket));
  const agreement::Plan& plan = *asked.active->plan;
  const agreement::Flow& flow = asked.flow();
  HF_TRY(const agreement::Datum datum, find_requested(plan, flow, request));
  const agreement::Collection& collection = plan.collections[datum.collection];
  PreparedFile out;
  out.address = {asked.subject.locker(), asked.subject.pseudonym(), collection.tag, request.place.key.value_or(""),
                 collection.fields[datum.field].tag};
  HF_TRY(auto held, read_held_file(self, asked.subject, out.address, collection.keep));
  ReferencedPeople people(self, flow);
  if (!held || !people.allows(collection, held->stored.referenced)) {
    HF_CHECK(self.require_known(asked.subject.locker(), asked.subject.pseudonym()));
    return no_file(name_of(plan, datum));
  }
  HF_CHECK(self.clock.may_leave(held->stored.deposited, collection.keep));
  HF_CHECK(check_size(flow, held->file.size_bytes));
  people.note_needed(collection, held->stored.referenced);
  Devices devices(plan, flow, asked.subject);
  vault::Record spare;
  devices.add(datum.collection, as_declared(collection.fields, held->stored.record, spare),
              collection.key ? out.address.key : std::to_string(held->stored.version));
  Formed formed;
  formed.payload = to_hex(held->file.sha256.view());
  HF_TRY(out.prepared, with_entry(self, request.caller, asked, std::move(formed), devices, 1));
  auto& event = std::get<evidence::Released>(out.prepared.entry.event);
  event.file = name_of(plan, datum);
  event.size_bytes = held->file.size_bytes;
  out.lifetime = request.lifetime.value_or(flow.links.value_or(std::chrono::minutes(0)));
  if (request.is_link) event.link = static_cast<std::uint64_t>(out.lifetime.count());
  HF_CHECK(people.add_entries(asked, out.prepared));
  out.permit.by_flow = {plan.version, asked.index, asked.ticket};
  out.permit.people = people.noted();
  out.permit.people.insert(out.permit.people.begin(), asked.subject.pseudonym());
  out.file = std::move(held->file);
  out.keep = collection.keep;
  return out;
}

/// Steps 1 to 8. `file` gets what the transfer needs.
Task<Disclosure> release_file(Trustee::Impl& self, const FileRequest& request, PreparedFile& file) {
  const auto prepare = [&] { return prepare_file(self, request); };
  for (Attempts attempts(self, request.caller, "disclose", request.flow);;) {
    Result<PreparedFile> prepared = co_await self.readers.run(prepare);
    if (!prepared) {
      if (attempts.should_retry(prepared.error())) continue;
      co_return std::unexpected<Error>(prepared.error());
    }
    file = *std::move(prepared);
    auto out = co_await Exit::release(self, file.prepared);
    if (out) file.permit.since = out->receipt;
    if (out || !attempts.should_retry(out.error())) co_return out;
  }
}

/// A party that serves subjects gets their files in the archive, and no link that anybody could use.
Result<vault::Subject> open_self(Trustee::Impl& self, const Caller& caller, const std::string& subject) {
  HF_CHECK(self.speaks_for(caller, "export", subject));
  if (caller.kind == Caller::Kind::subject) return self.open_known(subject);
  return fail(Code::refused, "caller.self", caller.name,
              "only the subject can get this link; a party downloads /v1/subjects/{subject}/export.zip");
}

/// `out` gets all but the disclosure.
Result<Prepared> link_own_file(Trustee::Impl& self, const Caller& caller, const std::string& subject_id,
                               const std::string& id, FileLink& out) {
  HF_TRY(const vault::Subject subject, open_self(self, caller, subject_id));
  HF_TRY(const auto active, self.active());
  std::optional<ExportedFile> found;
  const auto on_file = [&](const ExportedFile& each) {
    if (!found && to_hex(each.file.id.view()) == id) found = each;
  };
  HF_CHECK(export_records(*self.vault, *self.declared(), subject, {.on_file = on_file}));
  if (!found) return no_file("");
  out = {{}, {}, link_time(self, kOwnLinkLifetime), found->file.json()};
  out.token = link_to_file(self, own_permit(self, caller, {found->address.owner, subject.pseudonym()}), out.expires,
                           found->address, found->file, active->plan->version);
  Formed formed;
  formed.payload = to_hex(found->file.sha256.view());
  const evidence::SubjectExported event{subject.pseudonym(), salt_payload(formed), found->file.size_bytes};
  return Prepared{std::move(formed), self.entry(*active, std::string(kSubjectItself), event)};
}

Result<LinkedDownload> open_linked(Trustee::Impl& self, std::string_view token) {
  HF_TRY(const auto active, self.active());
  HF_TRY(LinkContent link, open_link(self, LinkKind::file, token));
  ByteReader in(link.target);
  FileAddress address;
  address.owner = link.permit.people.front();
  address.locker = LockerId::from(in.take(LockerId::kSize)).value_or(LockerId());
  const StoredFileId id = StoredFileId::from(in.take(StoredFileId::kSize)).value_or(StoredFileId());
  if (in.u32() != active->plan->version) return link_ended();
  address.collection = in.u32();
  address.field = in.u32();
  address.key = in.take(in.left());
  const std::optional<Permit::ByFlow> by_flow = link.permit.by_flow;
  if (!by_flow) {
    HF_TRY(HeldFile held, read_again(self, address, id, kAnyAge));
    add_people(held.stored, link.permit);
    return LinkedDownload{start_download(self, std::move(held.file), link.permit, std::move(address), kAnyAge)};
  }
  const agreement::Plan& plan = *active->plan;
  const auto& collection = *std::ranges::find(plan.collections, address.collection, &agreement::Collection::tag);
  HF_TRY(HeldFile held, read_again(self, address, id, collection.keep));
  HF_CHECK(self.clock.may_leave(held.stored.deposited, collection.keep));
  // The record may have come to name somebody for whom the link has no entry.
  ReferencedPeople people(self, plan.flows[by_flow->flow]);
  people.note_needed(collection, held.stored.referenced);
  const auto has_entry = [&](const Pseudonym& person) { return std::ranges::count(link.permit.people, person) > 0; };
  if (!people.allows(collection, held.stored.referenced) || !std::ranges::all_of(people.noted(), has_entry))
    return link_ended();
  const bool is_set = std::ranges::find(collection.fields, address.field, &agreement::Field::tag)->is_set;
  const auto left = std::chrono::floor<std::chrono::seconds>(std::chrono::milliseconds(link.expires - link_time(self)));
  return LinkedDownload{start_download(self, std::move(held.file), link.permit, std::move(address), collection.keep),
                        std::min<std::chrono::seconds>(plan.flows[by_flow->flow].link_cache, left), is_set};
}

}  // namespace

Download::Download(Trustee::Impl& impl, StoredFile file, TransferCheck check, std::function<Result<void>()> is_held)
    : impl_(&impl),
      reader_(impl.store.files(), std::move(file)),
      check_(std::move(check)),
      is_held_(std::move(is_held)) {}

Download::~Download() {
  if (set_) set_cache_->release(reader_.file().id, std::move(set_), std::chrono::steady_clock::now());
}

Task<std::span<const Bytes>> Download::read(std::uint64_t offset, std::uint64_t end) {
  const auto work = [&]() -> Result<std::span<const Bytes>> {
    auto parts = set_ ? set_->read(offset, end) : reader_.read(offset, end);
    const auto now = std::chrono::steady_clock::now();
    if (parts && now - held_at_ < kRecordCheckedEvery) return parts;
    // A file that its record has lost may be freed already, which is no damage.
    HF_CHECK(is_held_());
    held_at_ = now;
    return parts;
  };
  co_return co_await await_long_job(impl_->role.leader().files.download_threads(), work);
}

Task<void> Download::select_member(std::string name) {
  set_cache_ = impl_->role.leader().files.file_sets();
  const auto work = [&]() -> Result<void> {
    auto set = set_cache_->acquire(impl_->store.files(), reader_.file());
    if (!set) HF_CHECK(is_held_());
    HF_TRY(set_, std::move(set));
    return set_->select(name);
  };
  co_return co_await await_long_job(impl_->role.leader().files.download_threads(), work);
}

Task<ReleasedFile> Downloads::release(Caller caller, std::string flow, FilePlace place,
                                      std::optional<std::uint64_t> ticket) {
  const FileRequest request{std::move(caller), std::move(flow), std::move(place), ticket};
  PreparedFile done;
  HF_CO_TRY(Disclosure disclosure, co_await release_file(*impl_, request, done));
  co_return ReleasedFile{std::move(disclosure), start_download(*impl_, std::move(done.file), done.permit,
                                                               std::move(done.address), done.keep, false)};
}

Task<FileLink> Downloads::make_link(Caller caller, std::string flow, FilePlace place,
                                    std::optional<std::chrono::seconds> lifetime, std::optional<std::uint64_t> ticket) {
  const FileRequest request{std::move(caller), std::move(flow), std::move(place), ticket, true, lifetime};
  // The clock is read first, so that the link ends no later than its entry says.
  const UnixMillis begun = link_time(*impl_);
  PreparedFile done;
  HF_CO_TRY(Disclosure disclosure, co_await release_file(*impl_, request, done));
  const UnixMillis expires = begun + std::chrono::milliseconds(done.lifetime).count();
  std::string token = link_to_file(*impl_, done.permit, expires, done.address, done.file,
                                   done.permit.by_flow.value_or(Permit::ByFlow()).agreement);
  co_return FileLink{std::move(disclosure), std::move(token), expires, done.file.json()};
}

Task<FileLink> Downloads::make_own_link(Caller caller, std::string subject, std::string id) {
  FileLink out;
  const std::function<Result<Prepared>()> prepare = [&] { return link_own_file(*impl_, caller, subject, id, out); };
  HF_CO_TRY(out.disclosure, co_await Exit::prepare_and_release(*impl_, prepare));
  co_return out;
}

Task<LinkedDownload> Downloads::follow_link(std::string token, std::string member) {
  const auto work = [&] { return open_linked(*impl_, token); };
  HF_CO_TRY(LinkedDownload out, co_await impl_->readers.run(work));
  if (member.empty()) co_return out;
  if (!out.is_set) {
    co_return fail(Code::not_found, "file.set.member", "",
                   "this link is to a single file; a set needs a flow's link to a field with 'set: true'");
  }
  HF_CO_CHECK(co_await out.download->select_member(std::move(member)));
  co_return out;
}

Task<std::unique_ptr<Download>> Downloads::open_exported(std::string subject, ExportedFile exported) {
  const auto work = [&]() -> Result<std::unique_ptr<Download>> {
    HF_TRY(const vault::Subject reader, impl_->vault->open(subject));
    HF_TRY(HeldFile held, read_again(*impl_, exported.address, exported.file.id, kAnyAge));
    Permit permit{0, {}, {}, {exported.address.owner, reader.pseudonym()}};
    add_people(held.stored, permit);
    return start_download(*impl_, std::move(held.file), permit, exported.address, kAnyAge);
  };
  co_return co_await impl_->readers.run(work);
}

Task<FileLink> Downloads::make_archive_link(Caller caller, std::string subject) {
  const auto work = [&]() -> Result<FileLink> {
    HF_CHECK(impl_->clock.known());  // The link could not be opened.
    HF_TRY(const vault::Subject opened, open_self(*impl_, caller, subject));
    const LinkContent link{own_permit(*impl_, caller, {opened.pseudonym()}), link_time(*impl_, kArchiveLinkLifetime),
                           subject};
    return FileLink{{}, seal_link(*impl_, LinkKind::archive, link), link.expires, {}};
  };
  co_return co_await impl_->readers.run(work);
}

Result<Caller> Downloads::archive_owner(std::string_view token) const {
  HF_TRY(LinkContent link, open_link(*impl_, LinkKind::archive, token));
  return Caller{Caller::Kind::subject, std::move(link.target), false, std::move(link.permit.opened_by)};
}

}  // namespace holdfast::trustee
