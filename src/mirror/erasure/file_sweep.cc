#include "mirror/erasure/file_sweep.h"

#include <algorithm>
#include <filesystem>

namespace holdfast::mirror {
namespace {

using Rule = KnownFile::Rule;

constexpr std::size_t kPathsPerBatch = 1000;

struct ListedFile {
  std::set<std::string> versions;
  std::vector<const KnownFile*> locations;  ///< that cover it
};
using Listing = std::map<std::string, ListedFile>;

Result<Listing> list_known(FileStore& store, std::span<const KnownFile> known, SweptFiles& out) {
  std::map<std::pair<std::string, bool>, const KnownFile*> distinct;
  for (const KnownFile& file : known) {
    const KnownFile*& strictest = distinct[{file.location.path, file.location.is_prefix}];
    if (!strictest || strictest->rule < file.rule) strictest = &file;
  }
  Listing listing;
  for (const auto& entry : distinct) {
    const KnownFile* const file = entry.second;
    const Result<void> listed = store.list(file->location, [&](StoredObject object) {
      ListedFile& found = listing[object.path];
      found.versions.insert(std::move(object.version));
      found.locations.push_back(file);
      return true;
    });
    if (listed) continue;
    if (listed.error().code != Code::invalid) return std::unexpected(listed.error());
    if (file->rule == Rule::remove || file->rule == Rule::report) out.refusal = listed.error().what;
  }
  return listing;
}

/// Adds the thumbnails that no row names. Returns the files from which each can have been made.
Result<std::multimap<std::string, std::string>> list_variants(FileStore& store, std::span<const KnownFile> known,
                                                              Listing& listing) {
  std::multimap<std::string, const KnownFile*> by_start;
  std::set<std::string> starts;
  for (const KnownFile& file : known) {
    if (!file.mapped || file.mapped->variants.empty() || !check_location(file.location)) continue;
    const std::string start =
        std::filesystem::path(file.location.path).replace_extension().string() + file.mapped->variants;
    by_start.emplace(*starts.insert(start).first, &file);
  }
  std::multimap<std::string, std::string> originals;
  if (starts.empty()) return originals;
  HF_CHECK(store.list_by_start(starts, [&](const StoredObject& object) {
    ListedFile& found = listing[object.path];
    found.versions.insert(object.version);
    for (std::size_t size = 1; size <= object.path.size(); ++size) {
      for (auto [each, end] = by_start.equal_range(object.path.substr(0, size)); each != end; ++each) {
        found.locations.push_back(each->second);
        originals.emplace(object.path, each->second->location.path);
      }
    }
    return true;
  }));
  return originals;
}

std::vector<std::set<std::string>> batches_of(const std::set<std::string>& paths) {
  std::vector<std::set<std::string>> out;
  for (const std::string& path : paths) {
    if (out.empty() || out.back().size() == kPathsPerBatch) out.emplace_back();
    out.back().insert(path);
  }
  return out;
}

Claim claim_on(const Claims& claims, const std::string& path) {
  const auto find = [](const std::map<std::string, Claim>& all, const std::string& name) {
    const auto found = all.find(name);
    return found == all.end() ? Claim::none : found->second;
  };
  Claim out = find(claims.paths, path);
  for (const std::string& folder : folders_of(path)) out = std::max(out, find(claims.prefixes, folder));
  return out;
}

/// Whoever needs a file also needs its variants.
Result<Claims> ask_with_originals(const AskClaims& ask, const std::set<std::string>& paths,
                                  const std::multimap<std::string, std::string>& originals) {
  std::set<std::string> all = paths;
  for (const auto& [variant, original] : originals) {
    if (paths.contains(variant)) all.insert(original);
  }
  HF_TRY(Claims claims, ask(all));
  for (const auto& [variant, original] : originals) {
    if (const Claim claim = claim_on(claims, original); claim != Claim::none)
      claims.paths[variant] = std::max(claim, claim_on(claims, variant));
  }
  return claims;
}

/// A prefix such as "users/" || name covers everybody if the name is empty.
bool contains_claimed_prefix(const Claims& claims, const FileLocation& location) {
  const auto below = claims.prefixes.lower_bound(location.path + "/");
  return location.is_prefix && below != claims.prefixes.end() && below->first.starts_with(location.path + "/");
}

void classify(const Listing& listing, const Claims& claims, SweptFiles& out) {
  for (const auto& [path, file] : listing) {
    std::optional<Rule> rule;
    for (const KnownFile* const known : file.locations) {
      if (known->rule == Rule::keep || !contains_claimed_prefix(claims, known->location)) {
        rule = std::max(rule.value_or(known->rule), known->rule);
      } else if (known->rule != Rule::outdated) {
        out.refusal = "one of the person's prefixes contains somebody else's; correct the mapping or the row";
      }
    }
    if (!rule) continue;
    const Claim claim = claim_on(claims, path);
    bool is_shared = claims.paths.contains(path), is_in_own_folder = false;
    for (const KnownFile* const known : file.locations) {
      is_shared = is_shared || claims.prefixes.contains(known->location.path) ||
                  contains_claimed_prefix(claims, known->location);
      is_in_own_folder = is_in_own_folder || known->location.is_prefix;
    }
    // Somebody else's prefix around this person's is probably a mistake, and must not pass for a need.
    if (rule == Rule::keep || (claim == Claim::needed && (is_shared || !is_in_own_folder))) {
      out.needed.insert(path);
      if (rule != Rule::keep && (file.versions.size() > 1 || !is_shared)) ++out.uncertain;
    } else if (rule == Rule::report) {
      out.reported.insert(path);
    } else {
      (rule == Rule::outdated || claim != Claim::none ? out.doubtful : out.removable).insert(path);
    }
  }
}

/// The app may expect another person's folder to exist, even while it is empty.
Result<void> remove_unclaimed_folders(FileStore& store, std::span<const KnownFile> known, const AskClaims& ask) {
  std::set<std::string> folders;
  for (const KnownFile& file : known) {
    if (file.location.is_prefix && file.rule == Rule::remove) folders.insert(file.location.path + "/");
  }
  for (const auto& batch : batches_of(folders)) {
    HF_TRY(const Claims claims, ask(batch));
    for (const std::string& folder : batch) {
      if (claim_on(claims, folder) == Claim::none) HF_CHECK(store.remove_empty_folders({folder, true}));
    }
  }
  return {};
}

}  // namespace

Result<SweptFiles> sweep_files(FileStore& store, std::span<const KnownFile> known, const AskClaims& ask, Sweep mode) {
  SweptFiles out;
  HF_TRY(Listing listing, list_known(store, known, out));
  HF_TRY(const auto originals, list_variants(store, known, listing));
  std::set<std::string> paths;
  for (const auto& [path, file] : listing) paths.insert(path);
  HF_TRY(Claims claims, paths.empty() ? Claims() : ask_with_originals(ask, paths, originals));
  classify(listing, claims, out);
  if (mode == Sweep::look) return out;
  bool is_fresh = true;
  for (const auto& batch : batches_of(out.removable)) {
    if (!std::exchange(is_fresh, false)) {
      HF_TRY(claims, ask_with_originals(ask, batch, originals));
    }
    std::vector<StoredObject> objects;
    for (const std::string& path : batch) {
      if (claim_on(claims, path) != Claim::none) continue;
      for (const std::string& version : listing.at(path).versions) objects.push_back({path, version});
    }
    HF_CHECK(store.remove(objects));
  }
  if (out.refusal.empty()) HF_CHECK(remove_unclaimed_folders(store, known, ask));
  return out;
}

}  // namespace holdfast::mirror
