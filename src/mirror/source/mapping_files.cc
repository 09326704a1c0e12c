#include "mirror/source/mapping_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <ranges>

#include "mirror/source/file_list.h"

namespace holdfast::mirror {
namespace {

using agreement::Findings;
using agreement::Node;
using agreement::Terms;

std::string root_of(const StoreAddress& store) {
  std::error_code failed;
  std::string out =
      store.s3.empty()
          ? std::filesystem::weakly_canonical(std::filesystem::absolute(store.folder, failed), failed).string()
          : store.s3;
  if (failed) out = store.folder;
  return out.ends_with('/') ? out : out + '/';
}

void read_list(const Terms& terms, const CollectionMapping& mapped, FileMapping& file, Findings& findings) {
  std::string names = "*", relative_to = "''";
  read_text(terms.optional("names"), names, findings);
  read_text(terms.optional("relative-to"), relative_to, findings);
  for (const auto step : std::views::split(names, '.')) file.steps.emplace_back(step.begin(), step.end());
  file.sql = list_sql(mapped, file.sql, relative_to);
}

}  // namespace

void read_text(const Node* node, std::string& out, Findings& findings) {
  if (const std::string* const text = node ? text_of(*node, "a text", findings) : nullptr) out = *text;
}

std::vector<StoreAddress> read_stores(const Node& node, Findings& findings) {
  std::vector<StoreAddress> out;
  each_named(node, "stores", 100, findings, [&](const Node::Member& member) {
    const Terms terms(member.value, "a store", {"folder", "s3", "region", "credentials-file"}, findings);
    StoreAddress store;
    store.name = member.key;
    read_text(terms.optional("folder"), store.folder, findings);
    read_text(terms.optional("s3"), store.s3, findings);
    read_text(terms.optional("region"), store.region, findings);
    read_text(terms.optional("credentials-file"), store.credentials_file, findings);
    const bool is_url = store.s3.starts_with("http://") || store.s3.starts_with("https://");
    if (store.folder.empty() ? !is_url : !store.s3.empty())
      findings.add(kMappingError, member.value.at, "expected either a 'folder', or the bucket's http(s) URL in 's3'");
    // A row that names a file through one store could not protect it from a removal through the other.
    for (const StoreAddress& other : out) {
      if (root_of(store).starts_with(root_of(other)) || root_of(other).starts_with(root_of(store)))
        findings.add(kMappingError, member.value.at,
                     "this store overlaps " + other.name + "; use one store, and put the rest into the paths");
    }
    out.push_back(std::move(store));
  });
  return out;
}

std::vector<FileMapping> read_files(const Node& node, const CollectionMapping& mapped,
                                    const std::vector<StoreAddress>& stores, Findings& findings) {
  std::vector<FileMapping> out;
  each_named(node, "files", 64, findings, [&](const Node::Member& member) {
    const Terms terms(
        member.value, "a row's files",
        {"store", "path", "prefix", "list", "names", "relative-to", "variants", "copy-to", "name", "report-only"},
        findings);
    const auto refuse = [&](const std::string& why) { findings.add(kMappingError, member.value.at, why); };
    FileMapping file;
    file.is_prefix = terms.optional("prefix") != nullptr;
    read_text(terms.optional("store"), file.store, findings);
    const auto forms = {terms.optional("path"), terms.optional("prefix"), terms.optional("list")};
    for (const Node* const form : forms) read_text(form, file.sql, findings);
    read_text(terms.optional("variants"), file.variants, findings);
    read_text(terms.optional("copy-to"), file.copy_to, findings);
    read_text(terms.optional("name"), file.name_sql, findings);
    if (const Node* const flag = terms.optional("report-only"))
      file.is_report_only = boolean_of(*flag, kMappingError, findings);
    if (std::ranges::count(stores, file.store, &StoreAddress::name) == 0)
      refuse("expected 'store', with a name from 'stores'");
    if (file.sql.empty() || std::ranges::count(forms, nullptr) != 2)
      refuse("expected an SQL expression in either 'path' or 'prefix', or in 'list'");
    if (file.sql.starts_with('\'') && file.sql.find('\'', 1) == file.sql.size() - 1)
      refuse("every row would have the same files; use a column in the expression");
    if (terms.optional("list")) {
      read_list(terms, mapped, file, findings);
      if (file.steps.empty() || std::ranges::count(file.steps, "") > 0)
        refuse("expected keys with dots between them in 'names', such as sizes.*.file");
    } else if (terms.optional("names") || terms.optional("relative-to")) {
      refuse("'names' and 'relative-to' need a 'list'");
    }
    if (terms.optional("variants") &&
        (file.is_prefix || file.variants.find_first_of("_-.@~") != 0 || file.variants.find('/') != std::string::npos))
      refuse("'variants' needs a 'path' or a 'list', and a separator such as \"_\" that follows the file's name");
    if (!file.copy_to.empty() &&
        (!terms.optional("path") || std::ranges::count(out, file.copy_to, &FileMapping::copy_to) > 0))
      refuse("a field holds one file, so 'copy-to' needs a 'path' and a field of its own");
    file.definition = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", mapped.name, mapped.subject, mapped.where, file.store,
                                  file.is_prefix, file.sql);
    for (const Join& join : mapped.joins) file.definition += "\n" + join.on;
    for (const std::string& step : file.steps) file.definition += "\n" + step;
    out.push_back(std::move(file));
  });
  return out;
}

}  // namespace holdfast::mirror
