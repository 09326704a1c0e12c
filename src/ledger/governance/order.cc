#include "ledger/governance/order.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <vector>

#include "agreement/signing/powers.h"
#include "base/plain.h"

namespace holdfast::ledger {
namespace {

/// What JSON holds exactly.
constexpr std::uint64_t kNumberMax = (std::uint64_t{1} << 53) - 1;

constexpr std::string_view kTitle = "Holdfast order",
                           kAgreement = "agreement: ", kOrder = "order: ", kSigned = "signed: ", kReason = "reason: ";

constexpr std::array<std::string_view, 11> kDoes = {"suspend", "revoke", "resume",  "open",     "close",   "review",
                                                    "approve", "refuse", "declare", "rehearse", "delegate"};
constexpr std::array<std::string_view, 9> kWhats = {"party",  "flow",  "module", "certificate", "certificates",
                                                    "ticket", "order", "gap",    "staff"};

std::unexpected<Error> malformed(std::string what) {
  return fail(Code::invalid, "order.malformed", "",
              std::move(what) + "; see 'holdfast suspend --help' for how to create an order");
}

template <std::size_t N>
std::optional<std::size_t> place_in(const std::array<std::string_view, N>& words, std::string_view word) {
  const auto found = std::ranges::find(words, word);
  return found == words.end() ? std::nullopt : std::optional(static_cast<std::size_t>(found - words.begin()));
}

bool is_name(std::string_view word) {
  return !word.empty() && word.size() <= 128 && std::ranges::all_of(word, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ||
           c == '.';
  });
}

bool is_hex(std::string_view word, std::string_view letters) {
  return std::ranges::all_of(
      word, [&](char c) { return (c >= '0' && c <= '9') || letters.find(c) != std::string_view::npos; });
}

/// As OpenSSL prints it: whole bytes, and no more than there are (RFC 5280, 4.1.2.2: at most 20).
bool is_serial(std::string_view word) {
  return word.size() >= 2 && word.size() <= 40 && word.size() % 2 == 0 && is_hex(word, "ABCDEF") &&
         (word == "00" || !word.starts_with("00"));
}

/// What follows `name` on the first line of `text`, which is taken away.
std::optional<std::string_view> take_line(std::string_view& text, std::string_view name) {
  const std::size_t end = text.find('\n');
  if (end == std::string_view::npos || !text.starts_with(name)) return std::nullopt;
  const std::string_view line = text.substr(name.size(), end - name.size());
  text.remove_prefix(end + 1);
  return line;
}

std::vector<std::string_view> words_of(std::string_view line) {
  std::vector<std::string_view> out;
  while (true) {
    const std::size_t space = line.find(' ');
    out.push_back(line.substr(0, space));
    if (space == std::string_view::npos) return out;
    line.remove_prefix(space + 1);
  }
}

std::optional<UnixMillis> time_of(std::string_view word) {
  const auto at = from_rfc3339(word);
  return at ? std::optional(*at) : std::nullopt;
}

/// A whole number without zeros before it.
std::optional<std::uint64_t> number_of(std::string_view word) {
  std::uint64_t out = 0;
  const auto read = std::from_chars(word.data(), word.data() + word.size(), out);
  const bool whole = read.ec == std::errc() && read.ptr == word.data() + word.size();
  return whole && out > 0 && out <= kNumberMax && word.front() != '0' ? std::optional(out) : std::nullopt;
}

/// "approve ticket 1041 of flow support with 5 subjects", "refuse ticket 1041 of flow support",
/// "approve ticket 1041 of workload site", "approve ticket 1041 to administer site"
bool read_ticket(const std::vector<std::string_view>& words, Order& out) {
  const bool approves = out.does == Order::Does::approve;
  out.is_for_staff = words.size() > 4 && words[4] == "administer";
  out.is_for_workload = out.is_for_staff || (words.size() > 4 && words[4] == "workload");
  const bool has_subjects = approves && !out.is_for_workload;
  if (words.size() != (has_subjects ? 9u : 6u) || out.lasts.has_value() != approves || out.until) return false;
  if (!number_of(words[2]) || words[3] != (out.is_for_staff ? "to" : "of") || !is_name(words[5])) return false;
  if (words[4] != "flow" && !out.is_for_workload) return false;
  out.name = words[2];
  out.flow = words[5];
  if (!has_subjects) return true;
  const auto subjects = number_of(words[7]);
  out.subjects = subjects.value_or(0);
  return subjects && words[6] == "with" && words[8] == "subjects";
}

Result<void> read_gap(std::vector<std::string_view> words, Order& out) {
  words.resize(7);
  const auto from = number_of(words[2]), to = number_of(words[4]);
  const auto root = Hash::from(from_base64(words[6]).value_or(""));
  if (!from || !to || !root || *from > *to) {
    return fail(Code::invalid, "order.malformed", "",
                "a gap needs two ascending numbers of entries and a root hash; copy them from the server's error");
  }
  out.gap = {*from, *to, *root};
  return {};
}

/// "delegate staff KEY of PARTY with read,suspend named DIGEST", "revoke staff KEY of PARTY"
Result<void> read_staff(std::vector<std::string_view> words, Order& out) {
  words.resize(9);
  const auto key = VerifierKey::parse(words[2]);
  const auto powers = agreement::parse_powers(words[6]);
  const auto digest = Hash::from(from_hex(words[8]).value_or(""));
  const bool delegates = out.does == Order::Does::delegate && powers && digest && out.until;
  if (out.what != Order::What::staff || !key || !is_name(words[4]) || (!delegates && out.does != Order::Does::revoke)) {
    return fail(Code::invalid, "order.malformed", "",
                "expected 'delegate staff KEY of PARTY with POWERS named DIGEST until TIME' or 'revoke staff KEY of "
                "PARTY'; see 'holdfast staff --help'");
  }
  out.name = key->text();
  out.party = words[4];
  out.powers = powers.value_or(std::vector<agreement::Power>());
  out.name_digest = digest.value_or(Hash{});
  return {};
}

Result<void> read_rehearser(std::string_view party, Order& out) {
  out.name = party;
  if (out.what == Order::What::party && is_name(out.name) && out.until) return {};
  return malformed("expected 'rehearse party NAME until TIME'");
}

/// The words of the line that says what is to be. What stands there in another spelling is found by writing it again.
Result<void> read_order(std::vector<std::string_view> words, Order& out) {
  const auto wrong = [] {
    return malformed(
        "expected 'suspend party NAME', 'suspend flow NAME', 'suspend module NAME', 'revoke certificate NUMBER', "
        "'revoke certificates of PARTY before TIME', 'resume HASH', 'open flow NAME for 4h', 'close HASH', 'review "
        "HASH', 'approve ticket NUMBER of flow NAME with 5 subjects for 2h' or 'refuse ticket NUMBER of flow NAME'");
  };
  if (words.size() > 2 && words[words.size() - 2] == "for") {
    out.lasts = parse_lasts(words.back());
    if (!out.lasts) return wrong();
    words.resize(words.size() - 2);
  }
  if (words.size() > 2 && words[words.size() - 2] == "until") {
    out.until = time_of(words.back());
    if (!out.until) return wrong();
    words.resize(words.size() - 2);
  }
  const auto does = place_in(kDoes, words.front());
  if (!does) return wrong();
  out.does = static_cast<Order::Does>(*does);
  if (out.does == Order::Does::resume || out.does == Order::Does::close || out.does == Order::Does::review) {
    if (words.size() != 2 || words[1].size() != 64 || !is_hex(words[1], "abcdef")) return wrong();
    out.what = Order::What::order;
    out.name = words[1];
    return {};
  }
  const auto what = words.size() > 2 ? place_in(kWhats, words[1]) : std::nullopt;
  if (!what) return wrong();
  out.what = static_cast<Order::What>(*what);
  const bool answers = out.does == Order::Does::approve || out.does == Order::Does::refuse;
  if (answers != (out.what == Order::What::ticket)) return wrong();
  if ((out.does == Order::Does::declare) != (out.what == Order::What::gap)) return wrong();
  if (out.does == Order::Does::delegate || out.what == Order::What::staff) return read_staff(words, out);
  if (out.does == Order::Does::rehearse) return read_rehearser(words[2], out);
  switch (out.what) {
    case Order::What::gap:
      return read_gap(words, out);
    case Order::What::party:
    case Order::What::flow:
    case Order::What::module:
      if (words.size() != 3 || !is_name(words[2])) return wrong();
      if (out.does != Order::Does::suspend && (out.does != Order::Does::open || out.what != Order::What::flow)) {
        return wrong();
      }
      out.name = words[2];
      return {};
    case Order::What::certificate:
      if (!is_serial(words[2]) || out.does == Order::Does::open) return wrong();
      out.name = words[2];
      if (words.size() == 3) return {};
      if (words.size() != 5 || words[3] != "of" || !is_name(words[4])) return wrong();
      out.party = words[4];
      return {};
    case Order::What::certificates:
      if (out.does != Order::Does::revoke || words.size() != 6 || words[2] != "of" || words[4] != "before") {
        return wrong();
      }
      out.before = time_of(words[5]);
      if (!is_name(words[3]) || !out.before) return wrong();
      out.name = words[3];
      return {};
    case Order::What::ticket:
      return read_ticket(words, out) ? Result<void>() : wrong();
    case Order::What::staff:
    case Order::What::order:
      break;
  }
  return wrong();
}

}  // namespace

std::string_view to_string(Order::What what) { return kWhats[static_cast<std::size_t>(what)]; }

std::string lasts_text(std::chrono::minutes lasts) {
  const auto count = lasts.count();
  return count % 60 == 0 ? std::to_string(count / 60) + "h" : std::to_string(count) + "m";
}

std::optional<std::chrono::minutes> parse_lasts(std::string_view word) {
  if (word.size() < 2 || word.size() > 8 || (word.back() != 'h' && word.back() != 'm')) return std::nullopt;
  std::int64_t count = 0;
  const char* const unit = &word.back();
  const auto read = std::from_chars(word.data(), unit, count);
  if (read.ec != std::errc() || read.ptr != unit || count <= 0) return std::nullopt;
  return std::chrono::minutes(*unit == 'h' ? count * 60 : count);
}

std::string Order::says() const {
  std::string out(kDoes[static_cast<std::size_t>(does)]);
  if (what != What::order) out.append(" ").append(to_string(what));
  if (what == What::gap)
    return out + " " + std::to_string(gap.from) + " to " + std::to_string(gap.to) + " after " + to_base64(gap.root.view());
  if (what == What::certificates) out += " of";
  out.append(" ").append(name);
  if (!party.empty()) out.append(" of ").append(party);
  if (what == What::ticket)
    out.append(is_for_staff ? " to administer " : is_for_workload ? " of workload " : " of flow ").append(flow);
  if (does == Does::approve && !is_for_workload)
    out.append(" with ").append(std::to_string(subjects)).append(" subjects");
  if (does == Does::delegate)
    out += fmt::format(" with {} named {}", fmt::join(agreement::power_names(powers), ","), to_hex(name_digest.view()));
  if (before) out.append(" before ").append(to_rfc3339(*before));
  if (until) out.append(" until ").append(to_rfc3339(*until));
  if (lasts) out.append(" for ").append(lasts_text(*lasts));
  return out;
}

std::string Order::text() const {
  std::string out(kTitle);
  const auto line = [&out](std::string_view head, std::string_view value) { out.append("\n").append(head) += value; };
  line(kAgreement, agreement);
  line(kOrder, says());
  line(kSigned, to_rfc3339(signed_at));
  if (!reason.empty()) line(kReason, reason);
  return out + "\n";
}

Result<Order> Order::parse(std::string_view text) {
  if (text.size() > kOrderBytesMax) {
    return malformed("an order can have at most " + std::to_string(kOrderBytesMax) + " bytes");
  }
  std::string_view rest = text;
  const auto title = take_line(rest, kTitle);
  if (!title || !title->empty()) return malformed("this is not an order: it does not begin with 'Holdfast order'");
  Order out;
  const auto agreement = take_line(rest, kAgreement);
  if (!agreement || !is_name(*agreement)) return malformed("expected 'agreement: NAME' on the second line");
  out.agreement = *agreement;
  const auto order = take_line(rest, kOrder);
  if (!order) return malformed("expected 'order: …' on the third line");
  HF_CHECK(read_order(words_of(*order), out));
  const auto signed_line = take_line(rest, kSigned);
  const auto signed_at = signed_line ? time_of(*signed_line) : std::nullopt;
  if (!signed_at) return malformed("expected 'signed: TIME' on the fourth line");
  out.signed_at = *signed_at;
  if (const auto reason = take_line(rest, kReason)) out.reason = *reason;
  if (!is_plain_line(out.reason)) return malformed("the reason must be one line of printable text");
  const bool can_end = out.does == Does::suspend || out.does == Does::rehearse || out.does == Does::delegate;
  if (out.until && (!can_end || *out.until <= out.signed_at)) {
    return malformed(
        "only a suspension, a rehearsal or a delegation can have an end time, which must be after the time of signing");
  }
  if ((out.does == Does::open || out.does == Does::approve) != out.lasts.has_value()) {
    return malformed(
        "an emergency or a ticket approval must state a duration, such as 'for 4h', and other orders must not");
  }
  if (out.reason.empty() && (out.does == Does::open || out.does == Does::review || out.does == Does::refuse)) {
    return malformed(
        "an emergency, its review and a ticket refusal need a written reason: add 'reason: …' as the last line");
  }
  if (out.text() != text) return malformed("the order is not in canonical form");
  return out;
}

}  // namespace holdfast::ledger
