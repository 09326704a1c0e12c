#include "mirror/erasure/erase_hook.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <boost/asio/local/stream_protocol.hpp>
#include <csignal>

#include "base/file.h"
#include "base/json.h"
#include "base/plain.h"
#include "base/process.h"
#include "fetch/http_client.h"
#include "mirror/erasure/erase_sql.h"
#include "mirror/erasure/file_sweep.h"
#include "mirror/erasure/live_rows.h"
#include "mirror/source/placeholders.h"
#include "mirror/source/watchdog.h"
#include "protocol/message.h"
#include "protocol/mirror.h"

namespace holdfast::mirror {
namespace {

constexpr int kProgramTimeoutMs = 300'000;
/// The caller records nothing until the hook returns, so no group begins after this time.
constexpr UnixMillis kHookTimeMs = 10'000, kGroupTimeMs = 500;
constexpr std::size_t kGroupPeopleMax = 128;

std::set<std::string> placeholders_of(const EraseHook& hook) {
  return placeholders_in(fmt::format("{} {}", hook.url, fmt::join(hook.program.words, " ")));
}

/// The columns that a call needs, in the order of their names. It is empty if the id suffices.
std::string columns_sql(const EraseHook& hook) {
  std::string out;
  for (const std::string& name : placeholders_of(hook)) {
    if (name != "id") out += (out.empty() ? "t." : ", t.") + quote_identifier(name);
  }
  return out;
}

/// Reads them just before the call, because a name can pass to somebody else. They are empty if the person's row is
/// gone.
Result<PlaceholderValues> read_placeholders(Connection& database, const Catalogue& catalogue,
                                            const CollectionMapping& people, const std::string& id) {
  PlaceholderValues out{{"id", id}};
  const std::string columns = columns_sql(people.erase);
  if (columns.empty()) return out;
  HF_TRY(const std::string from, from_sql(catalogue, people));
  const std::string is_own = engine_of(database).is_id_sql(enclosed(people.subject));
  const std::string own = fmt::format("SELECT DISTINCT {} FROM {} WHERE {}", columns, from, is_own);
  HF_TRY(const auto rows, database.query(own, {id}));
  if (rows.empty()) return PlaceholderValues();
  const std::set<std::string> names = placeholders_of(people.erase);
  HF_TRY(const auto namesakes,
         database.query(fmt::format("SELECT 1 FROM {} WHERE {} AND ({}) IN ({}) AND NOT {} AND {} LIMIT 1", from,
                                    !names.contains("id"), columns, own, is_own, is_kept_sql(people)),
                        {id}));
  if (rows.size() > 1 || !namesakes.empty()) {
    return fail(Code::conflict, "mirror.erase", "",
                "the columns in 'erase' do not tell this person from another; use unique ones, or erase them by hand");
  }
  auto cell = rows.front().begin();
  for (const std::string& name : names) {
    if (name != "id") out[name] = cell++->value_or("");
  }
  return out;
}

std::pair<std::string, std::string> token_header_of(const EraseHook& hook, const std::string& token) {
  const std::string header = hook.token_header.empty() ? "Authorization: Bearer" : hook.token_header;
  const std::size_t colon = header.find(':'), start = header.find_first_not_of(": ", colon);
  std::string scheme = start == std::string::npos ? "" : header.substr(start);
  if (!scheme.empty() && !scheme.ends_with('=') && !scheme.ends_with(' ')) scheme += ' ';
  return {header.substr(0, colon), scheme + token};
}

Result<void> call_endpoint(const EraseHook& hook, const PlaceholderValues& values) {
  HF_TRY(std::string url, fill_url(hook.url, values));
  fetch::Request request{hook.method, std::move(url), {{"Content-Type", "application/json"}}, R"({"id":)"};
  append_json_string(request.body, values.at("id"));
  request.body += '}';
  if (!hook.token_file.empty()) {
    auto token = read_file(hook.token_file, 16'384);
    if (!token)
      return fail(Code::unavailable, "mirror.erase", "", "'token-file' cannot be read: " + token.error().text());
    if (token->starts_with("\xEF\xBB\xBF")) token->erase(0, 3);
    request.headers.push_back(token_header_of(hook, to_plain(token->substr(0, token->find_last_not_of(" \r\n") + 1))));
  }
  const auto response = fetch::HttpClient().send(request);
  if (response && response->ok()) return {};
  return fail(Code::unavailable, "mirror.erase", "",
              response ? fmt::format("the app's endpoint returned HTTP {}", response->status)
                       : fmt::format("the app's endpoint cannot be reached ({})", response.error().slug));
}

Result<void> check_program(const Program& program) {
  const std::string& path = program.words.front();
  if (::access(program.container.empty() ? path.c_str() : protocol::kCommandSocket,
               program.container.empty() ? X_OK : W_OK) == 0)
    return {};
  if (!program.container.empty())
    return fail(Code::invalid, "mirror.erase", "", "'container' needs the mirror that a workload file's 'mirror' adds");
  return fail(Code::invalid, "mirror.erase", "",
              fmt::format("cannot run {}: {}; give the program's full path", to_plain(path),
                          std::generic_category().message(errno)));
}

/// The gateway runs it, and bounds its time.
Result<void> call_in_container(const protocol::ContainerCommand& command) {
  namespace local = boost::asio::local;
  local::stream_protocol::iostream gateway{local::stream_protocol::endpoint(protocol::kCommandSocket)};
  std::string code;
  gateway << protocol::encode(command) << '\n' << std::flush;
  std::getline(gateway, code);
  if (code == "0") return {};
  return fail(Code::unavailable, "mirror.erase", "",
              code.empty()
                  ? fmt::format("the container {} does not run, or its program did not end within 5 minutes",
                                to_plain(command.container))
                  : fmt::format("the app's program exited with {}; run it with 'holdfast workload exec' to see "
                                "its output",
                                to_plain(code)));
}

Result<void> call_program(const Program& program, const PlaceholderValues& values) {
  HF_CHECK(check_program(program));
  workload::Command command;
  command.inherits_environment = true;
  for (const std::string& word : program.words) {
    HF_TRY(command.words.emplace_back(), fill_argument(word, values));
  }
  if (!program.container.empty()) return call_in_container({program.container, command.words});
  // The output could quote the person's data.
  const Descriptor nowhere(::open("/dev/null", O_RDWR | O_CLOEXEC));
  HF_TRY(const pid_t child, workload::spawn(command, nowhere.get(), nowhere.get()));
  const Descriptor process(static_cast<int>(::syscall(SYS_pidfd_open, child, 0)));
  pollfd ended{process.get(), POLLIN, 0};
  const bool is_late = process && ::poll(&ended, 1, kProgramTimeoutMs) == 0;
  if (is_late) ::kill(-child, SIGKILL);
  const int code = workload::wait_for_exit(child);
  if (code == 0) return {};
  return fail(Code::unavailable, "mirror.erase", "",
              is_late ? "the app's program did not end within 5 minutes"
                      : fmt::format("the app's program exited with {}; run it by hand to see its output", code));
}

Result<void> call_app(const LiveRows& live, const CollectionMapping& people, const std::string& id) {
  HF_TRY(const PlaceholderValues values, read_placeholders(live.database, live.catalogue, people, id));
  if (values.empty()) return {};
  return people.erase.url.empty() ? call_program(people.erase.program, values) : call_endpoint(people.erase, values);
}

/// Only its row knows the files of a list that is too long for the state, so that row must stay.
std::vector<Result<void>> check_lists(const LiveRows& live, const CollectionMapping& people,
                                      std::span<const std::string> ids) {
  std::vector<Result<void>> out(ids.size());
  const auto has_list = [](const CollectionMapping& each) {
    return std::ranges::any_of(each.files, &FileMapping::is_list);
  };
  if (std::ranges::none_of(live.mapping.collections, has_list)) return out;
  std::vector<std::string> subjects;
  subjects.reserve(ids.size());
  for (const std::string& id : ids) subjects.push_back(people.id_prefix + id);
  const auto files = live.files_of_each(subjects);
  for (std::size_t i = 0; i < ids.size(); ++i) {
    // The inspection reports an expression that fails.
    if (!files[i] && !is_bad_value(files[i])) out[i] = std::unexpected(files[i].error());
    if (files[i]) out[i] = check_lists_fit(*files[i]);
  }
  return out;
}

std::vector<Result<void>> erase_group(const LiveRows& live, const CollectionMapping& people,
                                      std::span<const std::string> ids) {
  const EraseHook& hook = people.erase;
  std::vector<Result<void>> out = check_lists(live, people, ids);
  std::vector<SqlErasure> erasures;
  std::vector<Result<void>*> results;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (!out[i]) continue;
    erasures.push_back({live.database, live.mapping, live.catalogue, people,
                        hook.calls_app() ? hook.before : hook.statements, ids[i]});
    results.push_back(&out[i]);
  }
  std::vector<Result<void>> committed = commit_erasures(erasures);
  const UnixMillis begun = now();
  for (std::size_t i = 0; i < erasures.size(); ++i) {
    // An app that has begun to hang leaves the rest to the next hook.
    if (hook.calls_app() && i > 0 && now() - begun > kHookTimeMs) {
      out.resize(static_cast<std::size_t>(results[i] - out.data()));
      break;
    }
    if (hook.calls_app() && !committed[i]) committed[i].error().what.insert(0, "'before' failed: ");
    *results[i] = hook.calls_app() && committed[i] ? call_app(live, people, erasures[i].id) : committed[i];
  }
  return out;
}

}  // namespace

Result<void> run_program(const Program& program, const std::string& id) { return call_program(program, {{"id", id}}); }

std::vector<std::string> numbered_statements(const CollectionMapping& people) {
  std::vector<std::string> out = people.erase.before;
  out.insert(out.end(), people.erase.statements.begin(), people.erase.statements.end());
  out.insert(out.end(), people.clean_up.begin(), people.clean_up.end());
  return out;
}

Result<void> check_hook(Connection& source, const Catalogue& catalogue, const CollectionMapping& people,
                        std::int64_t* statement) {
  const EraseHook& hook = people.erase;
  if (!hook.program.empty()) HF_CHECK(check_program(hook.program));
  for (const Program& program : people.clean_up_programs) HF_CHECK(check_program(program));
  if (const std::string columns = columns_sql(hook); !columns.empty()) {
    HF_TRY(const std::string from, from_sql(catalogue, people));
    HF_CHECK(source.query(fmt::format("SELECT DISTINCT {} FROM {} WHERE false", columns, from)));
  }
  const std::vector<std::string> statements = numbered_statements(people);
  if (!statements.empty()) HF_CHECK(engine_of(source).find_irreversible(source, statements));
  std::int64_t number = 0;
  for (const std::string& sql : statements) {
    ++number;
    Result<void> checked = check_statement(source, sql);
    if (checked) continue;
    if (statement) *statement = number;
    return checked;
  }
  return {};
}

std::vector<Result<void>> run_hook(const Mapping& mapping, const CollectionMapping& people,
                                   const std::vector<std::string>& ids) {
  std::vector<Result<void>> out;
  const auto erase_all = [&]() -> Result<void> {
    if (people.erase.is_by_hand()) return {};
    HF_TRY(Connection database, connect_to_source(mapping));
    HF_TRY(const auto watchdog, Watchdog::start(mapping, database));
    HF_TRY(const Catalogue catalogue, read_catalogue(database, mapping));
    const UnixMillis begun = now();
    // A call must follow its 'before' closely, so only quick calls form larger groups.
    for (std::size_t size = people.erase.calls_app() ? 1 : kGroupPeopleMax; out.size() < ids.size();) {
      const UnixMillis group_begun = now();
      const auto group = std::span(ids).subspan(out.size(), std::min(size, ids.size() - out.size()));
      for (Result<void>& erased : erase_group({database, mapping, catalogue, nullptr}, people, group))
        out.push_back(erased ? erased : std::unexpected(watchdog->explain(erased.error())));
      // If the connection is lost, the next hook has a new one for the rest.
      const Result<void>& last = out.back();
      if (now() - begun > kHookTimeMs || is_interrupted(last) || (!last && has_yielded(last.error()))) break;
      size = std::clamp<std::size_t>(now() - group_begun < kGroupTimeMs ? 2 * size : size / 2, 1, kGroupPeopleMax);
    }
    return {};
  };
  if (const Result<void> outcome = erase_all(); out.empty()) out.resize(ids.size(), outcome);
  return out;
}

}  // namespace holdfast::mirror
