#include "workdir/pki/succession.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "agreement/syntax/spelling.h"
#include "base/file.h"

namespace holdfast::pki {
namespace {

constexpr UnixMillis kDayMs = 86'400'000;

}  // namespace

Succession::Succession(const server::Config& config, SuccessionOptions options)
    : config_(config), options_(std::move(options)), now_(SystemClock().now()) {}

UnixMillis Succession::until() const { return now_ + options_.days * kDayMs; }

Result<void> Succession::succeed() {
  HF_TRY(before_, read_file(options_.certificate));
  auto facts = read_certificate(before_);
  if (!facts) {
    std::string& where = facts.error().where;
    where = where.empty() ? options_.certificate : options_.certificate + ": " + where;
    return std::unexpected(std::move(facts).error());
  }
  before_end_ = facts->not_after;
  const UnixMillis wanted = std::min(now_ + options_.overlap * kDayMs, before_end_);
  if (wanted > now_) overlap_end_ = wanted;
  HF_TRY(PemPair next, Authority::create(config_.trust_domain, options_.days, before_));
  HF_TRY(authority_, Authority::open(next));
  if (overlap_end_ != 0) {
    auto old = Authority::load(options_.certificate, options_.key);
    if (!old) {
      old.error().what +=
          "; restore the file from your copy or, if it is lost, use --overlap 0 to invalidate all certificates that it "
          "issued";
      return std::unexpected(std::move(old).error());
    }
    HF_TRY(const std::string shortened, old->vouch_for(*old, overlap_end_));
    HF_TRY(bridge_, old->vouch_for(*authority_, overlap_end_));
    next.certificate += shortened + others_in_force(before_);
  }
  // First what would be needed to go back.
  files_.push_back({options_.certificate + ".old", before_});
  if (const auto key = read_file(options_.key)) files_.push_back({options_.key + ".old", *key, 0600});
  files_.push_back({options_.key, next.key, 0600});
  files_.push_back({options_.certificate, next.certificate});
  return {};
}

Result<void> Succession::renew_server() {
  const std::string& path = config_.tls.certificate;
  const auto present = read_file(path);
  const auto facts = present ? read_certificate(*present) : std::unexpected<Error>(present.error());
  if (!facts || facts->names.empty() || !is_issued_by(*present, before_)) {
    left_.push_back({path, facts ? "issued by another authority" : facts.error().what});
    return {};
  }
  HF_TRY(std::string renewed, authority_->reissue(*present, {facts->names.front(), "", facts->names, facts->days}));
  renewed += bridge_;
  if (overlap_end_ != 0) renewed += others_in_force(*present);
  files_.push_back({path, std::move(renewed)});
  return {};
}

/// One that had ended before its authority did is nobody's who still calls.
Result<void> Succession::renew_caller(const std::string& path) {
  const auto leave = [&](std::string why) {
    left_.push_back({path, std::move(why)});
    return Result<void>{};
  };
  const auto present = read_file(path);
  const auto facts = present ? read_certificate(*present) : std::unexpected<Error>(present.error());
  if (!facts) return leave(facts.error().what);
  if (!is_issued_by(*present, before_)) return leave("issued by another authority");
  if (facts->not_after < std::min(now_, before_end_))
    return leave("expired on " + to_rfc3339(facts->not_after).substr(0, 10));
  const auto caller = Caller::from_spiffe(facts->names.empty() ? "" : facts->names.front(), config_.trust_domain);
  if (!caller) return leave(caller.error().what);
  if (caller->kind == Caller::Kind::party && !agreement::is_name(caller->name))
    return leave("its party name is invalid");
  HF_TRY(std::string renewed, authority_->reissue(*present, wish_of(*caller, config_.trust_domain, facts->days)));
  files_.push_back({path, std::move(renewed)});
  callers_.push_back(path);
  return {};
}

Result<void> Succession::prepare() {
  std::error_code unknown;
  if (!std::filesystem::equivalent(config_.tls.client_ca, options_.certificate, unknown)) {
    return fail(Code::conflict, "certificate.client-ca", config_.tls.client_ca,
                fmt::format("the server reads its client certificate authorities from this file, not from {0}; set "
                            "client-ca: to that path, or rotate the authority where this file was created",
                            options_.certificate));
  }
  HF_CHECK(succeed());
  std::set<std::string> paths;
  for (const auto& file : std::filesystem::directory_iterator(options_.clients, unknown)) {
    if (file.path().extension() == ".crt") paths.insert(file.path().string());
  }
  for (const std::string& path : paths) HF_CHECK(renew_caller(path));
  return renew_server();
}

}  // namespace holdfast::pki
