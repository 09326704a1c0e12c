// The life of a sealed module, from its submission to its release and withdrawal. What may be done is the ledger's to
// say (ledger/modules/modules.cc); here is what it takes to do it.
#include "trustee/jobs/modules.h"

#include <algorithm>
#include <boost/json.hpp>

#include "agreement/agreement.h"
#include "agreement/party_names.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "sealed/provenance/statement.h"
#include "trustee/impl.h"
#include "trustee/modules/admission.h"
#include "trustee/modules/submission.h"
#include "trustee/workloads/releases.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;
using Submitted = ledger::Ledger::SubmittedModule;
using Released = ledger::Ledger::ReleasedModule;

/// What lies in custody of a submission beside its file and its statement.
std::string report_blob(const Hash& statement) { return "module-report/" + to_hex(statement.view()); }

/// An envelope with the statement in it.
struct Said {
  sealed::Envelope envelope;
  sealed::ModuleStatement statement;
  std::string settings;  ///< that came with it; they are in `statement`, but not in `envelope` or `bytes`
  std::string bytes;  ///< the envelope in our spelling
  Hash hash;          ///< of `bytes`
};
/// Its signatures come to bear the names of the keys of `plan`, by which every reader of the log finds them.
Result<Said> read_envelope(std::string_view text, const agreement::Plan& plan) {
  Said out;
  HF_TRY(out.envelope, sealed::Envelope::parse(text));
  std::vector<VerifierKey> keys;
  for (const agreement::Party& party : plan.parties) {
    if (party.key) keys.push_back(*party.key);
  }
  out.envelope.name_signers(keys);
  std::erase_if(out.envelope.signatures, [](const auto& signature) { return signature.key_id.empty(); });
  HF_TRY(out.statement, out.envelope.statement());
  out.settings = std::exchange(out.envelope.settings, {});
  out.bytes = out.envelope.encode();
  out.hash = sha256(out.bytes);
  return out;
}

/// The parties of `plan` whose signature stands on the envelope, in their order.
Result<std::vector<agreement::PartyIndex>> signers(const agreement::Plan& plan, const sealed::Envelope& envelope) {
  std::vector<agreement::PartyIndex> out;
  for (std::size_t i = 0; i < plan.parties.size(); ++i) {
    if (!plan.parties[i].key) continue;
    HF_TRY(const auto good, envelope.verify(std::span(&*plan.parties[i].key, 1)));
    if (!good.empty()) out.push_back(static_cast<agreement::PartyIndex>(i));
  }
  return out;
}

/// Blobs that go again when what they belong to does not come into the log.
class Documents {
 public:
  explicit Documents(storage::Store& store) : store_(store) {}
  ~Documents() {
    if (!kept_ && !fresh_.empty()) (void)store_.delete_blobs(fresh_);
  }
  Documents(const Documents&) = delete;
  Result<void> put(std::vector<storage::Blob> blobs) {
    for (const storage::Blob& blob : blobs) {
      HF_TRY(const auto there, store_.get_blob(blob.name));
      if (there && *there != blob.bytes) HF_CHECK(store_.delete_blobs(std::span(&blob.name, 1)));
      if (!there) fresh_.push_back(blob.name);
    }
    return store_.put_blobs(blobs);
  }
  void keep() { kept_ = true; }

 private:
  storage::Store& store_;
  std::vector<std::string> fresh_;
  bool kept_ = false;
};

Result<Hash> parse_module_hash(std::string_view hex) {
  const auto raw = from_hex(hex);
  const auto hash = raw ? Hash::from(*raw) : std::nullopt;
  if (hash && to_hex(hash->view()) == hex) return *hash;
  return fail(Code::not_found, "module.unknown", "",
              "a module is identified by its SHA-256, as 64 lower-case hex digits");
}

std::unexpected<Error> unknown_module() {
  return fail(Code::not_found, "module.unknown", "",
              "no module with this hash has been submitted, or it was withdrawn");
}

std::string hex(const Hash& hash) { return to_hex(hash.view()); }

/// Do flows run this file? It may be submitted anew meanwhile, under a higher version that nobody has released.
bool runs_file(const Submitted& module, const Released* released) {
  return released && !released->withdrawn && released->hash == module.hash;
}
/// Is this submission what flows run?
bool runs(const Submitted& module, const Released* released) {
  return runs_file(module, released) && released->version == module.version;
}

json::object describe(const Submitted& module, const Released* released) {
  const bool in_force = runs(module, released);
  json::object out{{"module", module.module},
                   {"version", module.version},
                   {"hash", hex(module.hash)},
                   {"state", in_force                                       ? "in force"
                             : released && released->used >= module.version ? "superseded"
                                                                            : "submitted"},
                   {"statement", hex(in_force ? released->statement : module.statement)},
                   {"size_bytes", module.size_bytes},
                   {"submitted", json::object{{"by", module.party}, {"at", to_rfc3339(module.at)}}},
                   {"shown_to", json::value_from(module.shown_to)}};
  if (runs_file(module, released)) {
    out["in_force"] = json::object{{"version", released->version},
                                   {"statement", hex(released->statement)},
                                   {"released", to_rfc3339(released->at)}};
  }
  return out;
}

/// A submission as the ledger has it, copied out of its lock.
struct Known {
  Submitted module;
  std::optional<Released> released;
};
std::optional<Known> find_known(const Trustee::Impl& self, const Hash& hash) {
  return self.state->ledger([&](const ledger::Ledger& ledger) -> std::optional<Known> {
    const auto found = ledger.submitted_modules().find(hash);
    if (found == ledger.submitted_modules().end()) return std::nullopt;
    const auto released = ledger.module_releases().find(found->second.module);
    return Known{found->second,
                 released == ledger.module_releases().end() ? std::nullopt : std::optional(released->second)};
  });
}

/// Checks what costs little, has the module tried, and puts it on record.
Result<std::uint64_t> submit(Trustee::Impl& self, std::mutex& admitting, std::mutex& module_documents,
                             const Caller& caller, const std::string& submission) {
  HF_TRY(const auto active, self.active());
  const agreement::Plan& plan = *active->plan;
  HF_TRY(const auto who, self.party(*active, caller));
  HF_TRY(const ModuleSubmission sent, parse_submission(submission));
  const Bytes& file = sent.file;
  HF_TRY(const Said said, read_envelope(sent.envelope, plan));
  HF_TRY(const auto signed_by, signers(plan, said.envelope));
  if (std::find(signed_by.begin(), signed_by.end(), who) == signed_by.end()) {
    return fail(Code::refused, "module.unsigned", caller.name,
                "the statement is not signed by the party that submits it; next: holdfast module sign");
  }
  const Hash hash = sha256(file);
  if (said.statement.workload || hash != said.statement.module) {
    return fail(Code::invalid, "module.hash.other", "", "the statement is about another file: its SHA-256 differs");
  }
  if (!self.options.sealed) {
    return fail(Code::unsupported, "flow.kind.unavailable", "",
                "this server cannot run sealed modules: the worker program is not installed beside it");
  }
  const bool declared =
      std::ranges::any_of(plan.flows, [&](const agreement::Flow& flow) { return flow.runs(said.statement.name); });
  if (!declared) {
    return fail(Code::refused, "module.undeclared", said.statement.name,
                "no flow of the agreement in force runs a module of this name");
  }
  // Not waited for: job threads serve subjects' erasures too.
  const std::unique_lock turn(admitting, std::try_to_lock);
  if (!turn) {
    return fail(Code::unavailable, "module.busy", "", "another module is being tested; submit this one again later", 5);
  }
  const auto before = find_known(self, hash);
  if (before && before->module.said == sha256(said.envelope.payload)) {
    return fail(Code::conflict, "module.known", said.statement.name, "this module is already submitted");
  }
  HF_TRY(const Admission admission,
         admit_module(file, plan, said.statement.name, self.options.sealed->pool, self.options.sealed->run_max));
  const std::lock_guard together(module_documents);
  Documents documents(self.store);
  std::vector<storage::Blob> blobs{{ledger::document_path(ledger::DocumentKind::statement, said.hash), said.bytes},
                                   {report_blob(said.hash), json::serialize(admission.to_json())}};
  // Sealed it is never the same twice; the file of one that runs already is not to be replaced.
  if (!self.module_files->get(hash)) blobs.push_back(self.module_files->sealed(hash, file));
  HF_CHECK(documents.put(std::move(blobs)));
  HF_TRY(const auto appended,
         self.append_now(caller.name, evidence::ModuleSubmitted{said.statement.name, said.statement.version, hash,
                                                                said.hash, file.size()}));
  documents.keep();
  return appended.index;
}

/// The images stay on the machines that run them, so a workload's submission is its statement's envelope, or for a
/// cluster {envelope, manifests}.
Result<SubmittedWorkload> submit_statement(Trustee::Impl& self, std::mutex& module_documents, const Caller& caller,
                                           const std::string& submission) {
  HF_TRY(const auto active, self.active());
  HF_TRY(const auto submitter, self.party(*active, caller));
  boost::system::error_code malformed;
  const json::value parts = json::parse(submission, malformed);
  const std::string manifests = json_string(parts, "manifests");
  const std::string envelope = manifests.empty() ? submission : json_display(parts, "envelope");
  HF_TRY(const Said said, read_envelope(envelope, *active->plan));
  const sealed::ModuleStatement& statement = said.statement;
  HF_CHECK(check_submission(*active->plan, statement, !said.settings.empty(), manifests));
  const std::optional<Hash> settings = statement.workload ? statement.workload->settings : std::nullopt;
  const std::lock_guard together(module_documents);
  Documents documents(self.store);
  HF_CHECK(documents.put({{ledger::document_path(ledger::DocumentKind::statement, said.hash), said.bytes},
                          {report_blob(said.hash), "{}"}}));
  if (settings && !self.module_files->get(*settings))
    HF_CHECK(documents.put({self.module_files->sealed(*settings, said.settings)}));
  if (const sealed::ClusterSpec* const cluster = statement.cluster()) {
    if (!self.module_files->get(cluster->manifests)) {
      HF_CHECK(documents.put({self.module_files->sealed(cluster->manifests, manifests)}));
    }
  }
  HF_TRY(auto warnings, manifest_warnings(self, *active->plan, submitter, statement, manifests));
  HF_TRY(const auto appended, self.append_now(caller.name, evidence::ModuleSubmitted{statement.name, statement.version,
                                                                                     statement.module, said.hash, 0}));
  documents.keep();
  return SubmittedWorkload{appended.index, std::move(warnings)};
}

Result<std::uint64_t> release(Trustee::Impl& self, std::mutex& module_documents, const Caller& caller, const Hash& hash,
                              const std::string& envelope) {
  HF_TRY(const auto active, self.active());
  HF_CHECK(self.party(*active, caller));
  if (!find_known(self, hash)) return unknown_module();
  HF_TRY(const Said said, read_envelope(envelope, *active->plan));
  if (said.statement.module != hash) {
    return fail(Code::invalid, "module.hash.other", "",
                "the statement is about a different module from the one in the path");
  }
  HF_TRY(const auto signed_by, signers(*active->plan, said.envelope));
  evidence::ModuleReleased event{said.statement.name, said.statement.version, hash, said.hash, {}};
  for (const agreement::PartyIndex party : signed_by) {
    event.signed_by.push_back(active->plan->parties[party].key->text());
  }
  const std::lock_guard together(module_documents);
  Documents documents(self.store);
  HF_CHECK(documents.put({{ledger::document_path(ledger::DocumentKind::statement, said.hash), said.bytes}}));
  if (said.statement.cluster()) {
    const storage::Blob predecessor = predecessor_blob(said.statement, last_released_statement(self, said.statement.name));
    HF_TRY(const auto recorded, self.store.get_blob(predecessor.name));
    if (!recorded) HF_CHECK(documents.put({predecessor}));
  }
  HF_TRY(const auto appended, self.append_now(caller.name, std::move(event)));
  documents.keep();
  return appended.index;
}

/// The name under which `hash` is known.
std::optional<std::string> name_of(const Trustee::Impl& self, const Hash& hash) {
  return self.state->ledger([&](const ledger::Ledger& ledger) -> std::optional<std::string> {
    const auto found = ledger.submitted_modules().find(hash);
    if (found != ledger.submitted_modules().end()) return found->second.module;
    for (const auto& [name, released] : ledger.module_releases()) {
      if (!released.withdrawn && released.hash == hash) return name;
    }
    return std::nullopt;
  });
}

/// A withdrawal names content, so it would also end a release whose content was submitted again.
Result<void> check_not_in_force(const Trustee::Impl& self, const Hash& hash) {
  const auto known = find_known(self, hash);
  if (!known) return unknown_module();
  const Released* const released = known->released ? &*known->released : nullptr;
  if (!runs_file(known->module, released)) return {};
  if (runs(known->module, released)) {
    return fail(Code::conflict, "module.in-force", known->module.module,
                "this version has been released, and stays in force; to stop it for good, withdraw it");
  }
  return fail(Code::conflict, "module.in-force", known->module.module,
              "this proposal has the same content as the version in force, so it cannot be withdrawn separately; "
              "nothing was changed. Leave it unsigned");
}

/// Puts on record what was refused. What cannot be admitted is the sender's error, and a refusal all the same.
template <class T>
Result<T> recorded(Trustee::Impl& self, const Caller& caller, const char* operation, Result<T> done) {
  if (done) return done;
  Error refusal = done.error();
  if (refusal.code == Code::invalid) refusal.code = Code::refused;
  self.refuse(caller, operation, {}, refusal);
  return done;
}

}  // namespace

Task<std::uint64_t> Modules::submit_module(Caller caller, std::string submission) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::uint64_t> {
    return recorded(*impl_, caller, "module-submit", submit(*impl_, admitting_, documents_, caller, submission));
  });
}

Task<SubmittedWorkload> Modules::submit_workload(Caller caller, std::string envelope) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<SubmittedWorkload> {
    return recorded(*impl_, caller, "module-submit", submit_statement(*impl_, documents_, caller, envelope));
  });
}

Task<std::uint64_t> Modules::release_module(Caller caller, std::string hash_hex, std::string envelope) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::uint64_t> {
    HF_TRY(const Hash hash, parse_module_hash(hash_hex));
    return recorded(*impl_, caller, "module-release", release(*impl_, documents_, caller, hash, envelope));
  });
}

Task<std::uint64_t> Modules::withdraw_module(Caller caller, std::string hash_hex, bool keeps_in_force) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::uint64_t> {
    HF_TRY(const auto active, impl_->active());
    HF_TRY(const Hash hash, parse_module_hash(hash_hex));
    const auto withdraw = [&]() -> Result<std::uint64_t> {
      HF_CHECK(impl_->party(*active, caller));
      const auto name = name_of(*impl_, hash);
      if (!name) return unknown_module();
      std::unique_lock no_release(documents_, std::defer_lock);
      if (keeps_in_force) {
        no_release.lock();
        HF_CHECK(check_not_in_force(*impl_, hash));
      }
      HF_TRY(const auto appended, impl_->append_now(caller.name, evidence::ModuleWithdrawn{*name, hash}));
      return appended.index;
    };
    return recorded(*impl_, caller, "module-withdraw", withdraw());
  });
}

Task<std::string> Modules::show_module(Caller caller, std::string hash_hex) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    HF_TRY(const auto active, impl_->active());
    const agreement::Plan& plan = *active->plan;
    HF_TRY(const auto viewer, recorded(*impl_, caller, "module-show", impl_->party(*active, caller)));
    HF_TRY(const Hash hash, parse_module_hash(hash_hex));
    auto known = find_known(*impl_, hash);
    if (!known) return unknown_module();
    const Released* const released = known->released ? &*known->released : nullptr;
    const Hash statement = runs(known->module, released) ? released->statement : known->module.statement;
    HF_TRY(const auto envelope,
           impl_->store.get_blob(ledger::document_path(ledger::DocumentKind::statement, statement)));
    HF_TRY(const auto report, impl_->store.get_blob(report_blob(known->module.statement)));
    if (!envelope || !report) {
      return fail(Code::corrupt, "module.statement.missing", hex(statement),
                  "this module's statement or report is missing; restore it from a backup");
    }
    HF_TRY(const Said said, read_envelope(*envelope, plan));
    HF_TRY(const auto signed_by, signers(plan, said.envelope));
    // Before it is shown, as everything.
    auto& shown_to = known->module.shown_to;
    if (!std::binary_search(shown_to.begin(), shown_to.end(), caller.name)) {
      HF_CHECK(impl_->append_now(caller.name, evidence::ModuleShown{hash}));
      shown_to.insert(std::upper_bound(shown_to.begin(), shown_to.end(), caller.name), caller.name);
    }
    json::object out = describe(known->module, released);
    if (json::value* const in_force = out.if_contains("in_force")) {
      HF_TRY(const auto of_release,
             impl_->store.get_blob(ledger::document_path(ledger::DocumentKind::statement, released->statement)));
      if (of_release) in_force->as_object()["envelope"] = json::parse(*of_release);
    }
    if (said.statement.workload) out["kind"] = "workload";
    out["signed_by"] = json::value_from(agreement::names_of(plan, signed_by));
    HF_CHECK(describe_manifests(*impl_, plan, viewer, said.statement, out));
    const auto& quorum = plan.release_quorum(said.statement.name);
    out["needs"] = quorum ? agreement::describe(plan, *quorum) : "nobody can release it";
    out["to_be_shown_to"] = json::value_from(agreement::names_of(plan, plan.release_seen_by(said.statement.name)));
    out["envelope"] = json::parse(*envelope);
    HF_CHECK(describe_settings(*impl_, plan, viewer, said.statement, out));
    out["said"] = json::parse(said.envelope.payload);
    out["report"] = json::parse(*report);
    return json::serialize(out);
  });
}

Result<std::string> Modules::modules(const Caller& caller) const {
  HF_TRY(const auto active, impl_->active());
  HF_CHECK(impl_->party(*active, caller));
  json::array modules;
  impl_->state->ledger([&](const ledger::Ledger& ledger) {
    for (const auto& [hash, module] : ledger.submitted_modules()) {
      const auto released = ledger.module_releases().find(module.module);
      modules.push_back(describe(module, released == ledger.module_releases().end() ? nullptr : &released->second));
      if (active->plan->find_workload(module.module)) modules.back().as_object()["kind"] = "workload";
    }
  });
  return json::serialize(json::object{{"modules", std::move(modules)}});
}

Result<std::string> Modules::module_statement(std::string_view hash_hex) const {
  const auto raw = from_hex(hash_hex);
  const auto hash = raw ? Hash::from(*raw) : std::nullopt;
  if (hash && to_hex(hash->view()) == hash_hex) {
    HF_TRY(auto bytes, impl_->store.get_blob(ledger::document_path(ledger::DocumentKind::statement, *hash)));
    if (bytes) return std::move(*bytes);
  }
  return fail(Code::not_found, "module.statement.unknown", "", "the log has no statement with this hash");
}

}  // namespace holdfast::trustee
