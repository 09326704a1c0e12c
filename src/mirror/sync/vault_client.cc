#include "mirror/sync/vault_client.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "agreement/agreement.h"
#include "base/json_access.h"
#include "base/json_strict.h"
#include "base/protocol.h"
#include "protocol/message.h"

namespace holdfast::mirror {
namespace {

namespace json = boost::json;

/// Keeps a request far below the server's limit, and its outcomes within the socket's buffers.
constexpr std::size_t kRequestBytes = 256u << 10, kLinesPerRequest = 2048;

/// `read` may throw if a member is missing.
Result<void> parse_response(Result<std::string> response, const std::function<void(const json::object&)>& read) {
  HF_TRY(const std::string body, std::move(response));
  try {
    read(json::parse(body).as_object());
    return {};
  } catch (const std::exception&) {
    return unfit_response();
  }
}

std::string string_at(const json::value& object, std::string_view name) {
  return std::string(object.at(name).as_string());
}

fetch::Request get(std::string path) { return {"GET", std::move(path), {}, {}}; }

fetch::Request post_message(std::string path, std::string body) {
  return {"POST",
          std::move(path),
          {{"Content-Type", "application/json"}, {std::string(kProtocolField), std::to_string(kProtocol)}},
          std::move(body)};
}

/// The names of an agreement need no escaping.
std::string path_of(const std::string& collection, std::string_view rest) {
  return fmt::format("/v1/collections/{}/{}", collection, rest);
}

}  // namespace

std::unexpected<Error> unfit_response() {
  return fail(
      Code::corrupt, "cli.import.answer", "",
      "the server's response lacks what an import from a database needs; is this a Holdfast server of this release?");
}

Result<agreement::PlanPtr> VaultClient::agreement() {
  HF_TRY(const std::string text, transport_(get("/v1/agreement")));
  HF_TRY(const Note note, Note::parse(text));
  return agreement::compile_adopted(note.text, [this](const agreement::PackReference& pack) {
    return transport_(get("/log/agreement/" + (pack.hash ? to_hex(pack.hash->view()) : "")));
  });
}

Result<importer::postgres::ServerBasis> VaultClient::basis(const std::string& collection) {
  auto response = transport_(get(path_of(collection, "sync")));
  if (!response && response.error().code == Code::not_found) return unfit_response();
  importer::postgres::ServerBasis out;
  HF_CHECK(parse_response(std::move(response), [&](const json::object& parsed) {
    const auto time = [&parsed](const char* name) { return from_rfc3339(parsed.at(name).as_string()).value(); };
    out = {Key256::from(from_base64(parsed.at("key").as_string()).value_or("")).value(),
           parsed.at("erasures").to_number<std::uint64_t>(),
           time("time"),
           time("remembered_since"),
           parsed.at("restored_at").is_null() ? 0 : time("restored_at"),
           parsed.at("agreement").to_number<std::uint32_t>(),
           parsed.at("acknowledged").to_number<std::int64_t>()};
  }));
  return out;
}

Result<void> VaultClient::list(const std::string& collection, bool with_records,
                               const std::function<Result<void>(const ListedRecord&)>& take,
                               const std::function<Result<void>()>& between_pages) {
  const std::string path =
      path_of(collection, with_records ? "subjects?limit=1000&with=records" : "subjects?limit=1000");
  std::string cursor;
  do {
    std::vector<ListedRecord> records;
    HF_CHECK(parse_response(transport_(get(path + cursor)), [&](const json::object& page) {
      cursor = page.contains("next") ? "&cursor=" + std::string(page.at("next").as_string()) : "";
      for (const json::value& item : page.at(with_records ? "records" : "subjects").as_array()) {
        ListedRecord& record = records.emplace_back();
        record.subject = (with_records ? item.at("subject") : item).as_string();
        if (!with_records) continue;
        record.key = string_at(item, "key");
        if (!item.as_object().contains("digests")) continue;
        for (const auto& field : item.at("digests").as_object())
          record.digests[field.key()] = field.value().as_string();
      }
    }));
    for (const ListedRecord& record : records) HF_CHECK(take(record));
    if (between_pages) HF_CHECK(between_pages());
  } while (!cursor.empty());
  return {};
}

Result<void> VaultClient::write(std::string lines, std::size_t count) {
  HF_TRY(const std::string body,
         transport_({"POST", "/v1/writes", {{"Content-Type", "application/x-ndjson"}}, std::move(lines)}));
  if (static_cast<std::size_t>(std::ranges::count(body, '\n')) != count) return unfit_response();
  for (std::string_view rest = body; count-- > 0; rest.remove_prefix(rest.find('\n') + 1)) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    if (line.find(R"("error":)") == std::string_view::npos) continue;
    std::string code, detail;
    HF_CHECK(parse_response(std::string(line), [&](const json::object& outcome) {
      code = string_at(outcome.at("error"), "code");
      detail = string_at(outcome.at("error"), "detail");
    }));
    // Nothing can have been stored under an invalid id or key.
    const auto gone = {"vault.record.unknown", "vault.subject.unknown", "subject.erased", "vault.subject.id",
                       "vault.row.key"};
    if (std::ranges::count(gone, code) == 0)
      return fail(Code::conflict, "mirror.deletion", code, "the server did not apply a deletion: " + detail);
  }
  return {};
}

Result<void> VaultClient::remove(const agreement::Collection& collection, std::span<const RecordName> records,
                                 const std::vector<std::string>& fields) {
  json::object line{{"op", fields.empty() ? "remove" : "merge"}, {"collection", collection.name}};
  if (!fields.empty()) line["fields"].emplace_object();
  for (const std::string& field : fields) line["fields"].as_object()[field] = nullptr;
  while (!records.empty()) {
    std::string lines;
    std::size_t count = 0;
    for (; count < std::min(records.size(), kLinesPerRequest) && lines.size() < kRequestBytes; ++count) {
      line["subject"] = records[count].subject;
      if (collection.key) line["key"] = records[count].key;
      lines.append(json::serialize(line)) += '\n';
    }
    HF_CHECK(write(std::move(lines), count));
    records = records.subspan(count);
  }
  return {};
}

Result<void> VaultClient::erase(std::span<const std::string> subjects) {
  while (!subjects.empty()) {
    const std::size_t count = std::min<std::size_t>(subjects.size(), 500);
    std::string lines;
    for (const std::string& id : subjects.first(count))
      lines.append(json::serialize(json::object{{"op", "erase"}, {"subject", id}})) += '\n';
    HF_CHECK(write(std::move(lines), count));
    subjects = subjects.subspan(count);
  }
  return {};
}

Result<void> VaultClient::register_subjects(const std::string& collection,
                                            std::map<std::string, std::optional<std::string>>& people) {
  for (auto next = people.begin(); next != people.end();) {
    const auto first = next;
    json::object request;
    for (std::size_t bytes = 0; next != people.end() && bytes < kRequestBytes; ++next) {
      const std::optional<std::string>& known = next->second;
      request[next->first] = known ? json::value(*known) : json::value();
      bytes += next->first.size() + 64;
    }
    auto response = transport_(
        {"POST", path_of(collection, "sync"), {{"Content-Type", "application/json"}}, json::serialize(request)});
    HF_CHECK(parse_response(std::move(response), [&](const json::object& pseudonyms) {
      for (auto each = first; each != next; ++each) {
        const json::value& given = pseudonyms.at(each->first);
        each->second = given.is_null() ? std::nullopt : std::optional<std::string>(given.as_string());
      }
    }));
  }
  return {};
}

Result<std::map<std::string, UnixMillis>> VaultClient::erased_among(const std::string& collection,
                                                                    const std::vector<std::string>& pseudonyms) {
  auto response = transport_({"POST",
                              path_of(collection, "sync"),
                              {{"Content-Type", "application/json"}},
                              json::serialize(json::value_from(pseudonyms))});
  std::map<std::string, UnixMillis> out;
  HF_CHECK(parse_response(std::move(response), [&](const json::object& erased) {
    for (const auto& each : erased) out[each.key()] = from_rfc3339(each.value().as_string()).value();
  }));
  return out;
}

Result<std::set<std::string>> VaultClient::written_since(const std::string& collection, UnixMillis time) {
  auto response = transport_(
      {"POST", path_of(collection, "sync"), {{"Content-Type", "application/json"}}, '"' + to_rfc3339(time) + '"'});
  std::set<std::string> out;
  HF_CHECK(parse_response(std::move(response), [&](const json::object& parsed) {
    for (const json::value& name : parsed.at("written").as_array()) out.emplace(name.as_string());
  }));
  return out;
}

Result<std::int64_t> VaultClient::report_generation(const std::string& collection, std::int64_t own) {
  auto response =
      transport_({"POST", path_of(collection, "sync"), {{"Content-Type", "application/json"}}, std::to_string(own)});
  std::int64_t out = 0;
  HF_CHECK(parse_response(std::move(response),
                          [&](const json::object& parsed) { out = parsed.at("generation").as_int64(); }));
  return out;
}

Result<Rejections> VaultClient::import(const std::string& collection, std::string csv, std::size_t rows,
                                       bool declares) {
  constexpr std::size_t kFirstLine = 2;
  fetch::Headers headers{{"Content-Type", "text/csv"}, {"Holdfast-Sync", "mirror"}};
  if (declares) headers.emplace_back("Holdfast-References", "declare");
  Rejections out;
  bool is_complete = false;
  auto response = transport_({"PATCH", path_of(collection, "import"), std::move(headers), std::move(csv)});
  HF_CHECK(parse_response(std::move(response), [&](const json::object& summary) {
    const auto add = [&](const json::value& line, const Rejection& why) {
      out.try_emplace(line.to_number<std::size_t>() - kFirstLine, why);
    };
    for (const json::value& error : summary.at("errors").as_array())
      add(error.at("line"), {string_at(error, "code"), string_at(error, "field"), string_at(error, "detail")});
    for (const json::value& line : summary.at("absent_lines").as_array())
      add(line, {"vault.subject.unknown", "", "the vault has erased this person, or has lost them in a restore"});
    for (const json::value& line : summary.at("rejected_lines").as_array())
      add(line, {"rejected", "", "the next attempt gives the reason"});
    is_complete = summary.at("rows").to_number<std::size_t>() == rows &&
                  summary.at("rejected").to_number<std::size_t>() == out.size();
  }));
  if (!is_complete || (!out.empty() && out.rbegin()->first >= rows)) return unfit_response();
  return out;
}

Result<std::vector<Notice>> VaultClient::notices(std::int64_t after) {
  std::vector<Notice> out;
  HF_CHECK(parse_response(transport_(get(fmt::format("/v1/notices?after={}", after))), [&](const json::object& page) {
    for (const json::value& notice : page.at("notices").as_array()) {
      const bool is_requested = !json::parse(notice.at("entry").as_string()).as_object().contains("cause");
      out.push_back({notice.at("notice").as_int64(), is_requested ? string_at(notice, "pseudonym") : "",
                     from_rfc3339(string_at(notice, "due")).value(),
                     from_rfc3339(string_at(notice, "erased")).value()});
    }
  }));
  return out;
}

Result<void> VaultClient::report_outcome(const std::string& outcome, const std::vector<std::int64_t>& notices) {
  auto response = transport_({"POST",
                              "/v1/notices/outcomes",
                              {{"Content-Type", "application/json"}},
                              fmt::format(R"({{"outcome":"{}","notices":[{}]}})", outcome, fmt::join(notices, ","))});
  HF_CHECK(std::move(response));
  return {};
}

Result<protocol::MirrorReply> VaultClient::report(const protocol::MirrorReport& report) {
  HF_TRY(const std::string reply, transport_(post_message("/v1/mirror/reports", protocol::encode(report))));
  HF_CHECK(check_protocol(json_number(parse_shallow_json(reply).value_or(nullptr), "protocol"), kProtocol, "mirror"));
  return protocol::decode<protocol::MirrorReply>(reply);
}

Result<protocol::RightsDemand> VaultClient::report_rights(const protocol::RightsReport& report) {
  HF_TRY(const std::string reply, transport_(post_message("/v1/mirror/rights", protocol::encode(report))));
  return protocol::decode<protocol::RightsDemand>(reply);
}

}  // namespace holdfast::mirror
