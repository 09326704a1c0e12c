#include "cli/commands/agreement/draft_sign_in.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cli/commands/agreement/draft_question.h"
#include "importer/draft/nouns.h"
#include "importer/draft/words.h"

namespace holdfast::cli {
namespace {

using agreement::FieldType;
using importer::draft::ProposedCollection;
using importer::draft::ProposedField;

const agreement::Destination* find_mail_relay(const DraftTarget& target) {
  const agreement::Workload* const workload = target.plan->workload_of(target.plan->find_party(target.app).value_or(0));
  if (!workload) return nullptr;
  const auto found = std::ranges::find_if(workload->destinations, [](const agreement::Destination& each) {
    return each.protocol == agreement::Destination::Protocol::smtp || each.port == 465;
  });
  return found == workload->destinations.end() ? nullptr : &*found;
}

AnswerCheck check_one_of(std::vector<std::string> choices) {
  return [choices = std::move(choices)](std::string& text) {
    return std::ranges::contains(choices, text) ? "" : fmt::format("one of: {}", fmt::join(choices, ", "));
  };
}

std::vector<std::string> address_fields(const importer::draft::Proposal& proposal) {
  std::vector<std::string> out;
  for (const ProposedCollection& collection : proposal.collections) {
    for (const ProposedField& field : collection.fields) {
      if (!collection.key && collection.rows.is_one_per_person && field.type == FieldType::text &&
          field.category.name == "user.contact.email")
        out.push_back(collection.name + "." + field.name);
    }
  }
  return out;
}

/// A wrong field lets strangers sign in, so Enter takes one only if its name is about the address.
Question question_about_mark(const ProposedCollection& collection, const std::string& given) {
  std::vector<std::string> choices, likely;
  for (const ProposedField& field : collection.fields) {
    if (field.type != FieldType::boolean && field.type != FieldType::time) continue;
    choices.push_back(collection.name + "." + field.name);
    if (importer::draft::names_confirmed_address(importer::draft::split_words(field.name)))
      likely.push_back(choices.back());
  }
  choices.insert(choices.end(), {"all", "none"});
  return {"--verified",
          fmt::format(
              "People can sign in to My data with a mailed code. The relay and the app could then sign in as anybody.\n"
              "With 'all', so could whoever gets mail at a mistyped address. 'none' mails no codes.\n"
              "Field that marks a confirmed address ({})",
              fmt::join(choices, ", ")),
          given, likely.size() == 1 ? std::optional(likely.front()) : std::nullopt, check_one_of(choices)};
}

}  // namespace

Result<std::string> propose_mail_sign_in(const DraftTarget& target, importer::draft::Proposal& proposal,
                                         const SignInFlags& flags, bool asks) {
  if (const auto& agreed = target.plan->mail_sign_in) {
    // A mapping that is drafted again must still supply the asserted field.
    const agreement::Collection& people = target.plan->collections[agreed->collection];
    for (ProposedCollection& each : proposal.collections)
      each.asserts_verified =
          each.name == people.name && people.fields[agreed->verified].name == importer::draft::kAssertedMark &&
          std::ranges::count(each.fields, importer::draft::kAssertedMark, &ProposedField::name) == 0;
    return "";
  }
  if (flags.verified == "none" || (flags.verified.empty() && !asks)) return "";
  const agreement::Destination* const relay = find_mail_relay(target);
  const std::vector<std::string> addresses = address_fields(proposal);
  if (!relay || addresses.empty()) {
    const char* const why = relay ? "no collection has one e-mail address for each person"
                                  : "the workload has no destination with 'protocol: smtp'";
    if (!flags.verified.empty()) return fail(Code::invalid, "cli.draft.answer", "--verified", why);
    proposal.doubts.push_back({"mail-sign-in", fmt::format("not drafted, because {}", why)});
    return "";
  }
  HF_TRY(
      const std::string address,
      answer_question(
          {"--address", fmt::format("Field with the address that gets sign-in codes ({})", fmt::join(addresses, ", ")),
           flags.address, addresses.size() == 1 ? std::optional(addresses.front()) : std::nullopt,
           check_one_of(addresses)},
          asks && addresses.size() > 1));
  const std::size_t dot = address.find('.');
  ProposedCollection& people =
      *std::ranges::find(proposal.collections, address.substr(0, dot), &ProposedCollection::name);
  HF_TRY(std::string mark, answer_question(question_about_mark(people, flags.verified), asks));
  if (mark == "none") return "";
  people.sign_in_address = address.substr(dot + 1);
  std::ranges::find(people.fields, people.sign_in_address, &ProposedField::name)->is_lookup = true;
  people.asserts_verified = mark == "all";
  if (people.asserts_verified) mark = fmt::format("{}.{}", people.name, importer::draft::kAssertedMark);
  return fmt::format("{{address: {}, verified: {}, relay: {{party: {}, host: \"{}\", port: {}}}}}", address, mark,
                     target.plan->parties[relay->party].name, relay->host, relay->port);
}

}  // namespace holdfast::cli
