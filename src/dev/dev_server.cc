#include "dev/dev_server.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "base/json_access.h"
#include "workdir/config/rules_folder.h"

namespace holdfast::dev {

namespace json = boost::json;

ServerLog::LastWords ServerLog::last_words() {
  reader_.join();
  return last_;
}

void ServerLog::read(int fd) {
  std::FILE* const stream = ::fdopen(fd, "r");
  char* line = nullptr;
  std::size_t room = 0;
  for (ssize_t size = 0; (size = ::getline(&line, &room, stream)) > 0;) {
    tell(std::string_view(line, static_cast<std::size_t>(size) - (line[size - 1] == '\n' ? 1 : 0)));
  }
  std::free(line);
  std::fclose(stream);
}

void ServerLog::tell(std::string_view line) {
  boost::system::error_code wrong;
  const json::value parsed = json::parse(line, wrong);
  const json::object* entry = wrong ? nullptr : parsed.if_object();
  const json::value* error = entry ? entry->if_contains("error") : nullptr;
  // `dev` is never for production, and says so itself.
  if (entry && json_string(*entry, "event") == "unoptimised-build") return;
  if (entry && hides_requests_ && json_string(*entry, "event") == "request") return;
  if (!ready_) {
    const bool whole = error && error->is_object();
    last_ = whole ? LastWords{json_string(error, "where"), json_string(error, "detail")}
                  : LastWords{"", std::string(line)};
    return;
  }
  if (as_json_ || !entry) {
    fmt::print(stderr, "{}\n", line);
  } else if (json_string(*entry, "event") != "request") {
    fmt::print(stderr, "{}: {}\n", json_string(*entry, "event"), json_string(*entry, "what"));
  } else if (const std::string route = json_string(*entry, "route"); route != "/v1/agreement") {  // which is us
    const json::value* status = entry->if_contains("status");
    const std::string code = json_string(*entry, "code");
    fmt::print(stderr, "{} {} by {}: {}{}\n", json_string(*entry, "method"), route, json_string(*entry, "party"),
               status ? json::serialize(*status) : "", code.empty() ? "" : " " + code);
  }
}

Result<std::unique_ptr<DevProcess>> DevProcess::start(const std::vector<std::string>& words, const std::string& what,
                                                      bool as_json) {
  int output[2], errors[2];
  if (::pipe2(output, O_CLOEXEC) != 0 || ::pipe2(errors, O_CLOEXEC) != 0) {
    return fail(Code::unavailable, "cli.process", words.front(), "cannot create a pipe to the process");
  }
  auto process = OwnProcess::start(words, {output[1], errors[1]}, true);
  ::close(output[1]);
  ::close(errors[1]);
  if (!process) return std::unexpected(std::move(process).error());
  std::unique_ptr<DevProcess> out(new DevProcess(*std::move(process), output[0], errors[0], as_json));
  if (const auto ready = out->read_ready_line()) {
    out->ready_ = *ready;
    out->log_.set_ready();
    return out;
  }
  out->process_.wait();
  const ServerLog::LastWords last = out->log_.last_words();
  return fail(Code::unavailable, "cli.dev.server", last.where, what + " failed to start: " + last.what);
}

DevProcess::~DevProcess() { ::close(output_); }

std::optional<Ready> DevProcess::read_ready_line() const {
  std::string line;
  for (char c = 0; ::read(output_, &c, 1) == 1 && c != '\n';) line += c;
  boost::system::error_code wrong;
  const json::value said = json::parse(line, wrong);
  if (wrong || !said.is_object()) return std::nullopt;
  const auto text = [&](const char* name) {
    return said.get_object().contains(name) ? std::string(said.at(name).as_string()) : std::string();
  };
  return Ready{text("url"), text("evidence_url"), text("console_url"), static_cast<long>(said.at("pid").as_int64())};
}

std::string DevServer::settings() const {
  std::string out;
  if (rules_ != server::default_rules_folder()) {
    out += fmt::format("rules: {}\n", json::serialize(json::string(std::filesystem::absolute(rules_).string())));
  }
  if (!witnesses_.empty()) out += "witnesses:\n";
  for (const auto& [name, witness] : witnesses_) {
    out += fmt::format("  - {{key: \"{}\", url: \"{}\"}}\n", folder_.keys().witnesses.at(name).text(),
                       witness->ready().url);
  }
  return out;
}

Result<std::unique_ptr<DevProcess>> DevServer::start_server() {
  std::vector<std::string*> movable{&places_.evidence_listen, &places_.console_listen};
  if (!is_listen_fixed_) movable.push_back(&places_.listen);
  std::set<std::string> required;
  if (is_listen_fixed_) required.insert("listen");
  if (rules_ != server::default_rules_folder()) required.insert("rules");
  if (!witnesses_.empty()) required.insert("witnesses");
  for (;;) {
    HF_CHECK(folder_.configure(places_, configured_, required));
    auto server =
        DevProcess::start({"serve", "--json", "--trial", "--dir", folder_.dir().path()}, "the server", as_json_);
    if (server || server.error().where == kAnyPort) return server;
    const auto taken = std::ranges::find(movable, server.error().where, [](const std::string* each) { return *each; });
    if (taken == movable.end()) return server;
    **taken = kAnyPort;
  }
}

Result<void> DevServer::serve() {
  const WorkDir& dir = folder_.dir();
  for (const auto& [name, key] : folder_.keys().witnesses) {
    if (witnesses_.contains(name)) continue;
    const std::vector<std::string> words{"witness", "--json", "--listen=127.0.0.1:0",
                                         "--dir=" + folder_.witness_dir(name), "--log=" + dir.log_verifier_key()};
    HF_TRY(auto witness, DevProcess::start(words, "the witness " + name, as_json_));
    witnesses_.emplace(name, std::move(witness));
  }
  if (server_ && configured_ == settings()) return {};
  server_.reset();
  configured_ = settings();
  HF_TRY(server_, start_server());
  // Lines that were copied go on working after another start.
  const auto keep_port = [](std::string& listen, const std::string& url) {
    const std::size_t colon = url.rfind(':');
    if (colon == std::string::npos) return;
    listen = listen.substr(0, listen.rfind(':')) + url.substr(colon, url.find('/', colon) - colon);
  };
  keep_port(places_.listen, ready().url);
  keep_port(places_.evidence_listen, ready().evidence_url);
  keep_port(places_.console_listen, ready().console_url);
  return {};
}

}  // namespace holdfast::dev
