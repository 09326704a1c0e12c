// holdfast workload submit|show|sign|release. A release is approved through the routes of a sealed module.
#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>
#include <iostream>
#include <memory>
#include <sstream>

#include "agreement/errors.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/agreement/offers.h"
#include "cli/commands/modules/module.h"
#include "cli/commands/workloads/cluster_release.h"
#include "cli/commands/workloads/image_review.h"
#include "cli/commands/workloads/rollback.h"
#include "cli/commands/workloads/uploads.h"
#include "cli/commands/workloads/workload.h"
#include "cli/frame/passphrase.h"
#include "cli/frame/progress.h"
#include "cli/frame/signing_key.h"
#include "sealed/provenance/container_options.h"
#include "workload/client/confined_mirror.h"
#include "workload/client/release_changes.h"
#include "workload/client/workload_file.h"
#include "workload/databases/mysql_commands.h"
#include "workload/databases/postgres.h"
#include "workload/image/archive.h"
#include "workload/manifests/claims.h"
#include "workload/manifests/hooks.h"
#include "workload/manifests/key_order.h"

namespace holdfast::cli {
namespace {

struct ApprovalOptions {
  std::string file, name, key, out, image_limit, secrets_folder, agreement, rules;
  std::vector<std::string> public_values;
  std::uint32_t version = 0;
  bool prints_manifests = false, pulls = false, is_dry_run = false, is_confirmed = false, signs = false;
  bool prints_differences = false, is_unrehearsed = false;
  std::string changed_path;
  std::optional<std::uint64_t> ticket;
  unsigned wait_s = 0;
  ClientOptions client;
};

void print_release_row(std::string_view label, const std::string& value) {
  if (!value.empty()) print_line(fmt::format("  {:11} {}", label, value));
}

/// A line break in a value must not pass for another row.
std::string words_in_one_line(const std::vector<std::string>& words) {
  std::string out;
  for (const std::string& word : words) {
    if (!out.empty()) out += ' ';
    out += is_plain_line(word) ? shell_word(word) : boost::json::serialize(boost::json::string(word));
  }
  return out;
}

void print_saved_volumes(const sealed::WorkloadSpec& spec) {
  for (const sealed::VolumeSpec& volume : spec.volumes) {
    if (volume.method == sealed::VolumeSpec::Method::files) print_line("volume " + volume.name + ": saved as files");
    if (volume.method != sealed::VolumeSpec::Method::command) continue;
    if (volume.engine != sealed::VolumeSpec::Engine::none) {
      print_line(fmt::format("volume {}: saved by Holdfast's commands for {} in {}", volume.name,
                             workload::is_mysql(volume) ? "MySQL or MariaDB" : "PostgreSQL", volume.container));
    } else {
      print_line(fmt::format("volume {}: saved by a command in {}", volume.name, volume.container));
      print_release_row("save", words_in_one_line(volume.save));
      print_release_row("restore-when", words_in_one_line(volume.restore_when));
      print_release_row("restore", words_in_one_line(volume.restore));
    }
    print_release_row("needs", words_in_one_line(volume.needs));
    print_release_row("restore-to", volume.restore_to);
    print_release_row("ready", words_in_one_line(volume.ready));
    print_release_row("timeout", fmt::format("{} s", volume.timeout_s));
  }
  if (const auto unsaved = spec.unsaved_volumes(); !unsaved.empty())
    print_line(fmt::format("not saved     {}", fmt::join(unsaved, ", ")));
}

Result<void> complete_claims(sealed::WorkloadSpec& spec, const boost::json::array& objects) {
  for (sealed::VolumeSpec& volume : spec.volumes) {
    if (volume.container != workload::kMountingContainer) continue;
    HF_TRY(volume.container, workload::container_of_claim(objects, volume.name));
  }
  return workload::check_saved_claims(objects, spec.volumes);
}

void print_signed_file(const std::string& path, const sealed::FileSpec& file) {
  if (file.kind == sealed::FileSpec::Kind::folder) return print_release_row("folder", path);
  const std::string heading = file.mode == 0 ? path : fmt::format("{} (mode {:04o})", path, file.mode);
  if (file.kind == sealed::FileSpec::Kind::secret)
    return print_release_row("file", heading + " is secret " + file.data);
  print_release_row("file", fmt::format("{}, {}, SHA-256 {}", heading, size_text(file.data.size()),
                                        to_hex(sha256(file.data).view())));
  // One odd byte must not hide a script from its signers.
  std::istringstream lines(file.data);
  for (std::string line; std::getline(lines, line);) {
    if (line.ends_with('\r')) line.pop_back();
    print_release_row("", "| " + to_plain(line, "\t"));
  }
}

void print_container_options(const sealed::ContainerSpec& container) {
  const auto row = print_release_row;
  if (container.restart != sealed::Restart::always)
    row("restart", std::string(sealed::kRestartNames.at(static_cast<std::size_t>(container.restart))));
  if (container.runs_once) row("runs", "once for each release");
  if (container.is_service) row("runs", "as a service, for whose end nothing waits");
  for (const auto& [name, condition] : container.depends_on)
    row("depends on", fmt::format("{} ({})", name, sealed::kConditionNames.at(static_cast<std::size_t>(condition))));
  if (const sealed::HealthCheck& health = container.health; !health.command.empty()) {
    row("healthcheck", words_in_one_line(health.command));
    row("", fmt::format("interval {} s, timeout {} s, retries {}, start period {} s, start interval {} s",
                        health.interval_s, health.timeout_s, health.retries, health.start_period_s,
                        health.start_interval_s));
  }
  row("secrets in", fmt::format("{}", fmt::join(container.templates, ", ")));
  for (const auto& [name, commitment] : container.secret_commitments)
    row("secret", fmt::format("{} has the uploaded value {}", name, commitment.substr(0, 12)));
  if (container.has_writable_root) row("root", "writable, and discarded at each start");
  if (container.has_init) row("init", "tini is the first process");
  row("hostname", container.hostname);
  row("stop signal", container.stop_signal);
  if (container.stop_grace_s != 0) row("stop grace", fmt::format("{} s", container.stop_grace_s));
  if (container.millicpus != 0) row("cpus", fmt::format("{}", static_cast<double>(container.millicpus) / 1000));
  if (container.shm_bytes != 0) row("shm size", size_text(container.shm_bytes));
  for (const auto& [path, file] : container.files) print_signed_file(path, file);
}

/// Everything that a signer agrees to.
void print_containers(const sealed::WorkloadSpec& spec) {
  if (spec.cluster) {
    print_line("manifests     " + to_hex(spec.cluster->manifests.view()) +
               " ('holdfast workload show' shows them to signers)");
    for (const Hash& image : spec.cluster->images) print_line("image         " + sealed::image_digest_text(image));
  }
  for (const sealed::ContainerSpec& container : spec.containers) {
    const auto row = print_release_row;
    print_line("container " + container.name);
    row("image", container.is_mirror() ? "the trustee's Holdfast" : sealed::image_digest_text(container.image));
    row("command", container.command.empty() ? "the image's" : words_in_one_line(container.command));
    row("user", container.user);
    row("workdir", container.workdir);
    row("network", container.network.is_bridged ? "bridge" : "");
    row("aliases", words_in_one_line(container.network.aliases));
    row("ports", words_in_one_line(container.network.ports));
    for (const auto& [name, value] : container.environment) row("environment", name + "=" + words_in_one_line({value}));
    for (const auto& [path, volume] : container.volumes)
      row("volume", fmt::format("{} at {}{}", volume, path, container.read_only.contains(path) ? " (read-only)" : ""));
    row("tmpfs", fmt::format("{}", fmt::join(container.tmpfs, ", ")));
    row("secrets", fmt::format("{}", fmt::join(container.secrets, ", ")));
    print_container_options(container);
    row("limits", fmt::format("{} of memory, {} processes", size_text(container.memory_bytes), container.processes));
  }
  print_saved_volumes(spec);
}

Result<StatementFile> read_workload_statement(const std::string& path) {
  HF_CHECK(require_input(path));
  Result<StatementFile> file = read_statement_file(path);
  if (file && file->statement.workload) return file;
  return fail(
      Code::invalid, "workload.statement", path,
      "this is not a workload's statement; 'holdfast workload submit' and 'holdfast workload show -o' write one");
}

bool lacks_settings(const sealed::Envelope& envelope, const sealed::ModuleStatement& statement) {
  return statement.workload && statement.workload->settings && envelope.settings.empty();
}

/// Nobody signs settings that they have not been shown.
Result<void> require_settings(const sealed::Envelope& envelope, const sealed::ModuleStatement& statement) {
  if (!lacks_settings(envelope, statement)) return {};
  return fail(Code::invalid, "workload.statement", "",
              "this copy lacks the release's settings; a signer gets a whole one with 'holdfast workload show -o'");
}

struct WorkloadSubmission {
  sealed::ModuleStatement statement;
  std::string manifests;  ///< empty unless it is for a cluster
  std::string settings;   ///< empty if it is for a cluster
};

/// Checks `manifests` against the statement, so that a signer reads what the signature covers.
Result<void> print_release(const sealed::ModuleStatement& statement, const std::string& manifests,
                           const boost::json::value& shown) {
  if (!statement.cluster() || manifests.empty()) {
    print_containers(statement.workload.value_or(sealed::WorkloadSpec{}));
    return {};
  }
  HF_TRY(const auto release, workload::ClusterRelease::parse(manifests, *statement.cluster()));
  print_saved_volumes(statement.workload.value_or(sealed::WorkloadSpec{}));
  print_cluster_release(release, shown);
  return {};
}

/// Null if the agreement lacks the workload. The request that follows then gets the server's own error.
Result<boost::json::value> fetch_listed_workload(Client& client, const std::string& name) {
  const auto response = client.call("GET", "/v1/workloads");
  if (!response && agreement::is_without_agreement(response.error())) return boost::json::value();
  HF_TRY(const auto listed, workload::parse_response(response));
  return workload::find_listed_workload(listed, name).value_or(boost::json::value());
}

/// A damaged release must not prevent the one that replaces it.
Result<boost::json::array> fetch_objects_in_force(Client& client, const std::string& name) {
  HF_TRY(const auto listed, fetch_listed_workload(client, name));
  const std::string hash = json_text(json_member(listed, "release"), "hash");
  if (hash.empty()) return boost::json::array();
  const auto shown = workload::parse_response(client.call("GET", "/v1/modules/" + hash));
  if (!shown) print_warning("the release in force cannot be read, so pods that have not changed may be replaced");
  boost::system::error_code absent;
  const boost::json::value manifests = boost::json::parse(shown ? json_string(*shown, "manifests") : "", absent);
  return json_items(manifests, "objects");
}

Result<WorkloadSubmission> make_submission(Client& client, const ApprovalOptions& options, workload::WorkloadFile file,
                                           const SigningKey& key) {
  HF_TRY(const std::uint64_t bytes_max, parse_image_limit(options.image_limit));
  HF_CHECK(check_public_values(client, file, options.public_values, print_warning));
  std::error_code ignored;
  const std::string scratch = std::filesystem::temp_directory_path(ignored);
  std::set<std::pair<std::string, Hash>> verified;
  for (std::size_t i = 0; i < file.images.size(); ++i) {
    fmt::print(stderr, "checking {}\n", file.images[i].path);
    HF_TRY(const auto archive, workload::ImageArchive::open(file.images[i].path, scratch, bytes_max));
    HF_TRY(const workload::Image* const image, archive.choose(file.images[i].digest));
    HF_CHECK(check_against_image(file.spec.containers[i], image->config, print_warning));
    if (verified.emplace(file.images[i].path, image->id).second) HF_CHECK(archive.verify_layers(*image));
    file.spec.containers[i].image = image->id;
  }
  std::string manifests, settings;
  if (file.spec.cluster) {
    HF_TRY(auto release, build_cluster_release(file, scratch, bytes_max));
    HF_TRY(const auto in_force, fetch_objects_in_force(client, file.name));
    workload::settle_key_order(release.objects, in_force);
    manifests = release.encode();
    file.spec.cluster = release.spec(manifests);
    HF_CHECK(complete_claims(file.spec, release.objects));
  } else {
    settings = sealed::hide_settings(file.spec, file.name, key);
  }
  return WorkloadSubmission{sealed::workload_statement(file.name, std::max(file.version, 1U), std::move(file.spec)),
                            std::move(manifests), std::move(settings)};
}

void print_release_json(const sealed::ModuleStatement& statement, boost::json::object more) {
  more["workload"] = statement.name;
  more["version"] = statement.version;
  more["hash"] = to_hex(statement.module.view());
  print_json(more);
}

/// Only the server has the previous release, on which the list depends. Adds the warning about a rollback.
Result<boost::json::array> fetch_release_jobs(Client& client, const WorkloadSubmission& submission,
                                              boost::json::array& warnings) {
  const auto& [statement, manifests, settings] = submission;
  if (!statement.cluster()) return boost::json::array();
  HF_TRY(const auto release, workload::ClusterRelease::parse(manifests, *statement.cluster()));
  if (std::ranges::none_of(release.objects, workload::is_job)) return boost::json::array();
  HF_TRY(const auto shown,
         workload::parse_response(client.call("GET", "/v1/modules/" + to_hex(statement.module.view()))));
  const std::string warning = rollback_warning(client, release, shown)
                                  .value_or("the earlier releases could not be read to compare their images");
  if (!warning.empty()) warnings.emplace_back(warning);
  return json_items(shown, "jobs");
}

std::set<std::string> secrets_of_release(const sealed::WorkloadSpec& spec) {
  std::set<std::string> out;
  for (const sealed::ContainerSpec& each : spec.containers) out.merge(each.all_secrets());
  return out;
}

/// A file in the folder may hold production's value, so it is never replaced.
Result<void> export_secrets(const workload::WorkloadFile& file, const std::string& folder) {
  if (folder.empty()) return {};
  if (access(folder.c_str(), F_OK) != 0) {
    HF_CHECK(workload::make_folder(folder));
    HF_CHECK(write_file(folder + "/.gitignore", "*\n", 0600));
  }
  for (const std::string& name : secrets_of_release(file.spec)) {
    const std::string path = std::filesystem::path(folder) / name;
    const auto value = file.secret_values.find(name);
    const bool exists = access(path.c_str(), F_OK) == 0;
    if (value == file.secret_values.end()) {
      if (!exists) print_warning(path + " was not written, because the project has no value for it");
    } else if (!exists) {
      HF_CHECK(write_file(path, value->second, 0600));
    } else if (read_file(path).value_or("") != value->second) {
      print_warning(path + " differs from the project's value, and was kept");
    }
  }
  return {};
}

bool signer_agrees(std::string_view question) {
  fmt::print(stderr, "{} [y/N] ", question);
  std::string answer;
  std::getline(std::cin, answer);
  return answer == "y" || answer == "Y" || answer == "yes";
}

/// A Compose project takes values from files that its author may never have read, and a mapping was private before.
bool needs_preview(const workload::WorkloadFile& file) { return file.is_from_compose || file.spec.has_mirror(); }

/// Scripts are not asked.
Result<void> preview_submission(const WorkloadSubmission& submission, const ApprovalOptions& options) {
  if (submission.manifests.empty())
    print_line(
        "The signers will see the following. The public log has only the containers' names, images and volumes:");
  HF_CHECK(print_release(submission.statement, submission.manifests, {}));
  if (const auto secrets = secrets_of_release(submission.statement.workload.value_or(sealed::WorkloadSpec{}));
      !secrets.empty())
    print_line(fmt::format("not shown     the values of {}", fmt::join(secrets, ", ")));
  std::fflush(stdout);
  if (options.is_dry_run || options.is_confirmed || isatty(STDIN_FILENO) != 1 || isatty(STDERR_FILENO) != 1) return {};
  if (signer_agrees("Submit this?")) return {};
  return fail(Code::invalid, "workload.submit.unconfirmed", options.file,
              "nothing was submitted; list each private variable or file under 'secrets'");
}

int finish_dry_run(const sealed::ModuleStatement& statement, const std::string& payload, bool as_json) {
  if (as_json) {
    print_release_json(statement, {{"submitted", false}, {"statement", boost::json::parse(payload)}});
  } else {
    print_line("Nothing was submitted.");
  }
  return exit_ok;
}

/// Checks the size, shows the release and asks. Returns its signed envelope.
Result<sealed::Envelope> sign_submission(const ApprovalOptions& options, const workload::WorkloadFile& file,
                                         const WorkloadSubmission& submission, const SigningKey& key, bool is_shown) {
  sealed::Envelope envelope;
  HF_TRY(envelope.payload, sealed::to_json(submission.statement));
  envelope.settings = submission.settings;
  envelope.sign(key);
  constexpr std::size_t kSignaturesBytes = 32U << 10;
  if (envelope.encode().size() + kSignaturesBytes > sealed::kEnvelopeBytesMax) {
    return fail(Code::invalid, "workload.file", options.file,
                "the statement would exceed 1 MiB; put large files into an image");
  }
  if (is_shown) HF_CHECK(preview_submission(submission, options));
  HF_CHECK(export_secrets(file, options.secrets_folder));
  return envelope;
}

boost::json::object submission_json(const sealed::Envelope& envelope, const std::string& manifests) {
  return {{"envelope", boost::json::parse(envelope.encode())}, {"manifests", manifests}};
}

Result<boost::json::value> post_submission(Client& client, const sealed::Envelope& envelope,
                                           const std::string& manifests) {
  const std::string body =
      manifests.empty() ? envelope.encode() : boost::json::serialize(submission_json(envelope, manifests));
  auto response = client.call("POST", "/v1/workloads", body, workload::json_body_headers());
  if (!response && agreement::is_without_agreement(response.error()))
    response.error().what += ". With --sign, this command also proposes the agreement";
  return workload::parse_response(response);
}

/// Gives the statement the next number, unless it repeats the newest submission or the release in force. Returns that
/// one's state then. `least` is the file's own number.
std::string_view settle_version(sealed::ModuleStatement& statement, const boost::json::value& listed,
                                std::uint32_t least) {
  const boost::json::array& proposals = json_items(listed, "proposals");
  const auto repeats = [&](const boost::json::value& known) {
    statement.version = static_cast<std::uint32_t>(json_number(known, "version"));
    return json_text(known, "hash") == to_hex(statement.module.view()) && statement.version >= least;
  };
  if (!proposals.empty() && repeats(proposals.front())) return "submitted";
  if (repeats(json_member(listed, "release"))) return "in force";
  statement.version = std::max({least, static_cast<std::uint32_t>(json_number(listed, "next_version")), 1U});
  return "";
}

/// Has the server collect the other signatures. Without an agreement to wait for, the release is submitted at once.
Result<boost::json::value> offer_release(Client& client, const WorkloadSubmission& submission,
                                         const sealed::Envelope& envelope, const NextAgreement& next, bool is_new) {
  if (is_new && next.document.empty()) {
    HF_TRY(const auto response, post_submission(client, envelope, submission.manifests));
    boost::json::array warnings = json_items(response, "warnings");
    static_cast<void>(fetch_release_jobs(client, submission, warnings));
    for (const boost::json::value& each : warnings) print_warning(to_plain(json_string(each)));
  }
  boost::json::object body = submission_json(envelope, submission.manifests);
  if (!next.document.empty()) body["agreement"] = to_hex(sha256(next.document).view());
  return workload::parse_response(client.call("PUT", "/v1/releases/" + submission.statement.name,
                                              boost::json::serialize(body), workload::json_body_headers()));
}

void print_offered(const sealed::ModuleStatement& statement, const boost::json::value& offer, const NextAgreement& next,
                   bool as_json) {
  const std::string state = offer.is_null() ? "in force" : json_text(offer, "state");
  if (as_json) {
    const std::string agreement = next.document.empty() ? "" : to_hex(sha256(next.document).view());
    return print_release_json(statement, {{"state", state}, {"agreement", agreement}});
  }
  offer.is_null() ? print_line(fmt::format("unchanged: {} version {} is in force", statement.name, statement.version))
                  : print_offer(offer);
  if (state == "waiting" || state == "submitted" || !next.document.empty())
    print_line("Next, each other signer runs: holdfast agreement proposals --sign");
}

/// The server numbers the release, carries its images and secrets, and collects its signatures.
Result<int> submit_through_server(Client& client, const ApprovalOptions& options, workload::WorkloadFile file,
                                  const SigningKey& key, const NextAgreement& next, bool as_json) {
  const auto secrets = commit_to_secrets(file, key);
  HF_TRY(WorkloadSubmission submission, make_submission(client, options, file, key));
  HF_TRY(const auto listed, fetch_listed_workload(client, file.name));
  const std::string_view known = settle_version(submission.statement, listed, file.version);
  HF_TRY(const sealed::Envelope envelope,
         sign_submission(options, file, submission, key, !as_json && (known.empty() || options.is_dry_run)));
  if (options.is_dry_run) return finish_dry_run(submission.statement, envelope.payload, as_json);
  HF_TRY(const auto note, sign_next_agreement(client, next, key, options.client, options.rules, options.is_confirmed));
  const auto send_files = [&]() -> Result<void> {
    const sealed::WorkloadSpec spec = submission.statement.workload.value_or(sealed::WorkloadSpec{});
    if (!spec.cluster) return send_release_files(client, file, spec, secrets, listed);
    print_warning("give the trustee the images and secrets, because those for Kubernetes are not uploaded");
    return {};
  };
  // The server says why no agreement has this workload, before anything is uploaded.
  if (listed.is_null() && next.document.empty()) HF_CHECK(post_submission(client, envelope, submission.manifests));
  // The files arrive before anybody can sign. But until the first proposal, the server knows no operator.
  if (!next.is_first) HF_CHECK(send_files());
  if (options.signs) HF_CHECK(propose_next_agreement(client, next, note, key, as_json));
  HF_TRY(const auto offer,
         known == "in force" ? boost::json::value() : offer_release(client, submission, envelope, next, known.empty()));
  if (next.is_first) HF_CHECK(send_files());
  if (!options.out.empty()) HF_CHECK(write_output(options.out, envelope.encode() + "\n"));
  if (known == "in force" && !json_items(listed, "proposals").empty())
    print_warning("another release still waits for signatures; 'holdfast workload reject' withdraws it");
  print_offered(submission.statement, offer, next, as_json);
  return exit_ok;
}

Result<int> submit_workload(const ApprovalOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const SigningKey key, load_key(options.key));
  HF_TRY(const std::uint64_t bytes_max, parse_image_limit(options.image_limit));
  const std::string beside = std::filesystem::path(options.file).replace_filename("agreement.yaml");
  const std::string agreement = options.agreement.empty() ? beside : options.agreement;
  HF_TRY(const NextAgreement next,
         options.signs ? read_next_agreement(client, agreement, options.rules) : NextAgreement());
  HF_TRY(const workload::WorkloadFile file, read_workload_file(options.file, {options.pulls, bytes_max}));
  const bool is_by_hand = !options.signs && file.version != 0;
  const std::string out =
      options.out.empty() && is_by_hand ? fmt::format("{}-{}.statement", file.name, file.version) : options.out;
  HF_CHECK(require_output(out, {options.file, agreement}));
  HF_CHECK(require_output(out, file.inputs));
  if (!is_by_hand) return submit_through_server(client, options, file, key, next, as_json);
  HF_TRY(const WorkloadSubmission submission, make_submission(client, options, file, key));
  const auto& [statement, manifests, settings] = submission;
  HF_TRY(const sealed::Envelope envelope,
         sign_submission(options, file, submission, key, !as_json && (needs_preview(file) || options.is_dry_run)));
  if (options.is_dry_run) return finish_dry_run(statement, envelope.payload, as_json);
  HF_TRY(const auto response, post_submission(client, envelope, manifests));
  HF_CHECK(write_output(out, envelope.encode() + "\n"));
  boost::json::array warnings = json_items(response, "warnings");
  const auto forecast = fetch_release_jobs(client, submission, warnings);
  if (!forecast) print_warning("the server did not say which Jobs will run; 'holdfast workload show' lists them");
  for (const boost::json::value& each : warnings) print_warning(to_plain(json_string(each)));
  const boost::json::array jobs = forecast.value_or(boost::json::array());
  if (as_json) {
    boost::json::object more{{"file", out}, {"receipt", json_number(response, "receipt")}, {"warnings", warnings}};
    if (!jobs.empty()) more["jobs"] = jobs;
    print_release_json(statement, std::move(more));
    return exit_ok;
  }
  if (!needs_preview(file)) HF_CHECK(print_release(statement, manifests, {}));
  print_release_jobs(jobs);
  print_line(fmt::format("submitted: {} version {}, log entry {}. {}.", statement.name, statement.version,
                         json_number(response, "receipt"),
                         manifests.empty() ? "All signers can read these settings; keep passwords in secrets"
                                           : "All signers can read the manifests and the signed keys"));
  print_line(fmt::format(
      "Next: give {} to the trustee, and have the other parties review and sign:\n"
      "  holdfast workload show {}\n  holdfast workload sign {} --key THEIR.key\n"
      "Or, to review, sign and release in one step:\n  holdfast workload release {} --sign",
      file.is_from_compose ? fmt::format("the folder {} and the secrets (--export-secrets)", workload::kImagesFolder)
                           : "the image files",
      statement.name, shell_word(out), statement.name));
  return exit_ok;
}

/// The hash of the submission with the given version; without one, of the newest.
Result<std::string> find_submission(Client& client, const ApprovalOptions& options) {
  HF_TRY(const auto listed, workload::parse_response(client.call("GET", "/v1/modules")));
  std::string hash;
  std::tuple<std::uint64_t, bool, std::string> best;
  for (const boost::json::value& each : json_items(listed, "modules")) {
    const std::uint64_t version = json_number(each, "version");
    if (json_text(each, "module") != options.name || json_text(each, "kind") != "workload") continue;
    if (options.version != 0 && version != options.version) continue;
    // A corrected submission can have the same version.
    const std::tuple rank(version, json_text(each, "state") == "in force",
                          json_text(json_member(each, "submitted"), "at"));
    if (rank < best) continue;
    best = rank;
    hash = json_text(each, "hash");
  }
  if (!hash.empty()) return hash;
  return fail(Code::not_found, "module.unknown", to_plain(options.name),
              "no such release of a workload has been submitted; 'holdfast workload list' shows the releases");
}

std::string joined_names(const boost::json::value& object, std::string_view name) {
  std::vector<std::string> names;
  for (const boost::json::value& each : json_items(object, name)) {
    if (each.is_string()) names.push_back(to_plain(each.get_string()));
  }
  return names.empty() ? "nobody" : fmt::format("{}", fmt::join(names, ", "));
}

/// It reads the public statement, because viewing a release would be logged. `settings` came with the proposal.
Result<sealed::WorkloadSpec> fetch_released_spec(Client& client, const boost::json::value& release,
                                                 const std::string& settings) {
  HF_TRY(const auto response, client.call("GET", "/log/statement/" + json_text(release, "statement")));
  HF_TRY(const auto envelope, sealed::Envelope::parse(response.body));
  HF_TRY(auto statement, envelope.statement());
  if (statement.workload && statement.workload->settings) HF_CHECK(sealed::reveal_settings(statement, settings));
  return statement.workload.value_or(sealed::WorkloadSpec{});
}

/// Adds what a submission changes in the release in force. The server has compared only a cluster's manifests.
boost::json::value with_changes(Client& client, const sealed::ModuleStatement& statement, boost::json::value shown,
                                const boost::json::value& listed) {
  const boost::json::value& in_force = json_member(listed, "release");
  if (json_text(shown, "state") != "submitted" || !in_force.is_object()) return shown;
  if (statement.cluster() && json_number(shown, "compared_with") != json_number(in_force, "version")) return shown;
  // A damaged release must not prevent the one that replaces it.
  const Result<sealed::WorkloadSpec> before =
      fetch_released_spec(client, in_force, json_string(shown, "settings_in_force"));
  if (!before) {
    print_warning("the release in force cannot be compared with this one, so review every setting: " +
                  before.error().text());
    return shown;
  }
  boost::json::array changes = json_items(shown, "changes");
  for (const boost::json::value& each :
       workload::compare_specs(*before, statement.workload.value_or(sealed::WorkloadSpec{})))
    changes.push_back(each);
  shown.as_object()["changes"] = std::move(changes);
  shown.as_object()["compared_with"] = json_number(in_force, "version");
  return shown;
}

/// Adds `changes`, `rehearsals`, and `comparison` if the caller may see it.
Result<boost::json::value> for_review(Client& client, const sealed::ModuleStatement& statement,
                                      const boost::json::value& shown, const boost::json::value& listed) {
  boost::json::value out = with_changes(client, statement, shown, listed);
  out.as_object()["rehearsals"] = json_text(listed, "rehearsals");
  if (json_member(listed, "sees_comparisons") != true) return out;
  HF_TRY(boost::json::value compared, fetch_comparison(client, statement.name, to_hex(statement.module.view())));
  out.as_object()["comparison"] = std::move(compared);
  return out;
}

std::string_view rehearsal_text(const boost::json::value& shown, bool is_cluster) {
  const std::string word = json_text(shown, "rehearsals");
  if (word == "required") return "on a copy of the data, before it replaces a release that serves";
  if (word == "waived") return "none, because the agreement waives it";
  return is_cluster ? "none on Kubernetes" : "none, because the agreement has no snapshots";
}

Result<void> print_for_review(const sealed::ModuleStatement& statement, const boost::json::value& shown,
                              const boost::json::array& machines) {
  print_line(fmt::format("{} version {}: {}", statement.name, statement.version, json_text(shown, "state")));
  if (json_member(shown, "changes").is_array()) {
    print_release_changes(shown);
    print_image_comparison(json_member(shown, "comparison"));
    print_line("\nThe whole release:");
  } else if (json_text(json_member(shown, "comparison"), "missing").empty()) {
    print_image_comparison(json_member(shown, "comparison"));
  }
  HF_CHECK(print_release(statement, json_string(shown, "manifests"), shown));
  // On a terminal, the list may have scrolled away.
  if (const std::uint64_t before = json_number(shown, "compared_with"); before != 0)
    print_line(fmt::format("changes       {} since version {}, listed at the top", json_items(shown, "changes").size(),
                           before));
  print_line(fmt::format("signed by     {}\nneeds         {}\nshown to      {}", joined_names(shown, "signed_by"),
                         json_text(shown, "needs"), joined_names(shown, "shown_to")));
  print_code_reads(json_member(shown, "comparison"));
  if (json_text(shown, "state") == "submitted") {
    print_line(fmt::format("rehearsal     {}", rehearsal_text(shown, statement.cluster() != nullptr)));
    for (const boost::json::value& each : machines) print_line("machine       " + preparation_text(each));
    print_line(
        json_member(shown, "in_force").is_object()
            ? "to object     leave it unsigned; it has the same content as the version in force"
            : fmt::format("to object     holdfast workload reject {} --release {}", statement.name, statement.version));
  }
  return {};
}

Result<int> show_workload(const ApprovalOptions& options, bool as_json) {
  HF_CHECK(require_output(options.out, files_of(options.client)));
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const std::string hash, find_submission(client, options));
  if (options.prints_differences) {
    HF_CHECK(print_differences(client, {options.name, hash, options.changed_path, options.ticket}, as_json));
    return exit_ok;
  }
  HF_TRY(const auto shown, workload::parse_response(client.call("GET", "/v1/modules/" + hash)));
  HF_TRY(const auto envelope, sealed::Envelope::parse(boost::json::serialize(json_member(shown, "envelope"))));
  HF_TRY(const auto statement, envelope.statement());
  if (!options.out.empty()) HF_CHECK(save_shown_statement(options.out, envelope));
  HF_TRY(const auto listed, fetch_listed_workload(client, statement.name));
  const boost::json::array machines = machines_prepared(listed, hash);
  HF_TRY(const boost::json::value reviewed, for_review(client, statement, shown, listed));
  if (as_json) {
    boost::json::object out = reviewed.as_object();
    if (json_text(shown, "state") == "submitted") out["machines"] = machines;
    print_json(out);
    return exit_ok;
  }
  const std::string manifests = json_string(shown, "manifests");
  if (options.prints_manifests) {
    if (!statement.cluster() || manifests.empty()) {
      return fail(Code::refused, "caller.role", "--manifests",
                  "only a release for Kubernetes has manifests, and only its signers can read them");
    }
    HF_TRY(const auto release, workload::ClusterRelease::parse(manifests, *statement.cluster()));
    print_manifests(release);
    return exit_ok;
  }
  if (lacks_settings(envelope, statement)) print_warning("only the signers see this release's settings");
  HF_CHECK(print_for_review(statement, reviewed, machines));
  return exit_ok;
}

Result<int> sign_workload(const ApprovalOptions& options, bool as_json) {
  const std::string out = options.out.empty() ? options.file : options.out;
  HF_TRY(StatementFile file, read_workload_statement(options.file));
  HF_CHECK(require_output(out));
  HF_CHECK(of_file(require_settings(file.envelope, file.statement), options.file));
  HF_TRY(const SigningKey key, load_key(options.key));
  file.envelope.sign(key);
  HF_CHECK(write_output(out, file.envelope.encode() + "\n"));
  if (as_json) {
    print_release_json(file.statement, {{"file", out}});
    return exit_ok;
  }
  print_containers(file.statement.workload.value_or(sealed::WorkloadSpec{}));
  print_line(fmt::format("{}: {} version {}, signed by {}; it now has {}", out, file.statement.name,
                         file.statement.version, key.verifier().name(),
                         counted(file.envelope.signatures.size(), "signature", "signatures")));
  return exit_ok;
}

/// Signs the statement that it has shown, even if another is submitted meanwhile. Returns the statement's file.
Result<std::string> review_and_sign_release(ApprovalOptions options, bool as_json) {
  options.name = options.file;
  if (!check_workload_name(options.name))
    return fail(Code::invalid, "cli.usage", "--sign",
                "give the workload's name; 'holdfast workload sign' signs a file");
  if (options.key.empty()) {
    HF_TRY(options.key, own_signing_key(options.client.dir));
  }
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const std::string hash, find_submission(client, options));
  HF_TRY(const auto shown, workload::parse_response(client.call("GET", "/v1/modules/" + hash)));
  HF_TRY(auto envelope, sealed::Envelope::parse(boost::json::serialize(json_member(shown, "envelope"))));
  HF_TRY(const auto statement, envelope.statement());
  if (json_text(shown, "state") != "submitted" || statement.name != options.name || !statement.workload) {
    return fail(Code::not_found, "module.unknown", options.name,
                "no release is waiting for signatures; 'holdfast workload submit' submits one");
  }
  HF_CHECK(require_settings(envelope, statement));
  HF_TRY(const auto listed, fetch_listed_workload(client, statement.name));
  if (!as_json) {
    HF_TRY(const boost::json::value reviewed, for_review(client, statement, shown, listed));
    HF_CHECK(print_for_review(statement, reviewed, machines_prepared(listed, hash)));
  }
  std::fflush(stdout);
  if (!options.is_confirmed && (as_json || isatty(STDIN_FILENO) != 1 || !signer_agrees("Sign and release this?"))) {
    return fail(Code::invalid, "workload.release.unconfirmed", options.name,
                "nothing was signed; confirm on a terminal, or give --yes");
  }
  HF_TRY(const SigningKey key, load_key(options.key));
  envelope.sign(key);
  std::string out =
      options.out.empty() ? fmt::format("{}-{}.statement", statement.name, statement.version) : options.out;
  HF_CHECK(save_shown_statement(out, envelope));
  return out;
}

Result<int> go_ahead_unrehearsed(const ApprovalOptions& options, bool as_json) {
  const std::string& name = options.file;
  if (!check_workload_name(name))
    return fail(Code::invalid, "cli.usage", "--unrehearsed", "give the workload's name, once its release is in force");
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto listed, fetch_listed_workload(client, name));
  const auto version = static_cast<std::uint32_t>(json_number(json_member(listed, "release"), "version"));
  HF_TRY(const auto logged, workload::parse_response(client.call("POST", "/v1/workloads/" + name + "/unrehearsed",
                                                                 fmt::format(R"({{"version":{}}})", version),
                                                                 workload::json_body_headers())));
  const std::uint64_t receipt = json_number(logged, "receipt");
  as_json ? print_json(boost::json::object{{"workload", name}, {"version", version}, {"receipt", receipt}})
          : print_line(fmt::format("{} version {} starts on the live data now, log entry {}.", name, version, receipt));
  return options.wait_s == 0 ? exit_ok : await_rollout(client, name, version, std::chrono::seconds(options.wait_s));
}

Result<int> release_workload(const ApprovalOptions& options, bool as_json) {
  if (options.is_unrehearsed) return go_ahead_unrehearsed(options, as_json);
  HF_TRY(const std::string source,
         options.signs ? review_and_sign_release(options, as_json) : Result<std::string>(options.file));
  HF_TRY(const StatementFile file, read_workload_statement(source));
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto listed, fetch_listed_workload(client, file.statement.name));
  if (options.wait_s > 0 && !file.statement.cluster() && json_member(listed, "release_status") != true) {
    return fail(Code::invalid, "cli.usage", "--wait",
                "only a release for Kubernetes, or of a workload with 'release-status: operator' in the agreement, has "
                "a status to wait for");
  }
  const std::string path = "/v1/modules/" + to_hex(file.statement.module.view()) + "/release";
  Result<fetch::Response> released = client.call("POST", path, file.envelope.encode(), workload::json_body_headers());
  if (!released && released.error().slug == "agreement.module.quorum") {
    released.error().what += ". Add signatures with 'holdfast workload sign'";
    if (options.signs) released.error().what += ". Yours is in " + source + ", so give that file to the next signer";
  }
  if (!released && released.error().slug == "module.unknown") {
    released.error().what =
        "this release was never submitted, or it was withdrawn; 'holdfast workload submit' submits one";
  }
  HF_TRY(const auto response, workload::parse_response(released));
  const bool is_held = json_text(listed, "rehearsals") != "none" && json_member(listed, "serving").is_object();
  for (const boost::json::value& each : machines_prepared(listed, to_hex(file.statement.module.view()))) {
    if (json_text(each, "images") != "missing" && json_text(each, "secrets") != "missing") continue;
    print_warning(
        fmt::format("machine {}. The trustee must provide them{}", preparation_text(each),
                    file.statement.cluster() || is_held ? "" : " within ten minutes, or the workload stops there"));
  }
  if (as_json) {
    print_release_json(file.statement, {{"receipt", json_number(response, "receipt")}});
  } else {
    print_line(fmt::format("released: {} version {}, log entry {}. Running instances switch to it{}.",
                           file.statement.name, file.statement.version, json_number(response, "receipt"),
                           !is_held                                        ? ""
                           : json_text(listed, "rehearsals") == "required" ? " once it has passed its rehearsal"
                                                                           : " after a snapshot"));
  }
  if (options.wait_s == 0) return exit_ok;
  return await_rollout(client, file.statement.name, file.statement.version, std::chrono::seconds(options.wait_s));
}

void add_submit_options(CLI::App& submit, const std::shared_ptr<ApprovalOptions>& options) {
  options->file = "workload.yaml";
  submit.add_option("FILE", options->file, "Workload file, in YAML (default: workload.yaml)");
  submit.add_option("--agreement", options->agreement, "Agreement file (default: agreement.yaml beside FILE)")
      ->needs(submit.add_flag("--sign", options->signs,
                              "Also propose and sign the agreement, unless it is the one in force"));
  add_rules_option(submit, options->rules);
  submit.add_option("--output,-o", options->out, "Statement file to write (default: NAME-VERSION.statement)");
  submit
      .add_option("--public", options->public_values,
                  "Publish this value although it looks like a password: VARIABLE or CONTAINER:PLACE; repeatable")
      ->allow_extra_args(false);
  submit.add_flag("--dry-run", options->is_dry_run, "Show what would be public, and submit nothing");
  submit.add_flag("--yes", options->is_confirmed, "Do not ask, even to confirm the fingerprints in a first agreement");
  submit.add_flag("--pull", options->pulls,
                  "Pull a Compose project's images and export the mirror's again, in place of the pinned ones");
  submit.add_option("--export-secrets", options->secrets_folder,
                    "Write the project's secrets to this folder, for the trustee");
  add_image_limit(submit, options->image_limit);
}

void add_release_signing(CLI::App& release, const std::shared_ptr<ApprovalOptions>& options) {
  CLI::Option* const key = release
                               .add_option("--sign", options->key,
                                           "Show the newest submission, and sign it with this key or the profile's; "
                                           "STATEMENT is then the workload's name")
                               ->expected(0, 1);
  release.parse_complete_callback([options, key] { options->signs = key->count() > 0; });
  release.add_flag("--yes", options->is_confirmed, "Sign without asking")->needs(key);
  release.add_option("--output,-o", options->out, "Statement file to write (default: NAME-VERSION.statement)")
      ->needs(key);
}

void add_difference_options(CLI::App& show, const std::shared_ptr<ApprovalOptions>& options) {
  CLI::Option* const diff =
      show.add_option("--diff", options->changed_path,
                      "Print only what has changed in the images' files, or in this file or folder; that is logged")
          ->expected(0, 1)
          ->excludes("--manifests", "--output");
  show.parse_complete_callback([options, diff] { options->prints_differences = diff->count() > 0; });
  show.add_option("--ticket", options->ticket, "Number of an approved ticket for the code; the trustee needs none")
      ->needs(diff);
}

}  // namespace

Result<std::optional<sealed::Envelope>> review_offer(Client& client, const boost::json::value& offer, bool is_confirmed,
                                                     bool as_json) {
  const std::string name = json_text(offer, "workload"), hash = json_text(offer, "hash");
  const bool is_submitted = json_text(offer, "state") == "submitted";
  HF_TRY(const auto shown,
         workload::parse_response(client.call("GET", is_submitted ? "/v1/modules/" + hash : "/v1/releases/" + name)));
  HF_TRY(auto envelope, sealed::Envelope::parse(json_display(shown, "envelope")));
  HF_TRY(const auto statement, envelope.statement());
  HF_CHECK(require_settings(envelope, statement));
  HF_TRY(const auto listed, fetch_listed_workload(client, statement.name));
  if (!as_json && is_submitted) {
    HF_TRY(boost::json::value reviewed, for_review(client, statement, shown, listed));
    reviewed.as_object()["signed_by"] = json_member(offer, "signed_by");
    HF_CHECK(print_for_review(statement, reviewed, machines_prepared(listed, hash)));
  } else if (!as_json) {
    print_line(fmt::format("{} version {}: goes with the agreement", statement.name, statement.version));
    if (json_member(listed, "release").is_object())
      print_warning("this is the whole release, because nothing is compared before its agreement is in force");
    HF_CHECK(print_release(statement, json_string(shown, "manifests"), {}));
  }
  std::fflush(stdout);
  if (json_member(offer, "may_sign") != true) return std::nullopt;
  const bool may_ask = !as_json && isatty(STDIN_FILENO) == 1;
  if (is_confirmed || (may_ask && signer_agrees("Sign this release?"))) return envelope;
  return fail(Code::invalid, "workload.release.unconfirmed", name,
              "nothing was signed; confirm on a terminal, or give --yes");
}

void add_workload_approval(CLI::App& group, Session& session) {
  const auto options = std::make_shared<ApprovalOptions>();
  const auto add = [&](const char* name, const char* what, const char* examples, auto action) {
    return add_command(group, session, name, what, examples,
                       [&session, options, action] { return action(*options, session.json); });
  };
  CLI::App* submit =
      add("submit", "Check a workload's images, sign its settings and submit them for approval",
          "  holdfast workload submit --sign\n"
          "  holdfast workload submit workload.yaml --sign-with bytedance.key --as bytedance -o site.statement",
          submit_workload);
  add_submit_options(*submit, options);

  CLI::App* show = add("show", "Show a submitted release and its signatures (recorded in the evidence log)",
                       "  holdfast workload show site --as treasury\n"
                       "  holdfast workload show site --as treasury -o site.statement     # to sign it",
                       show_workload);
  show->add_option("--output,-o", options->out,
                   "Write the statement to this file; keeps the signatures that the file has");

  show->add_flag("--manifests", options->prints_manifests, "Print only the Kubernetes objects, as YAML");
  add_difference_options(*show, options);

  CLI::App* sign = add("sign", "Add a signature to a workload's statement; does not need a server",
                       "  holdfast workload sign site-1.statement --key treasury.key\n"
                       "  holdfast workload sign site-1.statement --key oracle.key -o site.signed",
                       sign_workload);
  sign->add_option("--output,-o", options->out, "Output file (default: update STATEMENT in place)");

  CLI::App* release = add("release", "Release a workload that has all required signatures",
                          "  holdfast workload release site-1.statement --as bytedance\n"
                          "  holdfast workload release site --sign treasury.key --as treasury",
                          release_workload);
  add_release_signing(*release, options);
  release
      ->add_flag("--unrehearsed", options->is_unrehearsed,
                 "As the trustee, let the release in force start without its rehearsal; STATEMENT is then the "
                 "workload's name")
      ->excludes("--sign");
  release
      ->add_option("--wait", options->wait_s,
                   "Wait this many seconds for the release's status; exit with 1 unless it is ready")
      ->check(whole_number());

  // In a command that calls the server, --key is the client certificate's key.
  add_signing_key_option(*submit, "--sign-with,-k", options->key);
  add_signing_key_option(*sign, "--key,-k", options->key);
  for (CLI::App* command : {sign, release}) {
    command->add_option("STATEMENT", options->file, "Statement file, as written by submit, show or sign")->required();
  }
  show->add_option("NAME", options->name, "Name of the workload")->required();
  show->add_option("--release", options->version, "Version of the release (default: the newest)")
      ->check(whole_number());
  for (CLI::App* command : {submit, show, release}) add_client_options(*command, options->client);
}

}  // namespace holdfast::cli
