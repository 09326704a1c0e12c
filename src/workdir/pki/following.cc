#include "workdir/pki/following.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json.hpp>
#include <filesystem>
#include <sstream>

#include "base/hash.h"
#include "base/json_strict.h"

namespace holdfast::pki {
namespace {

constexpr std::string_view kAnnouncementHeading = "holdfast successor 1\n";

std::string endorsed_text(ByteView tls_key) {
  return fmt::format("holdfast tls key 1\n{}\n", to_hex(sha256(tls_key).view()));
}

}  // namespace

std::string Announcement::text() const {
  const boost::json::object members{{"address", address},
                                    {"authority", authority},
                                    {"log", log_key},
                                    {"admitted", fmt::to_string(fmt::join(admitted, " "))}};
  return fmt::format("{}{}\n", kAnnouncementHeading, boost::json::serialize(members));
}

Result<Announcement> Announcement::parse(std::string_view text) {
  StrictMembers members(text.starts_with(kAnnouncementHeading) ? text.substr(kAnnouncementHeading.size()) : "");
  Announcement out{members.text("address"), members.text("authority"), members.text("log")};
  std::istringstream names(members.text("admitted"));
  for (std::string name; names >> name;) out.admitted.push_back(name);
  if (members.done() && out.address.starts_with("https://")) return out;
  return fail(Code::invalid, "handover.announcement", "",
              "the successor's announcement cannot be read; upgrade Holdfast");
}

std::string announcement_file(const server::Config& config) {
  return std::filesystem::path(config.tls.client_ca).replace_filename("successor.note");
}

std::string endorse_tls_key(const SigningKey& key, ByteView tls_key) {
  return to_base64(key.sign(endorsed_text(tls_key)));
}

bool is_endorsement(const std::string& endorsement, const VerifierKey& key, ByteView tls_key) {
  return key.verifies(endorsed_text(tls_key), from_base64(endorsement).value_or(""));
}

}  // namespace holdfast::pki
