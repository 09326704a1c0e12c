#include "audit/witness/followed.h"

#include <algorithm>

#include "audit/witness/witness.h"
#include "base/file.h"
#include "evidence/formats/add_lineage.h"
#include "evidence/formats/checkpoint.h"

namespace holdfast::witness {
namespace {

constexpr std::string_view kFollowedHeading = "holdfast witness lineage 1\n";

Hash take_hash(ByteReader& in) { return Hash::from(in.take(Hash::kSize)).value_or(Hash{}); }
agreement::Gap take_gap(ByteReader& in) { return {in.varint(), in.varint(), take_hash(in)}; }

void put_gap(Bytes& out, const agreement::Gap& gap) {
  put_varint(out, gap.from);
  put_varint(out, gap.to);
  out += gap.root.view();
}

Answer not_followed() { return {404, "this witness follows no agreement of this log; start it with --agreement\n"}; }

}  // namespace

Result<Followed> Followed::load(const std::string& path) {
  const auto bytes = read_file(path);
  Followed out;
  if (!bytes && bytes.error().code == Code::not_found) return out;
  HF_CHECK(bytes);
  ByteReader in(*bytes);
  if (in.take(kFollowedHeading.size()) != kFollowedHeading) in.fail();
  out.anchor = take_hash(in);
  out.abandoned = take_hash(in);
  out.reset = take_gap(in);
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) out.used_gaps.push_back(take_gap(in));
  const auto key = VerifierKey::parse(in.sized());
  if (!key || !out.lineage.follow(in.sized()) || !in.done())
    return fail(Code::corrupt, "witness.state", path, "this file is damaged; restore its newest copy");
  out.log_key = *key;
  return out;
}

Result<void> Followed::save(const std::string& path) const {
  Bytes out(kFollowedHeading);
  out.append(anchor.view()).append(abandoned.view());
  put_gap(out, reset);
  put_varint(out, used_gaps.size());
  for (const agreement::Gap& gap : used_gaps) put_gap(out, gap);
  put_sized(out, log_key.text());
  put_sized(out, lineage.document());
  return write_file(path, out, 0644);
}

void Witness::apply_followed(Log& log) {
  const Followed& followed = log.followed;
  if (!followed.lineage.plan()) return;
  log.keys = {followed.log_key};
  const bool is_reset = log.last.note.empty() || log.last.root == followed.abandoned;
  if (is_reset && followed.reset.from > 0) log.last = {followed.reset.from, followed.reset.root, {}, {}};
}

Result<void> Witness::follow(Log& log, Followed next, std::span<const agreement::Gap> gaps) const {
  std::uint64_t size = log.last.size;
  for (const agreement::Gap& gap : gaps) {
    if (std::ranges::count(next.used_gaps, gap) > 0) continue;
    next.used_gaps.push_back(gap);
    if (!gap.covers(size)) continue;
    if (!log.last.note.empty()) {
      const std::string kept = log.file + ".before-gap-" + std::to_string(next.used_gaps.size());
      HF_CHECK(write_file(kept, log.last.note + log.last.cosignature, 0644));
      notice_("the parties declared a gap after " + std::to_string(gap.from) +
              " entries; the last checkpoint of the lost history is kept in " + kept);
      next.abandoned = log.last.root;
    }
    next.reset = gap;
    size = gap.from;
  }
  HF_CHECK(next.save(log.file + ".lineage"));
  if (log.keys != std::vector{next.log_key}) notice_("the log's only key is now " + next.log_key.text());
  log.followed = std::move(next);
  apply_followed(log);
  return {};
}

Result<void> Witness::trust_agreement(std::string_view document) {
  ledger::Lineage lineage;
  HF_CHECK(lineage.follow(document));
  const agreement::PlanPtr plan = lineage.plan();
  const VerifierKey key = plan->log.value_or(VerifierKey());
  const auto known = logs_.find(key.name());
  if (known == logs_.end()) {
    return fail(Code::invalid, "witness.agreement", "",
                "this agreement's 'log' names none of this witness's logs; give the log's key with --log, and a "
                "version that names it");
  }
  Log& log = known->second;
  if (log.followed.anchor == plan->hash) return {};
  // An older version would bring back a displaced key. Only a new gap can take versions out of the history.
  const bool has_new_gap = plan->gap && std::ranges::count(log.followed.used_gaps, plan->gap) == 0;
  if (const auto& now = log.followed.lineage.plan(); now && plan->version < now->version && !has_new_gap) return {};
  Followed next = log.followed;
  next.anchor = plan->hash;
  next.lineage = std::move(lineage);
  next.log_key = key;
  // A checkpoint under this version's key belongs to the history after its gap.
  std::vector<agreement::Gap> gaps;
  if (const auto& gap = plan->gap; gap && !evidence::open_checkpoint(log.last.note, key)) gaps.push_back(*gap);
  return follow(log, std::move(next), gaps);
}

Answer Witness::add_lineage(std::string_view body) {
  const Note note = Note::parse(body).value_or(Note{});
  const auto request = evidence::AddLineage::parse(note.text);
  if (!request) return {400, request.error().what + "\n"};
  const auto known = logs_.find(request->origin);
  if (known == logs_.end() || !known->second.followed.lineage.plan()) return not_followed();
  Followed next = known->second.followed;
  for (const std::string& document : request->documents) {
    const std::size_t keys_before = next.lineage.log_keys().size();
    if (const auto followed = next.lineage.follow(document); !followed) return {403, followed.error().what + "\n"};
    // A witness that has cosigned under this key is already past all gaps so far.
    const auto& keys = next.lineage.log_keys();
    if (keys.size() > keys_before && evidence::open_checkpoint(known->second.last.note, keys.back()))
      std::ranges::copy(next.lineage.gaps(), std::back_inserter(next.used_gaps));
  }
  if (next.lineage.log_keys().size() > 1) next.log_key = next.lineage.log_keys().back();
  const auto signed_by = note.verify({&next.log_key, 1});
  if (!signed_by || signed_by->empty()) return {403, "the log's key is now " + next.log_key.text() + "\n"};
  const std::vector<agreement::Gap> gaps = next.lineage.gaps();
  const auto stored = follow(known->second, std::move(next), gaps);
  if (stored) return {200, {}};
  notice_("the agreement was not followed: " + stored.error().text());
  return {500, "the witness cannot store the agreement\n"};
}

Answer Witness::lineage_version(std::string_view origin_hash) const {
  const auto known = by_hash_.find(origin_hash);
  if (known == by_hash_.end() || !known->second->followed.lineage.plan()) return not_followed();
  return {200, std::to_string(known->second->followed.lineage.plan()->version) + "\n"};
}

}  // namespace holdfast::witness
