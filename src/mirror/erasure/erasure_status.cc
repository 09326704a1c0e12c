#include "mirror/erasure/erasure_status.h"

#include <boost/json.hpp>

#include "agreement/plan.h"
#include "base/json_access.h"

namespace holdfast::mirror {
namespace {

namespace json = boost::json;

json::value parse_or(const State::Value& text, const json::value& otherwise) {
  boost::system::error_code wrong;
  const json::value parsed = json::parse(text.text, wrong);
  return wrong ? otherwise : parsed;
}

json::array pending_erasures(State& state, const Mapping& mapping, const std::string& only = "") {
  constexpr const char* kPending = R"(
    SELECT subject, coalesce(c.deadline, c.since), remains, residue, stage IS 'requested', CASE
      WHEN outcome IS NOT NULL THEN 'the check is done; waiting until the mirror is current'
      WHEN subject IN contested_people THEN 'the account with this id may be another person''s; see the pauses'
      WHEN coalesce(problem, failure, doubt) IS NOT NULL THEN coalesce(iif(deleted_at IS NULL, problem, NULL), failure, doubt, problem)
      WHEN stage = 'requested' AND (hold IS NOT 'approved' OR retry_at IS NOT NULL) THEN 'not started'
      WHEN deleted_at IS NULL AND stage = 'requested' AND (SELECT value FROM settings WHERE name = 'by hand ' || c.collection)
        THEN 'somebody must delete this person in the app by hand'
      WHEN is_incomplete AND remains ->> 'rows' = '{}' THEN 'incomplete: files stay, as with ''report-only''; --paths lists them'
      WHEN is_incomplete THEN 'incomplete: the account is gone, but these stay; delete them, or cover them by ''clean-up'' or ''anonymised-when'''
      WHEN due = 0x7fffffffffffffff THEN 'waiting for the next search for residue; --wait starts it'
      WHEN remains IS NULL OR deleted_at IS NOT NULL THEN 'checking what remains'
      ELSE 'waiting for the app; if it anonymises rows, set ''anonymised-when''' END
    FROM checks c LEFT JOIN people USING (subject) WHERE ?1 IN ('', subject) ORDER BY 2 LIMIT 20)";
  json::array out;
  for (const auto& row : state.rows(kPending, {only})) {
    const json::value remains = parse_or(row[2], {});
    json::array tables;
    for (const auto& table : json_object(remains, "rows")) tables.emplace_back(table.key());
    for (const auto& left : state.rows("SELECT DISTINCT collection FROM rows WHERE subject = ?",
                                       {or_null(row[2].is_null ? row[0].text : "")}))
      tables.emplace_back(table_of(mapping, left[0].number));
    out.push_back(json::object{{"subject", row[0].text},
                               {"due", to_rfc3339(row[1].number)},
                               {"begun_in", row[4].number != 0 ? "vault" : "app"},
                               {"tables", std::move(tables)},
                               {"rows", json_object(remains, "rows")},
                               {"files", json_object(remains, "files")},
                               {"encrypted_paths", json_string(remains, "paths")},
                               {"residue", parse_or(row[3], json::array())},
                               {"detail", row[5].text}});
  }
  return out;
}

}  // namespace

std::string table_of(const Mapping& mapping, std::int64_t tag) {
  for (const CollectionMapping& each : mapping.collections) {
    if (agreement::tag_of(each.name) == tag) return each.table;
  }
  return "";
}

Result<void> decrypt_paths(json::object& status, VaultClient& vault) {
  HF_TRY(const auto basis, vault.basis(percent_encode(json_string(status, "people"))));
  json::array erasures = json_items(status, "erasures");
  for (json::value& erasure : erasures) {
    const std::string sealed = json_string(erasure, "encrypted_paths"), text = StateCipher(basis.key).decrypt(sealed);
    if (sealed.empty()) continue;
    if (text.empty())
      return fail(Code::invalid, "mirror.state.foreign", "",
                  "only the mirror's party can read the paths; check --server and --as");
    erasure.as_object()["paths"] = parse_or({text}, {});
  }
  status["erasures"] = std::move(erasures);
  return {};
}

std::vector<protocol::WaitingErasure> waiting_erasures(State& state, const Mapping& mapping, const std::string& only) {
  std::vector<protocol::WaitingErasure> out;
  for (const json::value& each : pending_erasures(state, mapping, only)) {
    auto& erasure = out.emplace_back(
        protocol::WaitingErasure{json_string(each, "subject"), json_string(each, "due"), json_string(each, "detail")});
    for (const auto& table : json_object(each, "rows")) erasure.remaining[table.key()] = table.value().as_int64();
    for (const auto& store : json_object(each, "files"))
      erasure.remaining["files in " + std::string(store.key())] = store.value().as_int64();
  }
  return out;
}

json::object erasure_counts(State& state) {
  json::object out;
  for (const auto& row : state.rows(
           "SELECT count(*), sum(stage IS 'requested'), sum(is_incomplete), "
           "count(coalesce(problem, failure)), sum(c.deadline < ?) FROM checks c LEFT JOIN people USING (subject)",
           {now()})) {
    out = {{"pending_erasures", row[0].number},
           {"requested_erasures", row[1].number},
           {"incomplete_erasures", row[2].number},
           {"failed_erasures", row[3].number},
           {"overdue_erasures", row[4].number}};
  }
  out["pending_files"] = state.value("SELECT count(*) FROM file_copies WHERE due IS NOT NULL").number;
  out["failed_files"] = state.value("SELECT count(*) FROM file_copies WHERE problem IS NOT NULL").number;
  return out;
}

json::object erasure_details(State& state, const Mapping& mapping) {
  json::object outcomes, gaps;
  for (const auto& row : state.rows("SELECT reason, count FROM gaps ORDER BY count DESC LIMIT 100"))
    gaps[row[0].text] = row[1].number;
  json::array residue, files;
  for (const auto& row :
       state.rows("SELECT name, part, count FROM tallies ORDER BY part <> '', count DESC LIMIT 1000")) {
    if (row[1].text.empty()) {
      outcomes[row[0].text] = row[2].number;
    } else {
      residue.push_back(json::object{{"table", row[0].text}, {"column", row[1].text}, {"rows", row[2].number}});
    }
  }
  for (const auto& row : state.rows("SELECT collection, iif(key = '', subject, key), field, problem FROM file_copies "
                                    "WHERE problem IS NOT NULL LIMIT 20"))
    files.push_back(json::object{{"table", table_of(mapping, row[0].number)},
                                 {"key", row[1].text},
                                 {"field", row[2].text},
                                 {"detail", row[3].text}});
  return {{"erasures", pending_erasures(state, mapping)},
          {"outcomes", outcomes},
          {"gaps", gaps},
          {"people", mapping.collections.front().name},
          {"residue", residue},
          {"unsearched", parse_or(state.setting("unsearched"), json::array())},
          {"files", files}};
}

}  // namespace holdfast::mirror
