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

struct SweptPerson {
  const FilesOfPerson* files = nullptr;
  Listing listing{};
  /// For each thumbnail that no row names, the files from which it can have been made.
  std::multimap<std::string, std::string> originals{};
  Result<SweptFiles> result{};
};

Result<void> list_known(FileStore& store, SweptPerson& person) {
  std::map<std::pair<std::string, bool>, const KnownFile*> distinct;
  for (const KnownFile& file : person.files->known) {
    const KnownFile*& strictest = distinct[{file.location.path, file.location.is_prefix}];
    if (!strictest || strictest->rule < file.rule) strictest = &file;
  }
  for (const auto& entry : distinct) {
    const KnownFile* const file = entry.second;
    const Result<void> listed = store.list(file->location, [&](StoredObject object) {
      ListedFile& found = person.listing[object.path];
      found.versions.insert(std::move(object.version));
      found.locations.push_back(file);
      return true;
    });
    if (listed) continue;
    if (listed.error().code != Code::invalid) return std::unexpected(listed.error());
    if (file->rule == Rule::remove || file->rule == Rule::report) person.result->refusal = listed.error().what;
  }
  // Any of the person's files may be in a held list whose names are not known.
  const auto overlong = distinct.find({std::string(kOverlongList), false});
  if (overlong != distinct.end() && overlong->second->rule == Rule::keep) {
    person.listing.clear();
    person.result->refusal = check_location(overlong->second->location).error().what;
  }
  return {};
}

/// Reads each folder once for all people. A folder that fails must fail only those who have files in it.
void list_variants(FileStore& store, std::span<SweptPerson> people) {
  std::multimap<std::string, std::pair<SweptPerson*, const KnownFile*>> by_start;
  std::set<std::string> starts;
  for (SweptPerson& person : people) {
    for (const KnownFile& file : person.files->known) {
      if (!file.mapped || file.mapped->variants.empty() || !check_location(file.location)) continue;
      const std::string start =
          std::filesystem::path(file.location.path).replace_extension().string() + file.mapped->variants;
      by_start.emplace(*starts.insert(start).first, std::pair(&person, &file));
    }
  }
  if (starts.empty()) return;
  const Result<void> listed = store.list_by_start(starts, [&](const StoredObject& object) {
    for (std::size_t size = 1; size <= object.path.size(); ++size) {
      for (auto [each, end] = by_start.equal_range(object.path.substr(0, size)); each != end; ++each) {
        const auto [person, file] = each->second;
        ListedFile& found = person->listing[object.path];
        found.versions.insert(object.version);
        found.locations.push_back(file);
        person->originals.emplace(object.path, file->location.path);
      }
    }
    return true;
  });
  if (listed) return;
  if (people.size() == 1) {
    people.front().result = std::unexpected(listed.error());
    return;
  }
  for (SweptPerson& person : people) person = {person.files};
  list_variants(store, people.first(people.size() / 2));
  list_variants(store, people.subspan(people.size() / 2));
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

PathsOfPerson with_originals(const SweptPerson& person, const std::set<std::string>& paths) {
  PathsOfPerson out{person.files->subject, paths};
  for (const std::string& path : paths) {
    for (auto [each, end] = person.originals.equal_range(path); each != end; ++each) out.paths.insert(each->second);
  }
  return out;
}

/// A claim on a file also covers its variants.
Result<Claims> extend_to_variants(Result<Claims> asked, const SweptPerson& person) {
  HF_TRY(Claims claims, std::move(asked));
  for (const auto& [variant, original] : person.originals) {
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

/// Each ends with its separator, so that the claims on it include its own prefix.
std::set<std::string> removable_folders(const SweptPerson& person) {
  std::set<std::string> out;
  for (const KnownFile& file : person.files->known) {
    if (file.location.is_prefix && file.rule == Rule::remove) out.insert(file.location.path + "/");
  }
  return out;
}

/// What the decision about the person's files depends on.
PathsOfPerson question_of(const SweptPerson& person, Sweep mode) {
  // Both passes must see the same claims, or a look would find removable what the removal refuses.
  std::set<std::string> paths;
  if (mode == Sweep::remove || !person.listing.empty()) paths = removable_folders(person);
  for (const auto& [path, file] : person.listing) paths.insert(path);
  return with_originals(person, paths);
}

/// `first` is the response to question_of. It serves for one batch of removals.
Result<void> sweep_person(FileStore& store, SweptPerson& person, Result<Claims> first, const AskClaims& ask,
                          Sweep mode) {
  SweptFiles& out = *person.result;
  HF_TRY(Claims claims, extend_to_variants(std::move(first), person));
  classify(person.listing, claims, out);
  if (mode == Sweep::look) return {};
  std::size_t covered = 0;
  const auto refresh = [&](const std::set<std::string>& batch) -> Result<void> {
    covered += batch.size();
    if (covered <= kPathsPerBatch) return {};
    const PathsOfPerson question = with_originals(person, batch);
    HF_TRY(claims, extend_to_variants(std::move(ask({&question, 1}).front()), person));
    return {};
  };
  for (const auto& batch : batches_of(out.removable)) {
    HF_CHECK(refresh(batch));
    std::vector<StoredObject> objects;
    for (const std::string& path : batch) {
      if (claim_on(claims, path) != Claim::none) continue;
      for (const std::string& version : person.listing.at(path).versions) objects.push_back({path, version});
    }
    HF_CHECK(store.remove(objects));
  }
  if (!out.refusal.empty()) return {};
  // The app may expect another person's folder to exist, even while it is empty.
  for (const auto& batch : batches_of(removable_folders(person))) {
    HF_CHECK(refresh(batch));
    for (const std::string& folder : batch) {
      if (claim_on(claims, folder) == Claim::none) HF_CHECK(store.remove_empty_folders({folder, true}));
    }
  }
  return {};
}

}  // namespace

Result<void> check_lists_fit(std::span<const KnownFile> files) {
  for (const KnownFile& file : files) {
    if (file.location.path == kOverlongList && file.rule != Rule::keep) return check_location(file.location);
  }
  return {};
}

std::vector<Result<SweptFiles>> sweep_files(FileStore& store, std::span<const FilesOfPerson> people,
                                            const AskClaims& ask, Sweep mode) {
  std::vector<SweptPerson> swept;
  swept.reserve(people.size());
  for (const FilesOfPerson& person : people) swept.push_back({&person});
  list_variants(store, swept);
  std::vector<SweptPerson*> batch;
  std::vector<PathsOfPerson> questions;
  std::size_t paths = 0;
  const auto sweep_batch = [&] {
    std::vector<Result<Claims>> claims = batch.empty() ? std::vector<Result<Claims>>() : ask(questions);
    for (std::size_t i = 0; i < batch.size(); ++i) {
      if (const Result<void> done = sweep_person(store, *batch[i], std::move(claims[i]), ask, mode); !done)
        batch[i]->result = std::unexpected(done.error());
      batch[i]->listing.clear();
    }
    batch.clear();
    questions.clear();
    paths = 0;
  };
  for (SweptPerson& person : swept) {
    if (!person.result) continue;
    if (const Result<void> listed = list_known(store, person); !listed) person.result = std::unexpected(listed.error());
    PathsOfPerson question = question_of(person, mode);
    if (!person.result || question.paths.empty()) continue;
    if (paths + question.paths.size() > kPathsPerBatch) sweep_batch();
    paths += question.paths.size();
    batch.push_back(&person);
    questions.push_back(std::move(question));
  }
  sweep_batch();
  std::vector<Result<SweptFiles>> out;
  out.reserve(swept.size());
  for (SweptPerson& person : swept) out.push_back(std::move(person.result));
  return out;
}

}  // namespace holdfast::mirror
