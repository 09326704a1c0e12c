#include "importer/deferred/import_graph.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "importer/deferred/import_spool.h"

namespace holdfast::importer {
namespace {

/// Takes an array from the front of `memory`. Every T here is aligned to eight bytes.
template <class T>
std::span<T> carve(void*& memory, std::size_t count) {
  const std::span<T> out(static_cast<T*>(memory), count);
  memory = out.data() + count;
  return out;
}

}  // namespace

Result<ReferenceGraph> ReferenceGraph::create(const Size& size) {
  ReferenceGraph graph;
  HF_TRY(graph.memory_, map_scratch(size.rows * (sizeof(Row) + sizeof(Person) + sizeof(std::uint64_t)) +
                                    (size.references + size.claims) * sizeof(Link)));
  void* next = graph.memory_.get();
  graph.rows_ = carve<Row>(next, size.rows);
  graph.people_ = carve<Person>(next, size.rows);
  graph.stack_ = carve<std::uint64_t>(next, size.rows);
  graph.references_ = carve<Link>(next, size.references);
  graph.claims_ = carve<Link>(next, size.claims);
  return graph;
}

void ReferenceGraph::add_row(std::uint64_t subject, bool creates) { rows_[added_.rows++] = {subject, creates, false}; }

void ReferenceGraph::add_reference(std::uint64_t missing_person) {
  references_[added_.references++] = {missing_person, added_.rows - 1};
}

void ReferenceGraph::add_claim(std::uint64_t unique_value) {
  claims_[added_.claims++] = {unique_value, added_.rows - 1};
}

ReferenceGraph::Person* ReferenceGraph::find(std::uint64_t id) {
  const auto found = std::ranges::lower_bound(people_, id, {}, &Person::id);
  return found == people_.end() || found->id != id ? nullptr : &*found;
}

void ReferenceGraph::count_people() {
  std::size_t creating = 0, distinct = 0;
  for (const Row& row : rows_) {
    if (row.creates) people_[creating++] = {row.subject, 1, false};
  }
  std::ranges::sort(people_.first(creating), {}, &Person::id);
  for (const Person& person : people_.first(creating)) {
    if (distinct > 0 && people_[distinct - 1].id == person.id) {
      ++people_[distinct - 1].standing_rows;
    } else {
      people_[distinct++] = person;
    }
  }
  people_ = people_.first(distinct);
}

void ReferenceGraph::fell(std::uint64_t row) {
  std::size_t depth = 0;
  const auto push = [&](std::uint64_t at) {
    if (!std::exchange(rows_[at].has_fallen, true)) stack_[depth++] = at;
  };
  for (push(row); depth > 0;) {
    const Row& fallen = rows_[stack_[--depth]];
    if (!fallen.creates || --find(fallen.subject)->standing_rows > 0) continue;
    auto link = std::ranges::lower_bound(references_, fallen.subject, {}, &Link::value);
    for (; link != references_.end() && link->value == fallen.subject; ++link) push(link->row);
  }
}

void ReferenceGraph::solve() {
  const auto in_order = [](const Link& a, const Link& b) {
    return std::tie(a.value, a.row) < std::tie(b.value, b.row);
  };
  std::ranges::sort(references_, in_order);
  std::ranges::sort(claims_, in_order);
  count_people();
  for (const Link& reference : references_) {
    if (find(reference.value) == nullptr) fell(reference.row);
  }
  // The first standing row gets a unique value.
  const Link* first = nullptr;
  for (const Link& claim : claims_) {
    if (rows_[claim.row].has_fallen) continue;
    if (first == nullptr || first->value != claim.value) first = &claim;
    if (rows_[first->row].subject != rows_[claim.row].subject) fell(claim.row);
  }
  for (const Link& reference : references_) {
    if (!rows_[reference.row].has_fallen) find(reference.value)->is_needed = true;
  }
}

bool ReferenceGraph::take_needed(std::uint64_t person) {
  Person* const found = find(person);
  return found != nullptr && std::exchange(found->is_needed, false);
}

}  // namespace holdfast::importer
