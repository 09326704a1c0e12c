#include "server/console/code_mailer.h"

#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <exception>
#include <utility>

#include "base/exposition.h"
#include "base/file.h"
#include "fetch/http_client.h"
#include "fetch/mail.h"
#include "trustee/rights/console_sessions.h"

namespace holdfast::server {
namespace {

/// The subject has no code, because relays log subjects and locked phones show them.
fetch::Mail code_mail(std::string_view language, std::string_view code, std::string_view url) {
  fetch::Mail mail;
  if (language == "fr") {
    mail.subject = "Votre code de connexion à Mes données";
    mail.body = fmt::format(
        "Votre code de connexion est {}\n\n"
        "Saisissez-le dans les {} minutes, dans le navigateur où vous l’avez demandé, sur {}\n\n"
        "Ne le communiquez à personne : il permet de voir et d’effacer vos données. "
        "Si vous ne l’avez pas demandé, ignorez ce message.\n",
        code, kCodeLifetime.count(), url);
  } else {
    mail.subject = "Your sign-in code for My data";
    mail.body = fmt::format(
        "Your sign-in code is {}\n\n"
        "Enter it within {} minutes, in the browser in which you requested it, at {}\n\n"
        "Do not give it to anybody: it allows your data to be seen and deleted. "
        "If you did not request it, ignore this message.\n",
        code, kCodeLifetime.count(), url);
  }
  mail.date = SystemClock().now();
  return mail;
}

}  // namespace

Result<void> check_mail_config(const MailConfig& config) {
  if (!fetch::is_mail_address(config.from))
    return fail(Code::invalid, "config.value", "console: mail: from",
                "expected one address, such as my-data@example.org");
  if (!config.ca_file.empty()) HF_CHECK(fetch::require_authority(config.ca_file));
  return config.password_file.empty() ? Result<void>() : require_private(config.password_file);
}

CodeMailer::CodeMailer(MailConfig config, std::string url, trustee::Trustee& trustee, const AccessLog& log)
    : config_(std::move(config)), url_(std::move(url)), trustee_(trustee), log_(log), codes_(config_.mails_per_hour) {}

CodeMailer::~CodeMailer() { stop_.request_stop(); }

trustee::Task<void> CodeMailer::request(std::string address, std::string browser, std::string language) {
  Request request{std::move(address), {}, {}, std::move(language), MailCodes::Clock::now()};
  HF_CO_CHECK(trustee_.console_sessions().may_mail_codes());
  HF_CO_TRY(request.key, trustee::address_key(request.address));
  HF_CO_TRY(request.code, codes_.issue(request.key, browser, request.at));
  const auto loop = co_await boost::asio::this_coro::executor;
  boost::asio::co_spawn(loop, look_up(std::move(request)), [this](const std::exception_ptr& fault) {
    if (fault) log_.event(LogLevel::error, "sign-in.mail.failed", "an internal error ended a request for a code");
  });
  co_return Result<void>{};
}

trustee::Async<void> CodeMailer::look_up(Request request) {
  trustee::ConsoleSessions sessions = trustee_.console_sessions();
  const auto released = co_await sessions.release_address(request.address);
  if (!released) note_failure(released.error());
  const std::optional<trustee::CodeRecipient> found = released.value_or(std::nullopt);
  if (!found) co_return;
  const trustee::CodeRecipient& recipient = *found;
  codes_.activate(request.key, request.code, {recipient.person, recipient.sign_in, {}});
  boost::asio::post(senders_, [this, request = std::move(request), recipient] {
    if (const auto delivered = deliver(request, recipient); !delivered) note_failure(delivered.error());
  });
}

Result<void> CodeMailer::deliver(const Request& request, const trustee::CodeRecipient& recipient) {
  if (MailCodes::Clock::now() >= request.at + kCodeLifetime)
    return fail(Code::unavailable, "sign-in.late", "",
                "a code expired before it was sent; check why the relay is slow");
  if (!trustee_.console_sessions().may_deliver(recipient)) return {};
  fetch::Mail mail = code_mail(request.language, request.code, url_);
  mail.from = config_.from;
  mail.to = {recipient.address.payload};
  const fetch::MailRelay relay{.host = recipient.relay_host,
                               .port = recipient.relay_port,
                               .has_implicit_tls = recipient.relay_port == fetch::kSubmissionsPort,
                               .ca_file = config_.ca_file,
                               .user = config_.user,
                               .password_file = config_.password_file};
  HF_CHECK(fetch::send_mail(relay, mail, stop_.get_token()));
  failed_in_a_row_ = 0;
  ++sent_;
  return {};
}

void CodeMailer::note_failure(const Error& error) {
  log_.event(LogLevel::error, "sign-in.mail.failed", error.text());
  ++failed_in_a_row_;
  ++failed_;
}

Result<Grant> CodeMailer::redeem(std::string_view address, std::string_view browser, std::string_view code) {
  HF_TRY(const std::string key, trustee::address_key(address));
  return codes_.redeem(key, browser, code, MailCodes::Clock::now());
}

std::string CodeMailer::metrics() const {
  Exposition out{"holdfast_sign_in_mails", ""};
  out.family("total", "Mails with a sign-in code, by result.");
  out.sample(sent_.load(), metric_label("result", "sent"));
  out.sample(failed_.load(), metric_label("result", "failed"));
  out.single("failing", "Failures since the last mail that the relay accepted.", failed_in_a_row_.load());
  return out.text;
}

}  // namespace holdfast::server
