#include "sealed/provenance/statement.h"

#include <gmock/gmock.h>

#include "base/hash.h"

namespace holdfast::sealed {
namespace {

const ModuleStatement kStatement{"feed-ranker",
                                 sha256("module"),
                                 2,
                                 {sha256("root"), 12},
                                 "bytedance, build room 3",
                                 "Debian clang version 14.0.6",
                                 {"--target=wasm32-wasi", "-O3"}};

SigningKey key(std::string name, char fill) {
  return std::move(SigningKey::from_seed(std::move(name), std::string(32, fill)).value());
}

TEST(Statement, ComesBackAsItWas) {
  const auto json = to_json(kStatement);
  ASSERT_TRUE(json);
  EXPECT_THAT(*json,
              testing::StartsWith(R"({"_type":"https://in-toto.io/Statement/v1","subject":[{"name":"feed-ranker")"));
  const auto read = parse_statement(*json);
  ASSERT_TRUE(read) << read.error().text();
  EXPECT_EQ(*read, kStatement);
}

TEST(Statement, WhatIsWrongIsNamed) {
  const auto where = [](std::string_view from, std::string_view to) {
    std::string json = to_json(kStatement).value();
    json.replace(json.find(from), from.size(), to);
    const auto read = parse_statement(json);
    if (read) return std::string("good");
    EXPECT_EQ(read.error().slug, "sealed.statement.malformed");
    return read.error().where;
  };
  EXPECT_EQ(where("feed-ranker", "Feed"), "subject.name");
  EXPECT_EQ(where("\"sha256\":\"", "\"sha256\":\"00"), "subject");
  EXPECT_EQ(where("\"version\":2", "\"version\":0"), "predicate.version");
  EXPECT_EQ(where("\"version\":2", "\"version\":4294967296"), "predicate.version");
  EXPECT_EQ(where("\"version\":2,", ""), "predicate");
  EXPECT_EQ(where("\"files\":12", "\"files\":0"), "predicate.source.files");
  EXPECT_EQ(where("holdfast-source-v1", "holdfast-source-v2"), "predicate.source");
  EXPECT_EQ(where("bytedance, build room 3", ""), "predicate.builder");
  EXPECT_EQ(where("Debian clang", "Debian\\u0000clang"), "predicate.compiler");
  EXPECT_EQ(where("\"-O3\"", "3"), "predicate.flags");
  for (const std::string acting : {"\\u009b", "\\u202e", "\\u2066", "\\u200f", "\\u2028", "\\ufeff"}) {
    EXPECT_EQ(where("bytedance, build room 3", "a" + acting + "b"), "predicate.builder") << acting;
    EXPECT_EQ(where("Debian clang", "Debian" + acting), "predicate.compiler") << acting;
    EXPECT_EQ(where("-O3", "-O3" + acting), "predicate.flags") << acting;
  }
  EXPECT_EQ(where("\"builder\"", "\"extra\":1,\"builder\""), "predicate");
  EXPECT_EQ(where("Statement/v1", "Statement/v9"), "");
  ModuleStatement bad = kStatement;
  bad.flags.assign(300, "-O3");
  EXPECT_FALSE(to_json(bad));
}

/// https://github.com/secure-systems-lab/dsse/blob/master/protocol.md: what is signed is fixed there.
TEST(Statement, SignaturesAreThoseOfDsse) {
  const SigningKey operator_key = key("bytedance", 1);
  Envelope envelope{to_json(kStatement).value(), {}};
  envelope.sign(operator_key);
  const std::string message =
      "DSSEv1 28 application/vnd.in-toto+json " + std::to_string(envelope.payload.size()) + " " + envelope.payload;
  EXPECT_TRUE(operator_key.verifier().verifies(message, envelope.signatures.at(0).signature));
}

TEST(Statement, AnEnvelopeGathersSignaturesAndTellsWhoseTheyAre) {
  const SigningKey one = key("bytedance", 1), two = key("oracle", 2), three = key("treasury", 3);
  Envelope envelope{to_json(kStatement).value(), {}};
  envelope.sign(one);
  envelope.sign(three);
  envelope.sign(one);  // again: replaces
  const auto read = Envelope::parse(envelope.encode());
  ASSERT_TRUE(read) << read.error().text();
  EXPECT_EQ(read->signatures.size(), 2u);
  const std::vector<VerifierKey> keys = {one.verifier(), two.verifier(), three.verifier()};
  EXPECT_THAT(read->verify(keys).value(), testing::ElementsAre(0, 2));
}

/// The key's last part is base64, which may hold a plus sign of its own.
TEST(Statement, AKeyIsNamedWithoutItself) {
  bool plus = false;
  for (char seed = 0; seed < 100; ++seed) {
    const VerifierKey verifier = key("acme", seed).verifier();
    const std::string id = key_id_of(verifier), text = verifier.text();
    EXPECT_EQ(id.size(), 13u) << id;
    ASSERT_TRUE(text.starts_with(id + "+"));
    plus = plus || text.find('+', id.size() + 1) != std::string::npos;
  }
  EXPECT_TRUE(plus) << "no key put it to the test";
}

TEST(Statement, ASignatureOverSomethingElseIsAnError) {
  const SigningKey one = key("bytedance", 1);
  Envelope envelope{to_json(kStatement).value(), {}};
  envelope.sign(one);
  envelope.payload += " ";
  const std::vector<VerifierKey> keys = {one.verifier()};
  const auto verified = envelope.verify(keys);
  ASSERT_FALSE(verified);
  EXPECT_EQ(verified.error().slug, "sealed.signature.wrong");
  const std::vector<VerifierKey> others = {key("bytedance", 9).verifier()};  // the same name, another key
  EXPECT_THAT(envelope.verify(others).value(), testing::IsEmpty());
}

/// https://github.com/secure-systems-lab/dsse/blob/master/envelope.md, "Parsing rules".
TEST(Statement, EnvelopesOfOtherToolsRead) {
  const SigningKey one = key("bytedance", 1), two = key("oracle", 2);
  Envelope envelope{to_json(kStatement).value(), {}};
  envelope.sign(one);
  envelope.sign(two);
  const auto url_safe = [](const Bytes& raw, std::string_view padding) {
    return "\"" + to_base64url(raw) + std::string(padding) + "\"";
  };
  std::string padding((4 - to_base64url(envelope.payload).size() % 4) % 4, '=');
  const std::string text = R"({"payloadType":"application/vnd.in-toto+json","bundle":{"version":3},"payload":)" +
                           url_safe(envelope.payload, padding) + R"(,"signatures":[{"sig":)" +
                           url_safe(envelope.signatures[0].signature, "==") + R"(},{"keyid":"","cert":null,"sig":)" +
                           url_safe(envelope.signatures[1].signature, "") + "}]}";
  auto read = Envelope::parse(text);
  ASSERT_TRUE(read) << read.error().text();
  EXPECT_EQ(read->payload, envelope.payload);
  const std::vector<VerifierKey> keys = {two.verifier(), key("treasury", 3).verifier(), one.verifier()};
  EXPECT_THAT(read->verify(keys).value(), testing::IsEmpty()) << "nobody is named yet";
  read->name_signers(keys);
  EXPECT_THAT(read->verify(keys).value(), testing::ElementsAre(0, 2));
  EXPECT_EQ(read->signatures, envelope.signatures);
}

/// A key id is unauthenticated: what decides is whose key the signature is by.
TEST(Statement, AKeyIdIsOnlyAHint) {
  const SigningKey one = key("bytedance", 1), two = key("oracle", 2);
  Envelope envelope{to_json(kStatement).value(), {}};
  envelope.sign(one);
  envelope.signatures[0].key_id = "sha256:1234";
  const std::vector<VerifierKey> keys = {one.verifier(), two.verifier()};
  envelope.name_signers(keys);
  EXPECT_THAT(envelope.verify(keys).value(), testing::ElementsAre(0));
  envelope.signatures[0].key_id = key_id_of(two.verifier());
  EXPECT_EQ(envelope.verify(keys).error().slug, "sealed.signature.wrong") << "it poses as another's";
  envelope.name_signers(keys);
  EXPECT_THAT(envelope.verify(keys).value(), testing::ElementsAre(0)) << "and is whose it is";
}

TEST(Statement, DamagedEnvelopesDoNotRead) {
  Envelope envelope{to_json(kStatement).value(), {}};
  envelope.sign(key("bytedance", 1));
  const std::string good = envelope.encode();
  ASSERT_TRUE(Envelope::parse(good));
  for (std::size_t size = 0; size < good.size(); ++size) {
    const auto read = Envelope::parse(good.substr(0, size));
    ASSERT_FALSE(read) << size;
    EXPECT_EQ(read.error().slug, "sealed.envelope.malformed");
  }
  EXPECT_FALSE(Envelope::parse(std::string(kEnvelopeBytesMax, ' ') + good));
  EXPECT_FALSE(Envelope::parse(std::string(100'000, '[')));
  Envelope twice = envelope;
  twice.signatures.push_back(twice.signatures[0]);
  EXPECT_FALSE(Envelope::parse(twice.encode()));
}

WorkloadSpec two_containers() {
  ContainerSpec web{"web", sha256("django")};
  web.command = {"gunicorn", "site"};
  web.environment = {{"MODE", "live"}};
  web.user = "1000:1000";
  web.workdir = "/srv";
  web.volumes = {{"/data", "uploads"}};
  web.tmpfs = {"/cache"};
  web.secrets = {"key"};
  return {{web, {"db", sha256("postgres")}}};
}

TEST(WorkloadStatement, ComesBackAsItWas) {
  const ModuleStatement statement = workload_statement("site", 3, two_containers());
  const std::string json = to_json(statement).value();
  EXPECT_THAT(json, testing::HasSubstr(R"("predicateType":"urn:holdfast:workload:1")"));
  const auto read = parse_statement(json);
  ASSERT_TRUE(read) << read.error().text();
  EXPECT_EQ(*read, statement);
}

TEST(WorkloadStatement, PublishesOnlyASaltedHashOfTheSettings) {
  WorkloadSpec spec = two_containers(), by_another = spec;
  const std::string settings = hide_settings(spec, "site", SigningKey::generate("one").value());
  hide_settings(by_another, "site", SigningKey::generate("other").value());
  EXPECT_NE(spec.settings, by_another.settings);
  const ModuleStatement whole = workload_statement("site", 3, spec);
  Envelope envelope{to_json(whole).value(), {}, settings};
  for (const char* value : {"gunicorn", "live", "/srv"}) EXPECT_EQ(envelope.payload.find(value), std::string::npos);
  EXPECT_EQ(Envelope::parse(envelope.encode())->statement().value(), whole);
  envelope.settings.replace(settings.find("live"), 4, "test");
  EXPECT_FALSE(envelope.statement());
}

std::string fault_of_changed_workload(std::string_view from, std::string_view to) {
  std::string json = to_json(workload_statement("site", 3, two_containers())).value();
  json.replace(json.find(from), from.size(), to);
  const auto read = parse_statement(json);
  return read ? "good" : read.error().where;
}

TEST(WorkloadStatement, ItsDigestCoversEverySetting) {
  for (const std::string value :
       {"site", "web", "gunicorn", "MODE", "live", "1000:1000", "/srv", "/data", "uploads", "/cache", "key"}) {
    EXPECT_EQ(fault_of_changed_workload('"' + value + '"', '"' + value + "0\""), "subject.digest") << value;
  }
  EXPECT_EQ(fault_of_changed_workload(":1073741824", ":1073741825"), "subject.digest");
  EXPECT_EQ(fault_of_changed_workload(":512", ":513"), "subject.digest");
  EXPECT_EQ(fault_of_changed_workload(to_hex(sha256("django").view()), to_hex(sha256("x").view())), "subject.digest");
  EXPECT_EQ(fault_of_changed_workload(R"("gunicorn","site")", R"("gunicornsite")"), "subject.digest");
}

TEST(WorkloadStatement, OnlyARestartPolicyOtherThanTheDefaultChangesIt) {
  WorkloadSpec spec = two_containers();
  spec.containers.pop_back();
  const Hash released = spec.hash("site");
  EXPECT_EQ(to_hex(released.view()), "c5e429a85d917a84b737d7db557d5babeb8b9b0930948005951b148c6d2415da");
  EXPECT_THAT(to_json(workload_statement("site", 3, spec)).value(), testing::Not(testing::HasSubstr("restart")));
  spec.containers[0].restart = Restart::on_failure;
  EXPECT_NE(spec.hash("site"), released);
  EXPECT_EQ(parse_statement(to_json(workload_statement("site", 3, spec)).value()).value().workload, spec);
  EXPECT_EQ(fault_of_changed_workload(":512", R"(:512,"restart":"on-failure")"), "subject.digest");
  EXPECT_EQ(fault_of_changed_workload(":512", R"(:512,"restart":"always")"), "containers.web.restart");
}

TEST(WorkloadStatement, ItsDigestCoversEveryOption) {
  const auto fault_with = [](const std::string& member) { return fault_of_changed_workload(":512", ":512," + member); };
  for (const char* member : {R"("restart":"no")", R"("templates":["command.1"])", R"("read_only":["/data"])",
        R"("files":{"/a":{"folder":true},"/a/b":{"base64":"AA==","mode":493},"/c":{"secret":"C"},"/d":{"text":""}})",
        R"("depends_on":{"db":"started"})", R"("writable_root":true)", R"("init":true)", R"("hostname":"a.b")",
        R"("stop_signal":"INT")", R"("millicpus":500)", R"("shm_bytes":4096)", R"("stop_grace_s":5)"}) {
    EXPECT_EQ(fault_with(member), "subject.digest") << member;
  }
  for (const char* member : {R"("init":false)", R"("files":{})", R"("millicpus":"5")", R"("templates":["command.0"])",
        R"("files":{"/a":{"base64":"YQ=="}})", R"("files":{"/a":{"text":"a","secret":"b"}})"}) {
    EXPECT_EQ(fault_with(member), "containers.web") << member;
  }
  for (const std::string files : {R"("/../a":{"text":""})", R"("/a":{"secret":"../b"})", R"("/run/secrets/../a":{"text":""})",
        R"("/a":{"text":"","mode":2541})", R"("/a":{"text":""},"/a/b":{"text":""})"}) {
    EXPECT_EQ(fault_with(R"("files":{)" + files + "}"), "containers.web.files") << files;
  }
  for (const std::string order : {R"("web":"started")", R"("x":"started")", R"("db":"healthy")", R"("db":"completed")"})
    EXPECT_EQ(fault_with(R"("depends_on":{)" + order + "}"), "containers.web.depends-on") << order;
}

TEST(WorkloadStatement, OfAClusterCoversItsManifestsAndImages) {
  const ModuleStatement statement =
      workload_statement("site", 3, {{}, ClusterSpec{sha256("manifests"), {sha256("django")}}});
  EXPECT_EQ(to_hex(statement.module.view()), "4da4d3c29597d898264a8592be0d76b291a337c7d1f9713ca23cbe7a98554e0d");
  const std::string json = to_json(statement).value();
  EXPECT_EQ(parse_statement(json).value(), statement);
  const auto fault_with = [&](const std::string& from, const std::string& to) {
    const auto read = parse_statement(std::string(json).replace(json.find(from), from.size(), to));
    return read ? "good" : read.error().where;
  };
  for (const char* part : {"manifests", "django"}) {
    EXPECT_EQ(fault_with(to_hex(sha256(part).view()), to_hex(sha256("x").view())), "subject.digest") << part;
  }
  EXPECT_EQ(fault_with("sha256:", "sha512:"), "predicate.images");
  EXPECT_EQ(fault_with("urn:holdfast:kubernetes-workload:1", "urn:holdfast:workload:1"), "predicate");
}

TEST(WorkloadStatement, OfAClusterHasAtMost256Images) {
  ClusterSpec cluster{sha256("manifests"), {}};
  for (int i = 0; i < 256; ++i) cluster.images.push_back(sha256(std::to_string(i)));
  EXPECT_TRUE(parse_statement(to_json(workload_statement("site", 1, {{}, cluster})).value()));
  cluster.images.push_back(sha256("one more"));
  EXPECT_FALSE(to_json(workload_statement("site", 1, {{}, cluster})));
}

TEST(WorkloadStatement, WhatIsWrongIsNamed) {
  EXPECT_EQ(fault_of_changed_workload("urn:holdfast:workload:1", "urn:holdfast:sealed-module:1"), "predicate.source");
  EXPECT_EQ(fault_of_changed_workload(R"("version":3)", R"("version":3,"builder":"a")"), "predicate");
  EXPECT_EQ(fault_of_changed_workload(R"("user":)", R"("privileged":1,"user":)"), "containers.web");
  EXPECT_EQ(fault_of_changed_workload("sha256:", "sha512:"), "containers.web");
  EXPECT_EQ(fault_of_changed_workload(R"("db")", R"("web")"), "containers.web");
  EXPECT_EQ(fault_of_changed_workload("uploads", "/etc"), "containers.web.volumes");
  EXPECT_EQ(fault_of_changed_workload("/data", "/data/../proc"), "containers.web.volumes");
  EXPECT_EQ(fault_of_changed_workload("/cache", "/run/secrets"), "containers.web.tmpfs");
  EXPECT_EQ(fault_of_changed_workload(R"("key")", R"("../key")"), "containers.web.secrets");
  EXPECT_EQ(fault_of_changed_workload("live", "li\\u202eve"), "containers.web.environment");
  EXPECT_EQ(fault_of_changed_workload(":512", ":0"), "containers.web.processes");
  EXPECT_FALSE(to_json(workload_statement("site", 1, {})));
}

}  // namespace
}  // namespace holdfast::sealed
