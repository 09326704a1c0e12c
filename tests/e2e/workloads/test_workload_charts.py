"""What `submit` makes of the objects that charts render. No cluster runs."""
import base64
import json

import pytest
import yaml

from test_workload_manifests import VERSIONS, ClusterSite, container, pod, resource
from workload_api import SECTION, SERVICE, Release

NETWORKING = "networking.k8s.io/v1"


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    one = ClusterSite(tmp_path_factory.mktemp("charts"), section=SECTION.replace("and hour}", "and hour, https: {hosts: [shop.example]}}"))
    yield one
    one.stop()


def named(name, each, **metadata):
    return {**each, "metadata": {"name": name, **metadata}}


def chart(*objects, service=SERVICE):
    return yaml.safe_dump_all([service, *objects], sort_keys=False)


def encoded(value):
    return base64.b64encode(value).decode()


def settings(**text):
    data = {"HOST": encoded(b"database"), "LOGO": encoded(b"\xff\x00"), "MODE": encoded(b"overridden"), "PASSWORD": encoded(b"hunter2")}
    secret = named("env", resource("Secret", type="Opaque", data=data, stringData=text), annotations={"last-applied": "hunter2"})
    unused = named("tls", resource("Secret", stringData={"tls.key": "hunter2"}))
    return chart(secret, unused, named("web", container(envFrom=[{"secretRef": {"name": "env"}}])))


def test_only_listed_keys_are_signed_and_the_others_are_named(site):
    listed = {"env": ["HOST", "LOGO", "MODE"]}
    assert "Secret/tls is not in the release" in site.submit(settings(MODE="one\ntwo"), secrets=listed).stderr
    document, shown = site.document(), site.show()
    assert document["objects"][-1] == named("env", resource("Secret", stringData={"HOST": "database", "MODE": "one\ntwo"}, data={"LOGO": "/wA="}))
    assert "hunter2" not in json.dumps(document) and encoded(b"hunter2") not in json.dumps(document)
    assert "env, from the trustee: PASSWORD\n" in shown and 'HOST: "database"' in shown
    site.release()
    site.submit(settings(MODE="three", TOKEN="random"), secrets=listed)
    assert [(each["object"], each["field"], each["after"]) for each in json.loads(site.show("--json"))["changes"]] == [
        ("trustee-keys/env", "keys", ["PASSWORD", "TOKEN"]), ("Secret/env", "stringData.MODE", "three")]
    assert "the empty keys [UNSET]" in site.submit(settings(UNSET=None)).stderr
    in_kustomizes_order = yaml.safe_dump_all(yaml.safe_load_all(settings().replace(encoded(b"database"), "")), sort_keys=True)
    assert "the empty keys [HOST]" in site.submit(in_kustomizes_order).stderr
    site.submit(settings(), omit=["Secret", "Secret/env/LOGO"])
    assert site.document()["trustee_keys"] == {"env": ["HOST", "MODE", "PASSWORD"]}


def test_a_wrong_list_of_keys_is_refused_without_a_value(site):
    for listed, advice in (({"env": ["*"]}, "HOST, LOGO"), ({"evn": ["HOST"]}, "no Secret"), ({"env": "all"}, "a list"),
                           ({"env": ["PIN"]}, "in quotes")):
        printed = site.refusal(settings(PIN=271828), secrets=listed)
        assert advice in printed and "271828" not in printed and "hunter2" not in printed


def test_submit_adapts_what_the_server_would_refuse(site):
    exposed = resource("Service", spec={"type": "LoadBalancer", "externalTrafficPolicy": "Local", "ports": [{"port": 8000, "nodePort": 30080}]})
    service, link = named("web", exposed, namespace="shop"), named("link", resource("ConfigMap", data={"url": "http://web.shop.svc:8000"}))
    deep = named("deep", resource("CustomResourceDefinition", spec=json.loads('{"properties":' * 60 + "{}" + "}" * 60)))
    assert "list it under 'omit'" in site.refusal(chart(deep))
    printed = site.submit(chart(link, deep, service=service), omit=["CustomResourceDefinition"]).stderr
    for each in ("'shop' becomes 'site'", "LoadBalancer becomes ClusterIP", "ConfigMap/link contains the name web.shop,"):
        assert each in printed
    assert site.document()["objects"] == [named("web", resource("Service", spec={"type": "ClusterIP", **SERVICE["spec"]}), namespace="site"), link]
    hidden = named("holdfast", resource("Secret", type="kubernetes.io/service-account-token", data={"script": encoded(b"text")}))
    detail = Release(site, next(VERSIONS), objects=[service, hidden]).submit().json()["detail"]
    for each in ("metadata.namespace", "spec.type", "spec.ports[0].nodePort", "metadata.name", "type", "data.script"):
        assert f": {each}: " in detail


def test_submit_turns_off_the_api_token_that_the_server_would_refuse(site):
    asking = named("web", pod(automountServiceAccountToken=True))
    assert "Deployment/web: automountServiceAccountToken becomes false" in site.submit(chart(asking)).stderr
    assert site.document()["objects"][1] == named("web", pod(automountServiceAccountToken=False))
    assert "no credentials" in Release(site, next(VERSIONS), objects=[SERVICE, asking]).submit().json()["detail"]


def test_show_prints_equal_changes_of_a_label_once(site):
    def submit(**versions):
        site.submit(chart(*(named(name, resource("ConfigMap"), labels={"chart": each}) for name, each in versions.items())))
    submit(a="v1", b="v1", c="v1")
    site.release()
    submit(a="v2", b="v3", c="v2")
    assert ('changed ConfigMap/a, ConfigMap/c: metadata.labels.chart before "v1" after "v2" '
            'changed ConfigMap/b: metadata.labels.chart before "v1" after "v3"') in " ".join(site.show().split())


def test_submit_and_show_name_a_changed_immutable_field_and_allow_the_way_back(site):
    def submit(size):
        claim = {"metadata": {"name": "data"}, "spec": {"resources": {"requests": {"storage": size}}}}
        return site.submit(chart(named("database", pod("StatefulSet", {"volumeClaimTemplates": [claim]})))).stderr
    submit("1Gi")
    site.release()
    assert "changes from" not in submit("1024Mi")
    for printed in (submit("2Gi"), site.show()):
        assert 'StatefulSet/database: spec.volumeClaimTemplates.data.spec.resources.requests.storage changes from "1Gi"' in printed
        assert "immutable" in printed
    assert "1Gi" not in site.show("--json", party="mailer", check=False)
    site.release()
    assert "has this value too" in submit("2Gi")
    assert "This returns to version" in submit("1Gi")
    site.release()
    assert "changes from" not in submit("1Gi")
    site.cli("workload", "reject", "site", profile="treasury")
    site.cli("workload", "withdraw", "site", profile="treasury")
    assert "changes from" not in submit("3Gi")


def test_an_ingress_serves_an_https_port_and_what_has_no_effect_is_named(site):
    def routed(*hosts):
        paths = [{"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "front", "port": {"number": 8000}}}}]
        spec = {"ingressClassName": "nginx", "tls": [{"secretName": None}], "rules": [{"host": each, "http": {"paths": paths}} for each in hosts]}
        ingress = named("shop", resource("Ingress", NETWORKING, spec=spec), annotations={"example.org/body-size": "x"})
        return chart(ingress, service=named("front", SERVICE))
    assert "the host shop.example; Ingress/shop has other.example" in site.refusal(routed("other.example"))
    done = site.submit(routed("shop.example", "other.example"))
    for printed in (done.stdout + done.stderr, site.show()):
        for each in ("shop.example/ to front:8000", "example.org/body-size", "spec.tls", "ingressClassName", "other.example gets no requests"):
            assert each in printed
