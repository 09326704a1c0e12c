#include "keys/pkcs11/objects.h"

#include <p11-kit/uri.h>

namespace holdfast::pkcs11 {

std::vector<CK_ATTRIBUTE> named(const Uri& uri, std::initializer_list<CK_ATTRIBUTE> attributes) {
  std::vector<CK_ATTRIBUTE> out(attributes);
  for (const CK_ATTRIBUTE_TYPE type : {CKA_LABEL, CKA_ID}) {
    if (const CK_ATTRIBUTE* given = p11_kit_uri_get_attribute(uri.parsed(), type)) out.push_back(*given);
  }
  return out;
}

std::vector<CK_ATTRIBUTE> protected_key(const Uri& uri, std::initializer_list<CK_ATTRIBUTE> attributes) {
  std::vector<CK_ATTRIBUTE> out = named(uri, attributes);
  out.insert(out.end(), {attribute(CKA_TOKEN, kYes), attribute(CKA_PRIVATE, kYes), attribute(CKA_SENSITIVE, kYes),
                         attribute(CKA_EXTRACTABLE, kNo)});
  return out;
}

std::unexpected<Error> unsuitable(const Uri& uri, std::string what) {
  return fail(Code::invalid, "hsm.key.unsuitable", uri.path(), std::move(what));
}

Result<void> check_mechanism(CK_RV result, const char* function, const char* algorithm, const Uri& uri) {
  if (result != CKR_MECHANISM_INVALID && result != CKR_KEY_FUNCTION_NOT_PERMITTED) return check(result, function, uri);
  return unsuitable(uri,
                    std::string("the token does not allow ") + algorithm + " with this key; use another key or token");
}

Result<std::vector<CK_OBJECT_HANDLE>> search(Session& session, const Uri& uri, std::vector<CK_ATTRIBUTE> wanted) {
  CK_FUNCTION_LIST& token = session.functions();
  HF_CHECK(check(token.C_FindObjectsInit(session.handle(), wanted.data(), wanted.size()), "C_FindObjectsInit", uri));
  std::vector<CK_OBJECT_HANDLE> found(2);
  CK_ULONG found_count = 0;
  const CK_RV result = token.C_FindObjects(session.handle(), found.data(), found.size(), &found_count);
  const CK_RV ended = token.C_FindObjectsFinal(session.handle());
  HF_CHECK(check(result == CKR_OK ? ended : result, "C_FindObjects", uri));
  if (found_count < found.size()) found.resize(found_count);
  return found;
}

Result<CK_OBJECT_HANDLE> find_object(Session& session, const Uri& uri, CK_OBJECT_CLASS object_class) {
  if (!uri.names_key()) return unsuitable(uri, "this URI names no key; add object=LABEL");
  HF_TRY(const auto found, search(session, uri, named(uri, {attribute(CKA_CLASS, object_class)})));
  if (found.size() == 1) return found.front();
  if (found.size() > 1)
    return unsuitable(uri, "several keys in the token match this URI; add the id of the correct one");
  return fail(
      Code::invalid, "hsm.key.missing", uri.path(),
      "the token has no such key; check that it is the right token, or restore the key from the token's backup");
}

Result<CK_OBJECT_HANDLE> find_key(Session& session, const Uri& uri, KeyKind kind) {
  const CK_OBJECT_CLASS object_class = kind == KeyKind::wrapping ? kSecretClass : kPrivateClass;
  const CK_ATTRIBUTE* const given = p11_kit_uri_get_attribute(uri.parsed(), CKA_CLASS);
  if (given && *static_cast<const CK_OBJECT_CLASS*>(given->pValue) != object_class) {
    return unsuitable(uri, "the root keys need type=secret-key and the log needs type=private; or leave type out");
  }
  return find_object(session, uri, object_class);
}

Result<void> read_attributes(Session& session, const Uri& uri, CK_OBJECT_HANDLE key, std::vector<CK_ATTRIBUTE> wanted) {
  const CK_RV result = session.functions().C_GetAttributeValue(session.handle(), key, wanted.data(), wanted.size());
  // After this result the token has still filled in the attributes that it knows (PKCS#11 2.40, section 5.7).
  return check(result == CKR_ATTRIBUTE_TYPE_INVALID ? CKR_OK : result, "C_GetAttributeValue", uri);
}

}  // namespace holdfast::pkcs11
