// holdfast query, holdfast count
#include <fmt/format.h>

#include <boost/json.hpp>
#include <map>
#include <memory>

#include "cli/commands/groups.h"
#include "cli/commands/orders/order.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "workdir/certificates.h"

namespace holdfast::cli {
namespace {

struct IndexCallOptions {
  std::string flow, index, where = "{}", order, cursor;
  std::optional<std::uint64_t> limit, ticket;
  std::optional<std::string> search;
  std::map<std::string, std::optional<std::string>> bounds;
  bool links = false;
  ClientOptions client;
};

/// Prints the response unchanged, because the log holds the digest of each record's data.
Result<int> call_index(const IndexCallOptions& options, std::string_view verb) {
  boost::system::error_code wrong;
  if (!boost::json::parse(options.where, wrong).is_object())
    return fail(Code::invalid, "cli.usage", "--where", R"(expected a JSON object, as in --where '{"video": "v-1"}')");
  boost::json::object request{{"index", options.index}};
  if (!options.order.empty()) request["order"] = options.order;
  if (options.limit) request["limit"] = *options.limit;
  if (!options.cursor.empty()) request["cursor"] = options.cursor;
  if (options.search) request["search"] = *options.search;
  if (options.links) request["links"] = true;
  boost::json::object range;
  for (const auto& [name, bound] : options.bounds) {
    if (!bound.has_value()) continue;
    const boost::json::value number = boost::json::parse(bound.value_or(""), wrong);
    range[name] = number.is_int64() ? number : boost::json::value(bound.value_or(""));
  }
  if (!range.empty()) request["range"] = std::move(range);
  // The server gets `where` as it was typed, so that it sees numbers and repeated members as they are.
  const std::string body = fmt::format(R"({{"where":{},{})", options.where, boost::json::serialize(request).substr(1));
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto response, client.call("POST", fmt::format("/v1/flows/{}/{}", percent_encode(options.flow), verb),
                                          body, with_ticket({{"Content-Type", "application/json"}}, options.ticket)));
  print_body(response.body);
  return exit_ok;
}

}  // namespace

void add_index_calls(CLI::App& program, Session& session) {
  const auto options = std::make_shared<IndexCallOptions>();
  const auto add = [&](const char* verb, const char* summary, const char* examples) {
    CLI::App* const command =
        add_command(program, session, verb, summary, examples, [options, verb] { return call_index(*options, verb); });
    command->add_option("FLOW", options->flow, "Flow in the agreement that grants the index")->required();
    command->add_option("INDEX", options->index, "Collection and index, such as comments.by-video")->required();
    command->add_option("--where", options->where,
                        "JSON object with a value for each term of the index; one can be an array of alternatives");
    command->add_option("--search", options->search, "Words or prefixes that must all match, for a search index");
    for (const auto& [name, relation] :
         {std::pair("gte", "at least"), {"gt", "above"}, {"lte", "at most"}, {"lt", "below"}})
      command->add_option(fmt::format("--{}", name), options->bounds[name],
                          fmt::format("Only records whose sort field is {} this", relation));
    add_ticket_option(*command, options->ticket);
    add_client_options(*command, options->client);
    return command;
  };
  CLI::App* const query = add("query", "Read one page of records across subjects, by an index",
                              "  holdfast query social comments.by-video --where '{\"video\": \"v-1\"}' --as app-us\n"
                              "  holdfast query social posts.by-caption --search 'tokyo ramen' --links --as app-us");
  query->add_option("--order", options->order, "newest or oldest (default: the index's order)")
      ->check(CLI::IsMember({"newest", "oldest"}));
  query->add_option("--limit", options->limit, "Records per page, at most 200 (default: 20)");
  query->add_option("--cursor", options->cursor, "The 'next' of the previous page");
  query->add_flag("--links", options->links, "Add links to the records' files");
  add("count", "Count records across subjects, by an index",
      "  holdfast count social follows.followers --where '{\"followed\": \"u-1007\"}' --as app-us\n"
      "  holdfast count social comments.by-video --where '{\"video\": [\"v-1\", \"v-2\"]}' --as app-us | jq .counts");
}

}  // namespace holdfast::cli
