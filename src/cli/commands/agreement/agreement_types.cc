// holdfast agreement types
#include <memory>

#include "base/file.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"
#include "workdir/config/rules_folder.h"
#include "analysis/typegen/typed_code.h"

namespace holdfast::cli {
namespace {

struct TypesOptions {
  std::string file, out, rules;
  bool typescript = false, python = false;
};

Result<int> write_types(const TypesOptions& options) {
  if (options.typescript == options.python) {
    return fail(Code::invalid, "cli.usage", "holdfast agreement types",
                "choose one language: --ts for TypeScript, or --python");
  }
  HF_TRY(const agreement::PlanPtr plan, read_plan_without_keys(options.file, options.rules));
  const std::string text = options.typescript ? typegen::typescript_types(*plan) : typegen::python_types(*plan);
  HF_CHECK(require_output(options.out, {options.file}));
  if (options.out.empty()) {
    print_text(text);
  } else {
    HF_CHECK(write_output(options.out, text));
  }
  return exit_ok;
}

}  // namespace

void add_agreement_types(CLI::App& group, Session& session) {
  const auto options = std::make_shared<TypesOptions>();
  CLI::App* command =
      add_command(group, session, "types", "Generate application types for an agreement's flows and collections",
                  "  holdfast agreement types agreement.yaml --ts -o src/holdfast-types.ts\n"
                  "  holdfast agreement types agreement.yaml --python -o holdfast_types.py",
                  [options] { return write_types(*options); });
  command->add_option("FILE", options->file, "Agreement file, signed or unsigned; its keys are ignored")->required();
  command->add_flag("--ts", options->typescript, "Generate the TypeScript interfaces Flows and Collections");
  command->add_flag("--python", options->python, "Generate a Python TypedDict for each flow and collection");
  command->add_option("--output,-o", options->out, "Output file (default: standard output)");
  add_rules_option(*command, options->rules);
}

}  // namespace holdfast::cli
