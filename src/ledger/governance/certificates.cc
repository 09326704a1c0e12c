#include "ledger/governance/certificates.h"

#include <algorithm>
#include <limits>

namespace holdfast::ledger {
namespace {

UnixMillis blocked_until(std::string_view party, const evidence::CertificateUsed& used, const Orders& orders) {
  UnixMillis out = 0;
  for (const Ledger::Suspension& each : orders.certificates()) {
    if (names_certificate(each.says, party, used.serial, used.issued))
      out = std::max(out, each.says.until.value_or(std::numeric_limits<UnixMillis>::max()));
  }
  return out;
}

}  // namespace

bool Certificates::knows(std::string_view party, const Hash& certificate) const {
  const auto found = by_party_.find(party);
  return found != by_party_.end() && std::ranges::any_of(found->second.certificates, [&](const Known& each) {
           return each.used.certificate == certificate;
         });
}

bool Certificates::is_blocked(std::string_view party, const Orders& orders, UnixMillis at) const {
  if (orders.certificates().empty()) return false;
  if (const auto found = by_party_.find(party); found != by_party_.end()) {
    const auto& [certificates, session_until] = found->second;
    const auto works = [at](const Known& each) { return each.blocked_until <= at; };
    if (at < session_until || std::any_of(certificates.rbegin(), certificates.rend(), works)) return false;
    if (!certificates.empty()) return true;
  }
  return std::ranges::any_of(orders.certificates(), [&](const Ledger::Suspension& each) {
    return each.says.what == Order::What::certificates && each.says.name == party && each.stands(at);
  });
}

std::vector<std::string> Certificates::users_of(const Order& order) const {
  std::vector<std::string> out;
  for (const auto& entry : by_party_) {
    const auto is_named = [&](const Known& each) {
      return names_certificate(order, entry.first, each.used.serial, each.used.issued);
    };
    if (std::ranges::any_of(entry.second.certificates, is_named)) out.push_back(entry.first);
  }
  return out;
}

void Certificates::add(const std::string& party, const evidence::CertificateUsed& used, const Orders& orders) {
  std::deque<Known>& certificates = by_party_[party].certificates;
  if (certificates.size() == kKeptMax) certificates.pop_front();
  certificates.push_back({used, blocked_until(party, used, orders)});
}

void Certificates::add_session(const std::string& party, UnixMillis until) {
  UnixMillis& known = by_party_[party].session_until;
  known = std::max(known, until);
}

void Certificates::apply(const Orders& orders) {
  for (auto& [party, credentials] : by_party_) {
    for (Known& each : credentials.certificates) each.blocked_until = blocked_until(party, each.used, orders);
  }
}

void Certificates::encode(Bytes& out) const {
  put_varint(out, by_party_.size());
  for (const auto& [party, credentials] : by_party_) {
    put_sized(out, party);
    put_u64(out, static_cast<std::uint64_t>(credentials.session_until));
    put_varint(out, credentials.certificates.size());
    for (const Known& each : credentials.certificates) {
      out += each.used.certificate.view();
      put_sized(out, each.used.serial);
      put_u64(out, static_cast<std::uint64_t>(each.used.issued));
    }
  }
}

void Certificates::decode(ByteReader& in, const Orders& orders) {
  for (std::uint64_t parties = in.varint(); parties > 0 && in.ok(); --parties) {
    const std::string party(in.sized());
    if (!by_party_.empty() && by_party_.rbegin()->first >= party) return in.fail();
    by_party_[party].session_until = static_cast<UnixMillis>(in.u64());
    std::uint64_t left = in.varint();
    if (left > kKeptMax) return in.fail();
    for (; left > 0 && in.ok(); --left) {
      evidence::CertificateUsed used;
      used.certificate = Hash::from(in.take(Hash::kSize)).value_or(Hash{});
      used.serial = in.sized();
      used.issued = static_cast<UnixMillis>(in.u64());
      add(party, used, orders);
    }
  }
}

}  // namespace holdfast::ledger
