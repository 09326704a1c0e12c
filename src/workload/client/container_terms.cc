#include "workload/client/container_terms.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "agreement/syntax/spelling.h"
#include "base/file.h"
#include "sealed/provenance/container_options.h"
#include "workload/image/stop_signal.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kSignedFilesMax = 512, kSignedBytesMax = 512U << 10;

class ContainerTermsReader {
 public:
  using Node = agreement::Node;
  ContainerTermsReader(const std::filesystem::path& folder, agreement::Findings& findings, sealed::ContainerSpec& out)
      : folder_(folder), findings_(findings), out_(out) {}

  void read(const agreement::Terms& terms) {
    if (const Node* node = terms.optional("command")) out_.command = words(*node, "command");
    if (const Node* node = terms.optional("environment")) read_environment(*node);
    if (const Node* node = terms.optional("healthcheck")) read_health(*node);
    if (const Node* node = terms.optional("depends-on")) read_dependencies(*node);
    if (const Node* node = terms.optional("files")) {
      if (node->kind != Node::Kind::map) expected(*node, "a mapping such as {/etc/nginx/nginx.conf: nginx.conf}");
      for (const Node::Member& member : node->members) read_mounted_file(member);
    }
    for (auto& [path, volume] : out_.volumes) {
      if (volume.ends_with(":ro")) out_.read_only.insert(path);
      if (volume.ends_with(":ro") || volume.ends_with(":rw")) volume.erase(volume.rfind(':'));
    }
    out_.has_writable_root = flag(terms.optional("writable-root"));
    out_.has_init = flag(terms.optional("init"));
    out_.runs_once = flag(terms.optional("once"));
    if (out_.runs_once) out_.restart = sealed::Restart::on_failure;
    if (const Node* node = terms.optional("restart"))
      out_.restart = choice<sealed::Restart>(*node, sealed::kRestartNames);
    if (const Node* node = terms.optional("hostname")) out_.hostname = text(*node, "a host name");
    if (const Node* node = terms.optional("stop-signal")) {
      out_.stop_signal = text(*node, "a signal");
      if (!parse_stop_signal(out_.stop_signal, out_.name)) expected(*node, "a signal such as SIGINT");
    }
    if (const Node* node = terms.optional("stop-grace-period"))
      out_.stop_grace_s = std::max<std::uint64_t>(seconds(*node), 1);
    if (const Node* node = terms.optional("cpus")) {
      const double cpus = std::min(agreement::parse_decimal(node->text).value_or(0), 1e6);
      out_.millicpus = static_cast<std::uint64_t>(std::llround(cpus * 1000));
      if (out_.millicpus == 0) expected(*node, "a number of CPUs, such as 0.5 or 2");
    }
    if (const Node* node = terms.optional("shm-size")) {
      out_.shm_bytes = agreement::parse_bytes(node->text).value_or(0);
      if (out_.shm_bytes == 0) expected(*node, "a size such as 256MiB");
    }
  }

 private:
  void expected(const Node& node, std::string_view what) {
    agreement::add_expected("workload.file", node, what, findings_);
  }
  /// For a node that may hold a password, which `expected` would quote.
  void refuse(const Node& node, std::string message) { findings_.add("workload.file", node.at, std::move(message)); }
  bool flag(const Node* node) { return node != nullptr && agreement::boolean_of(*node, "workload.file", findings_); }

  std::string text(const Node& node, std::string_view what) {
    const std::string* found = agreement::text_of(node, what, findings_);
    return found ? *found : "";
  }

  std::uint64_t seconds(const Node& node) {
    const auto parsed = parse_compose_seconds(node.text);
    if (!parsed) expected(node, "a time such as 10s or 1m30s");
    return parsed.value_or(1);
  }

  template <class Enum>
  Enum choice(const Node& node, const std::array<std::string_view, 3>& names) {
    const auto* const found = std::ranges::find(names, node.text);
    if (found != names.end()) return static_cast<Enum>(found - names.begin());
    expected(node, fmt::format("'{}', '{}' or '{}'", names[0], names[1], names[2]));
    return {};
  }

  std::string value(const Node& node, const std::string& place) {
    constexpr std::string_view kForms = "a text, {secret: NAME} or {template: TEXT}";
    if (node.members.size() != 1) return text(node, kForms);
    const Node::Member& only = node.members.front();
    out_.templates.insert(place);
    if (only.key == "template") return text(only.value, "a text with ${NAME} for each secret");
    if (only.key != "secret" || !sealed::is_secret_name(only.value.text))
      refuse(node, fmt::format("expected {}; a secret's name has letters, digits, '-', '_' and '.'", kForms));
    return "${" + only.value.text + "}";
  }

  std::vector<std::string> words(const Node& node, std::string_view key) {
    if (node.kind != Node::Kind::list) refuse(node, "expected a list of words, such as [gunicorn, app.wsgi]");
    std::vector<std::string> list;
    list.reserve(node.items.size());
    for (const Node& item : node.items) list.push_back(value(item, fmt::format("{}.{}", key, list.size())));
    return list;
  }

  void read_environment(const Node& node) {
    if (node.kind != Node::Kind::map) refuse(node, "expected a mapping of NAME: value");
    for (const Node::Member& member : node.members) {
      if (member.value.kind == Node::Kind::null) {
        findings_.add("workload.file", member.at,
                      agreement::quoted(member.key) + " has no value; write \"\" for an empty one");
      } else {
        out_.environment[member.key] = value(member.value, "environment." + member.key);
      }
    }
  }

  void read_health(const Node& check) {
    const agreement::Terms terms(check, "a health check",
                                 {"command", "interval", "timeout", "retries", "start-period", "start-interval"},
                                 findings_);
    sealed::HealthCheck& health = out_.health;
    if (const Node* node = terms.required("command", "a list of words, such as [pg_isready, -h, localhost]")) {
      health.command = words(*node, "healthcheck");
      if (health.command.empty() || health.command.front().starts_with("CMD"))
        refuse(*node, "the first word must be a program; omit Compose's CMD, and write 'sh, -c' for CMD-SHELL");
    }
    if (const Node* node = terms.optional("interval")) health.interval_s = seconds(*node);
    if (const Node* node = terms.optional("timeout")) health.timeout_s = seconds(*node);
    if (const Node* node = terms.optional("start-period")) health.start_period_s = seconds(*node);
    if (const Node* node = terms.optional("start-interval")) health.start_interval_s = seconds(*node);
    if (const Node* node = terms.optional("retries"))
      health.retries = agreement::number_of(*node, "a whole number above 0", 86400, findings_).value_or(1);
  }

  void read_dependencies(const Node& node) {
    for (const Node::Member& member : node.members)
      out_.depends_on[member.key] = choice<sealed::StartCondition>(member.value, sealed::kConditionNames);
    if (node.kind == Node::Kind::map) return;
    agreement::each_text(node, "containers", true, findings_,
                         [this](const Node& item) { out_.depends_on[item.text] = sealed::StartCondition::started; });
  }

  void read_source(const Node& source, const std::string& path, std::uint64_t mode) {
    if (source.text.empty()) return expected(source, "the path of a file or folder");
    const Result<void> added = add_signed_files(folder_ / source.text, path, mode, out_);
    if (!added) refuse(source, added.error().where + ": " + added.error().what);
  }

  void read_mounted_file(const Node::Member& member) {
    if (member.value.kind != Node::Kind::map) return read_source(member.value, member.key, 0);
    const agreement::Terms terms(member.value, "a file", {"source", "text", "secret", "mode"}, findings_);
    std::uint64_t mode = 0;
    if (const Node* node = terms.optional("mode")) {
      const char* const end = node->text.data() + node->text.size();
      if (std::from_chars(node->text.data(), end, mode, 8).ptr != end || mode == 0 || mode > 0777)
        return expected(*node, "an octal mode up to 0777, such as 0755");
    }
    if (member.value.members.size() != (mode == 0 ? 1U : 2U))
      refuse(member.value, "expected one of 'source', 'text' and 'secret'");
    if (const Node* node = terms.optional("source")) read_source(*node, member.key, mode);
    if (const Node* node = terms.optional("text"))
      out_.files[member.key] = {sealed::FileSpec::Kind::content, text(*node, "the file's content"), mode};
    if (const Node* node = terms.optional("secret"))
      out_.files[member.key] = {sealed::FileSpec::Kind::secret, text(*node, "a secret's name"), mode};
  }

  const std::filesystem::path& folder_;
  agreement::Findings& findings_;
  sealed::ContainerSpec& out_;
};

}  // namespace

void read_container_terms(const agreement::Terms& terms, const std::filesystem::path& folder,
                          agreement::Findings& findings, sealed::ContainerSpec& container) {
  ContainerTermsReader(folder, findings, container).read(terms);
}

Result<void> add_signed_files(const std::filesystem::path& source, const std::string& path, std::uint64_t mode,
                              sealed::ContainerSpec& container) {
  namespace fs = std::filesystem;
  const auto refuse = [](const fs::path& file, std::string what) {
    return fail(Code::invalid, "workload.file", file.string(), std::move(what));
  };
  std::error_code failed, unknown;
  const fs::file_status status = fs::status(source, failed);
  if (failed) return refuse(source, failed.message());
  std::uintmax_t bytes = fs::is_regular_file(status) ? fs::file_size(source, unknown) : 0;
  for (const auto& each : container.files) bytes += each.second.data.size();
  if (container.files.size() >= kSignedFilesMax || bytes > kSignedBytesMax)
    return refuse(source, "a container can have 512 files of 512 KiB in all; put larger ones into its image");
  if (fs::is_regular_file(status)) {
    HF_TRY(std::string content, read_file(source, kSignedBytesMax));
    if (mode == 0 && (status.permissions() & fs::perms::owner_exec) != fs::perms::none) mode = 0755;
    container.files[path] = {sealed::FileSpec::Kind::content, std::move(content), mode};
    return {};
  }
  if (!fs::is_directory(status)) return refuse(source, "expected a regular file or a folder");
  container.files[path] = {sealed::FileSpec::Kind::folder};
  for (fs::directory_iterator it(source, failed), end; !failed && it != end; it.increment(failed)) {
    const std::string inner = fs::path(path) / it->path().filename();
    // An entry of its own, such as a secret, takes the place of the folder's file.
    if (container.files.contains(inner) || container.volumes.contains(inner)) continue;
    if (it->is_symlink(unknown))
      return refuse(it->path(),
                    "a link could publish a file from outside the folder; list it by itself, before the folder");
    HF_CHECK(add_signed_files(it->path(), inner, mode, container));
  }
  if (failed) return refuse(source, failed.message());
  return {};
}

std::optional<std::uint64_t> parse_compose_seconds(std::string_view text) {
  static const std::map<std::string_view, double> units{{"ms", 0.001}, {"s", 1}, {"m", 60}, {"h", 3600}};
  double total = 0;
  do {
    const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789."));
    text.remove_prefix(digits.size());
    const auto unit = units.find(text.substr(0, text.find_first_of("0123456789")));
    const auto count = agreement::parse_decimal(digits);
    if (!count || unit == units.end()) return std::nullopt;
    total += *count * unit->second;
    text.remove_prefix(unit->first.size());
  } while (!text.empty());
  return static_cast<std::uint64_t>(std::ceil(std::min(total, 1e9)));
}

}  // namespace holdfast::workload
