#pragma once

#include <algorithm>
#include <filesystem>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "audit/verify/forger_test.h"
#include "audit/verify/verify.h"

namespace holdfast::verify {

/// The honest history, and what is done to it. Throws std::runtime_error on a text that is not well-formed, so that no
/// case is skipped. The format is in tests/cases/evidence/README.md.
class Case {
 public:
  /// `folder` has the honest history, its agreement and its rule pack.
  explicit Case(std::filesystem::path folder, const std::string& text = "passes\n") : folder_(std::move(folder)) {
    start_from("honest");
    tell(text);
    if (passes_ == !expected_.empty()) throw std::runtime_error("a case says 'found: …' or 'passes'");
  }

  /// Writes the log, and returns the options to verify it with.
  Options write(const std::filesystem::path& to) {
    Options out;
    out.log = (to / "log").string();
    for (const std::string& party : parties_) out.parties.push_back(keys_.of(party).verifier());
    if (log_key_given_) out.log_key = keys_.of("log").verifier();
    if (!seen_.empty()) {
      const Forger seen = forge(honest_until(seen_));
      seen.write(to / "log", seen.checkpoint());
      out.state_file = (to / "state").string();
      const auto first = verify(out);
      if (!first || first->findings_total > 0) throw std::runtime_error("what was verified before is not right");
      std::filesystem::rename(to / "log", to / "seen");
    }
    if (!shown_.empty()) {
      spit(to / "shown", forge(honest_until(shown_)).checkpoint());
      out.also = {(to / "shown").string()};
    }
    const Forger forger = forge(tree());
    forger.write(to / "log", forger.checkpoint(checkpoint_));
    if (has_lineage_) spit(to / "log/lineage", forger.lineage);
    if (has_private_parts_) forger.log.write_private_parts(to / "log");
    if (hashed_) forger.log.write_entries(to / "log", Forger(folder_, keys_, entries_, *hashed_).log.entries);
    for (const auto& spoil : spoiled_) spoil(to / "log", forger);
    return out;
  }

  /// "support evidence.entry.forged"; the entry's name stands for its index.
  std::string name(const Finding& finding) const {
    if (!finding.index) return finding.slug;
    const bool known = *finding.index < tree().size();
    return (known ? tree()[*finding.index].name : std::to_string(*finding.index)) + " " + finding.slug;
  }
  const std::vector<std::string>& expected() const { return expected_; }

  /// The key that signed the checkpoint. A server of this log would publish it as log.vkey.
  VerifierKey checkpoint_key() {
    const json::value* signer = checkpoint_.if_contains("signed by");
    return keys_.of(signer ? text_of(*signer) : "log").verifier();
  }

 private:
  void start_from(const std::string& history) {
    const std::string text = slurp(folder_ / (history + ".history"));
    if (text.empty()) throw std::runtime_error("there is no history '" + history + "'");
    entries_.clear();
    honest_.clear();
    tell(text);
    honest_ = entries_;
  }

  void tell(const std::string& text) {
    std::istringstream in(text);
    for (std::string line; std::getline(in, line);) {
      if (line.empty() || line[0] == '#') continue;
      try {
        take(line);
      } catch (const std::exception& wrong) {
        throw std::runtime_error(line + ": " + wrong.what());
      }
    }
  }

  /// "verb: name more", or "verb".
  void take(const std::string& line) {
    const std::size_t colon = std::min(line.find(": "), line.size());
    const std::string verb = line.substr(0, colon), rest = line.substr(std::min(colon + 2, line.size()));
    const std::size_t space = std::min(rest.find(' '), rest.size());
    const std::string name = rest.substr(0, space), more = rest.substr(std::min(space + 1, rest.size()));
    const std::string behind = verb.substr(std::min(verb.find("behind ") + 7, verb.size()));
    if (verb == "history") {
      start_from(name);
    } else if (verb == "without private parts") {
      has_private_parts_ = false;
    } else if (verb == "with lineage") {
      has_lineage_ = true;
    } else if (verb == "add") {
      insert(entries_.size(), {name, json::parse(more).as_object()});
    } else if (verb == "add behind " + behind) {
      insert(find(behind) + 1, {name, json::parse(more).as_object()});
    } else if (verb == "move behind " + behind) {
      ToldEntry moved = take_out(name);
      entries_.insert(at(find(behind) + 1), std::move(moved));
    } else if (verb == "change") {
      const std::size_t place = find(name);
      change(entries_[place].says, json::parse(more).as_object());
      settle(place);
    } else if (verb == "leave out" && rest == "everything") {
      entries_.clear();
    } else if (verb == "leave out") {
      for (const std::string& each : words(rest)) take_out(each);
    } else if (verb == "without the log's key") {
      hashed_ = entries_;
    } else if (verb == "remove" || verb == "damage" || verb == "cut" || verb == "write") {
      spoiled_.emplace_back(
          [=](const auto& log, const Forger& forger) { spoil(forger.find_file(log, name), verb, more); });
    } else if (verb == "checkpoint") {
      checkpoint_ = json::parse(rest).as_object();
    } else if (verb == "verified before") {
      seen_ = name;
    } else if (verb == "shown to others") {
      shown_ = name;
    } else if (verb == "parties") {
      parties_ = words(rest);
    } else if (verb == "log key") {
      log_key_given_ = true;
    } else if (verb == "found") {
      expected_.push_back(rest);
    } else if (verb == "passes") {
      passes_ = true;
    } else {
      throw std::runtime_error("no line begins so");
    }
  }

  static std::vector<std::string> words(const std::string& text) {
    std::istringstream in(text);
    return {std::istream_iterator<std::string>(in), {}};
  }
  const ToldEntries& tree() const { return hashed_ ? *hashed_ : entries_; }
  Forger forge(const ToldEntries& entries) { return {folder_, keys_, entries, entries}; }
  ToldEntries honest_until(const std::string& name) const {
    const auto last = std::ranges::find(honest_, name, &ToldEntry::name);
    if (last == honest_.end()) throw std::runtime_error("the honest history has no entry '" + name + "'");
    return {honest_.begin(), last + 1};
  }

  ToldEntries::iterator at(std::size_t index) { return entries_.begin() + static_cast<std::ptrdiff_t>(index); }
  std::size_t find(const std::string& name) const {
    const auto found = std::ranges::find(entries_, name, &ToldEntry::name);
    if (found == entries_.end()) throw std::runtime_error("there is no entry '" + name + "'");
    return static_cast<std::size_t>(found - entries_.begin());
  }
  ToldEntry take_out(const std::string& name) {
    const auto place = at(find(name));
    ToldEntry out = std::move(*place);
    entries_.erase(place);
    return out;
  }
  void insert(std::size_t index, ToldEntry entry) {
    if (const json::value* like = entry.says.if_contains("like")) {
      json::object says = entries_[find(text_of(*like))].says;
      entry.says.erase("like");
      for (const char* of_its_place : {"at", "agreement"}) says.erase(of_its_place);
      change(says, entry.says);
      entry.says = std::move(says);
    }
    entries_.insert(at(index), std::move(entry));
    settle(index);
  }
  /// Gives an entry the time and the agreement that nobody said: those of the one before it. In the honest history it
  /// comes a minute later.
  void settle(std::size_t index) {
    json::object& says = entries_[index].says;
    const json::object before = index > 0 ? entries_[index - 1].says : json::object();
    const std::string when = says.contains("at") ? text_of(says["at"]) : honest_.empty() ? "+1m" : "+0m";
    if (when[0] == '+' || when[0] == '-') {
      const std::map<char, UnixMillis> units = {{'m', 60'000}, {'h', 3'600'000}, {'d', 86'400'000}};
      says["at"] = to_rfc3339(*from_rfc3339(text_of(before.at("at"))) + std::stoll(when) * units.at(when.back()));
    }
    if (says.contains("agreement")) return;
    const json::value version =
        says.at("kind") == "agreement.adopted" ? says.at("version") : before.at("agreement");  // a copy: `says` grows
    says["agreement"] = version;
  }

  static void spoil(const std::filesystem::path& file, const std::string& how, const std::string& change) {
    std::string bytes = slurp(file);
    if (how == "remove") {
      std::filesystem::remove(file);
      return;
    }
    if (how == "cut") bytes.pop_back();
    if (how == "damage") bytes[bytes.size() / 2] ^= 1;
    if (how == "write") {
      const json::array texts = json::parse(change).as_array();
      const std::string from = text_of(texts.at(0));
      const std::size_t place = bytes.find(from);
      if (place == std::string::npos) throw std::runtime_error("the file does not say: " + from);
      bytes.replace(place, from.size(), text_of(texts.at(1)));
    }
    spit(file, bytes);
  }

  std::filesystem::path folder_;
  Keys keys_;
  ToldEntries honest_, entries_;
  std::optional<ToldEntries> hashed_;  // what the tree is of, where other entries are served
  std::vector<std::function<void(const std::filesystem::path&, const Forger&)>> spoiled_;
  json::object checkpoint_;
  std::string seen_, shown_;  // up to which entry
  std::vector<std::string> parties_ = {"acme", "oak", "treasury"};
  bool log_key_given_ = false, has_private_parts_ = true, has_lineage_ = false, passes_ = false;
  std::vector<std::string> expected_;
};

inline std::vector<std::filesystem::path> all_cases(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> out;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    if (entry.path().extension() == ".case") out.push_back(entry.path());
  }
  std::ranges::sort(out);
  return out;
}

}  // namespace holdfast::verify
