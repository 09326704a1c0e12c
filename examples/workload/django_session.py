"""A session in the Django site without a browser, for tests and benchmarks."""
import http.client
import http.cookies
import time
import urllib.parse
from typing import Any

LOGIN, PROFILE = "/admin/login/", "/admin/auth/user/1/change/"


class Session:
    """Over HTTPS, Django accepts a form only if it sees the host and the port of `origin`."""

    def __init__(self, connection: http.client.HTTPConnection, origin: str) -> None:
        self.connection, self.origin = connection, origin
        self.cookies: Any = http.cookies.SimpleCookie()

    def request(self, path: str, status: int, form: dict[str, str] | None = None) -> bytes:
        headers = {"Cookie": "; ".join(f"{name}={cookie.value}" for name, cookie in self.cookies.items()), "Referer": self.origin + path,
                   "Host": urllib.parse.urlsplit(self.origin).netloc, "Content-Type": "application/x-www-form-urlencoded"}
        self.connection.request("POST" if form else "GET", path, urllib.parse.urlencode(form).encode() if form else None, headers)
        response = self.connection.getresponse()
        for cookie in response.headers.get_all("Set-Cookie", []):
            self.cookies.load(cookie)
        assert response.status == status, f"{path} returned {response.status}"
        return response.read()

    def submit(self, path: str, **form: str) -> None:
        self.request(path, 302, form | {"csrfmiddlewaretoken": self.cookies["csrftoken"].value})

    def log_in(self, password: str) -> None:
        self.request(LOGIN, 200)
        self.submit(LOGIN, username="admin", password=password)

    def profile_ms(self) -> float:
        started = time.perf_counter()
        assert b"admin@site.example" in self.request(PROFILE, 200), "the profile page lacks the user's address"
        return (time.perf_counter() - started) * 1e3
