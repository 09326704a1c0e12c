#include "dev/dev_coverage.h"

#include <fmt/format.h>

#include <thread>

#include "base/plain.h"
#include "importer/draft/database_source.h"
#include "importer/draft/keys.h"
#include "importer/draft/proposal.h"
#include "mirror/erasure/live_rows.h"
#include "mirror/source/mapped_sql.h"
#include "workload/client/released_mapping.h"

namespace holdfast::dev {
namespace {

std::string some_of(const std::vector<std::string>& names) {
  constexpr std::size_t kShownMax = 12;
  const std::size_t shown = std::min(names.size(), kShownMax);
  return fmt::format("{}{}", fmt::join(std::span(names).first(shown), ", "),
                     shown < names.size() ? fmt::format(" and {} more", names.size() - shown) : "");
}

Result<std::string> describe_coverage(const std::string& url, const mirror::Mapping& mapping) {
  namespace draft = importer::draft;
  HF_TRY(mirror::Connection database, mirror::Connection::open(url));
  std::set<std::string> covered;
  if (!mapping.collections.empty()) {
    HF_TRY(mirror::Connection mirrored, mirror::connect_to_source(mapping));
    HF_TRY(const mirror::Catalogue catalogue, mirror::read_catalogue(mirrored, mapping));
    for (const std::string& table : copied_tables(mapping)) {
      std::string name = catalogue.at(table).name;
      std::erase(name, '"');
      covered.insert(std::move(name));
    }
  }
  HF_TRY(draft::Source source, draft::read_catalogue(database, url, {}));
  HF_CHECK(draft::sample_tables(database, source, [](std::uint64_t, std::uint64_t) {}));
  draft::infer_keys(source);
  HF_TRY(const draft::Proposal proposal, draft::propose(source));
  std::vector<std::string> personal;
  std::size_t mapped = 0, unrelated = 0;
  for (const draft::SourceTable& table : source.tables) {
    const std::string name = (table.schema.empty() ? database.database() : table.schema) + "." + table.name;
    if (covered.contains(name)) {
      ++mapped;
    } else if (mapping.ignores(name, "") || std::ranges::count(proposal.coverage.unrelated, table.label) > 0) {
      ++unrelated;
    } else if (table.unusable.empty()) {
      personal.push_back(table.label);
    }
  }
  return fmt::format("{} mapped, {} possibly personal{}, {} apparently unrelated", counted(mapped, "table", "tables"),
                     personal.size(), personal.empty() ? "" : " (" + some_of(personal) + ")", unrelated);
}

/// The account with the highest id is usually the one that the developer has just used.
Result<std::string> describe_leftovers(const mirror::Mapping& mapping, const agreement::Plan& plan) {
  HF_TRY(mirror::Connection database, mirror::connect_to_source(mapping));
  HF_TRY(const mirror::Catalogue catalogue, mirror::read_catalogue(database, mapping));
  const mirror::CollectionMapping& people = mapping.collections.front();
  HF_TRY(const std::string from, mirror::from_sql(catalogue, people));
  HF_TRY(const auto newest,
         database.query(fmt::format("SELECT {0} FROM {1} WHERE {2} AND {0} IS NOT NULL ORDER BY 1 DESC LIMIT 1",
                                    mirror::enclosed(people.subject), from, mirror::is_attributed_sql(people))));
  if (newest.empty()) return std::string();
  const std::string id = newest.front()[0].value_or("");
  const mirror::LiveRows live{database, mapping, catalogue, &plan};
  HF_TRY(const mirror::Identifiers identifiers, live.identifiers_of(people.id_prefix + id));
  HF_TRY(const mirror::Residue residue, mirror::search_residue(mapping, live.search_scope(),
                                                               {{identifiers, catalogue.at(people.table).name, id,
                                                                 mirror::SearchedPerson::Account::living}}));
  const std::set<std::string> copied = copied_tables(mapping);
  std::vector<std::string> places;
  for (const auto* const matches : {&residue.people.front().matches, &residue.people.front().possible}) {
    for (const mirror::ResidueMatch& match : *matches) {
      const auto is_there = [&](const std::string& table) { return catalogue.at(table).name == match.table; };
      if (std::ranges::none_of(copied, is_there)) places.push_back(match.table + "." + match.column);
    }
  }
  if (places.empty()) return std::string();
  return fmt::format("an erasure of account {}{} would leave {}, unless the app or 'clean-up' removes that",
                     people.id_prefix, id, some_of(places));
}

/// A database that is starting or has no people yet gives no line.
std::vector<std::string> look_at_databases(const std::map<std::string, std::string>& databases,
                                           const std::optional<workload::ReleasedMapping>& released,
                                           const agreement::Plan& plan) {
  std::vector<std::string> out;
  for (const auto& [container, url] : databases) {
    const bool is_mirrored = released && released->container == container;
    mirror::Mapping mapping = is_mirrored ? released->mapping : mirror::Mapping();
    mapping.source = is_mirrored ? with_database(url, released->database) : url;
    if (const auto coverage = describe_coverage(mapping.source, mapping))
      out.push_back(to_plain(fmt::format("coverage of {}: {}", container, *coverage)));
    if (!is_mirrored) continue;
    if (const auto leftovers = describe_leftovers(mapping, plan); leftovers && !leftovers->empty())
      out.push_back(to_plain(*leftovers));
  }
  return out;
}

}  // namespace

std::set<std::string> copied_tables(const mirror::Mapping& mapping) {
  std::set<std::string> out;
  for (const mirror::CollectionMapping& each : mapping.collections) {
    out.insert(each.table);
    for (const mirror::Join& join : each.joins) {
      const auto reads_it = [&join](const auto& field) { return mirror::has_word(field.second, join.alias); };
      if (std::ranges::any_of(each.fields, reads_it)) out.insert(join.table);
    }
  }
  return out;
}

std::string with_database(std::string url, const std::string& database) {
  const std::size_t query = url.find('?'), path = url.rfind('/', query) + 1;
  return url.replace(path, query - path, percent_encode(database));
}

std::vector<std::string> DevCoverage::step(const std::map<std::string, std::string>& databases,
                                           const sealed::WorkloadSpec& spec, const agreement::PlanPtr& plan) {
  using Clock = std::chrono::steady_clock;
  constexpr int kRestFactor = 20;
  if (is_looking()) {
    if (looking_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return {};
    due_ = Clock::now() + std::max<Clock::duration>(std::chrono::seconds(10), kRestFactor * (Clock::now() - begun_));
    return looking_.get();
  }
  if (databases.empty() || Clock::now() < due_) return {};
  begun_ = Clock::now();
  std::packaged_task<std::vector<std::string>()> task([databases, released = workload::find_released_mapping(spec),
                                                       plan] { return look_at_databases(databases, released, *plan); });
  looking_ = task.get_future();
  std::thread(std::move(task)).detach();
  return {};
}

}  // namespace holdfast::dev
