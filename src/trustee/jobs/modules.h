#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "trustee/loops/task.h"
#include "trustee/read/disclosure.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

struct SubmittedWorkload {
  std::uint64_t receipt = 0;
  std::vector<std::string> warnings;
};

/// Sealed modules, from submission to withdrawal, and the jobs that run them.
class Modules {
 public:
  explicit Modules(Trustee::Impl& impl) : impl_(&impl) {}

  // ---- sealed modules: a party's, its envelope's signatures are the authority
  /// Admits a module: reads it, compiles it and tries it in a jailed worker, and puts it on record. `submission`: JSON
  /// of the module's file and of its statement's envelope, signed by the caller (module_submission.h). Answers the
  /// index of module.submitted. Blocks a job thread for seconds. Errors, on record: those of parse_submission,
  /// admit_module and the ledger; module.unsigned, module.hash.other, module.known. Not on record: unavailable
  /// module.busy.
  Task<std::uint64_t> submit_module(Caller caller, std::string submission);
  /// Submits a workload's statement. It is shown, released and withdrawn as a module is.
  Task<SubmittedWorkload> submit_workload(Caller caller, std::string envelope);
  /// Statement, signatures and report of a submitted module, as JSON; that the caller was shown it is on record.
  Task<std::string> show_module(Caller caller, std::string hash_hex);
  /// From its entry on, flows run it. `envelope`: the statement as it was submitted, with the signatures it needs.
  Task<std::uint64_t> release_module(Caller caller, std::string hash_hex, std::string envelope);
  /// With `keeps_in_force`, it fails with conflict "module.in-force" instead of withdrawing what is in force.
  Task<std::uint64_t> withdraw_module(Caller caller, std::string hash_hex, bool keeps_in_force);
  /// All that are submitted and not withdrawn, as JSON.
  Result<std::string> modules(const Caller& caller) const;
  /// What a module wrote to its stderr of late, since the server's start, as text; on record before it is shown. For
  /// the trustee and the overseer.
  Task<Disclosure> module_log(Caller caller, std::string module);
  /// The envelope of a statement that the log names, by its hash in hex.
  Result<std::string> module_statement(std::string_view hash_hex) const;

  // ---- jobs: the module of a flow that makes a product runs over all subjects
  /// Trustee only. Answers the job's name, the index of its job.started; it runs on by itself, also after a restart.
  /// Refusals: flow.unknown, job.undeclared, module.none, product.none; conflict job.running.
  Task<std::uint64_t> start_job(Caller caller, std::string flow);
  /// Trustee only. Answers the entry's index. not_found job.unknown; conflict job.ended.
  Task<std::uint64_t> cancel_job(Caller caller, std::uint64_t job);
  /// For the trustee and the overseer, as JSON: those that run and the last that ended, or one. not_found job.unknown.
  Result<std::string> jobs(const Caller& caller) const;
  Result<std::string> job(const Caller& caller, std::uint64_t job) const;

 private:
  Trustee::Impl* impl_;
  /// Held during a trial run, which takes a core for seconds. A second caller gets "module.busy".
  std::mutex admitting_;
  /// Held from writing a module's documents until its entry is recorded or they are removed. Taken after admitting_.
  std::mutex documents_;
};

}  // namespace holdfast::trustee
