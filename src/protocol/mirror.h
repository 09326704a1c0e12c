#pragma once

#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::protocol {

/// It has no text, because a confined mirror must not choose any.
struct MirrorHealth {
  std::uint64_t pending_erasures = 0, incomplete_erasures = 0, failed_erasures = 0, overdue_erasures = 0;
  std::uint64_t failed_files = 0, rejected_rows = 0, problems = 0, attention = 0;
};
BOOST_DESCRIBE_STRUCT(MirrorHealth, (),
                      (pending_erasures, incomplete_erasures, failed_erasures, overdue_erasures, failed_files,
                       rejected_rows, problems, attention))

/// With its last page, the list of people to withhold replaces the stored one.
struct WithheldPage {
  std::vector<std::string> ids;
  std::uint64_t offset = 0;  ///< the number of ids in the earlier pages
  bool more = false;
  bool partial = false;  ///< The list is added to the stored one.
};
BOOST_DESCRIBE_STRUCT(WithheldPage, (), (ids, offset, more, partial))

/// What the trustee asks about the erasures that wait.
struct ErasureQuestion {
  enum class Action : std::uint8_t { list, preview, retry };
  BOOST_DESCRIBE_NESTED_ENUM(Action, list, preview, retry)
  std::uint64_t entry = 0;  ///< in the log
  Action action = Action::list;
  std::string subject{};
};
BOOST_DESCRIBE_STRUCT(ErasureQuestion, (), (entry, action, subject))

/// It has no value or key of any row.
struct WaitingErasure {
  std::string subject, due, detail;
  std::map<std::string, std::int64_t> remaining{};  ///< rows by table, and files by store
  std::map<std::string, std::int64_t> effects{};    ///< of a preview: rows by their table, fate and kind of owner
};
BOOST_DESCRIBE_STRUCT(WaitingErasure, (), (subject, due, detail, remaining, effects))

struct ErasureAnswer {
  std::uint64_t entry = 0;  ///< of the question
  std::vector<WaitingErasure> erasures{};
};
BOOST_DESCRIBE_STRUCT(ErasureAnswer, (), (entry, erasures))

struct MirrorReport {
  std::map<std::string, std::int64_t> pauses;  ///< how many wait in each
  bool failing = false;                        ///< An erasure fails in the app.
  bool copying = false;                        ///< The mirror does not know yet what is missing.
  bool can_erase = true;                       ///< The mapping fits the schema.
  std::uint64_t failing_statement = 0;
  MirrorHealth health{};
  std::optional<WithheldPage> withheld{};
  std::optional<ErasureAnswer> answer{};
  std::optional<std::string>
      stopped_by{};  ///< The code of an error that persists. The other members mean nothing then.
};
BOOST_DESCRIBE_STRUCT(MirrorReport, (),
                      (pauses, failing, copying, can_erase, failing_statement, health, withheld, answer, stopped_by))

struct MirrorReply {
  std::uint64_t protocol = 0;
  std::map<std::string, std::int64_t> confirmed;  ///< by pause, what the trustee has confirmed since the last report
  std::optional<ErasureQuestion> question{};
};
BOOST_DESCRIBE_STRUCT(MirrorReply, (), (protocol, confirmed, question))

/// The gateway listens here in the mirror's container alone. It takes a line with a ContainerCommand, and returns one
/// with the exit code.
inline constexpr const char* kCommandSocket = "/run/holdfast/exec.sock";
struct ContainerCommand {
  std::string container;
  std::vector<std::string> words;
};
BOOST_DESCRIBE_STRUCT(ContainerCommand, (), (container, words))

/// In the mirror's environment: the saved volumes of files that no store is in, with commas between them.
inline constexpr const char* kUnmappedVolumesVariable = "HOLDFAST_UNMAPPED_VOLUMES";
/// The gateway creates this file in the mirror's state folder, only in the copy on which it rehearses a release.
inline constexpr const char* kRehearsalFile = "rehearsal";

struct RightsReport {
  std::vector<std::string> holders;  ///< the ids of the accounts that have rights
  bool more = false;                 ///< The list is incomplete.
  /// That of the last demand, if the list was read after its changes. Only such a report confirms an end of rights.
  std::string round{};
  bool restored = false;  ///< The database has come from a snapshot, so its rights raise no finding.
  std::string failing{};  ///< "when", "grant" or "revoke". With "when", the list means nothing.
};
BOOST_DESCRIBE_STRUCT(RightsReport, (), (holders, more, round, restored, failing))

struct RightsDemand {
  std::string round;
  bool enforced = false;  ///< The agreement has `rights: mirror`.
  bool check = false;     ///< The server waits for a report with this round.
  std::vector<std::string> grant, revoke;
};
BOOST_DESCRIBE_STRUCT(RightsDemand, (), (round, enforced, check, grant, revoke))

}  // namespace holdfast::protocol
