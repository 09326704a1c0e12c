#include "trustee/rights/export_lists.h"

#include <algorithm>

namespace holdfast::trustee {

std::size_t ExportLists::add_list() {
  lists_.push_back({SpooledText(spool_)});
  return lists_.size() - 1;
}

void ExportLists::add(std::size_t list, std::string_view json, std::string_view group) {
  List& to = lists_[list];
  if (brief_bytes_) {
    to.kept.push_back({std::string(json), std::string(group)});
    to.kept_bytes += json.size();
    for (kept_bytes_ += json.size(); kept_bytes_ > brief_bytes_.value_or(0);) shorten_longest();
    return;
  }
  if (list != last_list_) lists_[std::exchange(last_list_, list)].text.flush();
  if (to.text.size_bytes() > 0) to.text.append(",");
  to.text.append(json);
}

// It drops a quarter at once, so that the search for the longest list is rare.
void ExportLists::shorten_longest() {
  List& list = *std::ranges::max_element(lists_, {}, &List::kept_bytes);
  for (const std::size_t wanted_bytes = list.kept_bytes / 4 * 3; list.kept_bytes > wanted_bytes;) {
    const Item& first = list.kept.front();
    ++list.omitted[first.group];
    list.kept_bytes -= first.json.size();
    kept_bytes_ -= first.json.size();
    list.kept.pop_front();
  }
}

void ExportLists::move_to(std::size_t list, SpooledText& out) {
  List& from = lists_[list];
  out.append("[");
  out.append(std::move(from.text));
  for (const Item& item : from.kept) {
    if (&item != &from.kept.front()) out.append(",");
    out.append(item.json);
  }
  out.append("]");
}

}  // namespace holdfast::trustee
