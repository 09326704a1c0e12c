"""A client's view of an HTTPS port on loopback, whose certificate comes from a temporary authority."""
import base64
import contextlib
import hashlib
import http.client
import importlib
import pathlib
import subprocess
from typing import Any

from site_demo import webdriver

https_rig: Any = importlib.import_module("https_rig")  # site_demo has put the tests' folder on the path.


class HttpsPort:
    def __init__(self, folder: pathlib.Path, host: str, number: int, *other_hosts: str) -> None:
        self.host, self.number = host, number
        self.certificates = https_rig.Certificates(folder)
        self.certificates.issue(host, *other_hosts)

    @property
    def url(self) -> str:
        return f"https://{self.host}:{self.number}"

    def connect(self) -> http.client.HTTPConnection:
        connection: http.client.HTTPConnection = self.certificates.connect(self.number, self.host)
        return connection

    def fetch(self, path: str, method: str = "GET", body: bytes | None = None, headers: dict[str, str] | None = None) -> tuple[int, bytes]:
        with contextlib.closing(self.connect()) as connection:
            connection.request(method, path, body, headers or {})
            response = connection.getresponse()
            return response.status, response.read()

    def responds(self, path: str) -> bool:
        try:
            return self.fetch(path)[0] == 200
        except (OSError, http.client.HTTPException):
            return False

    def doctor_options(self) -> list[str]:
        return ["--https", "--connect", f"127.0.0.1:{self.number}", "--https-ca", str(self.certificates.ca)]

    def open_browser(self, folder: pathlib.Path, *size: int) -> Any:
        """A Chromium that trusts this certificate's key, and resolves only names below localhost."""
        key = subprocess.check_output(["openssl", "pkey", "-in", self.certificates.key, "-pubout", "-outform", "DER"])
        pin = base64.b64encode(hashlib.sha256(key).digest()).decode()
        return webdriver.Browser(folder, *size, arguments=[
            f"--ignore-certificate-errors-spki-list={pin}", "--no-proxy-server",
            "--host-resolver-rules=MAP *.localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"])
