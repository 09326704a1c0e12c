#pragma once

#include <optional>
#include <string>
#include <vector>

#include "trustee/loops/task.h"
#include "trustee/rights/erasure.h"
#include "trustee/rights/export.h"
#include "trustee/trustee.h"
#include "trustee/write/request_key.h"
#include "trustee/write/whom.h"

namespace holdfast::trustee {

/// What an import of objections did for one subject.
struct Objection {
  std::uint64_t receipt = 0;  ///< 0: the subject had objected already
  bool has_records = false;
};

/// What a subject may ask for, directly or through a party that serves them, and the notices that follow an erasure.
class Rights {
 public:
  Rights(Trustee& trustee, Trustee::Impl& impl) : trustee_(trustee), impl_(&impl) {}

  /// Everything held, with categories, and who received what when: JSON, which has the hash of each file.
  Task<Export> export_subject(Caller caller, std::string subject, ExportWanted wanted = {});
  Task<std::uint64_t> restrict(Caller caller, std::string subject);
  /// What a restriction does not stop under the agreement in force, besides flows to the subject. Often empty.
  std::string restriction_exceptions() const;
  Task<std::uint64_t> unrestrict(Caller caller, std::string subject);
  /// What the subject chose about a use of their data, and all beneath it: {"choice":"objected"} or "consented". From
  /// its entry on, no flow gives anything against it. Answers the entry's index. invalid choice.value; not_found
  /// choice.use.unknown.
  Task<std::uint64_t> choose(Caller caller, std::string subject, std::string use, std::string json);
  /// Withdraws the objection to `use`, or else the consents to it and to all uses beneath it. conflict
  /// "choice.inherited", with nothing changed, if a consent to a broader use would still cover it.
  Task<std::uint64_t> withdraw_choice(Caller caller, std::string subject, std::string use);
  /// Records an objection to `use` for each subject, with one sync. With Whom::anybody also for those who have no
  /// record yet: the objection then applies to what is deposited later.
  Task<std::vector<Result<Objection>>> object_batch(Caller caller, std::vector<std::string> subjects, std::string use,
                                                    Whom whom, std::optional<RequestKey> request);
  /// All that stands, as JSON: {"choices":{"marketing":"objected"}}.
  Task<std::string> choices(Caller caller, std::string subject);
  /// Returns when nothing of the subject can be read any more, from no file. Takes a second or two, for all who wait
  /// together. A retry of `request` gets the first result, and never erases what was deposited after it.
  Task<Erasure> erase(Caller caller, std::string subject, std::optional<RequestKey> request = std::nullopt);
  /// Many at once; one that fails does not stop the others.
  Async<std::vector<Result<Erasure>>> erase_batch(Caller caller, std::vector<std::string> subjects,
                                                  std::optional<RequestKey> request = std::nullopt);

  // ---- notices, which tell recipients of erasures
  /// The oldest that wait for the caller, each with its proof, as JSON. Refused "caller.party" for a subject.
  Task<std::string> notices(Caller caller, std::uint64_t after);
  /// The party whose database follows erasures; empty if the agreement names none.
  std::string mirror() const;
  /// The caller has erased its copies of all up to that notice. Answers {"acknowledged":3,"receipt":1080}, and no
  /// receipt if none of them waits any more. not_found "notice.unknown".
  Task<std::string> acknowledge_notices(Caller caller, std::uint64_t through);
  /// Records the outcome of these notices alone, and skips those for which it is no news. Returns
  /// {"recorded":3,"receipt":1080}, without a receipt if all were skipped. Errors: those of ledger::check_report.
  Task<std::string> report_outcome(Caller caller, std::string outcome, std::vector<std::uint64_t> notices);
  /// How far each recipient is with the erasure that gave this Erasure::token, as JSON. The token is the only
  /// credential. not_found "erasure.token.unknown"; conflict "erasure.token.restored".
  Task<std::string> erasure_progress(std::string token);

 private:
  Trustee& trustee_;
  Trustee::Impl* impl_;
};

}  // namespace holdfast::trustee
