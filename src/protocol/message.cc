#include "protocol/message.h"

namespace holdfast {

void tag_invoke(boost::json::value_from_tag /*tag*/, boost::json::value& out, const Hash& hash) {
  out = to_hex(hash.view());
}

boost::json::result<Hash> tag_invoke(boost::json::try_value_to_tag<Hash> /*tag*/, const boost::json::value& in) {
  const auto hash = Hash::from(from_hex(in.is_string() ? std::string_view(in.get_string()) : "").value_or(""));
  if (!hash) return boost::json::make_error_code(boost::json::error::not_string);
  return *hash;
}

}  // namespace holdfast
