#pragma once

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <sstream>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "base/cosignature.h"
#include "ledger/governance/delegations.h"
#include "audit/verify/log_builder_test.h"

namespace holdfast::verify {

namespace json = boost::json;

inline std::string text_of(const json::value& value) { return std::string(value.as_string()); }

/// An entry by its name, in the words of tests/cases/evidence/README.md.
struct ToldEntry {
  std::string name;
  json::object says;
};
using ToldEntries = std::vector<ToldEntry>;

/// Null takes a member away. Those of a run change one by one.
inline void change(json::object& what, const json::object& to) {
  for (const auto& [name, value] : to) {
    if (value.is_null()) {
      what.erase(name);
    } else if (name == "run" && what.contains(name)) {
      change(what[name].as_object(), value.as_object());
    } else {
      what[name] = value;
    }
  }
}

/// Has every key: of the log, the parties and the witnesses, and of others who bear their names.
class Keys {
 public:
  /// "acme'" is called acme too, and is another. "staff@oak'=acme" has the bytes of acme's key.
  const SigningKey& of(const std::string& name) {
    auto found = keys_.find(name);
    if (found == keys_.end()) {
      const std::string called = name.starts_with("log") ? "log.example/us" : name.substr(0, name.find('\''));
      found =
          keys_
              .emplace(name, *SigningKey::from_seed(called, sha256("key of " + name.substr(name.find('=') + 1)).view()))
              .first;
    }
    return found->second;
  }
  std::vector<const SigningKey*> all_of(const json::value& names) {
    std::vector<const SigningKey*> out;
    for (const json::value& name : names.as_array()) out.push_back(&of(text_of(name)));
    return out;
  }

 private:
  std::map<std::string, SigningKey> keys_;
};

/// Makes a log of entries that are told: with the documents that they name, hashed, and ready to be signed.
class Forger {
 public:
  /// `folder` has the agreement and the law. Entries name others by their place in `tree`.
  Forger(std::filesystem::path folder, Keys& keys, const ToldEntries& entries, const ToldEntries& tree)
      : folder_(std::move(folder)), keys_(keys), tree_(tree) {
    for (const ToldEntry& entry : entries) {
      json::object says = entry.says;
      put_document(entry.name, says);
      const bool is_split = says.erase("split") > 0;
      std::string record;
      put_canonical(record, resolve(says, tree));
      if (is_split) record = split(entry.name, record);
      log.add_record(record);
    }
  }

  void write(const std::filesystem::path& to, const std::string& checkpoint) const {
    log.write(to, checkpoint);
    for (const auto& [path, bytes] : files_) spit(to / path, bytes);
  }

  /// `how`: of another "size", "root" or "origin", "signed by" somebody else, "seen by" these witnesses.
  std::string checkpoint(const json::object& how = {}) const {
    const auto text = [&how](const char* name, const std::string& otherwise) {
      const json::value* given = how.if_contains(name);
      return given ? text_of(*given) : otherwise;
    };
    const SigningKey& signer = keys_.of(text("signed by", "log"));
    auto says = *evidence::Checkpoint::parse(Note::parse(log.checkpoint(log.entries.size(), signer))->text);
    if (how.contains("size")) says.size = how.at("size").to_number<std::uint64_t>();
    if (how.contains("root")) says.root = sha256(text("root", ""));
    says.origin = text("origin", says.origin);
    Note note = *Note::create(says.text());
    note.sign(signer);
    std::istringstream witnesses(text("seen by", "press university"));
    for (std::string witness; witnesses >> witness;) {
      note.signatures.push_back(cosign(keys_.of(witness), note.text, 1'795'500'000));
    }
    return note.encode();
  }

  /// The document of an entry, or else the file in `place` whose path begins so.
  std::filesystem::path find_file(const std::filesystem::path& place, const std::string& name) const {
    if (const auto document = documents_.find(name); document != documents_.end()) return place / document->second;
    for (const auto& each : std::filesystem::recursive_directory_iterator(place)) {
      if (each.is_regular_file() && each.path().string().starts_with((place / name).string())) return each.path();
    }
    throw std::runtime_error("there is no file '" + name + "'");
  }

  LogBuilder log;
  std::string lineage;  ///< the paths of the versions and of the orders that declare gaps

 private:
  /// Moves the entry's private members into a private part.
  static std::string split(const std::string& name, const std::string& whole) {
    auto entry = evidence::Entry::decode(whole);
    if (!entry) throw std::runtime_error("the malformed entry '" + name + "' cannot be split");
    entry->salt = evidence::PrivateSalt::from(sha256("salt of " + name).view().substr(0, evidence::PrivateSalt::kSize));
    return entry->encode();
  }

  /// The statement that "release of WORKLOAD IMAGE" or "manifests of WORKLOAD IMAGE…" names; nothing for other texts.
  static std::optional<sealed::ModuleStatement> workload_release(const std::string& text, unsigned version = 1) {
    constexpr std::string_view kHead = "release of ", kClusterHead = "manifests of ";
    if (text.starts_with(kClusterHead)) {
      std::istringstream words(text.substr(kClusterHead.size()));
      std::string workload;
      words >> workload;
      sealed::ClusterSpec cluster{sha256(text), {}};
      for (std::string image; words >> image;) cluster.images.push_back(sha256(image));
      return sealed::workload_statement(workload, version, {{}, cluster});
    }
    if (!text.starts_with(kHead)) return std::nullopt;
    const std::size_t space = text.find(' ', kHead.size());
    return LogBuilder::workload_release(text.substr(kHead.size(), space - kHead.size()), version,
                                        text.substr(space + 1));
  }

  /// What the entry names and lies beside the log is made of the entry, but for what its `document` says.
  void put_document(const std::string& entry, json::object& says) {
    json::object document = says;
    if (const json::value* other = says.if_contains("document"); other && other->is_object()) {
      change(document, other->as_object());
      says.erase("document");
    }
    const std::string kind = text_of(says.at("kind"));
    if (kind == "agreement.adopted" || kind.starts_with("handover.")) {
      const json::value* with = document.if_contains("with");
      const json::value* file = document.if_contains("file");
      const std::string text = agreement(file ? text_of(*file) : "agreement.yaml", document.at("version"),
                                         with ? with->as_object() : json::object());
      says["document"] = put_note(entry, ledger::DocumentKind::agreement, text, document.at("signed_by"));
      if (kind == "agreement.adopted") says["name"] = "test";
    } else if (kind == "order.given") {
      says["order"] = order(says);
      json::object written{{"name", "test"}, {"signed", says.at("at")}, {"reason", "somebody had one"}};
      change(written, document);
      const std::string reason = text_of(written["reason"]);
      const std::string text = "Holdfast order\nagreement: " + text_of(written["name"]) + "\norder: " + order(written) +
                               "\nsigned: " + text_of(written["signed"]) + "\n" +
                               (reason.empty() ? "" : "reason: " + reason + "\n");
      says["document"] = put_note(entry, ledger::DocumentKind::order, text, document.at("signed_by"));
      if (!says.contains("party")) says["party"] = text_of(says.at("signed_by").at(0));
    } else if (kind == "emergency.ended" || kind == "escrow.rehearsed") {
      says["document"] = to_base64url(*from_hex(hash_of(text_of(says.at("document")))));
    } else if (kind == "module.submitted" || kind == "module.released") {
      json::value signers = json::array{document.at("party")};
      if (document.contains("signed_by")) signers = document.at("signed_by");
      const auto version = document.at("version").to_number<unsigned>();
      const auto workload = workload_release(text_of(document.at("hash")), version);
      const Hash hash =
          workload ? log.put_statement(*workload, keys_.all_of(signers)) : log.state(version, keys_.all_of(signers));
      documents_[entry] = ledger::document_path(ledger::DocumentKind::statement, hash);
      says["statement"] = to_base64url(hash.view());
    }
    if (kind == "agreement.adopted" || (kind == "order.given" && text_of(says.at("order")).starts_with("declare ")))
      lineage += documents_[entry] + "\n";
    if (says.contains("key")) says["key"] = keys_.of(text_of(says.at("key"))).verifier().text();
    if (!says.contains("signed_by")) return;
    json::array signed_by;
    for (const SigningKey* key : keys_.all_of(says.at("signed_by"))) signed_by.emplace_back(key->verifier().text());
    says["signed_by"] = std::move(signed_by);
  }

  std::string put_note(const std::string& entry, ledger::DocumentKind kind, const std::string& text,
                       const json::value& signers) {
    Note note = *Note::create(text);
    for (const SigningKey* key : keys_.all_of(signers)) note.sign(*key);
    const Hash hash = sha256(text);
    documents_[entry] = ledger::document_path(kind, hash);
    files_[documents_[entry]] = note.encode();
    return to_base64url(hash.view());
  }

  /// "resume stop" names the order of the entry `stop` by its hash, and "approve ticket asked …" a ticket by its
  /// number.
  std::string order(const json::object& says) const {
    std::string text = with_staff(with_root(text_of(says.at("order"))));
    constexpr std::string_view kTicket = " ticket ";
    if (const std::size_t at = text.find(kTicket); at != std::string::npos) {
      const std::size_t from = at + kTicket.size(), end = text.find(' ', from);
      const auto named = std::ranges::find(tree_, text.substr(from, end - from), &ToldEntry::name);
      return text.replace(from, end - from, std::to_string(named - tree_.begin()));
    }
    const std::size_t name = text.find(' ') + 1;
    return text.find(' ', name) == std::string::npos ? text.substr(0, name) + hash_of(text.substr(name)) : text;
  }
  /// Fills in the key after "staff", and the digest of the name after "named", whose salt is "hash of salt".
  std::string with_staff(const std::string& text) const {
    if (text.find(" staff ") == std::string::npos) return text;
    std::istringstream words(text);
    std::string out, previous;
    for (std::string word; words >> word; previous = word) {
      if (previous == "staff") word = keys_.of(word).verifier().text();
      if (previous == "named") word = to_hex(ledger::StaffName{word, sha256("salt")}.digest().view());
      out += (out.empty() ? "" : " ") + word;
    }
    return out;
  }
  /// In hex, of an entry's document. Another, where none has come yet.
  std::string hash_of(const std::string& entry) const {
    const auto document = documents_.find(entry);
    return document == documents_.end() ? to_hex(sha256(entry).view())
                                        : document->second.substr(document->second.find('/') + 1);
  }

  /// The agreement in `file` with the changes of `with`, and with keys where it speaks of them.
  std::string agreement(const std::string& file, const json::value& version, const json::object& with) {
    const std::string law = slurp(folder_ / "law.yaml");
    documents_["law"] = ledger::document_path(ledger::DocumentKind::agreement, sha256(law));
    files_[documents_["law"]] = law;
    std::string text = slurp(folder_ / file);
    const auto write = [&text](std::string_view from, const std::string& to) {
      const std::size_t at = text.find(from);
      if (at == std::string::npos) throw std::runtime_error("the agreement does not say: " + std::string(from));
      text.replace(at, from.size(), to);
    };
    for (const auto& [from, to] : with) write(from, text_of(to));
    write("version: 1\n", "version: " + json::serialize(version) + "\n");
    if (text.find("hash of law") != std::string::npos) write("hash of law", to_hex(sha256(law).view()));
    for (const std::string head : {"key of ", "witness "}) {
      for (std::size_t at = text.find(head); at != std::string::npos; at = text.find(head, at)) {
        const std::size_t from = at + head.size(), end = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz'", from);
        const VerifierKey& key = keys_.of(text.substr(from, end - from)).verifier();
        text.replace(at, end - at, head == "witness " ? WitnessKey::of(key).text() : key.text());
      }
    }
    return with_root(std::move(text));
  }

  /// Replaces "root of N" with the root hash of the first N entries.
  std::string with_root(std::string text) const {
    constexpr std::string_view kHead = "root of ";
    const std::size_t at = text.find(kHead);
    if (at == std::string::npos) return text;
    std::size_t digits = 0;
    const std::size_t size = std::stoul(text.substr(at + kHead.size()), &digits);
    return text.replace(at, kHead.size() + digits, to_base64(log.root(std::min(size, log.entries.size())).view()));
  }

  /// "hash of …", "id of …", "release of …" and "entry …" become what they name.
  static json::value resolve(const json::value& value, const ToldEntries& tree) {
    if (const auto* object = value.if_object()) {
      json::object out;
      for (const auto& [name, each] : *object) out[name] = resolve(each, tree);
      return out;
    }
    if (const auto* array = value.if_array()) {
      json::array out;
      for (const json::value& each : *array) out.push_back(resolve(each, tree));
      return out;
    }
    const std::string text = value.is_string() ? text_of(value) : "";
    if (text.starts_with("hash of ")) return json::value(to_base64url(sha256(text.substr(8)).view()));
    if (text.starts_with("id of ")) return json::value(to_base64url(sha256(text).view().substr(0, Pseudonym::kSize)));
    if (const auto release = workload_release(text)) return json::value(to_base64url(release->module.view()));
    if (!text.starts_with("entry ")) return value;
    return json::value(std::ranges::find(tree, text.substr(6), &ToldEntry::name) - tree.begin());
  }

  /// RFC 8785, as far as entries need it.
  static void put_canonical(std::string& out, const json::value& value) {
    const auto* object = value.if_object();
    if (!object) {
      out += json::serialize(value);
      return;
    }
    std::map<std::string, const json::value*> sorted;
    for (const auto& [name, each] : *object) sorted[name] = &each;
    char before = '{';
    for (const auto& [name, each] : sorted) {
      out += before + json::serialize(json::value(name)) + ":";
      put_canonical(out, *each);
      before = ',';
    }
    out += object->empty() ? "{}" : "}";
  }

  std::filesystem::path folder_;
  Keys& keys_;
  const ToldEntries& tree_;
  std::map<std::string, std::string> files_;      // by path
  std::map<std::string, std::string> documents_;  // paths, by the entry's name
};

}  // namespace holdfast::verify
