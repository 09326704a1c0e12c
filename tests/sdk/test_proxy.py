"""HTTPS_PROXY, NO_PROXY and the option `proxy`, with mocks on loopback. The drivers resolve every name to loopback."""
import base64
import shutil
import urllib.parse

import pytest
from mocks import Proxy, Scripted

from conftest import Problem, harness

NAME = "vault.holdfast.test"
RELEASED = (200, {"Holdfast-Receipt": "7", "Holdfast-Salt": "00" * 16}, {})


@pytest.fixture(scope="module")
def folder(server, tmp_path_factory):
    """A working directory whose server certificate has a name that is not loopback's."""
    copy = shutil.copytree(server.dir, tmp_path_factory.mktemp("named") / "hf", ignore=shutil.ignore_patterns("data", "ready.json"))
    harness.run("key", "certificate", "--server", "--host", NAME, "--host", "localhost", "--host", "127.0.0.1", "--dir", copy)
    return copy


@pytest.fixture
def mock(folder):
    one = Scripted(folder)
    one.port, one.answers = urllib.parse.urlsplit(one.url).port, [RELEASED] * 20
    yield one
    one.close()


@pytest.fixture
def proxy(mock):
    one = Proxy(mock.port)
    one.with_password = one.url.replace("//", "//ada:se%40cret@")
    yield one
    one.close()


@pytest.fixture
def get(folder, mock):
    """One read by a new client."""
    def by(driver, host=NAME, **options):
        driver.open(**{"folder": str(folder), "party": "app-us", "server": f"https://{host}:{mock.port}", "retry_for": 0, **options})
        assert driver.get("account", "u-1")["receipt"] == 7
    return by


def failure(call, *args, **options):
    with pytest.raises(Problem) as caught:
        call(*args, **options)
    assert "cret" not in str(vars(caught.value)) and "ada" not in caught.value.detail
    return caught.value


def test_the_proxy_of_the_environment_carries_all_but_loopback(start, get, mock, proxy):
    hf = start(https_proxy=proxy.with_password, HTTPS_PROXY="socks5://127.0.0.1", ALL_PROXY="socks5://127.0.0.1")
    for host, options in (("localhost", {}), ("127.0.0.1", {}), ("localhost", {"proxy": proxy.url}), (NAME, {"proxy": None})):
        get(hf, host, **options)
    assert proxy.seen == []
    get(hf)
    hf.get("account", "u-1")
    (head,) = proxy.seen
    assert head.startswith(f"CONNECT {NAME}:{mock.port} HTTP/1.1\r\n") and f"Basic {base64.b64encode(b'ada:se@cret').decode()}" in head
    assert not any(name.lower().startswith("proxy") for *_, headers, _ in mock.seen for name in headers)
    for answer, code in ((("drop",), "client.connection"), (("hang",), "client.timeout")):
        mock.answers = [answer]
        error = failure(hf.get, "account", "u-1", **({"timeout": 0.5} if answer == ("hang",) else {}))
        assert error.code == code and proxy.url in error.detail and "NO_PROXY" in error.detail


@pytest.mark.parametrize("environment, tunnels", [
    ({"ALL_PROXY": "@", "https_proxy": "", "NO_PROXY": "fast.test"}, 1), ({"HTTPS_PROXY": "@", "no_proxy": ".holdfast.test"}, 0)])
def test_which_variables_count(start, get, proxy, environment, tunnels):
    get(start(**{name: value.replace("@", proxy.url.removeprefix("http://")) for name, value in environment.items()}))
    assert len(proxy.seen) == tunnels


def test_what_no_proxy_matches(start):
    """No connection is made."""
    hf = start()
    exempt = [("a.test", "*"), ("a.test", "b.test, A.TEST"), ("x.a.test.", "a.test"), ("a.test", ".a.test."), ("192.0.2.7", "a.test,192.0.2.7"),
              ("192.0.2.7", "192.0.2.1/24"), ("2001:db8::7", "2001:db8::/32"), ("127.8.9.1", ""), ("::1", ""), ("::ffff:7f00:1", ""),
              ("LOCALHOST.", ""), ("app.localhost", "")]
    others = [("a.test", ""), ("ba.test", "a.test"), ("a.test", "*.test"), ("a.test", "b.test,*"), ("a.test", "a.test:443"), ("a.test", ".,"),
              ("192.0.2.7", "0.2.7"), ("192.0.2.7", "192.0.3.0/24,192.0.2.0/33,::/0"), ("localhost.test", ""), ("127.0.0.1.test", "")]
    assert [pair for pair in exempt + others if hf.is_exempt(*pair)] == exempt


def test_a_proxy_of_the_environment_that_opens_no_tunnel_is_an_error(start, get, mock, proxy):
    proxy.answer = 403
    error = failure(get, start(HTTPS_PROXY=proxy.with_password))
    assert error.code == "client.proxy" and "correct HTTPS_PROXY" in error.detail and mock.connections == 0


def test_a_proxy_of_another_kind_in_the_environment_is_skipped(start, get, mock, proxy):
    hf = start(ALL_PROXY=proxy.with_password.replace("http:", "socks5:"))
    get(hf)
    mock.close()
    assert "ALL_PROXY" in failure(get, hf).detail and proxy.seen == []


def test_a_proxy_that_is_an_option_has_no_fallback(start, get, mock, proxy):
    hf = start()
    get(hf, proxy=proxy.url)
    for proxy.answer, kind, code in ((407, "Misconfigured", "client.proxy"), (502, "Unavailable", "client.refused"),
                                     ("drop", "Unavailable", "client.refused"), ("inspect", "Unavailable", "client.connection")):
        error = failure(get, hf, proxy=proxy.with_password)
        assert (error.kind, error.code) == (kind, code) and proxy.url in error.detail and "NO_PROXY" in error.detail
    for wrong in (proxy.with_password.replace("http:", "socks5:"), proxy.with_password.replace("se%40", "1/")):
        assert failure(get, hf, proxy=wrong).code == "client.proxy"
    assert mock.connections == 1
