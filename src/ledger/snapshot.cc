#include <algorithm>
#include <limits>

#include "ledger/state.h"

// The snapshot, in the encodings of base/bytes.h:
//   kSnapshotTitle | parts | revision | is partial | incidents | u64 newest time | adoptions | restricted | erasing |
//   erased | tallies | modules submitted | modules released | jobs | products | aggregates | numbers of subjects, of
//   devices | the optional parts | certificates, from revision 3 on | spending of every limit | custody
// An optional part is there only if it holds something, and `parts` has a bit for each.
// The last adoption is the agreement in force; its limits say how each spending is read.

namespace holdfast::ledger {
namespace {

/// Raise the number when any part's encoding or meaning changes. The log is then replayed once, so no reader of an
/// earlier layout is needed.
constexpr std::string_view kSnapshotTitle = "holdfast ledger 8\n";

/// Calls `visit` with each part that a snapshot may lack, and its bit.
template <class State, class Visit>
void each_optional_part(State& state, Visit visit) {
  visit(state.choices, 1u);
  visit(state.orders, 2u);
  visit(state.emergencies, 4u);
  visit(state.tickets, 8u);
  visit(state.notices, 16u);
  visit(state.staff, 32u);
  visit(state.workloads, 64u);
  visit(state.interruptions, 128u);
}

std::unexpected<Error> corrupt() {
  return fail(Code::corrupt, "ledger.snapshot.corrupt", "",
              "the snapshot cannot be read; without it, the log is replayed from the beginning");
}

void put_erasing(Bytes& out, const std::set<Pseudonym>& subjects) {
  put_varint(out, subjects.size());
  for (const Pseudonym& subject : subjects) out += subject.view();
}

std::set<Pseudonym> take_erasing(ByteReader& in) {
  std::set<Pseudonym> out;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    if (const auto subject = Pseudonym::from(in.take(Pseudonym::kSize))) out.insert(*subject);
  }
  return out;
}

void put_adoption(Bytes& out, const Ledger::Adoption& adoption) {
  put_sized(out, adoption.name);
  put_varint(out, adoption.version);
  out += adoption.document.view();
  put_u64(out, static_cast<std::uint64_t>(adoption.at));
  put_varint(out, adoption.signed_by.size());
  for (const std::string& key : adoption.signed_by) put_sized(out, key);
}

Ledger::Adoption take_adoption(ByteReader& in) {
  Ledger::Adoption out;
  out.name = in.sized();
  out.version = static_cast<std::uint32_t>(in.varint());
  out.document = Hash::from(in.take(Hash::kSize)).value_or(Hash{});
  out.at = static_cast<UnixMillis>(in.u64());
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) out.signed_by.emplace_back(in.sized());
  return out;
}

void put_tally(Bytes& out, const Ledger::Tally& tally) {
  for (const std::string* text : {&tally.flow, &tally.to, &tally.gives}) put_sized(out, *text);
  for (const std::uint64_t number :
       {std::uint64_t{tally.agreement}, tally.releases, tally.records, tally.bytes, tally.contained}) {
    put_varint(out, number);
  }
  put_u64(out, static_cast<std::uint64_t>(tally.first));
  put_u64(out, static_cast<std::uint64_t>(tally.last));
}

Ledger::Tally take_tally(ByteReader& in) {
  Ledger::Tally out;
  for (std::string* text : {&out.flow, &out.to, &out.gives}) *text = in.sized();
  out.agreement = static_cast<std::uint32_t>(in.varint());
  for (std::uint64_t* number : {&out.releases, &out.records, &out.bytes, &out.contained}) *number = in.varint();
  out.first = static_cast<UnixMillis>(in.u64());
  out.last = static_cast<UnixMillis>(in.u64());
  return out;
}

void put_end(Bytes& out, const evidence::JobFinished& end) {
  put_sized(out, end.product);
  out += end.digest.view();
  for (const std::uint64_t number : {end.subjects, end.records, end.size_bytes}) put_varint(out, number);
}
void put_end(Bytes& out, const evidence::JobFailed& end) { put_sized(out, end.reason); }
void put_end(Bytes&, const auto&) {}

/// The kind of an end, by its place in Event; 0 when the job runs.
void put_job(Bytes& out, const Ledger::Job& job) {
  put_varint(out, job.id);
  put_sized(out, job.started.flow);
  put_sized(out, job.started.gives);
  const evidence::ModuleRun& run = job.started.run;
  out += run.module.view();
  put_varint(out, run.product ? *run.product + 1 : 0);
  out += run.seed.view();
  put_u64(out, static_cast<std::uint64_t>(run.started));
  put_sized(out, job.product);
  put_varint(out, job.agreement);
  put_u64(out, static_cast<std::uint64_t>(job.at));
  put_varint(out, job.end ? job.end->index() : 0);
  if (!job.end) return;
  std::visit([&](const auto& end) { put_end(out, end); }, *job.end);
  put_varint(out, job.end_index);
  put_u64(out, static_cast<std::uint64_t>(job.end_at));
}

std::optional<evidence::Event> take_end(ByteReader& in, std::uint64_t job) {
  const std::uint64_t kind = in.varint();
  if (kind == 0) return std::nullopt;
  if (kind == evidence::Event(evidence::JobFinished{}).index()) {
    evidence::JobFinished end;
    end.started = job;
    end.product = in.sized();
    end.digest = Hash::from(in.take(Hash::kSize)).value_or(Hash{});
    for (std::uint64_t* number : {&end.subjects, &end.records, &end.size_bytes}) *number = in.varint();
    return end;
  }
  if (kind == evidence::Event(evidence::JobFailed{}).index()) return evidence::JobFailed{job, std::string(in.sized())};
  if (kind != evidence::Event(evidence::JobCancelled{}).index()) in.fail();
  return evidence::JobCancelled{job};
}

Ledger::Job take_job(ByteReader& in) {
  Ledger::Job out;
  out.id = in.varint();
  out.started.flow = in.sized();
  out.started.gives = in.sized();
  evidence::ModuleRun& run = out.started.run;
  run.module = Hash::from(in.take(Hash::kSize)).value_or(Hash{});
  if (const std::uint64_t product = in.varint(); product > 0) run.product = product - 1;
  run.seed = evidence::RunSeed::from(in.take(evidence::RunSeed::kSize)).value_or(evidence::RunSeed{});
  run.started = static_cast<UnixMillis>(in.u64());
  out.product = in.sized();
  out.agreement = static_cast<std::uint32_t>(in.varint());
  out.at = static_cast<UnixMillis>(in.u64());
  out.end = take_end(in, out.id);
  if (!out.end) return out;
  out.end_index = in.varint();
  out.end_at = static_cast<UnixMillis>(in.u64());
  return out;
}

void put_product(Bytes& out, const Ledger::Product& product) {
  put_sized(out, product.name);
  out += product.digest.view();
  for (const std::uint64_t number : {product.job, product.subjects, product.records, product.size_bytes}) {
    put_varint(out, number);
  }
  put_u64(out, static_cast<std::uint64_t>(product.at));
}

Ledger::Product take_product(ByteReader& in) {
  Ledger::Product out;
  out.name = in.sized();
  out.digest = Hash::from(in.take(Hash::kSize)).value_or(Hash{});
  for (std::uint64_t* number : {&out.job, &out.subjects, &out.records, &out.size_bytes}) *number = in.varint();
  out.at = static_cast<UnixMillis>(in.u64());
  return out;
}

// Templates, because a ledger's state is its own.
template <class State>
void put_jobs(Bytes& out, const State& state) {
  put_varint(out, state.jobs.size());
  for (const Ledger::Job& job : state.jobs) put_job(out, job);
  put_varint(out, state.products.size());
  for (const auto& [name, product] : state.products) put_product(out, product);
}

template <class State>
void take_jobs(ByteReader& in, State& state) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) state.jobs.push_back(take_job(in));
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    Ledger::Product product = take_product(in);
    std::string name = product.name;
    if (!state.products.emplace(std::move(name), std::move(product)).second) in.fail();
  }
}

void put_aggregates(Bytes& out, const std::map<std::string, Ledger::Aggregated, std::less<>>& aggregates) {
  put_varint(out, aggregates.size());
  for (const auto& [flow, last] : aggregates) {
    put_sized(out, flow);
    out += last.digest.view();
    put_u64(out, static_cast<std::uint64_t>(last.until));
    put_sized(out, last.what);
  }
}

void take_aggregates(ByteReader& in, std::map<std::string, Ledger::Aggregated, std::less<>>& aggregates) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    std::string flow(in.sized());
    Ledger::Aggregated last;
    last.digest = Hash::from(in.take(Hash::kSize)).value_or(Hash{});
    last.until = static_cast<UnixMillis>(in.u64());
    last.what = in.sized();
    if (!aggregates.emplace(std::move(flow), std::move(last)).second) in.fail();
  }
}

template <class Seen>
void put_seen(SnapshotWriter& out, const Seen& seen) {
  put_varint(out.bytes(), seen.kept);
  seen.numbers.encode(out);
}

template <class Seen>
void take_seen(SnapshotReader& in, Seen& seen) {
  seen.kept = static_cast<std::uint32_t>(in.varint());
  seen.numbers.decode(in);
}

/// A part without a list of subjects is encoded at once.
template <class Part>
void put_part(SnapshotWriter& out, const Part& part) {
  if constexpr (requires { part.encode(out); }) {
    part.encode(out);
  } else {
    part.encode(out.bytes());
  }
}

}  // namespace

Bytes Ledger::snapshot() const { return join_pieces(freeze()); }

evidence::FrozenState Ledger::freeze() const {
  unsigned parts = 0;
  each_optional_part(*state_, [&parts](const auto& part, unsigned bit) { parts |= part.empty() ? 0 : bit; });
  SnapshotWriter writer;
  Bytes& out = writer.bytes();
  out += kSnapshotTitle;
  for (const unsigned number : {parts, state_->revision, state_->partial ? 1U : 0U}) put_varint(out, number);
  state_->incidents.encode(out);
  put_u64(out, static_cast<std::uint64_t>(state_->newest_at));
  put_varint(out, state_->adoptions.size());
  for (const Adoption& adoption : state_->adoptions) put_adoption(out, adoption);
  state_->restricted.encode(writer);
  put_erasing(out, state_->erasing);
  state_->erased.encode(writer);
  put_varint(out, state_->tallies.size());
  for (const Tally& tally : state_->tallies) put_tally(out, tally);
  put_modules(out, state_->submitted, state_->module_releases);
  put_jobs(out, *state_);
  put_aggregates(out, state_->aggregates);
  put_seen(writer, state_->subjects);
  put_seen(writer, state_->devices);
  each_optional_part(*state_, [&writer](const auto& part, unsigned) {
    if (!part.empty()) put_part(writer, part);
  });
  if (state_->logs_certificates()) state_->certificates.encode(out);
  for (const Spending& spending : state_->spendings) spending.encode(writer);
  state_->custody.encode(out);
  return std::move(writer).finish();
}

Result<Ledger> Ledger::restore(ByteView snapshot, DocumentReader documents, std::vector<VerifierKey> first_keys) {
  SnapshotReader in(snapshot);
  return decode(in, std::move(documents), std::move(first_keys));
}

Result<Ledger> Ledger::restore(const evidence::PieceSource& pieces, DocumentReader documents) {
  SnapshotReader in(pieces);
  return decode(in, std::move(documents), {});
}

Result<Ledger> Ledger::decode(SnapshotReader& in, DocumentReader documents, std::vector<VerifierKey> first_keys) {
  if (in.take(kSnapshotTitle.size()) != kSnapshotTitle) {
    return fail(Code::corrupt, "ledger.snapshot.outdated", "",
                "another release wrote this snapshot, so the log is replayed");
  }
  const std::uint64_t parts = in.varint(), revision = in.varint(), partial = in.varint();
  if (parts > 255 || revision == 0 || revision > std::numeric_limits<std::uint32_t>::max() || partial > 1)
    return corrupt();
  Ledger out(std::move(documents), std::move(first_keys));
  State& state = *out.state_;
  state.revision = static_cast<std::uint32_t>(revision);
  state.partial = partial == 1;
  state.incidents.decode(in);
  state.newest_at = static_cast<UnixMillis>(in.u64());
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) state.adoptions.push_back(take_adoption(in));
  state.restricted.decode(in);
  state.erasing = take_erasing(in);
  state.erased.decode(in);
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) state.tallies.push_back(take_tally(in));
  take_modules(in, state.submitted, state.module_releases);
  take_jobs(in, state);
  take_aggregates(in, state.aggregates);
  take_seen(in, state.subjects);
  take_seen(in, state.devices);
  each_optional_part(state, [&](auto& part, unsigned bit) {
    if ((parts & bit) == 0) return;
    part.decode(in);
    if (part.empty()) in.fail();  // equal states have equal snapshots
  });
  if (state.logs_certificates()) state.certificates.decode(in, state.orders);
  if (!in.ok() || !is_entry_time(state.newest_at)) return corrupt();
  if (!state.adoptions.empty()) {
    HF_TRY(Document document, read_document(state.documents, state.adoptions.back().document));
    if (document.plan->version != state.adoptions.back().version) return corrupt();
    state.put_in_force(std::move(document.plan), state.newest_at);
    for (std::size_t i = 0; i < state.spendings.size(); ++i) {
      const bool by_device = state.plan->limits[i].counts == agreement::Limit::Counts::devices;
      state.spendings[i].decode(in, (by_device ? state.devices : state.subjects).numbers.size());
    }
  }
  // This moves on to the next piece, if the last list has ended one.
  if (!in.is_finished()) state.custody.decode(in);
  if (!in.is_finished() || state.custody.holders.empty() != state.adoptions.empty()) return corrupt();
  state.notices.recount(state.erased);
  return out;
}

}  // namespace holdfast::ledger
