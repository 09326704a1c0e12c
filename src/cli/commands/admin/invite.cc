// holdfast invite
#include "cli/commands/admin/invite.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <boost/url/parse.hpp>
#include <memory>
#include <optional>

#include "agreement/syntax/spelling.h"
#include "base/file.h"
#include "base/plain.h"
#include "base/secret.h"
#include "cli/commands/groups.h"
#include "cli/evidence/evidence_place.h"
#include "cli/frame/command.h"
#include "workdir/pki/invitation_folder.h"

namespace holdfast::cli {
namespace {

constexpr std::chrono::days kInvitationLastsMax{30};

struct InviteOptions {
  std::string dir, expires = "3d";
  InvitationTerms terms;
  bool list = false, cancel = false, without_signing_key = false;
};

Result<server::EnrolmentConfig> enrolment_of(const WorkDir& dir, const server::Config& config) {
  if (config.enrolment) return *config.enrolment;
  return fail(Code::invalid, "cli.invite.off", dir.config(),
              "enrolment is off, because it lets the server use the certificate authority's key. To turn it on, add "
              "the line 'enrolment: {ca-key: tls/ca.key}' to this file and restart the server");
}

bool covers_host(const std::string& name, const std::string& host) {
  const std::size_t dot = host.find('.');
  return name == host || (name.starts_with("*.") && dot != std::string::npos && name.substr(1) == host.substr(dot));
}

Result<std::string> own_url(const WorkDir& dir, const server::Config& config, const std::vector<std::string>& names) {
  std::uint16_t port = config.listen.port;
  if (const auto ready = read_ready(dir.ready_file()); ready && port == 0) {
    if (const auto url = boost::urls::parse_uri(ready->url)) port = url->port_number();
  }
  const auto name = std::ranges::find_if(names, [](const std::string& each) { return !each.starts_with('*'); });
  if (port != 0 && name != names.end()) return "https://" + server::authority_of({*name, port});
  return fail(Code::invalid, "cli.invite.server", "",
              "the server's address is not known yet; start the server, or give 'holdfast invite' --server URL");
}

/// A mistake here would show only on the other party's machine, so it is refused now.
Result<std::string> invitation_url(const WorkDir& dir, const server::Config& config, const std::string& authority,
                                   std::string given) {
  HF_TRY(const std::string certificate, read_file(config.tls.certificate));
  if (!is_issued_by(certificate, authority)) {
    return fail(Code::conflict, "certificate.foreign", config.tls.certificate,
                "an invitation pins this directory's certificate authority, which did not issue the server's "
                "certificate; use 'holdfast key certificate --csr' instead");
  }
  HF_TRY(const CertificateFacts facts, read_certificate(certificate));
  if (given.empty()) return own_url(dir, config, facts.names);
  while (given.ends_with('/')) given.pop_back();
  const auto url = boost::urls::parse_uri(given);
  const bool is_plain = url && url->scheme() == "https" && !url->has_userinfo() && url->path().empty() &&
                        !url->has_query() && !url->has_fragment();
  const auto covers = [&url](const std::string& name) { return covers_host(name, url->host_address()); };
  if (is_plain && std::ranges::any_of(facts.names, covers)) return given;
  return fail(Code::invalid, "cli.invite.server", "--server",
              fmt::format("expected https://HOST:PORT with a host of the server's certificate ({}); 'holdfast key "
                          "certificate --server --host NAME' sets those",
                          fmt::join(facts.names, ", ")));
}

/// Returns how many it cancelled.
Result<int> cancel_open(const pki::InvitationFolder& folder, const std::string& profile, UnixMillis now) {
  HF_TRY(const auto all, folder.list());
  int count = 0;
  for (const pki::InvitationRecord& each : all) {
    if (each.invitee.profile() != profile || each.outcome || now >= each.expires) continue;
    HF_TRY(const bool is_cancelled, folder.close(each.id, {now, "", "", ""}));
    count += is_cancelled ? 1 : 0;
  }
  return count;
}

std::string_view invitation_state(const pki::InvitationRecord& record, UnixMillis now) {
  if (record.outcome) return record.outcome->is_cancelled() ? "cancelled" : "enrolled";
  return now < record.expires ? "open" : "expired";
}

Result<int> list_invitations(const pki::InvitationFolder& folder, bool as_json) {
  HF_TRY(const auto all, folder.list());
  const UnixMillis now = SystemClock().now();
  boost::json::array listed;
  for (const pki::InvitationRecord& each : all) {
    const std::string_view state = invitation_state(each, now);
    const std::string at = to_rfc3339(each.outcome ? each.outcome->at : each.expires);
    const std::string fingerprint = each.outcome ? each.outcome->fingerprint : "";
    boost::json::object row{{"name", each.invitee.profile()}, {"state", state}, {"expires", to_rfc3339(each.expires)}};
    if (each.outcome) row["at"] = at;
    if (!fingerprint.empty()) row["fingerprint"] = fingerprint;
    listed.push_back(std::move(row));
    if (as_json) continue;
    print_line(fmt::format("{:20} {:10} {}{}", each.invitee.profile(), state == "open" ? "open until" : state, at,
                           fingerprint.empty() ? "" : "  " + fingerprint));
  }
  if (as_json) print_json(boost::json::object{{"invitations", std::move(listed)}});
  if (!as_json && all.empty()) print_line("no invitations; create one with 'holdfast invite NAME'");
  return exit_ok;
}

Result<int> cancel_invitation(const pki::InvitationFolder& folder, const std::string& profile, bool as_json) {
  HF_TRY(const int count, cancel_open(folder, profile, SystemClock().now()));
  if (count == 0) {
    return fail(Code::not_found, "cli.invite.none", profile,
                "this party has no open invitation; if 'holdfast invite --list' shows that it was used, revoke the "
                "certificate with 'holdfast revoke'");
  }
  as_json ? print_json(boost::json::object{{"cancelled", profile}})
          : print_line(fmt::format("the invitation for {} is cancelled", profile));
  return exit_ok;
}

/// An agreement's durations, and also minutes.
std::optional<std::chrono::seconds> parse_validity(std::string_view text) {
  if (!text.ends_with('m')) return agreement::parse_duration(text);
  const auto minutes = agreement::parse_count(text.substr(0, text.size() - 1));
  if (!minutes || *minutes > 1'000'000) return std::nullopt;
  return std::chrono::minutes(*minutes);
}

Result<int> run_invite(const InviteOptions& options, bool as_json) {
  const WorkDir dir(options.dir);
  HF_TRY(const server::Config config, server::load_config(dir.config()));
  HF_TRY(const server::EnrolmentConfig files, enrolment_of(dir, config));
  const pki::InvitationFolder folder(files.invitations);
  if (options.list) return list_invitations(folder, as_json);
  InvitationTerms terms = options.terms;
  if (terms.invitee.party.empty()) {
    return fail(Code::invalid, "cli.usage", "holdfast invite", "give the party's name, or --list");
  }
  HF_CHECK(check_party(terms.invitee.party));
  HF_CHECK(require_owner(config.data, "holdfast invite …"));
  if (options.cancel) return cancel_invitation(folder, terms.invitee.profile(), as_json);
  const auto valid_for = parse_validity(options.expires);
  if (!valid_for || valid_for->count() <= 0 || *valid_for > kInvitationLastsMax) {
    return fail(Code::invalid, "cli.usage", "--expires", "expected a duration of at most 30d, such as 15m, 12h or 7d");
  }
  terms.valid_for = *valid_for;
  terms.invitee.signs = !options.without_signing_key && !terms.invitee.is_gateway;
  HF_TRY(const WrittenInvitation written, write_invitation(dir, terms));
  if (as_json) {
    print_json(boost::json::object{
        {"file", written.file}, {"server", written.server}, {"expires", to_rfc3339(written.expires)}});
    return exit_ok;
  }
  print_line(fmt::format(
      "{}: an invitation for {} to {}. It works once, until {}.\n"
      "Send it privately. After the party has run 'holdfast enrol FILE', compare its fingerprint with that in: "
      "holdfast invite --list --dir {}",
      written.file, terms.invitee.profile(), written.server, to_rfc3339(written.expires), shell_word(dir.path())));
  return exit_ok;
}

}  // namespace

Result<WrittenInvitation> write_invitation(const WorkDir& dir, const InvitationTerms& terms) {
  HF_TRY(const server::Config config, server::load_config(dir.config()));
  HF_TRY(const server::EnrolmentConfig files, enrolment_of(dir, config));
  HF_TRY(const Authority authority, Authority::load(files.ca_certificate, files.ca_key));
  HF_TRY(const std::string authority_id, pki::authority_id(authority.certificates()));
  HF_TRY(const std::string url, invitation_url(dir, config, authority.certificates(), terms.server));
  HF_CHECK(require_input(dir.log_verifier_key()));
  HF_TRY(const VerifierKey log_key, read_verifier_key(dir.log_verifier_key()));
  HF_CHECK(pki::make_private_directory(files.invitations));
  const std::string profile = terms.invitee.profile();
  const std::string file = terms.out.empty() ? files.invitations + "/" + profile + ".invitation" : terms.out;
  HF_CHECK(require_output(file, {dir.config(), files.ca_certificate, config.tls.certificate, dir.log_verifier_key()}));

  const UnixMillis now = SystemClock().now(), expires = now + std::chrono::milliseconds(terms.valid_for).count();
  const pki::Invitation invitation{
      terms.invitee, url, authority.certificates(), log_key.text(), random_bytes(pki::kInvitationSecretBytes), expires};
  const pki::InvitationFolder folder(files.invitations);
  HF_CHECK(cancel_open(folder, profile, now));
  HF_CHECK(folder.add({pki::invitation_id(invitation.secret), terms.invitee, authority_id, now, expires, terms.days}));
  HF_CHECK(write_output(file, invitation.encode(), 0600));
  if (config.listen.host.starts_with("127.") && terms.server.empty() && url.find("//localhost:") == std::string::npos &&
      url.find("//127.") == std::string::npos) {
    print_warning(fmt::format("the server listens on {} only; to reach it as {}, change 'listen' in {}",
                              config.listen.host, url, dir.config()));
  }
  return WrittenInvitation{file, url, expires};
}

void add_invite(CLI::App& program, Session& session) {
  const auto options = std::make_shared<InviteOptions>();
  InvitationTerms& terms = options->terms;
  CLI::App* command = add_command(program, session, "invite",
                                  "Write a single-use invitation with which a party enrols from its own machine",
                                  "  holdfast invite treasury --dir /var/lib/holdfast\n"
                                  "  holdfast invite --list --dir /var/lib/holdfast",
                                  [&session, options] { return run_invite(*options, session.json); });
  auto* name = command->add_option("PARTY", terms.invitee.party, "Name of the party in the agreement");
  auto* list = command->add_flag("--list", options->list, "List all invitations, with the fingerprints of used ones");
  auto* cancel = command->add_flag("--cancel", options->cancel, "Cancel the party's open invitation");
  list->excludes(name)->excludes(cancel);
  command->add_flag("--gateway", terms.invitee.is_gateway,
                    "Invite the gateway of the workload that runs as this party");
  command->add_flag("--no-signing-key", options->without_signing_key,
                    "Issue only a certificate, for a recipient or for another machine of a party");
  command->add_option("--expires", options->expires, "How long the invitation works, at most 30d")
      ->capture_default_str();
  command->add_option("--days", terms.days, "Lifetime of the certificate and of each renewal, in days")
      ->check(CLI::Range(1, 3650))
      ->capture_default_str();
  command->add_option("--server", terms.server,
                      "URL at which the party reaches the server (default: from the server's certificate and port)");
  command->add_option("--output,-o", terms.out, "File to write (default: invitations/PARTY.invitation)");
  command->add_option("--dir", options->dir, "Working directory (default: $HOLDFAST_DIR, or .)");
}

}  // namespace holdfast::cli
