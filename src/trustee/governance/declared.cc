#include "trustee/governance/declared.h"

#include <algorithm>

#include "agreement/sections/withholding.h"
#include "ledger/governance/document.h"

namespace holdfast::trustee {

const agreement::Collection* Declared::find(std::uint32_t tag) const {
  const auto found = std::ranges::find(collections, tag, &agreement::Collection::tag);
  return found == collections.end() ? nullptr : &*found;
}

Declared read_declared(const std::vector<ledger::Ledger::Adoption>& adoptions,
                       const ledger::DocumentReader& documents) {
  Declared out;
  for (auto adoption = adoptions.rbegin(); adoption != adoptions.rend(); ++adoption) {
    const auto document = ledger::read_document(documents, adoption->document);
    if (!document) {
      if (!out.unread) out.unread = document.error();
      continue;
    }
    out.plans[document->plan->version] = document->plan;
    for (const agreement::Collection& collection : document->plan->collections) {
      const auto known = std::ranges::find(out.collections, collection.tag, &agreement::Collection::tag);
      if (known == out.collections.end()) {
        out.collections.push_back(collection);
        if (adoption != adoptions.rbegin()) out.dropped.push_back({collection, std::prev(adoption)->at});
        continue;
      }
      for (const agreement::Field& field : collection.fields) {
        const bool has = std::ranges::count(known->fields, field.tag, &agreement::Field::tag) > 0;
        if (has) continue;
        known->fields.push_back(field);
        // The field's values may still be stored, so they stay withheld.
        for (agreement::Withholding each : collection.withholdings) {
          // Stored references still lead to the people whom they name, so the terms for those people stay too.
          if (field.is_reference() && applies_to(each, field.name))
            known->withholdings.push_back({each.names, {field.name}, each.reason, each.line});
          std::erase_if(each.names, [&](const std::string& name) { return name != field.name; });
          if (!each.names.empty()) known->withholdings.push_back(std::move(each));
        }
      }
    }
  }
  return out;
}

std::shared_ptr<const Declared> DeclaredCache::get(const std::vector<ledger::Ledger::Adoption>& adoptions) const {
  const std::lock_guard lock(mutex_);
  if (!last_ || adoptions_read_ != adoptions.size()) {
    last_ = std::make_shared<const Declared>(read_declared(adoptions, documents_));
    adoptions_read_ = last_->unread ? 0 : adoptions.size();
  }
  return last_;
}

}  // namespace holdfast::trustee
