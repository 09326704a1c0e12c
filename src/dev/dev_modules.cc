#include "dev/dev_modules.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <set>
#include <utility>

#include "base/file.h"
#include "base/hash.h"
#include "workdir/named_file.h"
#include "sealed/formats/module.h"
#include "sealed/provenance/statement.h"

namespace holdfast::dev {
namespace {

namespace json = boost::json;

const std::pair<std::string, std::string> kJson{"Content-Type", "application/json"};

/// What nobody has committed to the source of: a tree of the module's file alone.
Result<std::string> statement_of(const std::string& name, const std::string& file, const Hash& hash,
                                 std::uint32_t version) {
  HF_TRY(const auto tree,
         sealed::SourceTree::create({{std::filesystem::path(file).filename().string(), sealed::SourceKind::file, hash}},
                                    Key256::random()));
  return sealed::to_json(sealed::ModuleStatement{
      name, hash, version, tree.commitment(), "holdfast dev, on trial", "unknown", {"on trial"}});
}

/// Answers the file's hash.
Result<std::string> release_one(const std::string& name, const std::string& file, const agreement::Plan& plan,
                                const DevFolder& folder, const ClientOptions& as_trustee) {
  HF_TRY(const std::string module, read_input(file, sealed::ModuleBounds{}.file_bytes_max));
  const Hash hash = sha256(module);
  HF_TRY(Client client, Client::create(as_trustee));
  HF_TRY(const KnownReleases known, known_releases(client, name));
  if (known.in_force == to_hex(hash.view())) return to_hex(hash.view());
  sealed::Envelope envelope;
  HF_TRY(envelope.payload, statement_of(name, file, hash, known.version + 1));
  folder.sign(envelope, plan);
  HF_CHECK(client.call("POST", "/v1/modules",
                       fmt::format(R"({{"envelope":{},"module":"{}"}})", envelope.encode(), to_base64(module)),
                       {kJson}));
  HF_CHECK(show_and_release(name, hash, envelope, plan, as_trustee));
  return to_hex(hash.view());
}

}  // namespace

Result<KnownReleases> known_releases(Client& client, const std::string& name) {
  HF_TRY(const auto answer, client.call("GET", "/v1/modules"));
  boost::system::error_code wrong;
  const json::value all = json::parse(answer.body, wrong);
  KnownReleases out;
  for (const json::value& each : wrong ? json::array() : all.at("modules").as_array()) {
    if (each.at("module").as_string() != name) continue;
    if (each.as_object().contains("in_force")) out.in_force = std::string(each.at("hash").as_string());
    out.version = std::max(out.version, each.at("version").to_number<std::uint32_t>());
  }
  return out;
}

Result<void> show_and_release(const std::string& name, const Hash& hash, const sealed::Envelope& envelope,
                              const agreement::Plan& plan, const ClientOptions& as_trustee) {
  HF_TRY(Client client, Client::create(as_trustee));
  for (const agreement::PartyIndex party : plan.release_seen_by(name)) {
    ClientOptions as_party = as_trustee;
    as_party.as = plan.parties[party].name;
    HF_TRY(Client sees, Client::create(as_party));
    HF_CHECK(sees.call("GET", "/v1/modules/" + to_hex(hash.view())));
  }
  HF_CHECK(client.call("POST", "/v1/modules/" + to_hex(hash.view()) + "/release", envelope.encode(), {kJson}));
  return {};
}

Result<DevModules> DevModules::create(const std::vector<std::string>& given, const std::string& agreement) {
  DevModules out;
  out.folder_ = std::filesystem::path(agreement).parent_path().string();
  for (const std::string& each : given) {
    const std::size_t at = each.find('=');
    if (at == std::string::npos || at == 0 || at + 1 == each.size()) {
      return fail(Code::invalid, "cli.usage", "--module",
                  "expected the module's name and its file, such as feed-ranker=ranker.wasm");
    }
    HF_CHECK(require_input(each.substr(at + 1)));
    out.given_[each.substr(0, at)] = each.substr(at + 1);
  }
  return out;
}

std::string DevModules::file_of(const std::string& module) const {
  const auto given = given_.find(module);
  return given != given_.end() ? given->second : (std::filesystem::path(folder_) / (module + ".wasm")).string();
}

void DevModules::release(const agreement::Plan& plan, const DevFolder& folder, const ClientOptions& as_trustee) {
  why_not_.clear();
  news_.clear();
  const auto before = std::exchange(in_force_, {});
  std::set<std::string> names;
  for (const agreement::Flow& flow : plan.flows) {
    if (flow.runs_module()) names.insert(flow.module);
  }
  for (const std::string& name : names) {
    const std::string file = file_of(name);
    std::error_code ignored;
    if (!std::filesystem::exists(file, ignored)) {
      why_not_[name] =
          fmt::format("its module is missing: put it at {}, or name it with --module {}=FILE", file, name);
    } else if (!plan.change_module) {
      why_not_[name] =
          "nobody can release its module: name the signers under 'changes', as in module: {signed-by: [operator, trustee]}";
    } else if (const auto released = release_one(name, file, plan, folder, as_trustee)) {
      in_force_[name] = *released;
      const auto old = before.find(name);
      if (old == before.end() || old->second != *released) {
        news_.push_back(fmt::format("module '{}': {} is in force", name, file));
      }
    } else {
      why_not_[name] = fmt::format("its module {} was not released: {}", file, released.error().text());
    }
    if (why_not_.contains(name)) keep_older(name, as_trustee);
  }
}

void DevModules::keep_older(const std::string& name, const ClientOptions& as_trustee) {
  auto client = Client::create(as_trustee);
  const auto known = client ? known_releases(*client, name) : Result<KnownReleases>(std::unexpected(client.error()));
  if (!known || known->in_force.empty()) return;
  in_force_[name] = known->in_force;
  news_.push_back(fmt::format("module '{}': the previous version stays in force; {}", name, why_not_.extract(name).mapped()));
}

std::string DevModules::hash_of(const std::string& module) const {
  const auto found = in_force_.find(module);
  return found == in_force_.end() ? std::string() : found->second;
}

std::optional<std::string> DevModules::why_not(const std::string& module) const {
  const auto found = why_not_.find(module);
  return found == why_not_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace holdfast::dev
