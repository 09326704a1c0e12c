#include "trustee/files/record_links.h"

#include <algorithm>

#include "agreement/sections/files.h"
#include "trustee/files/links.h"
#include "trustee/read/referenced_people.h"

namespace holdfast::trustee {
namespace {

constexpr std::size_t kLinksPerReleaseMax = 1000;

}  // namespace

Result<agreement::Datum> require_given_file(const agreement::Plan& plan, const agreement::Flow& flow,
                                            std::string_view name) {
  if (const auto datum = find_given_file(plan, flow, name)) return *datum;
  std::string names;
  for (const agreement::Datum& each : given_files(plan, flow))
    names += (names.empty() ? "" : ", ") + name_of(plan, each);
  return fail(Code::refused, "flow.file", flow.name,
              "this flow releases no file with that name (available: " + (names.empty() ? "none" : names) + ")");
}

Result<void> require_links(const agreement::Plan& plan, const agreement::Flow& flow,
                           std::optional<std::chrono::seconds> lifetime) {
  if (flow.links && lifetime <= flow.links) return {};
  return fail(Code::refused, "flow.links", flow.name,
              flow.links ? "this flow makes only " + describe_links(plan, flow)
                         : "this flow makes no links; the agreement must allow them, as with 'links: 15m'");
}

Result<RecordLinks> RecordLinks::create(const Trustee::Impl& self, const FlowAccess& access, const LinksWanted& wanted,
                                        std::optional<agreement::CollectionIndex> collection) {
  RecordLinks out;
  if (!wanted.any()) return out;
  const agreement::Plan& plan = access.plan();
  const agreement::Flow& flow = access.flow();
  HF_CHECK(require_links(plan, flow));
  for (const std::string& name : wanted.fields) HF_CHECK(require_given_file(plan, flow, name));
  for (const agreement::Datum& file : given_files(plan, flow)) {
    std::string name = name_of(plan, file);
    if (collection.value_or(file.collection) != file.collection || !(wanted.all || wanted.fields.contains(name)))
      continue;
    const agreement::Collection& declared = plan.collections[file.collection];
    // The length of a link shows that of its record's key.
    const auto given = std::ranges::find(flow.gives, file.collection, &agreement::GivenCollection::collection);
    if (declared.key && !require_known_keys(plan, flow, *given)) {
      return fail(Code::refused, "flow.range", declared.name,
                  "links to the files of keyed records need a depositor, or a flow that gives the key in the clear");
    }
    out.fields_.push_back({file.collection, declared.fields[file.field].tag, std::move(name)});
  }
  out.self_ = &self;
  out.lifetime_ = flow.links.value_or(std::chrono::minutes(0));
  out.expires_ = link_time(self, out.lifetime_);
  out.since_ = self.log().size();
  return out;
}

void RecordLinks::add(const Asked& asked, agreement::CollectionIndex collection, ByteView key,
                      const vault::Record& record, std::span<const vault::Referenced> referenced) {
  for (FileField& field : fields_) {
    const Bytes* const value = field.collection == collection ? record.find(field.tag) : nullptr;
    const auto file = value ? StoredFile::decode(*value) : std::nullopt;
    if (!file || links_.size() > kLinksPerReleaseMax) continue;
    const agreement::Collection& declared = asked.plan().collections[collection];
    ReferencedPeople people(*self_, asked.flow());
    people.note_needed(declared, referenced);
    Permit permit{since_, Permit::ByFlow{asked.plan().version, asked.index, asked.ticket}, {}, people.noted()};
    permit.people.insert(permit.people.begin(), asked.subject.pseudonym());
    const FileAddress address{asked.subject.locker(), asked.subject.pseudonym(), declared.tag,
                              Bytes(declared.key ? key : ByteView()), field.tag};
    links_.push_back(
        {file->id, link_to_file(*self_, std::move(permit), expires_, address, *file, asked.plan().version), expires_});
    size_bytes_ += file->size_bytes;
    field.is_used = true;
  }
}

Result<void> RecordLinks::finish(const agreement::Flow& flow, Prepared& prepared) {
  if (links_.empty()) return {};
  std::vector<std::string> names;
  for (FileField& field : fields_) {
    if (std::exchange(field.is_used, false)) names.push_back(field.name);
  }
  auto& event = std::get<evidence::Released>(prepared.entry.event);
  std::vector<LinkedFile> links = std::exchange(links_, {});
  const std::uint64_t size_bytes = event.size_bytes + std::exchange(size_bytes_, 0);
  if (!check_size(flow, size_bytes)) return {};  // A page must not lose a record because its files are too large.
  event.linked = std::move(names);
  event.link = static_cast<std::uint64_t>(lifetime_.count());
  event.size_bytes = size_bytes;
  prepared.formed.links = std::move(links);
  if (prepared.formed.links.size() <= kLinksPerReleaseMax) return {};
  return fail(Code::refused, "release.links.many", flow.name,
              "this subject has more than 1,000 files to link to; name fewer fields, or use a query");
}

}  // namespace holdfast::trustee
