#pragma once

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "ledger/ledger.h"

namespace holdfast::ledger::testing {

using namespace evidence;

/// A ledger over a log that the test writes, under agreements between acme, oak, treasury and app, which the first
/// three sign.
class LogTest : public ::testing::Test {
 protected:
  /// The agreement's lines on them.
  std::string parties(const std::string& operator_country) const {
    const auto party = [](const SigningKey& key) { return key.verifier().text() + "}\n"; };
    return "parties:\n  acme: {role: operator, country: " + operator_country + ", key: " + party(keys[0]) +
           "  oak: {role: trustee, country: US, key: " + party(keys[1]) +
           "  treasury: {role: overseer, country: US, key: " + party(keys[2]) +
           "  app: {role: recipient, country: US}\n";
  }
  /// `terms` is all between the first line and who changes the agreement, `changes` what stands behind that.
  void adopt(std::uint32_t number, const std::string& terms, const std::string& changes = "") {
    const std::string text = "holdfast: 1\nagreement: test\nversion: " + std::to_string(number) + "\n" + terms +
                             "changes:\n  agreement: {signed-by: [operator, trustee, overseer]}\n" + changes;
    Note note = *Note::create(text);
    AgreementAdopted adopted{sha256(text), "test", number, {}, rules};
    for (const SigningKey& signer : keys) {
      note.sign(signer);
      adopted.signed_by.push_back(signer.verifier().text());
    }
    documents[document_path(DocumentKind::agreement, adopted.document)] = note.encode();
    version = number;
    ASSERT_EQ(put("oak", adopted), "");
  }
  DocumentReader reader() {
    return [this](DocumentKind kind, const Hash& hash) -> Result<std::string> {
      return documents.at(document_path(kind, hash));
    };
  }
  /// "" if it was right, and then it is in the log.
  std::string put(const std::string& party, Event event) {
    Entry entry{now, version, party, std::move(event)};
    if (splits_entries && entry.has_private_members()) entry.salt.emplace();
    const auto right = ledger.admit(entry);
    if (right) ledger.apply(index++, entry);
    return right ? "" : std::string(right.error().slug);
  }

  const std::vector<SigningKey> keys = [] {
    std::vector<SigningKey> out;
    for (const char* name : {"acme", "oak", "treasury"})
      out.push_back(*SigningKey::from_seed(name, std::string(32, name[0])));
    return out;
  }();
  std::map<std::string, std::string> documents;
  Ledger ledger{reader()};
  std::uint64_t index = 0;  ///< of the next entry
  std::uint32_t version = 0;
  std::optional<std::uint32_t> rules;  ///< of the next adoption
  bool splits_entries = false;         ///< as an agreement with auditors demands
  UnixMillis now = 1'795'392'000'000;  // 2026-11-23T00:00Z, a Monday
};

}  // namespace holdfast::ledger::testing
