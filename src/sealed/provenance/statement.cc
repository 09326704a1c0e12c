#include "sealed/provenance/statement.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <limits>

#include "base/json_strict.h"
#include "base/plain.h"

namespace holdfast::sealed {
namespace {

namespace json = boost::json;

constexpr std::size_t kTextBytesMax = 4096, kFlagsMax = 256;
constexpr std::string_view kOutlinePredicate = "urn:holdfast:workload:2";
constexpr std::string_view kClusterPredicate = "urn:holdfast:kubernetes-workload:2";
constexpr std::string_view kFirstClusterPredicate = "urn:holdfast:kubernetes-workload:1";

/// What is signed: DSSE's pre-authentication encoding, version 1.
std::string signed_bytes(std::string_view payload) {
  return fmt::format("DSSEv1 {} {} {} {}", kStatementMediaType.size(), kStatementMediaType, payload.size(), payload);
}

bool is_plain(std::string_view text) { return !text.empty() && text.size() <= kTextBytesMax && is_plain_line(text); }

std::unexpected<Error> bad_statement(std::string where, std::string what) {
  return fail(Code::invalid, "sealed.statement.malformed", std::move(where), std::move(what));
}
std::unexpected<Error> bad_envelope(std::string what) {
  return fail(Code::invalid, "sealed.envelope.malformed", "", std::move(what));
}

Result<void> check(const ModuleStatement& statement) {
  if (!is_release_name(statement.name)) {
    return bad_statement(
        "subject.name",
        "a module's name must begin with a letter and have at most 64 characters from a-z, 0-9 and '-'");
  }
  if (statement.version == 0) return bad_statement("predicate.version", "expected a number of at least 1");
  if (statement.workload) {
    HF_CHECK(check_spec(*statement.workload));
    if (statement.workload->hash(statement.name) == statement.module) return {};
    return bad_statement("subject.digest", "the digest does not match the containers in the predicate");
  }
  if (statement.source.files == 0 || statement.source.files > kSourceFilesMax) {
    return bad_statement("predicate.source.files", "expected 1 to 1000000 files");
  }
  if (!is_plain(statement.builder))
    return bad_statement("predicate.builder", "expected one line of text of at most 4096 bytes");
  if (!is_plain(statement.compiler))
    return bad_statement("predicate.compiler", "expected one line of text of at most 4096 bytes");
  if (statement.flags.size() > kFlagsMax || !std::ranges::all_of(statement.flags, is_plain)) {
    return bad_statement("predicate.flags", "expected at most 256 lines of text of at most 4096 bytes each");
  }
  return {};
}

std::string_view predicate_type_of(const ModuleStatement& statement) {
  if (!statement.workload) return kStatementPredicate;
  if (statement.workload->settings) return kOutlinePredicate;
  if (!statement.workload->cluster) return kWorkloadPredicate;
  // A stored statement must keep its bytes, because signers add to it.
  const auto names_engine = [](const VolumeSpec& each) { return each.restores_by_command() && each.restore.empty(); };
  const bool is_second = statement.workload->has_mirror() || std::ranges::any_of(statement.workload->volumes, names_engine);
  return is_second ? kClusterPredicate : kFirstClusterPredicate;
}

Result<WorkloadSpec> read_workload_predicate(StrictMembers& predicate, std::string_view type) {
  if (type != kClusterPredicate && type != kFirstClusterPredicate) {
    const auto settings = type == kOutlinePredicate ? std::optional(predicate.hash("settings")) : std::nullopt;
    const json::array* containers = predicate.list("containers");
    if (!predicate.done()) return bad_statement("predicate", "expected {version, containers}");
    HF_TRY(WorkloadSpec spec, spec_from_json(*containers));
    spec.settings = settings;
    if (settings && spec != spec.outline())
      return bad_statement("predicate.containers", "expected only each container's name, image, volumes and init");
    return spec;
  }
  ClusterSpec out{predicate.hash("manifests"), {}};
  const json::array* images = predicate.list("images");
  if (!predicate.done()) return bad_statement("predicate", "expected {version, manifests, images}");
  for (const json::value& each : *images) {
    const auto image = each.is_string() ? parse_image_digest(each.get_string()) : std::nullopt;
    if (!image) return bad_statement("predicate.images", "expected 'sha256:' and 64 hex digits");
    out.images.push_back(*image);
  }
  return WorkloadSpec{{}, std::move(out)};
}

json::object predicate_of(const ModuleStatement& statement) {
  if (statement.cluster()) {
    const ClusterSpec& cluster = *statement.cluster();
    json::array images;
    for (const Hash& image : cluster.images) images.emplace_back(image_digest_text(image));
    return {
        {"version", statement.version}, {"manifests", to_hex(cluster.manifests.view())}, {"images", std::move(images)}};
  }
  if (const auto& spec = statement.workload; spec && spec->settings) {
    return {{"version", statement.version},
            {"settings", to_hex(spec->settings->view())},
            {"containers", spec_to_json(spec->outline())}};
  }
  if (statement.workload) return {{"version", statement.version}, {"containers", spec_to_json(*statement.workload)}};
  return {{"version", statement.version},
          {"source", json::object{{"algorithm", std::string(kSourceAlgorithm)},
                                  {"root", to_hex(statement.source.root.view())},
                                  {"files", statement.source.files}}},
          {"builder", statement.builder},
          {"compiler", statement.compiler},
          {"flags", json::value_from(statement.flags)}};
}

/// protocol.md: signers may use either alphabet. Padding tells nothing, and some leave it out.
std::optional<Bytes> from_any_base64(std::string text) {
  for (int padding = text.size() % 4 == 0 ? 2 : 0; padding > 0 && text.ends_with('='); --padding) text.pop_back();
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return from_base64url(text);
}

}  // namespace

std::string key_id_of(const VerifierKey& key) { return fmt::format("{}+{:08x}", key.name(), key.id()); }

Result<std::string> to_json(const ModuleStatement& statement) {
  HF_CHECK(check(statement));
  json::object predicate = predicate_of(statement);
  if (statement.workload && !statement.workload->volumes.empty())
    predicate["volumes"] = volumes_to_json(statement.workload->volumes);
  return json::serialize(json::object{
      {"_type", "https://in-toto.io/Statement/v1"},
      {"subject", json::array{json::object{{"name", statement.name},
                                           {"digest", json::object{{"sha256", to_hex(statement.module.view())}}}}}},
      {"predicateType", std::string(predicate_type_of(statement))},
      {"predicate", std::move(predicate)}});
}

ModuleStatement workload_statement(std::string name, std::uint32_t version, WorkloadSpec spec) {
  ModuleStatement out;
  out.module = spec.hash(name);
  out.name = std::move(name);
  out.version = version;
  out.workload = std::move(spec);
  return out;
}

Result<ModuleStatement> parse_statement(std::string_view text) {
  const auto document = text.size() <= kEnvelopeBytesMax ? parse_shallow_json(text) : std::nullopt;
  if (!document) return bad_statement("", "the statement is not JSON, or is too long");
  ModuleStatement out;
  StrictMembers top(&*document);
  const std::string predicate_type = top.text("predicateType");
  const bool types = top.text("_type") == "https://in-toto.io/Statement/v1" &&
                     (predicate_type == kStatementPredicate || predicate_type == kWorkloadPredicate ||
                      predicate_type == kOutlinePredicate || predicate_type == kClusterPredicate ||
                      predicate_type == kFirstClusterPredicate);
  const json::array* subjects = top.list("subject");
  StrictMembers predicate(top.at("predicate"));
  if (!types || !top.done() || subjects->size() != 1) {
    return bad_statement(
        "", fmt::format("expected an in-toto statement v1 of one subject with predicate {}", kStatementPredicate));
  }
  StrictMembers subject(&subjects->front());
  out.name = subject.text("name");
  StrictMembers digest(subject.at("digest"));
  out.module = digest.hash("sha256");
  if (!subject.done() || !digest.done()) return bad_statement("subject", "expected {name, digest: {sha256}}");
  const std::uint64_t version = predicate.number("version");
  out.version = version <= std::numeric_limits<std::uint32_t>::max() ? static_cast<std::uint32_t>(version) : 0;
  if (predicate_type != kStatementPredicate) {
    const json::array* volumes = predicate.has("volumes") ? predicate.list("volumes") : nullptr;
    HF_TRY(WorkloadSpec spec, read_workload_predicate(predicate, predicate_type));
    HF_TRY(spec.volumes, volumes_from_json(volumes ? *volumes : json::array()));
    out.workload = std::move(spec);
    HF_CHECK(check(out));
    return out;
  }
  StrictMembers source(predicate.at("source"));
  const bool algorithm = source.text("algorithm") == kSourceAlgorithm;
  out.source.root = source.hash("root");
  out.source.files = source.number("files");
  if (!algorithm || !source.done()) {
    return bad_statement("predicate.source", fmt::format("expected {{algorithm: {}, root, files}}", kSourceAlgorithm));
  }
  out.builder = predicate.text("builder");
  out.compiler = predicate.text("compiler");
  const json::array* flags = predicate.list("flags");
  if (!predicate.done()) return bad_statement("predicate", "expected {version, source, builder, compiler, flags}");
  for (const json::value& flag : *flags) {
    if (!flag.is_string()) return bad_statement("predicate.flags", "expected strings");
    out.flags.emplace_back(flag.get_string().data(), flag.get_string().size());
  }
  HF_CHECK(check(out));
  return out;
}

std::string hide_settings(WorkloadSpec& spec, std::string_view workload, const SigningKey& key) {
  spec.settings.reset();
  // An Ed25519 signature is deterministic (RFC 8032, 5.1.6), and nobody else can compute it.
  const Hash salt = sha256(key.sign(Bytes("holdfast salt of settings\n").append(spec.hash(workload).view())));
  std::string document =
      json::serialize(json::object{{"salt", to_hex(salt.view())}, {"containers", spec_to_json(spec)}});
  spec.settings = sha256(document);
  return document;
}

Result<void> reveal_settings(ModuleStatement& statement, std::string_view document) {
  const auto parsed = parse_shallow_json(document);
  StrictMembers members(parsed ? &*parsed : nullptr);
  members.hash("salt");
  const json::array* const containers = members.list("containers");
  if (!statement.workload || statement.workload->settings != sha256(document) || !members.done())
    return bad_statement("settings", "these are not the settings that the statement names; fetch or submit it again");
  HF_TRY(WorkloadSpec whole, spec_from_json(*containers));
  statement.workload->containers = std::move(whole.containers);
  return check(statement);
}

Result<ModuleStatement> Envelope::statement() const {
  HF_TRY(ModuleStatement out, parse_statement(payload));
  if (!settings.empty()) HF_CHECK(reveal_settings(out, settings));
  return out;
}

Result<Envelope> Envelope::parse(std::string_view text) {
  if (text.size() > kEnvelopeBytesMax) return bad_envelope("the envelope has more than 1 MiB");
  const auto document = parse_shallow_json(text);
  if (!document) return bad_envelope("the envelope is not JSON");
  StrictMembers top(&*document);
  const std::string type = top.text("payloadType"), payload = top.text("payload");
  const json::array* signatures = top.list("signatures");
  std::string settings = top.has("settings") ? top.text("settings") : "";
  if (!top.good()) return bad_envelope("expected {payloadType, payload, signatures}");
  if (type != kStatementMediaType)
    return bad_envelope(fmt::format("expected the payload type {}", kStatementMediaType));
  auto raw = from_any_base64(payload);
  if (!raw) return bad_envelope("the payload is not base64 (RFC 4648)");
  if (signatures->size() > kEnvelopeSignaturesMax) return bad_envelope("more than 64 signatures");
  Envelope out{std::move(*raw), {}, std::move(settings)};
  for (const json::value& each : *signatures) {
    StrictMembers members(&each);
    std::string key_id = members.has("keyid") && !members.at("keyid")->is_null() ? members.text("keyid") : "";
    auto signature = from_any_base64(members.text("sig"));
    if (!members.good() || !signature || !(key_id.empty() || is_plain(key_id))) {
      return bad_envelope("expected each signature as {keyid, sig}, in base64");
    }
    if (signature->size() != 64)
      continue;  // none of Ed25519: other tools sign beside the parties, and none counts here
    if (!key_id.empty() &&
        std::ranges::find(out.signatures, key_id, &EnvelopeSignature::key_id) != out.signatures.end()) {
      return bad_envelope("two signatures by the same key");
    }
    out.signatures.push_back({std::move(key_id), std::move(*signature)});
  }
  return out;
}

std::string Envelope::encode() const {
  json::array list;
  for (const EnvelopeSignature& each : signatures) {
    list.push_back(json::object{{"keyid", each.key_id}, {"sig", to_base64(each.signature)}});
  }
  json::object out{{"payloadType", std::string(kStatementMediaType)},
                   {"payload", to_base64(payload)},
                   {"signatures", std::move(list)}};
  if (!settings.empty()) out["settings"] = settings;
  return json::serialize(out);
}

void Envelope::name_signers(std::span<const VerifierKey> keys) {
  const std::string message = signed_bytes(payload);
  for (const VerifierKey& key : keys) {
    const std::string id = key_id_of(key);
    if (std::ranges::find(signatures, id, &EnvelopeSignature::key_id) != signatures.end()) continue;
    const auto by_key = [&](const EnvelopeSignature& each) { return key.verifies(message, each.signature); };
    const auto found = std::ranges::find_if(signatures, by_key);
    if (found != signatures.end()) found->key_id = id;
  }
}

void Envelope::sign(const SigningKey& key) {
  const std::string id = key_id_of(key.verifier());
  std::erase_if(signatures, [&](const EnvelopeSignature& each) { return each.key_id == id; });
  signatures.push_back({id, key.sign(signed_bytes(payload))});
}

Result<std::vector<std::size_t>> Envelope::verify(std::span<const VerifierKey> keys) const {
  std::vector<std::size_t> out;
  const std::string message = signed_bytes(payload);
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const auto found = std::ranges::find(signatures, key_id_of(keys[i]), &EnvelopeSignature::key_id);
    if (found == signatures.end()) continue;
    if (!keys[i].verifies(message, found->signature)) {
      return fail(Code::invalid, "sealed.signature.wrong", keys[i].name(),
                  "the signature is not valid: the statement is not what was signed");
    }
    out.push_back(i);
  }
  return out;
}

}  // namespace holdfast::sealed
