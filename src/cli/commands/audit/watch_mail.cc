#include "cli/commands/audit/watch_mail.h"

#include <boost/url/parse.hpp>
#include <set>

#include "cli/frame/command.h"
#include "fetch/http_client.h"

namespace holdfast::cli {
namespace {

Result<fetch::MailRelay> relay_of(const MailOptions& options) {
  if (options.smtp.empty()) return fail(Code::invalid, "cli.watch.smtp", "--mail-to", "this option requires --smtp");
  const auto url = boost::urls::parse_absolute_uri(options.smtp);
  const bool is_valid = url && (url->scheme() == "smtp" || url->scheme() == "smtps") && !url->encoded_host().empty() &&
                        !url->has_userinfo() && !url->has_query() && url->encoded_path().size() <= 1 &&
                        (!url->has_port() || url->port_number() != 0);
  if (!is_valid) {
    return fail(Code::invalid, "cli.watch.smtp", "--smtp",
                "expected the mail relay, as smtp://HOST[:PORT] or smtps://HOST[:PORT]; give a login with --smtp-user "
                "and --smtp-password-file");
  }
  fetch::MailRelay out = options.relay;
  out.host = url->host_address();
  out.has_implicit_tls = url->scheme() == "smtps";
  if (out.has_implicit_tls) out.port = fetch::kSubmissionsPort;
  if (url->has_port()) out.port = url->port_number();
  HF_CHECK(fetch::require_authority(out.ca_file));
  if (!out.user.empty() && out.password_file.empty())
    return fail(Code::invalid, "cli.usage", "--smtp-user", "this option requires --smtp-password-file");
  if (!out.password_file.empty()) HF_CHECK(require_input(out.password_file));
  return out;
}

}  // namespace

Result<std::vector<watch::Channel>> mail_channels(const MailOptions& options) {
  std::vector<watch::Channel> out;
  if (options.mail_to.empty()) return out;
  const std::string from = options.mail_from.empty() ? options.mail_to.front() : options.mail_from;
  HF_TRY(const fetch::MailRelay relay, relay_of(options));
  for (const std::string& to : std::set(options.mail_to.begin(), options.mail_to.end())) {
    HF_TRY(out.emplace_back(), watch::mail_channel(relay, from, to));
  }
  for (const std::string& each : std::set(options.reminders.begin(), options.reminders.end())) {
    const std::size_t end = each.find_first_of("=:@");
    if (end == 0 || end == std::string::npos || each[end] != '=')
      return fail(Code::invalid, "cli.usage", "--remind", "expected PARTY=ADDRESS, such as oracle=ops@oracle.example");
    HF_TRY(out.emplace_back(), watch::mail_channel(relay, from, each.substr(end + 1)));
    out.back().name = std::string(watch::kReminderChannel) + each.substr(0, end) + ":" + each.substr(end + 1);
  }
  return out;
}

void add_mail_options(CLI::App& command, MailOptions& options, const std::string& group) {
  const auto add = [&](const char* name, auto& value, const char* help) {
    return command.add_option(name, value, help)->allow_extra_args(false)->group(group);
  };
  CLI::Option* const to = add("--mail-to", options.mail_to, "Mail each message to this address; repeat for more");
  add("--mail-from", options.mail_from, "Sender's address (default: the first --mail-to)")->needs(to);
  add("--smtp", options.smtp, "Mail relay: smtp://HOST[:587] with STARTTLS, or smtps://HOST[:465]")->needs(to);
  add("--remind", options.reminders, "Mail a party only what it must renew; repeat for more")
      ->type_name("PARTY=ADDRESS")
      ->needs(to);
  add("--smtp-ca", options.relay.ca_file, "CA certificate of the relay (default: the system trust store)")->needs(to);
  CLI::Option* const user = add("--smtp-user", options.relay.user, "User name at the relay")->needs(to);
  add("--smtp-password-file", options.relay.password_file, "File with that user's password")->needs(user);
}

}  // namespace holdfast::cli
