#include "dev/dev_observation.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/file.h"
#include "base/hash.h"
#include "dev/dev_folder.h"
#include "importer/draft/database_source.h"
#include "protocol/message.h"

namespace holdfast::dev {
namespace {

namespace observe = importer::observe;

std::string announcement_path(const WorkDir& dir) { return dir.path() + "/.dev-app"; }

/// The user may name another database of the same server.
std::string without_database(std::string url) {
  const std::size_t query = url.find('?'), path = url.rfind('/', query);
  return path == std::string::npos || query == std::string::npos ? url : url.erase(path, query - path);
}

/// The names differ from run to run, so that a second observation can use the same database. Only one has a capital,
/// which shows whether the app's paths use the name or a lower-case copy.
std::vector<observe::Account> new_accounts() {
  std::uint16_t random = 0;
  random_bytes(&random, sizeof random);
  const int number = 1000 + random % 9000;
  return {{fmt::format("anna{}", number), fmt::format("anna{}@example.org", number)},
          {fmt::format("Bruno{}", number), fmt::format("bruno{}@example.org", number)}};
}

}  // namespace

Result<Descriptor> announce_app(const WorkDir& dir, const RunningApp& app) {
  const std::string path = announcement_path(dir);
  HF_CHECK(write_file(path, protocol::encode(app), 0600));
  Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file && lock_exclusively(file.get(), IfLocked::wait)) return file;
  return fail(Code::unavailable, "cli.dev.folder", path, std::strerror(errno));
}

Result<Observation> Observation::open(const WorkDir& dir, const std::string& url) {
  const auto refuse = [&dir](std::string_view why) {
    return fail(Code::conflict, "cli.dev.folder", dir.path(),
                fmt::format("--observe changes counters and erases an account, so it works only on test data. {}; use "
                            "the command that 'holdfast dev' prints, with sudo",
                            why));
  };
  const Descriptor file(::open(announcement_path(dir).c_str(), O_RDONLY | O_CLOEXEC));
  // After `dev` has ended, any other server can have its port.
  if (!is_dev_folder(dir) || !file || lock_exclusively(file.get(), IfLocked::fail))
    return refuse("No app is running in this folder");
  HF_TRY(const std::string text, read_file(announcement_path(dir)));
  HF_TRY(RunningApp app, protocol::decode<RunningApp>(text));
  if (std::ranges::count(app.databases, without_database(url), without_database) == 0)
    return refuse("This URL is not that of the app's database");
  // libpq would prefer PGHOSTADDR to the URL's host.
  const bool is_postgres = importer::sql::engine_of_url(url) == importer::sql::Engine::postgres;
  HF_TRY(const importer::sql::Address address, importer::sql::parse_address(url));
  Observation out{is_postgres ? url + "&hostaddr=127.0.0.1" : url, std::move(app.volumes),
                  fmt::format("{}/observed-{}-{}.json", dir.path(), address.port, percent_encode(address.database))};
  const Result<std::string> saved = read_file(out.path, std::size_t{4} << 30);
  if (!saved && saved.error().code == Code::not_found) return out;
  HF_CHECK(saved);
  auto recording = protocol::decode<observe::Recording>(*saved);
  if (!recording || recording->accounts.size() != 2 || recording->states.empty())
    return fail(Code::conflict, "cli.dev.folder", out.path, "this file cannot be read; delete it to observe again");
  out.recording = *std::move(recording);
  out.is_resumed = true;
  return out;
}

Result<void> Observation::record(const std::vector<std::string>& schemas,
                                 const std::function<Result<void>(std::size_t)>& wait) {
  while (recording.states.size() <= observe::kAfterPromotion) {
    if (!recording.states.empty()) HF_CHECK(wait(recording.states.size()));
    // An app can add tables while it is used.
    HF_TRY(auto reader, importer::sql::Connection::open(url));
    HF_TRY(const importer::draft::Source source, importer::draft::read_catalogue(reader, url, schemas));
    if (recording.states.empty()) {
      HF_TRY(auto writer, importer::sql::Connection::open(url));
      HF_TRY(recording.counters, observe::spread_counters(writer, source));
      recording.accounts = new_accounts();
    }
    HF_TRY(recording.states.emplace_back(), observe::read_state(reader, source, volumes));
    HF_CHECK(write_file(path, protocol::encode(recording), 0600));
  }
  return {};
}

}  // namespace holdfast::dev
