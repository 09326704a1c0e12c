// holdfast agreement adopt|unfit
#include "cli/commands/agreement/agreement_adopt.h"

#include <fmt/format.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <memory>

#include "agreement/agreement.h"
#include "analysis/compare.h"
#include "base/file.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/admin/store_restored.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"
#include "workdir/config/rules_folder.h"
#include "workdir/certificates.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

/// A document without signatures is what people bring by mistake, and no server need say so.
Result<void> require_signed(const std::string& path, const std::string& bytes) {
  const auto note = Note::parse(bytes);
  if (note) return {};
  const bool has_signatures = bytes.find("\n\u2014 ") != std::string::npos;
  return fail(
      Code::invalid, "cli.agreement.unsigned", path,
      has_signatures
          ? "its signatures cannot be read: " + note.error().what
          : fmt::format("it is not signed; each required signer must run: holdfast agreement sign {} --key KEY", path));
}

/// The collections that it drops. Nothing where one of the two versions cannot be read here: the server judges them.
std::vector<std::string> dropped_by(Client& client, const std::string& signed_text, const std::string& rules) {
  const auto was = read_in_force(client, rules);
  const auto after = Note::parse(signed_text);
  if (!was || !after) return {};
  const auto next = agreement::compile(after->text, server::packs_in(rules));
  if (!next) return {};
  return analysis::dropped(**was, **next);
}

/// What the server counted of a field.
struct Converted {
  std::string field;
  std::uint64_t held = 0, removed = 0, replaced = 0, unfit = 0;
};

std::vector<Converted> read_converted(const std::string& answer) {
  std::vector<Converted> out;
  boost::system::error_code wrong;
  const json::value parsed = json::parse(answer, wrong);
  const json::object* const members = wrong ? nullptr : parsed.if_object();
  const json::value* const fields = members ? members->if_contains("converted") : nullptr;
  for (const json::value& each : fields && fields->is_array() ? fields->get_array() : json::array()) {
    const json::object* const told = each.if_object();
    const json::value* const field = told ? told->if_contains("field") : nullptr;
    if (!field || !field->is_string()) continue;
    out.push_back({to_plain(field->get_string()), json_count(each, "held"), json_count(each, "removed"),
                   json_count(each, "replaced"), json_count(each, "unfit")});
  }
  return out;
}

/// An effect on the data that is held, as the server counted it.
struct ReportedConsequence {
  std::string kind, text;
  bool destroys = false;
  bool is_conversion() const { return kind == "removed" || kind == "replaced"; }
};

std::vector<ReportedConsequence> read_consequences(const std::string& answer) {
  std::vector<ReportedConsequence> out;
  try {
    const json::value parsed = json::parse(answer);
    for (const json::value& each : parsed.at("consequences").as_array()) {
      out.push_back({std::string(each.at("kind").as_string()), to_plain(each.at("text").as_string()),
                     each.at("destroys").as_bool()});
    }
  } catch (const std::exception&) {  // a draft that lacks signatures is not counted
    out.clear();
  }
  return out;
}

/// Shows what the agreement does to the data that is held, and asks. Without a terminal only the loss of data stops the
/// adoption. Returns whether such a loss is confirmed.
Result<bool> confirm_consequences(Client& client, const std::string& path, const std::string& note) {
  const auto tried = client.call("POST", "/v1/drafts/check", note, {kTextType});
  if (!tried) return false;  // the adoption says what is wrong; before the first there is nothing to check against
  if (std::ranges::any_of(read_converted(tried->body), [](const Converted& each) { return each.unfit > 0; })) {
    return false;  // the adoption is refused, and says why
  }
  std::vector<std::string> all, losses;
  bool converts = false;
  for (ReportedConsequence& each : read_consequences(tried->body)) {
    if (each.destroys) losses.push_back(each.text);
    converts = converts || each.is_conversion();
    all.push_back(std::move(each.text));
  }
  const bool destroys = !losses.empty(), can_ask = ::isatty(STDIN_FILENO) == 1;
  if (all.empty() || (!destroys && !can_ask)) return false;
  if (can_ask) {
    fmt::print(stderr, "This agreement\n  - {}\n{}Adopt it? Type yes: ", fmt::join(all, "\n  - "),
               destroys ? "It cannot be undone. " : "");
    if (has_typed_yes()) return destroys;
  }
  return fail(Code::invalid, "cli.agreement.removes", path,
              fmt::format("nothing was adopted: this agreement {}. Use --yes if that is intended{}",
                          fmt::join(destroys ? losses : all, " and "),
                          converts ? ", or specify in 'convert' how to convert the values" : ""));
}

struct UnfitOptions {
  std::string collection;
  ClientOptions client;
};

/// A page of ids.
struct Page {
  std::vector<std::string> subjects;
  std::uint64_t unnamed = 0, restricted = 0;
  std::string next;
};

Result<Page> read_page(const std::string& answer) {
  try {
    const json::value parsed = json::parse(answer);
    const json::object& members = parsed.as_object();
    Page out;
    for (const json::value& id : members.at("subjects").as_array()) out.subjects.emplace_back(id.as_string());
    out.unnamed = members.at("unnamed").to_number<std::uint64_t>();
    out.restricted = members.at("restricted").to_number<std::uint64_t>();
    if (const json::value* const next = members.if_contains("next")) out.next = std::string(next->as_string());
    return out;
  } catch (const std::exception&) {
    return fail(Code::corrupt, "cli.answer", "", "the server's response contains no list; is this a Holdfast server?");
  }
}

Result<int> list_unfit(const UnfitOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  const std::string path = fmt::format("/v1/collections/{}/unfit?limit=1000", percent_encode(options.collection));
  Page all;
  std::uint64_t count = 0;
  do {
    const std::string cursor = all.next.empty() ? "" : "&cursor=" + percent_encode(all.next);
    HF_TRY(const auto answer, client.call("GET", path + cursor));
    HF_TRY(Page page, read_page(answer.body));
    for (std::string& id : page.subjects) {
      ++count;
      as_json ? all.subjects.push_back(std::move(id)) : print_line(id);
    }
    all.unnamed += page.unnamed;
    all.restricted += page.restricted;
    all.next = std::move(page.next);
  } while (!all.next.empty());
  if (as_json) {
    print_json(json::object{
        {"subjects", json::value_from(all.subjects)}, {"unnamed", all.unnamed}, {"restricted", all.restricted}});
    return exit_ok;
  }
  fmt::print(stderr, "{} with a value in {} that the agreement does not accept\n",
             counted(count, "subject", "subjects"), options.collection);
  if (all.unnamed > 0) {
    fmt::print(stderr, "and {} whose id the server does not know: deposit their records again to have them listed\n",
               with_commas(all.unnamed));
  }
  if (all.restricted > 0) {
    fmt::print(stderr, "and {} whose data is restricted, and who are therefore not listed\n",
               with_commas(all.restricted));
  }
  return exit_ok;
}

}  // namespace

Result<agreement::PlanPtr> read_in_force(Client& client, const std::string& rules) {
  HF_TRY(const auto answer, client.call("GET", "/v1/agreement"));
  HF_TRY(const Note note, Note::parse(answer.body));
  return agreement::compile_adopted(note.text, server::packs_in(rules));
}

std::vector<std::string> conversions_told(const std::string& answer) {
  std::vector<std::string> out;
  for (const Converted& each : read_converted(answer)) {
    const std::string replaced =
        each.replaced == 0 ? "" : fmt::format(", {} replaced by the 'else' value", with_commas(each.replaced));
    out.push_back(fmt::format("{}: of {} stored, {} converted{}, {} removed", each.field,
                              counted(each.held, "value", "values"),
                              with_commas(each.held - each.removed - std::min(each.replaced, each.held - each.removed)),
                              replaced, with_commas(each.removed)));
  }
  for (const ReportedConsequence& each : read_consequences(answer)) {
    if (!each.is_conversion())
      out.push_back((each.destroys ? "this agreement " : "warning: this agreement ") + each.text);
  }
  return out;
}

Result<int> adopt_agreement(const std::string& path, std::string note, const AdoptOptions& options, bool as_json) {
  HF_CHECK(require_signed(path, note));
  HF_TRY(Client client, Client::create(options.client));
  const std::vector<std::string> dropped = dropped_by(client, note, options.rules);
  HF_TRY(const bool confirmed, options.yes ? Result<bool>(true) : confirm_consequences(client, path, note));
  fetch::Headers headers{kTextType};
  if (confirmed) headers.push_back(kConfirmsDataLoss);
  HF_TRY(const auto answer, client.call("POST", "/v1/agreement", std::move(note), std::move(headers)));
  if (as_json) {
    print_body(answer.body);
    return exit_ok;
  }
  print_line(fmt::format("adopted: entry {} of the evidence", answer.header("holdfast-receipt")));
  for (const std::string& each : conversions_told(answer.body)) print_line(each);
  for (const std::string& each : dropped) print_line(each);
  return exit_ok;
}

void add_agreement_adopt(CLI::App& group, Session& session) {
  struct Options {
    std::string file;
    bool is_offline = false;
    AdoptOptions adopt;
    UnfitOptions unfit;
  };
  const auto options = std::make_shared<Options>();
  CLI::App* adopting = add_command(
      group, session, "adopt", "Put a signed agreement into force on the server",
      "  holdfast agreement adopt agreement.signed --as oracle\n"
      "  holdfast agreement adopt agreement.signed --server https://hf.example:8443 --cert oracle.crt --key oracle.key "
      "--ca ca.crt",
      [&session, options]() -> Result<int> {
        if (options->is_offline) return adopt_offline(options->file, options->adopt.client.dir, session.json);
        HF_TRY(std::string note, read_agreement_text(options->file));
        return adopt_agreement(options->file, std::move(note), options->adopt, session.json);
      });
  adopting->add_option("FILE", options->file, "Signed agreement file")->required();
  adopting->add_flag("--yes", options->adopt.yes,
                     "Do not prompt for confirmation, even if the agreement removes records, values or snapshots");
  adopting->add_flag("--offline", options->is_offline,
                     "Adopt it in the store of a stopped server, to change the log's key or replace a lost witness");
  add_rules_option(*adopting, options->adopt.rules);
  add_client_options(*adopting, options->adopt.client);

  CLI::App* listing =
      add_command(group, session, "unfit",
                  "List the subjects whose values blocked the last rejected agreement or violate 'find-by'",
                  "  holdfast agreement unfit profile --as app-us\n"
                  "  holdfast agreement unfit profile --as app-us > ids.txt",
                  [&session, options] { return list_unfit(options->unfit, session.json); });
  listing->add_option("COLLECTION", options->unfit.collection, "Collection that the caller may deposit into")
      ->required();
  add_client_options(*listing, options->unfit.client);
}

}  // namespace holdfast::cli
