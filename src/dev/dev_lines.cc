#include "dev/dev_lines.h"

#include <fmt/format.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <cstdlib>
#include <filesystem>
#include <sstream>

#include "agreement/sections/indexes.h"
#include "agreement/sections/lookups.h"
#include "base/plain.h"
#include "workdir/certificates.h"

namespace holdfast::dev {
namespace {

namespace json = boost::json;

/// As a string of JavaScript or Python.
std::string code_string(std::string_view text) { return json::serialize(json::string(text)); }

/// What somebody can be found by.
std::string made_up(const agreement::FindBy& by) {
  switch (by.as) {
    case agreement::FindBy::As::email:
      return "ada@example.org";
    case agreement::FindBy::As::phone:
      return "+1 415 555 2671";
    case agreement::FindBy::As::name:
    case agreement::FindBy::As::exact:
      break;
  }
  return "example";
}

json::value made_up(const agreement::Field& field) {
  using agreement::FieldType;
  if (field.find_by) return json::value(made_up(*field.find_by));
  switch (field.type) {
    case FieldType::text:
    case FieldType::raw_text:
    case FieldType::subject:
      return "example";
    case FieldType::file:  // It is uploaded after the record.
      return nullptr;
    case FieldType::json:
      return json::object{{"example", true}};
    case FieldType::float_:
      return 0.25;
    case FieldType::integer:
      return 42;
    case FieldType::decimal:
      return "12.50";
    case FieldType::boolean:
      return true;
    case FieldType::date:
      return "1990-04-01";
    case FieldType::time:
      return "2026-01-31T12:00:00Z";
    case FieldType::duration:
      return 30;
    case FieldType::bytes:
      return "ZXhhbXBsZQ==";
    case FieldType::text_list:
      break;
  }
  return json::array{"one", "two"};
}

/// A `where` that matches the record which DevLines::deposit makes.
json::object made_up(const agreement::Collection& collection, const agreement::Index& index,
                     const std::string& subject) {
  using Kind = agreement::Index::Term::Kind;
  json::object out;
  for (const agreement::Index::Term& term : index.by) {
    const agreement::Field* const field = term.kind == Kind::field ? &collection.fields[term.field] : nullptr;
    const json::value value =
        field && !field->is_reference() ? made_up(*field) : json::value(term.kind == Kind::key ? "1" : subject);
    out[term.name] = value.is_array() ? value.at(0) : value;
  }
  return out;
}

}  // namespace

std::string program_word() {
  std::error_code unknown;
  const char* const path = std::getenv("PATH");
  std::istringstream folders(path ? path : "");
  for (std::string folder; std::getline(folders, folder, ':');) {
    const std::string program = folder + "/holdfast";
    if (std::filesystem::is_regular_file(program, unknown) && ::access(program.c_str(), X_OK) == 0) return "holdfast";
  }
  const auto own = std::filesystem::read_symlink("/proc/self/exe", unknown);
  return unknown ? "holdfast" : shell_word(own.string());
}

CallLines DevLines::call(const std::string& party, const std::string& path, const std::string& body,
                         bool by_ticket) const {
  const WorkDir& dir = folder_.dir();
  const std::string authority = dir.authority_certificate(), certificate = dir.client_certificate(party),
                    key = dir.client_key(party);
  CallLines out;
  out.url = server_ + path;
  out.curl = fmt::format("curl --cacert {} --cert {} --key {} {}", shell_word(authority), shell_word(certificate),
                         shell_word(key), shell_word(out.url));
  if (!body.empty()) out.curl += " -H 'Content-Type: application/json' -d " + shell_word(body);
  if (by_ticket) out.curl += R"( -H "Holdfast-Ticket: $TICKET")";
  const auto headers = [&](const std::string& ticket) {
    std::vector<std::string> all;
    if (!body.empty()) all.emplace_back(R"("Content-Type": "application/json")");
    if (by_ticket) all.push_back(R"("Holdfast-Ticket": )" + ticket);
    return fmt::format("{{{}}}", fmt::join(all, ", "));
  };
  const bool plain = body.empty() && !by_ticket;
  const auto file = [](const std::string& of) { return "fs.readFileSync(" + code_string(of) + ")"; };
  std::string options = body.empty() ? "" : R"(method: "POST", )";
  if (!plain) options += "headers: " + headers("process.env.TICKET") + ", ";
  out.typescript =
      "node -e " +
      shell_word(fmt::format("https.{}({}, {{{}ca: {}, cert: {}, key: {}}}, r => r.pipe(process.stdout)){}",
                             body.empty() ? "get" : "request", code_string(out.url), options, file(authority),
                             file(certificate), file(key), body.empty() ? "" : ".end(" + code_string(body) + ")"));
  const std::string request =
      plain ? code_string(out.url)
            : fmt::format("r.Request({}, {}, {})", code_string(out.url),
                          body.empty() ? "None" : code_string(body) + ".encode()", headers(R"(os.environ["TICKET"])"));
  out.python = "python3 -c " +
               shell_word(fmt::format("import {}ssl, urllib.request as r; c = ssl.create_default_context(cafile={}); "
                                      "c.load_cert_chain({}, {}); print(r.urlopen({}, context=c).read().decode())",
                                      by_ticket ? "os, " : "", code_string(authority), code_string(certificate),
                                      code_string(key), request));
  return out;
}

CallLines DevLines::read(const agreement::Plan& plan, const agreement::Flow& flow, const std::string& subject) const {
  const bool sums = flow.kind == agreement::Flow::Kind::aggregate;
  return call(plan.parties[flow.to].name,
              "/v1/flows/" + flow.name + (sums ? "/aggregate" : "/subjects/" + percent_encode(subject)), {},
              flow.request.has_value());
}

std::string DevLines::get(const agreement::Plan& plan, const agreement::Flow& flow, const std::string& subject) const {
  const std::string command = fmt::format("{} get {}", program_word(), flow.name);
  const std::string options = fmt::format("--as {} --dir {}{}", plan.parties[flow.to].name,
                                          shell_word(folder_.dir().path()), flow.request ? " --ticket $TICKET" : "");
  if (flow.kind == agreement::Flow::Kind::aggregate) return fmt::format("{} {}", command, options);
  if (subject.starts_with('-')) return fmt::format("{} {} -- {}", command, options, shell_word(subject));
  return fmt::format("{} {} {}", command, shell_word(subject), options);
}

std::string DevLines::index_calls(const agreement::Plan& plan, const agreement::Flow& flow,
                                  const std::string& subject) const {
  std::string out;
  for (const auto& [verb, grants] : {std::pair("query", &flow.queries), {"count", &flow.counts}}) {
    for (const agreement::IndexGrant& grant : *grants) {
      const json::object where = made_up(plan.collections[grant.collection], index_of(plan, grant), subject);
      out += fmt::format("\n  {0}       {1} {0} {2} {3}{4}{8} --as {5} --dir {6}{7}", verb, program_word(), flow.name,
                         grant.name, where.empty() ? "" : " --where " + shell_word(json::serialize(where)),
                         plan.parties[flow.to].name, shell_word(folder_.dir().path()),
                         flow.request ? " --ticket $TICKET" : "",
                         index_of(plan, grant).searched.empty() ? "" : " --search example");
    }
  }
  return out;
}

std::string DevLines::verify(const agreement::Plan& plan, const std::string& evidence_url) const {
  std::string out = fmt::format("{} verify {} --log-key {}", program_word(), shell_word(evidence_url),
                                shell_word(folder_.dir().log_verifier_key()));
  for (const std::string& file : folder_.public_key_files()) out += " --party " + shell_word(file);
  if (!plan.auditors.empty()) {
    out += fmt::format(" --as {} --dir {}", plan.parties[plan.auditors.front()].name, shell_word(folder_.dir().path()));
  }
  return out;
}

CallLines DevLines::find(const agreement::Plan& plan, const agreement::Flow& flow, const FirstRow& person) const {
  const agreement::Field& field = plan.collections[flow.finds.front().collection].fields[flow.finds.front().field];
  const auto value = person.find(field.name);
  const std::string sample = value != person.end() && !value->second.empty() ? value->second : made_up(*field.find_by);
  return call(plan.parties[flow.to].name, "/v1/flows/" + flow.name + "/find",
              json::serialize(json::object{{agreement::name_of(plan, flow.finds.front()), sample}}),
              flow.request.has_value());
}

std::string DevLines::deposit(const agreement::Plan& plan, const agreement::Collection& collection,
                              const std::string& subject) const {
  json::object record;
  for (const auto& field : collection.fields) {
    // A reference needs a person who exists, and the only one known to exist is this subject.
    record[field.name] = field.is_reference() ? json::value(subject) : made_up(field);
  }
  const std::string path = fmt::format("/v1/collections/{}/subjects/{}{}", collection.name, percent_encode(subject),
                                       collection.key ? "/records/1" : "");
  return fmt::format("{} -X {} -H 'Content-Type: application/json' -d {}",
                     call(plan.parties[collection.depositors.front()].name, path).curl, collection.key ? "POST" : "PUT",
                     shell_word(json::serialize(record)));
}

std::string DevLines::consent(const agreement::Plan& plan, const agreement::Flow& flow,
                              const std::string& subject) const {
  const std::string path = fmt::format("/v1/subjects/{}/choices/{}", percent_encode(subject), flow.use);
  return call(plan.parties[plan.served_by.front()].name, path).curl +
         R"( -X PUT -H 'Content-Type: application/json' -d '{"choice":"consented"}')";
}

std::string DevLines::ticket(const agreement::Plan& plan, const agreement::Flow& flow) const {
  const agreement::Request request = flow.request.value_or(agreement::Request());
  return fmt::format(
      "export TICKET=$({5} ticket ask {0} --purpose 'a trial' --subjects {1} --as {2} --dir {3} --json | tr -dc "
      "0-9)"
      " && {5} ticket approve $TICKET --key {4} --dir {3}",
      flow.name, request.subjects, plan.parties[flow.to].name, shell_word(folder_.dir().path()),
      shell_word(folder_.key_of(plan.parties[request.approver].name)), program_word());
}

std::string DevLines::emergency(const agreement::Plan& plan, const agreement::Flow& flow) const {
  const std::string open = program_word() + " emergency open --dir " + shell_word(folder_.dir().path());
  const std::string order = shell_word(folder_.dir().path() + "/emergency.order");
  std::string out,
      what = fmt::format("{} --for {}m --purpose 'a trial'", flow.name, plan.emergency_at_most.count() / 60);
  for (const agreement::Party& party : plan.parties) {
    if (!party.key) continue;
    out += fmt::format("{} {} --key {} -o {} && ", open, what, shell_word(folder_.key_of(party.name)), order);
    what = "--order " + order;
  }
  return fmt::format("{}{} {}", out, open, what);
}

std::string DevLines::describe(const agreement::Plan& plan, const agreement::Flow& flow, const std::string& subject,
                               const std::optional<std::string>& why_not, const FirstRow& person) const {
  const std::string lacks = why_not ? "\n  It cannot run yet: " + *why_not : "";
  if (flow.makes) {
    return fmt::format("{}: module '{}' makes '{}', which stays in custody{}", flow.name, flow.module, *flow.makes,
                       lacks);
  }
  const std::string head = fmt::format("{}: to {}{}, for {}", flow.name, flow.to_subject ? "the subject via " : "",
                                       plan.parties[flow.to].name, flow.use);
  const CallLines lines = read(plan, flow, subject);
  const bool asks = flow.needs_consent() && !flow.aggregate && !plan.served_by.empty();
  constexpr std::string_view kLines = "\n  curl        {}\n  TypeScript  {}\n  Python      {}";
  std::string out = fmt::format("{}{}{}", head, lacks, asks ? "\n  consent     " + consent(plan, flow, subject) : "");
  if (flow.request) out += "\n  ticket      " + ticket(plan, flow);
  if (flow.by == agreement::Flow::By::emergency) out += "\n  emergency   " + emergency(plan, flow);
  out += "\n  command     " + get(plan, flow, subject);
  out += fmt::format(kLines, lines.curl, lines.typescript, lines.python);
  if (flow.finds.empty()) return out + index_calls(plan, flow, subject);
  const CallLines found = find(plan, flow, person);
  out += fmt::format("\n  to look up a subject by {}:", agreement::name_of(plan, flow.finds.front()));
  return out + fmt::format(kLines, found.curl, found.typescript, found.python);
}

}  // namespace holdfast::dev
