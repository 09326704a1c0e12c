// holdfast find
#include <fmt/format.h>

#include <boost/json.hpp>
#include <memory>

#include "cli/commands/groups.h"
#include "cli/commands/orders/order.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "workdir/certificates.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

struct FindOptions {
  std::string flow;
  std::vector<std::string> wanted;  ///< "profile.email=ada@example.org"
  std::optional<std::uint64_t> ticket;
  ClientOptions client;
};

Result<int> find(const FindOptions& options, bool as_json) {
  json::object wanted;
  for (const std::string& each : options.wanted) {
    const std::size_t at = each.find('=');
    if (!wanted.emplace(each.substr(0, at), each.substr(at + 1)).second) {
      return fail(Code::invalid, "cli.usage", each.substr(0, at), "this field is given twice; give each field once");
    }
  }
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto answer,
         client.call("POST", "/v1/flows/" + percent_encode(options.flow) + "/find", json::serialize(wanted),
                     with_ticket({{"Content-Type", "application/json"}}, options.ticket)));
  // What was released stays as it came, byte for byte, since its digest is in the evidence. It stands last.
  constexpr std::string_view kData = "\"data\":";
  boost::system::error_code wrong;
  const json::value told = json::parse(answer.body, wrong);
  const std::size_t data = answer.body.find(kData), end = answer.body.rfind('}');
  if (as_json || wrong || !told.is_object() || data == std::string::npos) {
    print_body(answer.body);
    return exit_ok;
  }
  print_line(std::string_view(answer.body).substr(data + kData.size(), end - data - kData.size()));
  const json::object& said = told.get_object();
  const json::value* const subject = said.if_contains("subject");
  fmt::print(stderr, "{}receipt {}, salt {}\n",
             subject ? fmt::format("subject {}, ", std::string_view(subject->as_string())) : "",
             json::serialize(said.at("receipt")), std::string_view(said.at("salt").as_string()));
  return exit_ok;
}

}  // namespace

void add_find(CLI::App& program, Session& session) {
  const auto options = std::make_shared<FindOptions>();
  CLI::App* finding =
      add_command(program, session, "find", "Look up one subject by field values and read their data through a flow",
                  "  holdfast find login profile.email=ada@example.org --as app-us\n"
                  "  holdfast find login 'profile.name=Ada Example' profile.zip=94105 --json | jq -r .subject",
                  [&session, options] { return find(*options, session.json); });
  finding->add_option("FLOW", options->flow, "Flow in the agreement that allows lookups")->required();
  finding
      ->add_option("VALUE", options->wanted,
                   "FIELD=VALUE, where FIELD is in the flow's 'finds'; if several are given, all must match")
      ->required()
      ->check(CLI::Validator(
          [](const std::string& text) {
            const std::size_t at = text.find('=');
            const bool fine = at != std::string::npos && at > 0 && at + 1 < text.size();
            return fine ? std::string() : "expected a field and its value, such as profile.email=ada@example.org";
          },
          ""));
  add_ticket_option(*finding, options->ticket);
  add_client_options(*finding, options->client);
}

}  // namespace holdfast::cli
