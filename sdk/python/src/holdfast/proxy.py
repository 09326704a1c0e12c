"""Connections to the server: direct, or through an HTTP proxy's tunnel (CONNECT, RFC 9110 section 9.3.6).

The environment's variables mean what curl(1) and CURLOPT_NOPROXY(3) say. proxy.ts of the TypeScript client has the same rules.
"""
from __future__ import annotations

import base64
import enum
import http.client
import ipaddress
import os
import re
import socket
import ssl
import urllib.parse
from typing import Mapping, Optional, Union

from .errors import HoldfastError, Misconfigured, Unavailable

#: The first that is set counts.
VARIABLES = ("https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY")
DEFAULT_PORT = 1080


class Default(enum.Enum):
    """Marks a `proxy` argument that was left out, since None means that no proxy is used."""
    ENVIRONMENT = 0


def _proxy_url(given: str) -> Optional[urllib.parse.SplitResult]:
    try:
        url = urllib.parse.urlsplit(given if "://" in given else f"http://{given}")
        # An @ after the host is part of a password with an unescaped / or #, and the "host" is then the user's name.
        is_whole = url.netloc.count("@") == given.count("@")
        return url if url.scheme == "http" and url.hostname and url.port != 0 and is_whole else None
    except ValueError:
        return None


def _host_and_port(host: str, port: int) -> str:
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def _ascii(host: str) -> str:
    return host if host.isascii() else host.encode("idna").decode()


def is_exempt(host: str, no_proxy: str) -> bool:
    """True if this host is loopback or listed in `no_proxy`. An IPv6 address has no brackets here."""
    if no_proxy == "*":
        return True
    entries = re.findall(r"[^\s,]+", no_proxy.lower())
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        name = "." + _ascii(host).lower().rstrip(".")
        return any(name.endswith("." + entry.strip(".")) for entry in ["localhost", *entries])
    for entry in entries:
        try:
            if address in ipaddress.ip_network(entry, strict=False):
                return True
        except ValueError:
            continue  # A name matches no address.
    return (getattr(address, "ipv4_mapped", None) or address).is_loopback


class _TunnelRefused(OSError):
    def __init__(self, status: int) -> None:
        super().__init__(f"status {status}")
        self.status = status


def _open_tunnel(proxy: urllib.parse.SplitResult, target: str, timeout: float) -> socket.socket:
    lines = [f"CONNECT {target} HTTP/1.1", f"Host: {target}"]
    if proxy.username or proxy.password:
        secret = urllib.parse.unquote_to_bytes(f"{proxy.username}:{proxy.password or ''}")
        lines.append(f"Proxy-Authorization: Basic {base64.b64encode(secret).decode()}")
    tunnel = socket.create_connection((proxy.hostname, proxy.port or DEFAULT_PORT), timeout)
    try:
        tunnel.sendall("\r\n".join([*lines, "", ""]).encode())
        # The buffer of this reader takes nothing of the tunnel's, because a TLS server waits for its client to speak.
        with http.client.HTTPResponse(tunnel, method="CONNECT") as response:
            try:
                response.begin()
            except http.client.HTTPException as error:
                raise ConnectionError("no HTTP response") from error
            if not 200 <= response.status < 300:
                raise _TunnelRefused(response.status)
    except BaseException:
        tunnel.close()
        raise
    return tunnel


class Route:
    """How one client reaches its server. The environment is read once."""

    def __init__(self, proxy: Union[str, None, Default], environment: Mapping[str, str] = os.environ) -> None:
        self._variable: Optional[str] = None  # None: the proxy was an argument.
        if proxy is Default.ENVIRONMENT:
            self._variable = next((name for name in VARIABLES if environment.get(name)), None)
            given = environment[self._variable] if self._variable else ""
        else:
            given = str(proxy) if proxy and proxy != "none" else ""
        self._proxy = _proxy_url(given.strip()) if given else None
        if given and not self._proxy and not self._variable:  # The URL may hold a password, so it is not repeated.
            raise Misconfigured(0, "client.proxy", "`proxy` must be a URL such as http://proxy.example:3128, or None; percent-encode its password")
        self._no_proxy = environment.get("no_proxy") or environment.get("NO_PROXY") or ""
        #: What an error adds about the proxy of the newest connection; empty if there was none.
        self.note = ""

    def connect(self, host: str, port: int, context: ssl.SSLContext, timeout: float) -> ssl.SSLSocket:
        def secure(plain: socket.socket) -> ssl.SSLSocket:
            with plain:  # The TLS socket takes over its descriptor.
                plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                secured = context.wrap_socket(plain, server_hostname=host)
            secured.settimeout(timeout)
            return secured

        def direct() -> ssl.SSLSocket:
            return secure(socket.create_connection((host, port), timeout))

        if not (self._proxy or self._variable) or is_exempt(host, self._no_proxy):
            self.note = ""
            return direct()
        advice = f"list {host} in NO_PROXY to connect directly"
        if not self._proxy:
            self.note = f" The proxy in {self._variable} was not used, because it is not an http:// URL: correct it, or {advice}."
            return direct()
        name = f"http://{_host_and_port(str(self._proxy.hostname), self._proxy.port or DEFAULT_PORT)}"
        target = _host_and_port(_ascii(host), port)
        self.note = f" The proxy {name} was used: {advice}."
        try:
            tunnel = _open_tunnel(self._proxy, target, timeout)
        except OSError as error:
            setting = self._variable or "`proxy`"
            raise _no_tunnel(f"the proxy {name} did not open a tunnel to {target} ({error}): correct {setting}, or {advice}", error) from error
        return secure(tunnel)


def _no_tunnel(detail: str, cause: OSError) -> HoldfastError:
    if isinstance(cause, _TunnelRefused) and cause.status < 500 and cause.status not in (408, 429):
        return Misconfigured(0, "client.proxy", detail)
    return Unavailable(0, "client.refused", detail)
