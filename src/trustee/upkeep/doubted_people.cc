// Each blob is a list of pseudonyms, named by its hash. A crash can leave the old blobs beside the new ones, and both
// lists then apply until the mirror reports again.
#include "trustee/upkeep/doubted_people.h"

#include <algorithm>

#include "base/hash.h"

namespace holdfast::trustee {
namespace {

constexpr std::string_view kDoubtedPrefix = "mirror/withheld/";
constexpr std::size_t kDoubtedPerBlob = 65'536;

Result<std::vector<std::string>> doubted_blobs(const storage::Store& store) {
  std::vector<std::string> out;
  while (true) {
    HF_TRY(const auto page, store.list_blobs(kDoubtedPrefix, out.empty() ? "" : out.back(), 256));
    if (page.empty()) return out;
    out.insert(out.end(), page.begin(), page.end());
  }
}

void sort_distinct(std::vector<Pseudonym>& people) {
  std::sort(people.begin(), people.end());
  people.erase(std::unique(people.begin(), people.end()), people.end());
}

}  // namespace

void DoubtedPeople::publish(std::vector<Pseudonym> sorted) {
  sorted_ = std::make_shared<const std::vector<Pseudonym>>(std::move(sorted));
  is_empty_ = all()->empty();
}

bool DoubtedPeople::contains(const Pseudonym& who) const {
  if (is_empty_) return false;
  const auto people = all();
  return std::binary_search(people->begin(), people->end(), who);
}

Result<void> DoubtedPeople::load(const storage::Store& store) {
  HF_TRY(const auto names, doubted_blobs(store));
  std::vector<Pseudonym> people;
  for (const std::string& name : names) {
    HF_TRY(const auto stored, store.get_blob(name));
    if (!stored) continue;
    ByteReader in(*stored);
    while (const auto who = Pseudonym::from(in.take(Pseudonym::kSize))) people.push_back(*who);
  }
  sort_distinct(people);
  publish(std::move(people));
  return {};
}

Result<bool> DoubtedPeople::replace(storage::Store& store, std::vector<Pseudonym> people) {
  sort_distinct(people);
  if (people == *all()) return false;
  HF_TRY(std::vector<std::string> outdated, doubted_blobs(store));
  for (std::size_t first = 0; first < people.size(); first += kDoubtedPerBlob) {
    Bytes list;
    for (std::size_t i = first; i < std::min(people.size(), first + kDoubtedPerBlob); ++i) list += people[i].view();
    const std::string name = std::string(kDoubtedPrefix) + to_hex(sha256(list).view());
    const storage::Blob blob{name, std::move(list)};
    HF_CHECK(store.put_blobs({&blob, 1}));
    std::erase(outdated, name);
  }
  if (!outdated.empty()) HF_CHECK(store.delete_blobs(outdated));
  publish(std::move(people));
  return true;
}

}  // namespace holdfast::trustee
