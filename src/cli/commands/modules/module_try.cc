// holdfast module try
#include <fmt/format.h>

#include <boost/json.hpp>
#include <memory>

#include "base/clock.h"
#include "base/file.h"
#include "base/near.h"
#include "base/plain.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/modules/module.h"
#include "cli/commands/modules/try_input.h"
#include "cli/frame/command.h"
#include "workdir/config/config.h"
#include "workdir/config/rules_folder.h"
#include "sealed/formats/module.h"
#include "sealed/formats/records.h"
#include "sealed/long_run.h"
#include "sealed/pool.h"
#include "trustee/modules/runs.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

constexpr std::size_t kProductBytesMax = 256u << 20;
/// Longer than a request's run may take in service, to tell slow from endless.
constexpr std::chrono::seconds kRunMax{10};

struct TryOptions {
  std::string module, agreement, flow, subject = "subject", id, product, out, rules;
  std::vector<std::string> data, jail;
};

/// What became of the run.
struct Tried {
  sealed::Answer answer;
  std::chrono::milliseconds ready{0};
  std::uint32_t layers = 0;
  std::string output;  ///< of a request: the JSON that a server would release
  std::string fault;   ///< why a server would release nothing; empty: it would
};

/// The flow that is meant, which runs a module.
Result<agreement::FlowIndex> find_flow(const agreement::Plan& plan, const std::string& name) {
  std::vector<std::string_view> running;
  for (const agreement::Flow& flow : plan.flows) {
    if (flow.runs_module()) running.push_back(flow.name);
  }
  const auto index = plan.find_flow(name);
  if (index && plan.flows[*index].runs_module()) return *index;
  return fail(Code::not_found, "cli.try.flow", name,
              (index ? "this flow runs no module" : "the agreement has no such flow") +
                  (running.empty() ? "; none of its flows runs one"
                                   : fmt::format("; those that run one are {}", fmt::join(running, ", "))) +
                  (index ? "" : did_you_mean(name, running)));
}

Result<std::uint32_t> layers_of(const std::vector<std::string>& names) {
  if (names.empty()) return sealed::ring::kAllLayers;
  std::uint32_t out = 0;
  for (const std::string& name : names) {
    const std::uint32_t layer = sealed::layer_named(name);
    if (layer == 0) {
      return fail(Code::invalid, "cli.try.jail", name,
                  "there is no such sandbox layer; the layers are " + sealed::layer_names(sealed::ring::kAllLayers));
    }
    out |= layer;
  }
  return out;
}

/// As the server judges what a request's run put out.
void judge(const agreement::Flow& flow, std::chrono::microseconds run_max, Tried& tried) {
  if (!tried.answer.good()) return void(tried.fault = tried.answer.text());
  if (flow.makes) return;
  const auto frame = sealed::read_frame(tried.answer.output);
  if (!frame) return void(tried.fault = "the module's output cannot be read: " + frame.error().text());
  if (frame->subjects != 1) return void(tried.fault = "the module's output frame does not have exactly one subject");
  sealed::append_json(tried.output, *frame);
  if (flow.size_max_bytes && tried.output.size() > *flow.size_max_bytes) {
    tried.fault = fmt::format("the module's output is {} bytes as JSON, but the agreement allows {}",
                              with_commas(tried.output.size()), with_commas(*flow.size_max_bytes));
  } else if (tried.answer.took > run_max) {
    tried.fault = fmt::format("the run took {} us, but by default a server stops a run after {} us",
                              with_commas(static_cast<std::uint64_t>(tried.answer.took.count())),
                              with_commas(static_cast<std::uint64_t>(run_max.count())));
  }
}

/// In a worker like the server's: the same program, jail and bounds.
Result<Tried> run(const TryOptions& options, const agreement::Flow& flow, ByteView module, const TryInput& input) {
  const sealed::Options usual;
  sealed::LongRunOptions how = usual.job;
  if (!flow.makes) {
    how.worker = usual.pool.worker;
    how.input_bytes_max = usual.pool.shape.input_bytes_max;
    how.output_bytes_max = usual.pool.shape.output_bytes_max;
    how.log_bytes_max = usual.pool.shape.log_bytes_max;
  }
  if (flow.size_max_bytes) how.output_bytes_max = static_cast<std::uint32_t>(*flow.size_max_bytes);
  HF_TRY(how.program, sealed::find_worker_program());
  HF_TRY(how.required_layers, layers_of(options.jail));
  std::string product;
  if (!options.product.empty()) {
    HF_TRY(product, read_input(options.product, kProductBytesMax));
  }
  Tried out;
  HF_TRY(out.layers, sealed::probe_jail(how.program));
  const auto start = std::chrono::steady_clock::now();
  HF_TRY(auto worker, sealed::LongRun::start(how, module, product));
  out.ready = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - start);
  for (const Bytes& frame : input.frames) HF_CHECK(worker.append(frame));
  sealed::Request request;
  request.time_ns = static_cast<std::uint64_t>(SystemClock().now()) * 1'000'000;
  request.run_max = flow.makes ? usual.job_run_max : std::chrono::microseconds(kRunMax);
  request.output_bytes_max = how.output_bytes_max;
  HF_TRY(out.answer, worker.run(request, [] { return true; }));
  judge(flow, usual.run_max, out);
  return out;
}

void tell(const agreement::Flow& flow, const TryInput& input, const Tried& tried) {
  std::string text = input.subject.empty()
                         ? fmt::format("{}: a job over {}", flow.name, counted(input.subjects, "subject", "subjects"))
                         : fmt::format("{}: a request about {}", flow.name, to_plain(input.subject));
  std::size_t bytes = 0;
  for (const Bytes& frame : input.frames) bytes += frame.size();
  text += fmt::format("\nframe   {} bytes", with_commas(bytes));
  for (const TryInput::Table& table : input.tables) {
    text +=
        fmt::format("\n  {}: {} of {}", table.name, counted(table.rows, "row", "rows"), fmt::join(table.columns, ", "));
  }
  text += fmt::format("\njail    {}\nrun     compiled in {} ms; {} after {} us\n", sealed::layer_names(tried.layers),
                      tried.ready.count(), tried.answer.text(),
                      with_commas(static_cast<std::uint64_t>(tried.answer.took.count())));
  if (!tried.answer.log.empty()) {
    text += fmt::format("stderr{}\n{}", tried.answer.log_cut ? ", cut" : "", trustee::marked_lines(tried.answer.log));
  }
  fmt::print(stderr, "{}", text);
}

void tell_json(const agreement::Flow& flow, const TryInput& input, const Tried& tried) {
  json::object tables;
  for (const TryInput::Table& table : input.tables) {
    tables[table.name] = json::object{{"rows", table.rows}, {"columns", json::value_from(table.columns)}};
  }
  json::object out{{"ok", tried.fault.empty()},
                   {"flow", flow.name},
                   {"subjects", input.subjects},
                   {"tables", std::move(tables)},
                   {"jail", sealed::layer_names(tried.layers)},
                   {"ready_ms", tried.ready.count()},
                   {"took_us", tried.answer.took.count()},
                   {"ending", tried.answer.text()},
                   {"stderr", to_plain(tried.answer.log, "\t\n")},
                   {"output_bytes", tried.answer.output.size()}};
  if (!input.subject.empty()) out["subject"] = input.subject;
  if (!tried.output.empty()) out["output"] = json::parse(tried.output);
  if (!tried.fault.empty()) out["fault"] = tried.fault;
  print_json(out);
}

Result<int> try_module(const TryOptions& options, bool as_json) {
  HF_TRY(const std::string module, read_input(options.module, sealed::ModuleBounds{}.file_bytes_max));
  HF_CHECK(of_file(sealed::read_module(module), options.module));
  HF_TRY(const agreement::PlanPtr plan, read_plan_without_keys(options.agreement, options.rules));
  HF_TRY(const agreement::FlowIndex index, find_flow(*plan, options.flow));
  const agreement::Flow& flow = plan->flows[index];
  std::vector<std::string> inputs{options.module, options.agreement};
  std::vector<dev::DataFile> files;
  for (const std::string& given : options.data) {
    HF_TRY(dev::DataFile file, dev::place_data(*plan, given, options.subject));
    inputs.push_back(file.path);
    files.push_back(std::move(file));
  }
  HF_CHECK(require_output(options.out, inputs));
  HF_TRY(const TryInput input, read_try_input(*plan, flow, files, options.subject, options.id));
  for (const std::string& problem : input.problems) print_warning(problem);
  if (input.rejected != 0) {
    print_warning(counted(input.rejected, "row is", "rows are") + " skipped, because an import would reject them");
  }
  if (flow.with && options.product.empty()) {
    print_warning(
        fmt::format("the flow passes the product '{}' to its module, but this run lacks it; use --with to name the "
                    "file that 'module try' wrote for the job",
                    *flow.with));
  }
  HF_TRY(const Tried tried, run(options, flow, module, input));
  if (!options.out.empty() && tried.answer.good()) {
    HF_CHECK(write_output(options.out, flow.makes ? std::string(tried.answer.output) : tried.output + "\n", 0600));
  }
  if (as_json) {
    tell_json(flow, input, tried);
  } else {
    tell(flow, input, tried);
    if (options.out.empty() && !tried.output.empty()) print_line(tried.output);
  }
  if (tried.fault.empty()) return exit_ok;
  if (!as_json) print_warning("a server would not release this output: " + tried.fault);
  return exit_error;
}

}  // namespace

void add_module_try(CLI::App& group, Session& session) {
  const auto options = std::make_shared<TryOptions>();
  CLI::App* command = add_command(
      group, session, "try",
      "Run a module on local data in the same sandbox that a server uses; needs no server or signatures",
      "  holdfast module try ranker.wasm --agreement agreement.yaml --flow feed --data views.csv\n"
      "  holdfast module try trainer.wasm --agreement agreement.yaml --flow train --data views.csv -o model",
      [&session, options] { return try_module(*options, session.json); });
  command->add_option("MODULE", options->module, "WebAssembly file of the module")->required();
  command
      ->add_option("--agreement", options->agreement,
                   "Agreement that defines the fields the module reads; its keys are ignored")
      ->required();
  command->add_option("--flow", options->flow, "Flow that runs the module")->required();
  command
      ->add_option("--data", options->data,
                   "Input rows in a format that 'import' accepts, as FILE or COLLECTION=FILE; may be repeated")
      ->required()
      ->allow_extra_args(false);
  command->add_option("--subject", options->subject, "Column containing the subject id")->capture_default_str();
  command->add_option("--id", options->id,
                      "Id of the subject to run the request for (default: the subject of the first row)");
  command->add_option("--with", options->product, "Product of a job, for a flow that passes one to its module");
  command->add_option("--output,-o", options->out, "Write the module's output to this file (default: standard output)");
  command
      ->add_option("--jail", options->jail,
                   "Required sandbox layers, such as seccomp,landlock, for machines that do not support all of them "
                   "(default: all)")
      ->delimiter(',')
      ->allow_extra_args(false);
  add_rules_option(*command, options->rules);
}

}  // namespace holdfast::cli
