#include "workload/image/stop_signal.h"

#include <algorithm>
#include <cctype>
#include <csignal>
#include <cstring>
#include <map>

#include "base/plain.h"

namespace holdfast::workload {
namespace {

/// Container engines use glibc's numbers, whichever C library the image has.
constexpr int kRealTimeMin = 34, kRealTimeMax = 64;

std::map<std::string, int> signals_by_name() {
  std::map<std::string, int> out{{"IOT", SIGABRT},  {"CLD", SIGCHLD},        {"IO", SIGIO},
                                 {"POLL", SIGPOLL}, {"RTMIN", kRealTimeMin}, {"RTMAX", kRealTimeMax}};
  for (int number = 1; number <= kRealTimeMax; ++number) {
    out[std::to_string(number)] = number;
    if (const char* name = sigabbrev_np(number)) out[name] = number;
    if (number < kRealTimeMin) continue;
    out["RTMIN+" + std::to_string(number - kRealTimeMin)] = number;
    out["RTMAX-" + std::to_string(kRealTimeMax - number)] = number;
  }
  return out;
}

}  // namespace

Result<int> parse_stop_signal(const std::string& text, const std::string& container) {
  if (text.empty()) return SIGTERM;
  std::string name = text;
  std::ranges::transform(name, name.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
  if (name.starts_with("SIG")) name.erase(0, 3);
  const std::map<std::string, int> signals = signals_by_name();
  if (const auto found = signals.find(name); found != signals.end()) return found->second;
  return fail(Code::invalid, "workload.image.signal", container,
              "the image's stop signal '" + to_plain(text.substr(0, 40)) +
                  "' is not a Linux signal; build the image with a STOPSIGNAL such as SIGTERM, SIGRTMIN+3 or 15");
}

}  // namespace holdfast::workload
