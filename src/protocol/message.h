#pragma once

#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>
#include <boost/json.hpp>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace holdfast {

/// A hash travels as hex digits.
void tag_invoke(boost::json::value_from_tag tag, boost::json::value& out, const Hash& hash);
boost::json::result<Hash> tag_invoke(boost::json::try_value_to_tag<Hash> tag, const boost::json::value& in);

}  // namespace holdfast

namespace holdfast::protocol {

template <class Message>
std::string encode(const Message& message) {
  return boost::json::serialize(boost::json::value_from(message));
}

/// Errors: invalid "request.json", with an empty message as the example.
template <class Message>
Result<Message> decode(std::string_view text) {
  boost::system::error_code malformed;
  auto out = boost::json::try_value_to<Message>(boost::json::parse(text, malformed));
  if (out) return *std::move(out);
  return fail(Code::invalid, "request.json", "", "expected exactly the members of " + encode(Message{}));
}

/// The server's response to a request that it has logged.
struct Logged {
  std::uint64_t receipt = 0;
};
BOOST_DESCRIBE_STRUCT(Logged, (), (receipt))

}  // namespace holdfast::protocol
