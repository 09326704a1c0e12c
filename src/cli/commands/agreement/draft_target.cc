#include "cli/commands/agreement/draft_target.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "agreement/syntax/yaml.h"
#include "base/file.h"
#include "base/of_file.h"
#include "base/plain.h"
#include "cli/commands/agreement/abroad.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/agreement/draft_answers.h"
#include "cli/frame/command.h"
#include "importer/draft/amendment.h"
#include "importer/draft/document.h"
#include "workload/client/confined_mirror.h"
#include "workload/databases/databases.h"

namespace holdfast::cli {
namespace {

std::unexpected<Error> cannot_extend(const DraftTarget& target, const std::string& why) {
  return fail(Code::invalid, "cli.draft.into", target.options.path, to_plain(why));
}

/// Only the agreement's mirror or a workload's party is taken for the app.
Result<std::string> choose_mirroring_party(const DraftTarget& target) {
  const agreement::Plan& plan = *target.plan;
  std::set<std::string> likely;
  for (const agreement::Workload& each : plan.workloads) likely.insert(plan.parties[each.party].name);
  if (plan.mirrored_by) likely = {plan.parties[plan.mirrored_by->party].name};
  std::string name = target.options.app.empty() && likely.size() == 1 ? *likely.begin() : target.options.app;
  const auto is_at_home = [&plan](const agreement::Party& party) {
    return std::ranges::all_of(party.countries, [&plan](const std::string& each) { return plan.is_home(each); });
  };
  std::vector<std::string> others;
  for (const agreement::Party& each : plan.parties) {
    if (each.role == agreement::Role::recipient && is_at_home(each) && (likely.empty() || likely.contains(each.name)))
      others.push_back(each.name);
  }
  const std::string advice = fmt::format("the party as which the app runs in {} with --app {}", plan.home_name,
                                         others.empty() ? "NAME" : fmt::to_string(fmt::join(others, " or ")));
  const auto party = std::ranges::find(plan.parties, name, &agreement::Party::name);
  if (party == plan.parties.end())
    return cannot_extend(target, (name.empty() ? "name " : "there is no party '" + name + "'; name ") + advice);
  if (plan.mirrored_by && !likely.contains(name))
    return cannot_extend(
        target, fmt::format("'{}' is already the mirror; omit --app, or change 'mirrored-by'", *likely.begin()));
  if (is_at_home(*party) || target.options.allows_abroad) return name;
  const bool is_the_app = party->role == agreement::Role::recipient && others.empty();
  return cannot_extend(
      target, fmt::format("'{}' is abroad or run from there, and a mirror sees all values. Name {}{}", name, advice,
                          is_the_app ? ". If it does run abroad, pass --allow-abroad" : ""));
}

Result<std::string> choose_database_container(const DraftTarget& target) {
  const std::string& given = target.options.container;
  if (!given.empty() && !sealed::is_container_name(given))
    return cannot_extend(target, "--container expects the name of a container or Compose service, such as db");
  const auto is_under_runc = [&target](const agreement::Workload& each) {
    return !each.is_kubernetes && target.plan->parties[each.party].name == target.app;
  };
  if (!given.empty() || std::ranges::none_of(target.plan->workloads, is_under_runc)) return given;
  const std::string path = std::filesystem::path(target.options.path).replace_filename("workload.yaml");
  const Result<workload::WorkloadFile> file =
      workload::parse_workload_file(path, [](std::string_view) {}, {.omits_mirror = true});
  if (!file)
    return cannot_extend(target,
                         "name the database's container with --container NAME, or correct " + file.error().text());
  using Engine = workload::Database::Engine;
  const std::vector<std::string> found =
      workload::server_containers(file->spec, target.options.is_mysql ? Engine::mysql : Engine::postgres);
  if (found.size() == 1) return found.front();
  return cannot_extend(target, fmt::format("name this database's container or host with --container {}",
                                           found.empty() ? "NAME" : fmt::to_string(fmt::join(found, " or "))));
}

}  // namespace

Result<DraftTarget> DraftTarget::read(Options options) {
  DraftTarget out{std::move(options)};
  HF_CHECK(require_no_pipe(out.options.path));
  HF_TRY(out.document, read_agreement_text(out.options.path));
  if (const auto note = Note::parse(out.document); note && !note->signatures.empty())
    return cannot_extend(out, "this file is signed; name the unsigned document");
  HF_TRY(out.plan, read_plan_without_keys(out.options.path, out.options.rules));
  HF_TRY(out.app, choose_mirroring_party(out));
  HF_TRY(out.container, choose_database_container(out));
  return out;
}

Result<std::string> DraftTarget::extend(const importer::draft::Source& source, importer::draft::Proposal& proposal,
                                        const std::string& mail_sign_in) const {
  importer::draft::Proposal added = proposal;
  std::vector<importer::draft::Remark> remarks;
  for (const agreement::Collection& each : plan->collections) {
    const bool is_from_app =
        std::ranges::any_of(each.depositors, [this](auto party) { return plan->parties[party].name == app; });
    if (std::erase_if(added.collections, [&each](const auto& drafted) { return drafted.name == each.name; }) == 0) {
      if (is_from_app)
        remarks.push_back(
            {each.name, "in the agreement, but not in this mapping. If an earlier draft added it, delete it"});
      continue;
    }
    if (!is_from_app) {
      return cannot_extend(*this,
                           fmt::format("the collection '{}' exists; add '{}' to its 'from', or leave its table out "
                                       "with --exclude",
                                       each.name, app));
    }
    remarks.push_back({each.name, "already in the agreement, and unchanged; compare its fields with the mapping"});
  }
  importer::draft::Answers answers;
  answers.depositor = app;
  answers.keep = options.keep.empty() ? kKeepOfMirrored : options.keep;
  answers.allows_abroad = true;  // The app's country has been checked.
  const importer::draft::Amendment amendment{
      app, std::ranges::find(plan->parties, agreement::Role::trustee, &agreement::Party::role)->name,
      plan->collections.empty() ? proposal.id_category.name : "",
      importer::draft::write_collections(source, added, answers), mail_sign_in};
  HF_TRY(std::string text, of_file(importer::draft::amend_document(document, amendment), options.path));
  const agreement::Checked checked = check_without_keys(text, options.rules);
  if (!checked.plan)
    return cannot_extend(*this,
                         "nothing was written, because the result would be invalid: " + checked.findings.at(0).message);
  const std::vector<analysis::Way> before = ways_abroad(plan);
  for (const analysis::Way& way : ways_abroad(checked.plan)) {
    if (std::ranges::count(before, way.text, &analysis::Way::text) == 0) remarks.push_back({"abroad", way.text});
  }
  proposal.doubts.insert(proposal.doubts.begin(), remarks.begin(), remarks.end());
  return text;
}

Result<bool> DraftTarget::turn_mirror_on(const std::string& workload) const {
  HF_TRY(std::string text, read_file(workload));
  agreement::normalise_saved_text(text);
  const auto has_mirror = [&text] {
    agreement::Findings findings;
    const std::optional<agreement::Node> root = agreement::read_yaml(text, findings);
    return root && findings.empty() && root->find("mirror");
  };
  if (has_mirror()) return true;
  text += "mirror: mirror.yaml\n";
  if (!has_mirror()) return false;
  HF_CHECK(write(workload, text));
  return true;
}

Result<void> DraftTarget::write(const std::string& path, std::string_view text) const {
  HF_TRY(const std::string present, read_file(options.path));
  const bool has_returns = present.find("\r\n") != std::string::npos;
  std::string content;
  for (const char c : text) content.append(c == '\n' && has_returns ? "\r" : "").push_back(c);
  struct stat facts {};
  if (::stat(options.path.c_str(), &facts) != 0) return workload::system_failure("read " + options.path);
  HF_CHECK(write_output(path, content, facts.st_mode & 0666U));
  if (::geteuid() == 0 && ::chown(path.c_str(), facts.st_uid, facts.st_gid) != 0)
    print_warning(path + " now belongs to root");
  return {};
}

}  // namespace holdfast::cli
