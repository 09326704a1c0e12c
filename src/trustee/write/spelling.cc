// People write an id with spaces around it, and their systems with letters of other Unicode forms; a locker's name is
// made of an id's bytes. So what people wrote is turned into an id here, and what programs send is taken as it is: two
// ids that differ by a space may be two users of an app, and the certificate of one must not open the other's records.
#include "trustee/write/spelling.h"

#include <algorithm>

#include "base/json.h"
#include "base/priority.h"
#include "disclosure/invisible.h"
#include "disclosure/unicode.h"
#include "disclosure/written/damaged_id.h"
#include "trustee/impl.h"
#include "trustee/write/writes.h"

namespace holdfast::trustee {
namespace {

IdDoubt doubt_of(const Trustee::Impl& self, const AnsweredId& answered) {
  if (!vault::check_subject_id(answered.id)) return {};
  IdDoubt of_part;
  for (written::IdVariant& variant : written::id_variants(answered.id, !answered.matched)) {
    if (!vault::check_subject_id(variant.id) || (!of_part.detail.empty() && !variant.is_part)) continue;
    const auto opened = self.open_with_records(variant.id);
    if (!opened && opened.error().code != Code::not_found) return {"similar ids could not be checked", ""};
    if (!opened) continue;
    // Naming one of them would have the others overlooked.
    if (!of_part.detail.empty()) return {"it contains the ids of several subjects; give each on a line of its own", ""};
    IdDoubt doubt{"a subject exists with an id that differs by " + std::string(variant.difference), variant.id};
    if (!variant.is_part) return doubt;
    of_part = std::move(doubt);
  }
  if (!of_part.detail.empty()) return of_part;
  const auto damage = answered.matched ? std::nullopt : written::lossy_damage(answered.id);
  return damage ? IdDoubt{"the id " + std::string(*damage), ""} : IdDoubt{};
}

/// Every id that `written` can resolve to, each once and the preferred one first. Empty if it has only spaces.
std::vector<std::string> possible_spellings(const std::string& written) {
  std::vector<std::string> out;
  // A stored id can have invisible characters, so the spellings that keep them come first.
  for (const std::string& plain : {disclosure::to_nfc(disclosure::trimmed(written)), disclosure::visible_id(written)}) {
    if (plain.empty()) continue;
    // A table's cell may once have been deposited with the space that stood before or behind it.
    for (const std::string& spelling : {written, plain, disclosure::to_nfd(plain), plain + " ", " " + plain}) {
      if (std::ranges::find(out, spelling) == out.end()) out.push_back(spelling);
    }
  }
  return out;
}

}  // namespace

std::string IdDoubt::json_member() const {
  if (detail.empty()) return {};
  std::string out = R"("doubt":{"detail":)";
  append_json_string(out, detail);
  if (!held_as.empty()) append_json_string(out.append(R"(,"held_as":)"), held_as);
  return out + "},";
}

Task<std::vector<IdDoubt>> Writes::doubt_ids(Caller caller, std::vector<AnsweredId> ids) {
  std::vector<IdDoubt> out(ids.size());
  if (caller.kind == Caller::Kind::subject) co_return out;
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::vector<IdDoubt>> {
    for (std::size_t i = 0; i < ids.size(); ++i) {
      yield_now_and_then();
      out[i] = doubt_of(*impl_, ids[i]);
    }
    return std::move(out);
  });
}

std::vector<std::string> other_spellings(const std::string& written, const std::vector<std::string>& held) {
  std::vector<std::string> out = possible_spellings(written);
  std::erase_if(out, [&held](const std::string& spelling) {
    return std::ranges::count(held, spelling) > 0 || !vault::check_subject_id(spelling);
  });
  return out;
}

Result<std::vector<std::string>> find_spellings(const vault::Vault& vault, std::string id) {
  HF_CHECK(vault::check_subject_id(id));
  std::vector<std::string> held;
  for (const std::string& spelling : possible_spellings(id)) {
    const auto opened = vault.open(spelling);
    if (opened) {
      held.push_back(spelling);
    } else if (opened.error().code != Code::not_found) {
      return std::unexpected<Error>(opened.error());
    }
  }
  if (!held.empty()) return held;
  held.push_back(disclosure::visible_id(id));
  if (held[0].empty())
    return fail(Code::invalid, "vault.subject.id", "subject", "a subject id must not consist only of spaces");
  return held;
}

Result<std::string> find_spelling(const vault::Vault& vault, std::string id) {
  // A clean id is taken as it is: an import asks for each of its rows.
  const std::string plain = disclosure::visible_id(id);
  if (id == plain && disclosure::to_nfd(plain) == plain) {
    HF_CHECK(vault::check_subject_id(id));
    return id;
  }
  HF_TRY(std::vector<std::string> found, find_spellings(vault, std::move(id)));
  return std::move(found.front());
}

Result<std::string> Writes::find_spelling(std::string id) const {
  return trustee::find_spelling(*impl_->vault, std::move(id));
}

Result<std::vector<std::string>> Writes::find_spellings(std::string id) const {
  HF_TRY(std::vector<std::string> with_keys, trustee::find_spellings(*impl_->vault, std::move(id)));
  if (with_keys.size() == 1) return with_keys;
  // A refused deposit leaves a key without records, which must not hide the person under another spelling.
  std::vector<std::string> with_records, with_choices;
  for (const std::string& spelling : with_keys) {
    const auto held = impl_->open_with_records(spelling);
    if (held || !vault::is_unknown(held.error())) {
      with_records.push_back(spelling);
    } else if (const auto known = impl_->open_known(spelling); known || !vault::is_unknown(known.error())) {
      with_choices.push_back(spelling);
    }
  }
  with_records.insert(with_records.end(), with_choices.begin(), with_choices.end());
  return with_records.empty() ? with_keys : with_records;
}

}  // namespace holdfast::trustee
