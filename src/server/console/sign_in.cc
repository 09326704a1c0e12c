// Signing in to the web console, and out.
#include <fmt/format.h>

#include <algorithm>
#include <boost/beast/http/field.hpp>
#include <boost/json.hpp>
#include <boost/url/encode.hpp>
#include <boost/url/params_view.hpp>
#include <boost/url/parse_query.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>

#include "base/json.h"
#include "base/retry.h"
#include "server/console/code_mailer.h"
#include "server/console/openid_desk.h"
#include "server/console/staff_access.h"
#include "server/http/problem.h"
#include "server/http/tls.h"
#include "server/routes/routes.h"
#include "server/routes/store_read.h"
#include "trustee/loops/await.h"
#include "trustee/rights/console_sessions.h"

namespace holdfast::server {
namespace {

namespace http = boost::beast::http;
namespace json = boost::json;
constexpr std::chrono::minutes kPartySession{60}, kSubjectSession{30}, kLinkLasts{10};
constexpr std::size_t kBodyBytesMax = 4096;
/// These count from a request's arrival, so that time in the queue for a thread is included.
constexpr std::chrono::seconds kDiscoveryTimeout{5}, kTokenTimeout{10};
constexpr std::size_t kIssuerFormBytesMax = 16u << 10;
constexpr std::string_view kHeader = "Holdfast-Console";

std::string_view value_of(const Exchange::Fields& fields, std::string_view name) {
  const auto value = fields[{name.data(), name.size()}];
  return {value.data(), value.size()};
}

/// RFC 6265 §4.2.1. Empty when there is none of that name.
std::string_view cookie_in(std::string_view cookies, std::string_view name) {
  while (!cookies.empty()) {
    const std::size_t end = std::min(cookies.find(';'), cookies.size());
    std::string_view one = cookies.substr(0, end);
    cookies.remove_prefix(std::min(end + 1, cookies.size()));
    one.remove_prefix(std::min(one.find_first_not_of(' '), one.size()));
    if (one.size() > name.size() && one.starts_with(name) && one[name.size()] == '=')
      return one.substr(name.size() + 1);
  }
  return {};
}

Result<ConsoleAccess*> access_of(const Service& service) {
  if (service.console) return service.console;
  return fail(Code::unsupported, "session.off", "",
              "sign-in to this server's console is not enabled: add the line 'console: {listen: \"127.0.0.1:8490\"}' "
              "to holdfast.yaml, and restart the server");
}

/// Nobody else's page may sign a browser in as somebody of its choice. The header cannot come from another site without
/// being asked for first, which is refused; and what browsers say of where a call comes from, no page can write.
Result<void> require_own_page(const Exchange& exchange) {
  if (exchange.field(kHeader) == "1" || exchange.field("Sec-Fetch-Site") == "same-origin") return {};
  return fail(Code::refused, "session.header", std::string(kHeader),
              "the header 'Holdfast-Console: 1' is required, to protect against cross-site requests");
}

/// A text member of a small JSON object, which has exactly `count` members.
Result<std::string> read_member(std::string_view body, std::string_view name, std::size_t count = 1) {
  boost::system::error_code wrong;
  const json::value parsed = json::parse({body.data(), body.size()}, wrong);
  const json::object* const members = wrong ? nullptr : parsed.if_object();
  const json::value* const said =
      members && members->size() == count && json_members(body) == count ? members->if_contains(name) : nullptr;
  if (said && said->is_string()) return std::string(said->get_string());
  return fail(Code::invalid, "request.json", std::string(name),
              fmt::format("expected {{\"{}\": \"…\"{}}}", name, count > 1 ? ", …" : ""));
}

Grant grant_for(Caller who, trustee::SignIn sign_in, std::chrono::minutes lasts,
                Grant::Clock::time_point latest = Grant::Clock::time_point::max()) {
  const auto now = Grant::Clock::now();
  Grant out{std::move(who), std::move(sign_in), std::min(now + lasts, latest)};
  out.until = SystemClock().now() + std::chrono::duration_cast<std::chrono::milliseconds>(out.end - now).count();
  return out;
}

json::object describe(const Service& service, const Exchange& exchange, const Caller& caller, const Grant* session) {
  json::object out;
  out["sign-in"] = nullptr;
  if (service.console) {
    json::value oidc;
    if (service.console->openid) oidc = json::object{{"name", service.console->openid->name}};
    out["sign-in"] = json::object{
        {"url", service.console->url}, {"here", exchange.door() == Door::console}, {"oidc", std::move(oidc)}};
    if (service.console->mailer && service.trustee.console_sessions().may_mail_codes())
      out["sign-in"].as_object()["mail"] = true;
  }
  if (caller.kind == Caller::Kind::subject) out["subject"] = caller.name;
  if (caller.kind == Caller::Kind::party) {
    const auto standing = service.trustee.console_sessions().standing(caller.name);
    out["party"] = caller.name;
    out["roles"] = standing ? json::array{standing->role} : json::array{};
    out["serves-subjects"] = standing && standing->serves_subjects && caller.staff_key.empty();
    if (!caller.staff_key.empty()) out["staff"] = describe_staff(service, caller);
    const bool looks_after = standing && (standing->role == "trustee" || standing->role == "overseer");
    const UnixMillis until = looks_after && service.console ? service.console->certificate_until.load() : 0;
    if (until != 0) out["certificate-until"] = to_rfc3339(until);
  }
  if (session) out["until"] = to_rfc3339(session->until);
  return out;
}

void answer_session(const Service& service, Exchange& exchange, const Caller& caller, const Grant* session) {
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson, json::serialize(describe(service, exchange, caller, session)));
}

void set_cookie(const ConsoleAccess& access, Exchange& exchange, std::string_view value, std::string_view more = {}) {
  exchange.set_field("Set-Cookie", fmt::format("{}={}; Path=/; HttpOnly; SameSite=Strict{}{}", access.cookie, value,
                                               access.secure ? "; Secure" : "", more));
}

std::string_view cookie_of(const ConsoleAccess& access, const Exchange& exchange) {
  return cookie_in(exchange.field(http::field::cookie), access.cookie);
}

/// Signs in whoever `way` is for, in this browser.
Task<Grant> open_session(Service& service, Exchange& exchange, Grant way) {
  HF_CO_TRY(ConsoleAccess* const access, access_of(service));
  HF_CO_TRY(way.sign_in, co_await service.trustee.console_sessions().bind_sign_in(way.caller, way.sign_in));
  way.caller.opened_by = way.sign_in.asked_by;
  Grant session = grant_for(way.caller, way.sign_in,
                            way.caller.kind == Caller::Kind::party ? kPartySession : kSubjectSession, way.latest);
  HF_CO_TRY(const std::string token, access->sessions.issue(session, Grant::Clock::now()));
  const Result<std::uint64_t> recorded =
      co_await service.trustee.console_sessions().open_session(session.caller, session.sign_in, session.until);
  if (!recorded) {  // nobody has the token yet
    access->sessions.take(token, Grant::Clock::now());
    co_return std::unexpected<Error>(recorded.error());
  }
  access->sessions.take(cookie_of(*access, exchange), Grant::Clock::now());  // this browser's last one
  set_cookie(*access, exchange, token);
  co_return session;
}

Task<void> answer_opened(Service& service, Exchange& exchange, Grant way) {
  HF_CO_TRY(const Grant session, co_await open_session(service, exchange, std::move(way)));
  answer_session(service, exchange, session.caller, &session);
  co_return Result<void>{};
}

Task<void> show_session(Service& service, Exchange& exchange) {
  answer_session(service, exchange, exchange.caller(), exchange.session());
  co_return Result<void>{};
}

/// The key that a party signs in with.
Result<VerifierKey> key_of(const Service& service, const std::string& party) {
  if (!service.trustee.has_agreement()) {
    return fail(Code::unavailable, "agreement.none", "",
                "no agreement is in force yet, so no party has a key to sign in with; adopt one with 'holdfast "
                "agreement adopt'",
                kRetryNever);
  }
  const auto standing = service.trustee.console_sessions().standing(party);
  if (standing && standing->key) return *standing->key;
  return fail(
      Code::refused, "session.party", standing ? party : "",
      standing
          ? "the agreement in force names no key for this party; use 'holdfast console' to sign in with its certificate"
          : "the agreement in force has no party of this name");
}

Task<void> challenge(Service& service, Exchange& exchange) {
  HF_CO_TRY(ConsoleAccess* const access, access_of(service));
  HF_CO_CHECK(require_own_page(exchange));
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(const std::string body, co_await exchange.body(kBodyBytesMax));
  HF_CO_TRY(const std::string party, read_member(body, "party"));
  HF_CO_TRY(const VerifierKey key, key_of(service, party));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(200, kJson,
                  json::serialize(json::object{{"text", access->challenge(party, service.config.origin)},
                                               {"keys", json::array{key.text()}}}));
  co_return Result<void>{};
}

Result<Grant> check_answer(const Service& service, std::string_view answer) {
  HF_TRY(const Note note, Note::parse(answer));
  HF_TRY(std::string party, service.console->party_of(note.text));
  HF_TRY(const VerifierKey key, key_of(service, party));
  const auto signers = note.verify(std::span(&key, 1));
  if (signers && signers->empty() && std::ranges::any_of(note.signatures, ledger::is_staff_key, &NoteSignature::name)) {
    HF_TRY(Grant way, staff_grant(service, party, note));
    HF_CHECK(service.console->spend(note.text));
    return way;
  }
  if (!signers || signers->empty()) {
    return fail(
        Code::refused, "session.key", party,
        "the challenge is not signed with the key that the agreement in force names for this party: " + key.text());
  }
  HF_CHECK(service.console->spend(note.text));
  return Grant{{Caller::Kind::party, std::move(party)}, {trustee::SignIn::How::key, key, {}}, {}};
}

Task<void> sign_in(Service& service, Exchange& exchange) {
  HF_CO_CHECK(access_of(service));
  HF_CO_CHECK(require_own_page(exchange));
  HF_CO_CHECK(exchange.require_media("text/plain"));
  HF_CO_TRY(const std::string answer, co_await exchange.body(kBodyBytesMax));
  HF_CO_TRY(Grant way, check_answer(service, answer));
  co_return co_await answer_opened(service, exchange, std::move(way));
}

Task<void> enter(Service& service, Exchange& exchange) {
  HF_CO_TRY(ConsoleAccess* const access, access_of(service));
  HF_CO_CHECK(require_own_page(exchange));
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(const std::string body, co_await exchange.body(kBodyBytesMax));
  HF_CO_TRY(const std::string link, read_member(body, "link"));
  auto way = access->links.take(link, Grant::Clock::now());
  const auto stands = [&] { return way && service.trustee.console_sessions().still_stands(way->caller, way->sign_in); };
  const bool is_valid = co_await read_store(service, stands);
  if (!way || !is_valid) {
    co_return fail(Code::not_found, "console.link", "",
                   "this link was already used, has expired or is not valid; request a new one where you got it");
  }
  co_return co_await answer_opened(service, exchange, std::move(*way));
}

/// The body of a request about a mailed code.
Task<std::string> read_mail_request(Service& service, Exchange& exchange) {
  HF_CO_TRY(const ConsoleAccess* const access, access_of(service));
  if (!access->mailer) co_return no_path();
  HF_CO_CHECK(require_own_page(exchange));
  HF_CO_CHECK(exchange.require_media(kJson));
  co_return co_await exchange.body(kBodyBytesMax);
}

/// The random value that ties codes to this browser. It is a new one if the browser has none.
std::string browser_token(const ConsoleAccess& access, const Exchange& exchange) {
  constexpr std::size_t kBytes = 32;
  const auto sent = from_base64url(cookie_in(exchange.field(http::field::cookie), access.cookie + "-mail"));
  return to_base64url(sent && sent->size() == kBytes ? *sent : random_bytes(kBytes));
}

Task<void> request_code(Service& service, Exchange& exchange) {
  HF_CO_TRY(const std::string body, co_await read_mail_request(service, exchange));
  HF_CO_TRY(const std::string address, read_member(body, "address", 2));
  HF_CO_TRY(const std::string language, read_member(body, "language", 2));
  const ConsoleAccess& access = *service.console;
  const std::string browser = browser_token(access, exchange);
  HF_CO_CHECK(co_await access.mailer->request(address, browser, language));
  const auto seconds = std::chrono::seconds(kCodeLifetime).count();
  exchange.set_field("Set-Cookie", fmt::format("{}-mail={}; Path=/; HttpOnly; SameSite=Strict; Max-Age={}{}",
                                               access.cookie, browser, seconds, access.secure ? "; Secure" : ""));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(202, kJson, json::serialize(json::object{{"seconds", seconds}}));
  co_return Result<void>{};
}

Task<void> enter_code(Service& service, Exchange& exchange) {
  HF_CO_TRY(const std::string body, co_await read_mail_request(service, exchange));
  HF_CO_TRY(const std::string address, read_member(body, "address", 2));
  HF_CO_TRY(const std::string code, read_member(body, "code", 2));
  HF_CO_TRY(Grant way, service.console->mailer->redeem(address, browser_token(*service.console, exchange), code));
  const Result<void> opened = co_await answer_opened(service, exchange, std::move(way));
  // The holder of a former address must not learn whether the person changed it or was erased.
  if (!opened && (opened.error().code == Code::refused || opened.error().code == Code::not_found))
    co_return code_expired();
  co_return opened;
}

void redirect(Exchange& exchange, std::string_view to, unsigned status = 302) {
  exchange.set_field("Cache-Control", "no-store");
  exchange.set_field("Location", to);
  exchange.answer(status, "", "");
}

/// Lax, as the browser comes back from the issuer's site with it.
void set_openid_cookie(const ConsoleAccess& access, Exchange& exchange, std::string_view value, int seconds) {
  exchange.set_field("Set-Cookie", fmt::format("{}-openid={}; Path=/; HttpOnly; SameSite=Lax; Max-Age={}{}",
                                               access.cookie, value, seconds, access.secure ? "; Secure" : ""));
}

/// The default log level shows every failure that a wrong configuration can cause.
LogLevel level_of_failure(const Error& error) {
  if (error.code == Code::unavailable || error.code == Code::internal) return LogLevel::error;
  const bool is_cancelled = error.slug == "openid.refused" && (error.where.empty() || error.where == "access_denied");
  const bool is_ordinary = is_cancelled || error.slug == "openid.state" || error.code != Code::unauthenticated;
  return is_ordinary ? LogLevel::info : LogLevel::warn;
}

/// The person sees a page that says so, and the log has the reason.
void redirect_failed(const Service& service, Exchange& exchange, const Error& error) {
  service.log.event(level_of_failure(error), "openid.failed", error.text());
  redirect(exchange, fmt::format("/#/sign-in?failed={}", error.slug));
}

Task<void> go_to_issuer(Service& service, Exchange& exchange) {
  HF_CO_TRY(ConsoleAccess* const access, access_of(service));
  if (!access->openid) co_return no_path();
  OpenIdDesk& desk = *access->openid;
  const std::string cookie = desk.new_cookie();
  const openid::Attempt attempt = *desk.attempt_of(cookie);
  const auto deadline = std::chrono::steady_clock::now() + kDiscoveryTimeout;
  const auto ask = [&] { return desk.client.authorization_url(attempt, deadline); };
  const Result<std::string> url = co_await trustee::await_job(desk.fetches, ask);
  if (url) {
    set_openid_cookie(*access, exchange, cookie, 600);
    redirect(exchange, *url);
  } else {
    redirect_failed(service, exchange, url.error());
  }
  co_return Result<void>{};
}

/// RFC 6749 §4.1.2, from a query or a form. Other members are ignored, as that section demands.
struct AuthorizationResponse {
  std::string code, state, error;

  static AuthorizationResponse parse(std::string_view text) {
    AuthorizationResponse out;
    const auto members = boost::urls::parse_query({text.data(), text.size()});
    for (const auto& member : members ? boost::urls::params_view(*members) : boost::urls::params_view()) {
      if (member.key == "code") out.code = member.value;
      if (member.key == "state") out.state = member.value;
      if (member.key == "error") out.error = member.value;
    }
    return out;
  }
};

/// With response_mode=form_post the issuer's page posts the response. Browsers send no SameSite=Lax cookie with a
/// cross-site POST, but they do with the GET that follows a 303. So this only redirects, and the GET checks the state.
Task<void> relay_form_post(Service& service, Exchange& exchange) {
  HF_CO_TRY(ConsoleAccess* const access, access_of(service));
  if (!access->openid) co_return no_path();
  HF_CO_CHECK(exchange.require_media("application/x-www-form-urlencoded"));
  HF_CO_TRY(const std::string body, co_await exchange.body(kIssuerFormBytesMax));
  const AuthorizationResponse response = AuthorizationResponse::parse(body);
  const auto escaped = [](const std::string& text) { return boost::urls::encode(text, boost::urls::unreserved_chars); };
  std::string to = "/console-api/oidc/back?state=" + escaped(response.state);
  to += response.error.empty() ? "&code=" + escaped(response.code) : "&error=" + escaped(response.error);
  redirect(exchange, to, 303);
  co_return Result<void>{};
}

/// Only in the browser that set out, and for what the issuer says of who came.
Task<std::string> subject_from_issuer(OpenIdDesk& desk, std::string_view cookie, std::string_view query) {
  const AuthorizationResponse response = AuthorizationResponse::parse(query);
  const auto attempt = desk.attempt_of(cookie);
  if (!attempt || !equal_in_constant_time(attempt->state, response.state)) {
    co_return fail(
        Code::unauthenticated, "openid.state", "",
        "this sign-in was not started in this browser, or was started more than ten minutes ago; sign in again");
  }
  if (!response.error.empty() || response.code.empty()) {
    co_return fail(Code::unauthenticated, "openid.refused", std::string(openid::standard_error(response.error)),
                   "the issuer did not complete the sign-in");
  }
  const auto deadline = std::chrono::steady_clock::now() + kTokenTimeout;
  const auto ask = [&] { return desk.client.subject(response.code, *attempt, deadline); };
  co_return co_await trustee::await_job(desk.fetches, ask);
}

Task<void> come_from_issuer(Service& service, Exchange& exchange) {
  HF_CO_TRY(ConsoleAccess* const access, access_of(service));
  if (!access->openid) co_return no_path();
  const std::string name = access->cookie + "-openid";
  const std::string_view cookie = cookie_in(exchange.field(http::field::cookie), name);
  set_openid_cookie(*access, exchange, "", 0);
  const Result<std::string> subject = co_await subject_from_issuer(*access->openid, cookie, exchange.match().query);
  if (!subject) {
    redirect_failed(service, exchange, subject.error());
    co_return Result<void>{};
  }
  Grant way{{Caller::Kind::subject, *subject}, {trustee::SignIn::How::openid, {}, {}}, {}};
  const Result<Grant> session = co_await open_session(service, exchange, std::move(way));
  if (session) {
    redirect(exchange, "/#/my-data");
  } else {
    redirect_failed(service, exchange, session.error());
  }
  co_return Result<void>{};
}

Task<void> sign_out(Service& service, Exchange& exchange) {
  HF_CO_TRY(ConsoleAccess* const access, access_of(service));
  HF_CO_CHECK(require_own_page(exchange));
  if (const auto session = access->sessions.take(cookie_of(*access, exchange), Grant::Clock::now()))
    service.trustee.console_sessions().sign_out(session->sign_in);
  set_cookie(*access, exchange, "", "; Max-Age=0");
  exchange.answer(204, "", "");
  co_return Result<void>{};
}

/// A link holds no longer than what it was asked for with. A session could go on for ever otherwise, whoever has it,
/// and a revoked certificate would stay signed in.
Result<void> answer_link(ConsoleAccess& access, Exchange& exchange, Caller guest, trustee::SignIn sign_in) {
  Grant grant = grant_for(std::move(guest), std::move(sign_in), kLinkLasts);
  if (const Grant* const session = exchange.session()) {
    if (session->caller.kind == grant.caller.kind) grant.sign_in = session->sign_in;
    grant.sign_in.certificate = session->sign_in.certificate;
    grant.latest = session->end;
  } else if (const Peer* const peer = exchange.peer()) {
    grant.sign_in.certificate = {exchange.caller(), peer->serial, peer->issued};
  }
  const std::string until = to_rfc3339(grant.until);
  HF_TRY(const std::string token, access.links.issue(std::move(grant), Grant::Clock::now()));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(201, kJson,
                  json::serialize(json::object{{"url", access.url + "#/enter/" + token}, {"until", until}}) + "\n");
  return {};
}

Task<void> require_no_wish(Exchange& exchange) {
  HF_CO_TRY(const std::string body, co_await exchange.body(kBodyBytesMax));
  const std::size_t begin = body.find_first_not_of(" \r\n"), end = body.find_last_not_of(" \r\n");
  if (begin == std::string::npos || body.substr(begin, end - begin + 1) == "{}") co_return Result<void>{};
  co_return fail(Code::invalid, "request.json", "", "expected no body, or {}");
}

Task<void> link_for_caller(Service& service, Exchange& exchange) {
  HF_CO_TRY(ConsoleAccess* const access, access_of(service));
  HF_CO_CHECK(co_await require_no_wish(exchange));
  HF_CO_TRY(trustee::SignIn sign_in,
            co_await service.trustee.console_sessions().invite(exchange.caller(), exchange.caller()));
  co_return answer_link(*access, exchange, exchange.caller(), std::move(sign_in));
}

Task<void> link_for_subject(Service& service, Exchange& exchange) {
  HF_CO_TRY(ConsoleAccess* const access, access_of(service));
  HF_CO_CHECK(co_await require_no_wish(exchange));
  HF_CO_TRY(std::string subject, co_await subject_of(service, exchange, exchange.parameter(0)));
  Caller guest{Caller::Kind::subject, std::move(subject)};
  HF_CO_TRY(trustee::SignIn sign_in, co_await service.trustee.console_sessions().invite(exchange.caller(), guest));
  co_return answer_link(*access, exchange, std::move(guest), std::move(sign_in));
}

}  // namespace

std::optional<Grant> session_of(Service& service, const Exchange::Fields& fields) {
  if (!service.console || value_of(fields, kHeader) != "1") return std::nullopt;
  const std::string_view token = cookie_in(value_of(fields, "Cookie"), service.console->cookie);
  if (token.empty()) return std::nullopt;
  auto found = service.console->sessions.find(token, Grant::Clock::now());
  if (found && !service.trustee.console_sessions().still_stands(found->caller, found->sign_in)) {
    service.console->sessions.take(token, Grant::Clock::now());
    found.reset();
  }
  return found;
}

std::vector<Operation> sign_in_routes() {
  return {
      {{"GET", "/console-api/session"}, Discloses::nothing(), Audience::anyone_plain, show_session},
      {{"POST", "/console-api/challenge"}, Discloses::nothing(), Audience::console, challenge},
      {{"POST", "/console-api/sign-in"}, Discloses::nothing(), Audience::console, sign_in},
      {{"POST", "/console-api/enter"}, Discloses::nothing(), Audience::console, enter},
      {{"POST", "/console-api/mail"}, Discloses::by(Via::sign_in_mail), Audience::console, request_code},
      {{"POST", "/console-api/mail/code"}, Discloses::by(Via::mailed_code), Audience::console, enter_code},
      {{"GET", "/console-api/oidc"}, Discloses::nothing(), Audience::console, go_to_issuer},
      {{"GET", "/console-api/oidc/back", false, true}, Discloses::nothing(), Audience::console, come_from_issuer},
      {{"POST", "/console-api/oidc/back"}, Discloses::nothing(), Audience::console, relay_form_post},
      {{"POST", "/console-api/sign-out"}, Discloses::nothing(), Audience::console, sign_out},
      {{"POST", "/v1/console/links"}, Discloses::nothing(), Audience::certificate, link_for_caller},
      {{"POST", "/v1/subjects/{subject}/links"}, Discloses::by(Via::link), Audience::certificate, link_for_subject},
  };
}

}  // namespace holdfast::server
