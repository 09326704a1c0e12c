#include "trustee/read/cursor.h"

#include "vault/keys/cipher.h"

namespace holdfast::trustee {

std::string seal_cursor(const Key256& key, std::string_view of, ByteView place) {
  Bytes sealed;
  vault::seal(key, of, place, sealed);
  return to_base64url(sealed);
}

Result<Bytes> unseal_cursor(const Key256& key, std::string_view of, std::string_view cursor) {
  Bytes place;
  const auto sealed = from_base64url(cursor);
  if (sealed && vault::unseal(key, of, *sealed, place)) return place;
  return fail(Code::invalid, "page.cursor", "cursor",
              "this cursor is not the 'next' value of a page of this listing; start again without a cursor");
}

}  // namespace holdfast::trustee
