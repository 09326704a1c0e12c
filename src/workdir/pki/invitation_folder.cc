#include "workdir/pki/invitation_folder.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "agreement/syntax/spelling.h"
#include "base/errors.h"
#include "base/file.h"
#include "base/json_strict.h"
#include "base/secret.h"

namespace holdfast::pki {
namespace {

std::unexpected<Error> damaged_record(const std::string& path) {
  return fail(Code::corrupt, "invitation.damaged", path,
              "this invitation record is damaged; remove its .json file, and invite the party again");
}

Result<std::optional<InvitationOutcome>> read_outcome(const std::string& path) {
  const auto text = read_file(path, kInvitationBytesMax);
  if (!text && is_missing_file(text.error())) return std::nullopt;
  HF_CHECK(text);
  StrictMembers members(*text);
  InvitationOutcome out{members.signed_number("at"), members.text("certificate"), members.text("signing-key"),
                        members.text("fingerprint")};
  if (!members.done()) return damaged_record(path);
  return out;
}

}  // namespace

Result<void> make_private_directory(const std::string& path) {
  std::error_code wrong;
  if (!std::filesystem::create_directories(path, wrong) && !wrong) return {};
  if (!wrong) std::filesystem::permissions(path, std::filesystem::perms::owner_all, wrong);
  if (wrong) return fail(Code::unavailable, "file.io", path, "cannot create this directory: " + wrong.message());
  return sync_folder_of(path);
}

Result<void> InvitationFolder::add(const InvitationRecord& record) const {
  HF_CHECK(make_private_directory(path_));
  const boost::json::object members{{"party", record.invitee.party},
                                    {"gateway", record.invitee.is_gateway},
                                    {"signs", record.invitee.signs},
                                    {"authority", record.authority},
                                    {"created", record.created},
                                    {"expires", record.expires},
                                    {"days", record.days}};
  return write_file(path_ + "/" + record.id + ".json", boost::json::serialize(members) + "\n", 0600);
}

Result<std::optional<InvitationRecord>> InvitationFolder::find(const std::string& id) const {
  const std::string base = path_ + "/" + id;
  const auto text = read_file(base + ".json", kInvitationBytesMax);
  if (!text && is_missing_file(text.error())) return std::nullopt;
  HF_CHECK(text);
  StrictMembers members(*text);
  InvitationRecord out{id,
                       {members.text("party"), members.flag("gateway"), members.flag("signs")},
                       members.text("authority"),
                       members.signed_number("created"),
                       members.signed_number("expires")};
  const std::int64_t days = members.signed_number("days");
  if (!members.done() || days < 1 || days > 3650 || !agreement::is_name(out.invitee.party)) {
    return damaged_record(base + ".json");
  }
  out.days = static_cast<int>(days);
  HF_TRY(out.outcome, read_outcome(base + ".closed"));
  return out;
}

Result<std::vector<InvitationRecord>> InvitationFolder::list() const {
  std::vector<InvitationRecord> out;
  std::error_code wrong;
  for (std::filesystem::directory_iterator file(path_, wrong), end; !wrong && file != end; file.increment(wrong)) {
    if (file->path().extension() != ".json") continue;
    HF_TRY(auto record, find(file->path().stem().string()));
    if (record) out.push_back(*std::move(record));
  }
  if (wrong && wrong != std::errc::no_such_file_or_directory) {
    return fail(Code::unavailable, "file.io", path_, "cannot list this directory: " + wrong.message());
  }
  std::ranges::sort(out, {}, &InvitationRecord::created);
  return out;
}

Result<bool> InvitationFolder::close(const std::string& id, const InvitationOutcome& outcome) const {
  const std::string path = path_ + "/" + id + ".closed", draft = path + "." + to_hex(random_bytes(8));
  const boost::json::object members{{"at", outcome.at},
                                    {"certificate", outcome.certificate},
                                    {"signing-key", outcome.signing_key},
                                    {"fingerprint", outcome.fingerprint}};
  HF_CHECK(write_file(draft, boost::json::serialize(members) + "\n", 0600));
  // link(2) never replaces a file, so exactly one of any number of attempts succeeds, with complete content.
  const int failure = ::link(draft.c_str(), path.c_str()) == 0 ? 0 : errno;
  ::unlink(draft.c_str());
  if (failure != 0 && failure != EEXIST) {
    return fail(Code::unavailable, "file.io", path, "cannot write: " + std::generic_category().message(failure));
  }
  HF_CHECK(sync_folder_of(path));
  return failure == 0;
}

}  // namespace holdfast::pki
