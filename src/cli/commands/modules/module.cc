// holdfast module sign|submit|show|release
#include "cli/commands/modules/module.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <memory>

#include "base/file.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/groups.h"
#include "cli/commands/modules/withdrawal.h"
#include "cli/evidence/evidence_place.h"
#include "cli/frame/client.h"
#include "cli/frame/passphrase.h"
#include "cli/frame/signing_key.h"
#include "sealed/formats/module.h"
#include "trustee/modules/runs.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

struct ModuleOptions {
  std::string statement, module, key, out, hash;
  std::vector<std::string> parties;  // sign
  ClientOptions client;
};

/// Who signed, as far as that can be told: an envelope names keys, and does not hold them.
struct Signers {
  std::vector<std::string> checked, unchecked;
};

/// Errors: invalid "sealed.signature.wrong", when one of `keys` has signed something else.
Result<Signers> signers_of(const sealed::Envelope& envelope, const std::vector<VerifierKey>& keys) {
  HF_TRY(const auto held, envelope.verify(keys));
  Signers out;
  for (const auto& signature : envelope.signatures) {
    const bool known = std::any_of(held.begin(), held.end(),
                                   [&](std::size_t i) { return sealed::key_id_of(keys[i]) == signature.key_id; });
    (known ? out.checked : out.unchecked).push_back(signature.key_id);
    if (signature.key_id.empty()) out.unchecked.back() = "a key without a name";
  }
  return out;
}

Result<int> sign(const ModuleOptions& options, bool as_json) {
  const std::string out = options.out.empty() ? options.statement : options.out;
  HF_CHECK(require_output(out, options.parties));
  HF_TRY(StatementFile file, read_statement_file(options.statement));
  HF_TRY(const SigningKey key, load_key(options.key));
  std::vector<VerifierKey> keys{key.verifier()};  // whoever signs again sees whether it is the same statement
  for (const std::string& party : options.parties) {
    HF_TRY(VerifierKey other, read_verifier_key(party));
    keys.push_back(std::move(other));
  }
  file.envelope.name_signers(keys);
  HF_CHECK(of_file(signers_of(file.envelope, keys), options.statement));
  file.envelope.sign(key);
  HF_TRY(const Signers signers, signers_of(file.envelope, keys));
  HF_CHECK(write_output(out, file.envelope.encode() + "\n"));
  if (as_json) {
    json::array ids;
    for (const auto& signature : file.envelope.signatures) ids.emplace_back(signature.key_id);
    print_json(json::object{{"file", out},
                            {"module", file.statement.name},
                            {"version", file.statement.version},
                            {"hash", hex(file.statement.module)},
                            {"signatures", std::move(ids)},
                            {"unchecked", json::value_from(signers.unchecked)}});
    return exit_ok;
  }
  print_line(fmt::format("{}: {} version {} ({}), signed by {}", out, file.statement.name, file.statement.version,
                         hex(file.statement.module), fmt::join(signers.checked, ", ")));
  if (!signers.unchecked.empty()) {
    print_line(fmt::format("It also has signatures of {}, which were not checked; use --party KEY to check them",
                           fmt::join(signers.unchecked, ", ")));
  }
  return exit_ok;
}

Result<int> submit(const ModuleOptions& options, bool as_json) {
  HF_TRY(const StatementFile file, read_statement_file(options.statement));
  HF_TRY(const std::string module, read_input(options.module, sealed::ModuleBounds{}.file_bytes_max));
  if (sha256(module) != file.statement.module) {
    return fail(Code::invalid, "module.hash.other", options.module,
                fmt::format("its SHA-256 is {}, but the statement names {}; commit to the source again with this module",
                            hex(sha256(module)), hex(file.statement.module)));
  }
  HF_TRY(Client client, Client::create(options.client));
  std::string body = fmt::format(R"({{"envelope":{},"module":"{}"}})", file.envelope.encode(), to_base64(module));
  HF_TRY(const auto answer,
         client.call("POST", "/v1/modules", std::move(body), {{"Content-Type", "application/json"}}));
  const std::string hash = hex(file.statement.module);
  if (as_json) {
    print_line(fmt::format(R"({{"module":"{}","version":{},"hash":"{}","receipt":{}}})", file.statement.name,
                           file.statement.version, hash, answer.header("holdfast-receipt")));
  } else {
    print_line(fmt::format("submitted: {} version {}, log entry {}\nto see its report: holdfast module show {}",
                           file.statement.name, file.statement.version, answer.header("holdfast-receipt"), hash));
  }
  return exit_ok;
}

/// Without what a terminal would act on: a module names its exports as it likes.
std::string printable(const json::string& text) { return to_plain({text.data(), text.size()}); }

std::string member_text(const json::object& object, std::string_view name) {
  const json::value& value = json_member(object, name);
  if (value.is_string()) return json_text(object, name);
  if (!value.is_array()) return json_display(object, name);
  std::string out;
  for (const json::value& each : value.get_array()) {
    out += out.empty() ? "" : ", ";
    out += each.is_string() ? printable(each.get_string()) : json::serialize(each);
  }
  return out.empty() ? "none" : out;
}

std::unexpected<Error> unreadable() {
  return fail(Code::corrupt, "cli.answer", "", "the server's response cannot be read; is this a Holdfast server?");
}

/// What the server answered, if it is an object.
Result<json::object> parse_answer(const std::string& body) {
  json::error_code wrong;
  json::value value = json::parse(body, wrong);
  if (!wrong && value.is_object()) return std::move(value.get_object());
  return unreadable();
}

/// Its state; of a file that was submitted anew while flows run it, that too.
std::string state_of(const json::object& module) {
  std::string out = member_text(module, "state");
  const std::string running = member_text(json_object(module, "in_force"), "version");
  if (!running.empty() && running != member_text(module, "version"))
    out += fmt::format(", version {} in force", running);
  return out;
}

void print_list(const json::object& answer) {
  const json::value* list = answer.if_contains("modules");
  if (!list || !list->is_array() || list->get_array().empty()) return print_line("no module has been submitted");
  for (const json::value& each : list->get_array()) {
    if (!each.is_object()) continue;
    const json::object& module = each.get_object();
    print_line(fmt::format("{} {:16} version {:3} {}", member_text(module, "hash"), member_text(module, "module"),
                           member_text(module, "version"), state_of(module)));
  }
}

void print_report(const json::object& report) {
  const json::object& memory = json_object(report, "memory");
  print_line(fmt::format("\nreport\n  size        {} bytes, {} of them code, {} functions",
                         member_text(report, "size_bytes"), member_text(report, "code_bytes"),
                         member_text(report, "functions")));
  print_line(fmt::format("  imports     {}\n  exports     {}", member_text(report, "imports"),
                         member_text(report, "exports")));
  print_line(fmt::format("  memory      starts at {} bytes, limited to {} on this server", member_text(memory, "begins_bytes"),
                         member_text(memory, "limit_bytes")));
  print_line(fmt::format("  compiled    in a sandboxed worker, ready after {} ms", member_text(report, "ready_ms")));
  const json::value* runs = report.if_contains("runs");
  if (!runs || !runs->is_array()) return;
  print_line("  test runs on synthetic records");
  for (const json::value& each : runs->get_array()) {
    if (!each.is_object()) continue;
    const json::object& run = each.get_object();
    const std::string without = member_text(run, "without_product");
    print_line(fmt::format("    {:12} {:>5} rows {:>9} bytes in {:>7} out {:>8} us  {}{}", member_text(run, "flow"),
                           member_text(run, "rows"), member_text(run, "input_bytes"), member_text(run, "output_bytes"),
                           member_text(run, "took_us"), member_text(run, "ending"),
                           without.empty() ? "" : ", without the product '" + without + "'"));
    if (const json::value* const log = run.if_contains("stderr"); log && log->is_string()) {
      print_text(trustee::marked_lines(log->get_string()));
    }
  }
}

void print_module(const json::object& module) {
  const json::object &said = json_object(json_object(module, "said"), "predicate"), &source = json_object(said, "source"),
                     &submitted = json_object(module, "submitted");
  print_line(fmt::format("{} version {}: {}\nsha256      {}", member_text(module, "module"),
                         member_text(module, "version"), state_of(module), member_text(module, "hash")));
  if (const auto& in_force = json_object(module, "in_force"); !in_force.empty()) {
    print_line(fmt::format("in force    version {} since {}, by statement {}", member_text(in_force, "version"),
                           member_text(in_force, "released"), member_text(in_force, "statement")));
  }
  print_line(fmt::format("submitted   by {} at {}", member_text(submitted, "by"), member_text(submitted, "at")));
  print_line(fmt::format("source      {} files under {}", member_text(source, "files"), member_text(source, "root")));
  print_line(fmt::format("built       by {} with {}; flags: {}", member_text(said, "builder"),
                         member_text(said, "compiler"), member_text(said, "flags")));
  print_line(
      fmt::format("signed by   {}\nneeds       {}", member_text(module, "signed_by"), member_text(module, "needs")));
  print_line(fmt::format("shown to    {}; the agreement requires {}", member_text(module, "shown_to"),
                         member_text(module, "to_be_shown_to")));
  if (member_text(module, "state") == "submitted") {
    print_line(module.contains("in_force")
                   ? "to object   leave it unsigned; withdrawing this file would also stop the version in force"
                   : "to object   holdfast module reject " + member_text(module, "hash"));
  }
  print_report(json_object(module, "report"));
}

/// False for an empty file, a device and a file that standard output or error is redirected to.
bool would_replace_content(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  return fs::is_regular_file(path, ignored) && !fs::is_empty(path, ignored) &&
         !fs::equivalent(path, "/dev/stdout", ignored) && !fs::equivalent(path, "/dev/stderr", ignored);
}

Result<int> show(const ModuleOptions& options, bool as_json) {
  HF_CHECK(require_output(options.out, files_of(options.client)));
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto answer, client.call("GET", options.hash.empty() ? "/v1/modules" : "/v1/modules/" + options.hash));
  HF_TRY(const json::object shown, parse_answer(answer.body));
  if (!options.out.empty()) {
    const json::value* envelope = shown.if_contains("envelope");
    if (!envelope) return unreadable();
    HF_TRY(sealed::Envelope parsed, sealed::Envelope::parse(json::serialize(*envelope)));
    HF_CHECK(save_shown_statement(options.out, std::move(parsed)));
  }
  if (as_json) {
    print_body(answer.body);
  } else if (options.hash.empty()) {
    print_list(shown);
  } else {
    print_module(shown);
  }
  return exit_ok;
}

Result<int> release(const ModuleOptions& options, bool as_json) {
  HF_TRY(const StatementFile file, read_statement_file(options.statement));
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto answer, client.call("POST", fmt::format("/v1/modules/{}/release", hex(file.statement.module)),
                                        file.envelope.encode(), {{"Content-Type", "application/json"}}));
  if (as_json) {
    print_body(answer.body);
  } else {
    print_line(fmt::format("released: {} version {}, log entry {}; flows run it from now on",
                           file.statement.name, file.statement.version, answer.header("holdfast-receipt")));
  }
  return exit_ok;
}

}  // namespace

Result<StatementFile> read_statement_file(const std::string& path) {
  HF_TRY(const std::string text, read_input(path, sealed::kEnvelopeBytesMax));
  StatementFile out;
  HF_TRY(out.envelope, of_file(sealed::Envelope::parse(text), path));
  HF_TRY(out.statement, of_file(out.envelope.statement(), path));
  return out;
}

Result<void> save_shown_statement(const std::string& path, sealed::Envelope envelope) {
  if (!would_replace_content(path)) return write_output(path, envelope.encode() + "\n");
  const Result<StatementFile> existing = read_statement_file(path);
  if (!existing || existing->envelope.payload != envelope.payload) {
    return fail(Code::invalid, "cli.output.statement", path,
                "this file holds something other than this statement, and was not changed; name another file with -o, "
                "or delete this one first");
  }
  for (const sealed::EnvelopeSignature& own : existing->envelope.signatures) {
    const auto is_same_signer = [&own](const sealed::EnvelopeSignature& other) {
      return other.signature == own.signature || (!own.key_id.empty() && other.key_id == own.key_id);
    };
    if (std::ranges::none_of(envelope.signatures, is_same_signer)) envelope.signatures.push_back(own);
  }
  if (envelope.signatures.size() > sealed::kEnvelopeSignaturesMax) {
    return fail(Code::invalid, "cli.output.statement", path,
                "this file would have too many signatures, and was not changed; name another file with -o");
  }
  return write_output(path, envelope.encode() + "\n");
}

void add_module(CLI::App& program, Session& session) {
  const auto options = std::make_shared<ModuleOptions>();
  CLI::App* group =
      add_group(program, "module", "Test, commit to, submit, show, sign, release and withdraw sealed modules");
  const auto add_statement = [&](CLI::App* command) {
    command
        ->add_option("STATEMENT", options->statement,
                     "Module statement file, as written by commit-source, sign or show")
        ->required();
    return command;
  };
  add_module_source(*group, session);

  CLI::App* signing = add_statement(
      add_command(*group, session, "sign", "Add a signature to a module's statement; does not need a server",
                  "  holdfast module sign ranker.statement --key bytedance.key\n"
                  "  holdfast module sign ranker.statement --key treasury.key --party bytedance.vkey -o ranker.signed",
                  [&session, options] { return sign(*options, session.json); }));
  add_signing_key_option(*signing, "--key,-k", options->key);
  signing
      ->add_option("--party", options->parties,
                   "Public key of an earlier signer, as a file or a literal key; refuse to sign if that party signed "
                   "something else")
      ->allow_extra_args(false);
  signing->add_option("--output,-o", options->out, "Output file (default: update STATEMENT in place)");

  CLI::App* submitting = add_statement(add_command(
      *group, session, "submit", "Submit a module to the trustee, whose server inspects, compiles and tests it",
      "  holdfast module submit ranker.statement ranker.wasm --as bytedance\n"
      "  holdfast module submit ranker.statement ranker.wasm --as bytedance --json | jq -r .hash",
      [&session, options] { return submit(*options, session.json); }));
  submitting->add_option("MODULE", options->module, "WebAssembly file of the module")->required();
  add_client_options(*submitting, options->client);

  CLI::App* showing =
      add_command(*group, session, "show",
                  "List modules, or show one module's statement, signatures and report (recorded in the evidence log)",
                  "  holdfast module show --as treasury\n"
                  "  holdfast module show 5f0c…a1 --as treasury -o ranker.statement     # to sign it",
                  [&session, options] { return show(*options, session.json); });
  auto* one = showing->add_option("HASH", options->hash, "SHA-256 of the module file (default: list all modules)");
  showing
      ->add_option("--output,-o", options->out,
                   "Write the module's statement to this file; keeps the signatures that the file has")
      ->needs(one);
  add_client_options(*showing, options->client);

  CLI::App* releasing = add_statement(
      add_command(*group, session, "release", "Release a module that has all required signatures, so that flows run it",
                  "  holdfast module release ranker.statement --as bytedance\n"
                  "  holdfast module release ranker.signed --as oracle --json",
                  [&session, options] { return release(*options, session.json); }));
  add_client_options(*releasing, options->client);

  add_module_withdrawal(*group, session);
  add_module_try(*group, session);
  add_module_log(*group, session);
}

}  // namespace holdfast::cli
