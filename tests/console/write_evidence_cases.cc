// Usage: write_evidence_cases CASES OUT
//
// Builds the log of each CASES/NAME.case in OUT/NAME/log, and that of the unchanged history in OUT/honest/log. Beside
// each log, verdict.json has what verify was given and what it found. OUT/NAME/seen is the log that an earlier run
// verified, if there was one. verdicts.test.mjs reads all three.
#include <exception>
#include <iostream>

#include "audit/verify/case_builder_test.h"

namespace holdfast::verify {
namespace {

json::object describe_inputs(const Options& options) {
  json::array parties;
  for (const VerifierKey& key : options.parties) parties.emplace_back(key.text());
  json::object out{{"parties", parties}, {"log_key_given", options.log_key.has_value()}};
  if (!options.also.empty()) out["shown"] = slurp(options.also.front());
  return out;
}

void add_report(json::object& out, const Report& report) {
  json::array findings, replaced_keys;
  for (const Finding& finding : report.findings) {
    json::object described{{"slug", finding.slug}, {"text", finding.text}};
    if (finding.index) described["index"] = *finding.index;
    findings.push_back(std::move(described));
  }
  for (const ReplacedKey& replaced : report.replaced_keys) {
    replaced_keys.push_back(json::object{{"entry", replaced.entry}, {"party", replaced.party}, {"key", replaced.key}});
  }
  out["good"] = report.verdict == Verdict::good;
  out["partial"] = report.partial;
  out["findings"] = std::move(findings);
  out["replaced_keys"] = std::move(replaced_keys);
}

void write_case(Case given, const std::filesystem::path& to) {
  const Options options = given.write(to);
  json::object verdict = describe_inputs(options);
  verdict["checkpoint_key"] = given.checkpoint_key().text();
  const auto report = verify(options);
  if (!report) throw std::runtime_error(report.error().text());
  add_report(verdict, *report);
  spit(to / "verdict.json", json::serialize(verdict));
}

}  // namespace
}  // namespace holdfast::verify

int main(int argc, char** argv) {
  using namespace holdfast::verify;
  if (argc != 3) {
    std::cerr << "usage: write_evidence_cases CASES OUT\n";
    return 2;
  }
  std::string name = "honest";
  try {
    const std::filesystem::path cases = argv[1], out = argv[2];
    write_case(Case(cases), out / name);
    for (const std::filesystem::path& path : all_cases(cases)) {
      name = path.stem().string();
      write_case(Case(cases, slurp(path)), out / name);
    }
  } catch (const std::exception& error) {
    std::cerr << name << ": " << error.what() << '\n';
    return 1;
  }
  return 0;
}
