"""A chart that Helm has rendered, in daily operation. The tests share one installation, and none of them may lose a row."""
import contextlib
import os
import re
import signal
import types

import pytest

from deployment import OVERSEER
from django_session import LOGIN
from helm_site import HOST, NAME, WEB, HelmSite
from site_demo import USER_IDS
from workload_rig import Instance, descendants, program_of

RESET = "/accounts/password_reset/"


@pytest.fixture(scope="module")
def installed(tmp_path_factory):
    with contextlib.ExitStack() as cleanup:
        site = HelmSite(tmp_path_factory.mktemp("helm"), cleanup)
        site.install()
        yield site


@pytest.fixture
def site(installed):
    accounts = "SELECT username, password FROM auth_user ORDER BY id"  # A second run of the install hook would choose new salts.
    before = installed.query(accounts)
    yield installed
    print((installed.folder / "site.log").read_text(), installed.kubectl("get", "pods"))
    assert installed.query(accounts) == before
    assert sorted(installed.query("SELECT name FROM auth_group")) == sorted(installed.groups)
    assert "GOOD" in installed.verify()


def language(site):
    return re.search(r'<html lang="(\w+)"', site.port.fetch(LOGIN)[1].decode())[1]


def indexes(site):
    return site.query("SELECT indexname FROM pg_indexes WHERE tablename = 'auth_user'")


def test_the_chart_is_installed_without_edits(site):
    assert site.query("SELECT username FROM auth_user ORDER BY id") == list(USER_IDS)
    assert [site.port.fetch(path)[0] for path in ("/", "/static/admin/css/base.css", RESET)] == [302, 200, 404]
    assert (language(site), site.secret()["admin-password"]) == ("en", site.password)
    signed = site.holdfast("workload", "show", "site", "--manifests", "--as", OVERSEER, shows="nothing")
    assert re.search(r'admin-password: "(.+)"', site.rendered)[1] not in signed
    assert site.kubectl("get", "service", NAME, "--output=jsonpath={.spec.type}") == "ClusterIP"
    assert site.kubectl("get", "networkpolicies,ingresses,jobs", "--output=name").split() == [f"networkpolicy.networking.k8s.io/{NAME}-database"]
    assert HOST in site.holdfast("doctor", "--workload", "site", *site.port.doctor_options(), "--as", OVERSEER)


def test_an_upgrade_under_load_fails_no_request(site):
    pods, web = site.pods(), site.pods(WEB)
    with site.load():
        site.upgrade(language="fr", migration="CREATE INDEX by_email ON auth_user (email)", ingress={"prefixes": ["/admin", "/static", "/accounts"]})
    assert site.pods() & pods == pods - web
    assert (language(site), site.port.responds(RESET)) == ("fr", True) and "by_email" in indexes(site)


def test_a_failed_migration_changes_nothing_and_a_corrected_release_succeeds(site):
    def state():
        return site.pods(), site.secret(), language(site), site.port.fetch(RESET)[0], indexes(site)

    before = state()
    with site.load():
        # All accounts have the same, empty last name.
        site.upgrade(exit_code=1, language="de", migration="CREATE UNIQUE INDEX by_name ON auth_user (last_name)", ingress={"prefixes": ["/admin"]})
        assert site.status("site")["rollout"] == "failed" and state() == before
        assert "could not create unique index" in site.kubectl("logs", f"job/{NAME}-migrate")
        site.upgrade(migration="CREATE INDEX by_name ON auth_user (last_name)")
    assert (language(site), site.port.fetch(RESET)[0]) == ("de", 404) and "by_name" in indexes(site)


def test_a_renewed_secret_arrives_without_a_restart(site):
    before, pods = site.secret(), site.pods()
    (site.folder / "renewed").write_text("a new password")
    (site.folder / "renewed").replace(site.folder / "secrets" / NAME / "admin-password")
    site.wait(lambda: site.secret() == before | {"admin-password": "a new password"}, "the renewed Secret")
    # The kubelet updates a mounted Secret about once a minute.
    site.kubectl("exec", f"deployment/{NAME}", "--", "python3", "-c",
                 "import settings, time\nwhile settings.secret('admin-password') != 'a new password': time.sleep(0.2)")
    assert site.pods() == pods


def test_the_port_closes_when_nginx_is_killed(site):
    master, = (pid for pid in descendants(site.gateway.pid) if program_of(pid).startswith("nginx: master"))
    with contextlib.closing(site.port.connect()) as connection:
        connection.request("GET", LOGIN)
        assert connection.getresponse().read()
        os.kill(master, signal.SIGKILL)
        connection.sock.settimeout(10)
        with contextlib.suppress(ConnectionError):
            assert connection.sock.recv(1) == b""
    site.wait(lambda: site.port.responds(LOGIN), "a new nginx")
    assert re.search(r"(?s)port 'web' is closed.*nginx was ended by signal 9.*port 'web' is open again", (site.folder / "site.log").read_text())


def test_the_metrics_describe_the_cluster(site):
    def metrics():
        return Instance.metrics(types.SimpleNamespace(state=site.folder / "state"))

    expected = {"rollout ready": 1, "cluster_errors": 0, "unready_pods": 0, "containers restarting": 0, "nginx_up web": 1}
    site.wait(lambda: metrics().items() >= expected.items(), "healthy metrics")
    assert metrics()["containers running"] > len(site.pods(WEB))
