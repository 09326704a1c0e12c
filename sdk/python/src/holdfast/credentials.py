"""Who calls, and whom: from arguments, a folder, or the environment."""
from __future__ import annotations

import contextlib
import json
import os
import pathlib
import re
import ssl
import subprocess
import tempfile
import threading
import time
import urllib.parse
from typing import Mapping, NamedTuple, NoReturn, Optional, Tuple, Union

from .errors import Misconfigured

#: A file's path, or its PEM text.
Place = Union[str, bytes, "os.PathLike[str]"]
FOLLOW_TIMEOUT_S, FOLLOW_EVERY_S = 30, 1


def _misconfigured(code: str, detail: str, where: object = None, cause: Optional[Exception] = None) -> NoReturn:
    raise Misconfigured(0, f"client.{code}", detail, None if where is None else str(where)) from cause


def _is_pem(given: str) -> bool:
    return "-----BEGIN " in given


def _place(option: str, given: Optional[Place]) -> Optional[str]:
    if given is None:
        return None
    # Other bytes may be a key in DER, which no error may repeat as a path.
    if isinstance(given, (str, os.PathLike)) or (isinstance(given, bytes) and b"-----BEGIN " in given):
        return os.fsdecode(given)
    _misconfigured("file", f"`{option}` must be a path" + ("" if option == "folder" else ", or PEM text"))


class _Profile(NamedTuple):
    name: str
    server: str


def _profile_in(folder: pathlib.Path) -> Optional[_Profile]:
    """What `holdfast enrol` saved there. A server's directory has the trustee's profile, which must not be a backend's default."""
    path = folder / "profile.json"
    if os.path.exists(folder / "holdfast.yaml"):
        return None
    try:
        text = path.read_bytes()
    except (FileNotFoundError, NotADirectoryError):
        return None
    except OSError as cause:
        _misconfigured("file", "this file cannot be read: run as the user who enrolled", path, cause)
    if not (folder / "clients").is_dir():
        return None
    try:
        members = json.loads(text)
        profile = _Profile(members["name"], members.get("server", ""))
        if profile.name and all(isinstance(each, str) for each in profile):
            return profile
    except (ValueError, LookupError, TypeError):
        pass  # Reported below.
    _misconfigured("folder", "this profile is damaged: expected a JSON object with the strings `name` and `server`", path)


def _user_profile(environment: Mapping[str, str]) -> Optional[str]:
    """The folder that `holdfast enrol` uses by default, if it has a profile."""
    config, home = environment.get("XDG_CONFIG_HOME", ""), environment.get("HOME")
    if not os.path.isabs(config):
        if not home:
            return None
        config = os.path.join(home, ".config")
    folder = os.path.join(config, "holdfast")
    return folder if os.path.exists(os.path.join(folder, "profile.json")) else None


def _key_of(clients: pathlib.Path, name: str) -> Optional[pathlib.Path]:
    return next((file for file in (clients / f"{name}.key", clients / f"{name}.tls.key") if file.exists()), None)


def _in_folder(folder: pathlib.Path, party: Optional[str]) -> Tuple[str, str, Optional[str]]:
    if not folder.is_dir():
        _misconfigured("folder", "the folder does not exist: specify one that contains your certificate, its key and ca.crt", folder)
    profile = _profile_in(folder)
    # A profile or a working directory of `holdfast init` keeps them apart; what a trustee hands out lies side by side.
    clients = folder / "clients" if (folder / "clients").is_dir() else folder
    authorities = [file for file in (folder / "tls/ca.crt", folder / "ca.crt") if file.exists()]
    names = sorted(file.stem for file in clients.glob("*.crt")
                   if _key_of(clients, file.stem) and (clients != folder or file.stem not in ("ca", "server")))
    name = party or (profile.name if profile else names[0] if len(names) == 1 else None)
    if name is None and names:
        _misconfigured("party", "choose a certificate with `party` or HOLDFAST_PARTY; available: " + ", ".join(names), clients)
    if name is None or name not in names:
        there = "available: " + ", ".join(names) if names else "expected a certificate NAME.crt with its key NAME.key"
        _misconfigured("party", f"no certificate{' for ' + name if name else ''} in this folder; {there}", clients)
    return str(clients / f"{name}.crt"), str(_key_of(clients, name)), str(authorities[0]) if authorities else None


def _url(server: str) -> urllib.parse.SplitResult:
    try:
        url = urllib.parse.urlsplit(server)
        if url.scheme == "https" and url.hostname and (url.port is None or url.port > 0):
            return url
    except ValueError:
        pass  # Told below.
    _misconfigured("server", "the server's URL must begin with https://, as in https://holdfast.example:8443", server)


def _text(path: pathlib.Path) -> str:
    try:
        return path.read_text(errors="replace")
    except OSError:
        return ""


def _server_in(folder: pathlib.Path) -> Optional[str]:
    """Where the server of a folder runs, or else where its configuration has it listen, or which server its profile names.

    Empty: it takes any port that is free, and has none yet. None: the folder does not say.
    """
    url = re.search(r'"url"\s*:\s*"([^"]+)"', _text(folder / "ready.json"))
    if url:
        return url[1]
    listen = re.search(r"""^listen:\s*["']?([^\s"'#]+):(\d+)""", _text(folder / "holdfast.yaml"), re.M)
    if listen is None:
        profile = _profile_in(folder)
        return profile.server if profile and profile.server else None
    return "" if listen[2] == "0" else f"https://{'localhost' if listen[1] in ('0.0.0.0', '[::]') else listen[1]}:{listen[2]}"


class Files:
    """A caller's identity, read anew when its files change: certificates are renewed while a backend runs."""

    def __init__(self, server: Optional[str], cert: Optional[Place], key: Optional[Place], ca: Optional[Place],
                 folder: Optional[Place], party: Optional[str], environment: Mapping[str, str] = os.environ) -> None:
        cert, key, ca, folder = _place("cert", cert), _place("key", key), _place("ca", ca), _place("folder", folder)
        if folder is None:
            cert = cert or environment.get("HOLDFAST_CERT")
            key = key or environment.get("HOLDFAST_KEY")
            ca = ca or environment.get("HOLDFAST_CA")
            folder = environment.get("HOLDFAST_DIR") or (None if cert or key else _user_profile(environment))
        if bool(cert) != bool(key):
            _misconfigured("pair", "the certificate or its key is missing: set both `cert` and `key`")
        if cert and key:
            self._places = (cert, key, ca)
        elif folder:
            found = _in_folder(pathlib.Path(folder), party or environment.get("HOLDFAST_PARTY"))
            self._places = (found[0], found[1], ca or found[2])
        else:
            _misconfigured("certificate", "no client certificate: set `cert`, `key` and `ca` to the files that the trustee issued, or set "
                           "`folder` to their folder, such as the one from `holdfast enrol`; "
                           "or set HOLDFAST_CERT, HOLDFAST_KEY and HOLDFAST_CA, or HOLDFAST_DIR")
        self._log_key = pathlib.Path(folder, "keys/log.vkey") if folder else None
        self.has_authority = self._places[2] is not None
        #: None while the server of `folder` is not up and has no port yet.
        self.server: Optional[urllib.parse.SplitResult] = None
        self._folder: Optional[str] = None  # None: the server was named.
        server = server or environment.get("HOLDFAST_SERVER")
        if server:
            self.server = _url(server)
        elif folder and _server_in(pathlib.Path(folder)) is not None:
            self._folder = folder
            self.look_for_server()
        else:
            _misconfigured("server", "no server address: set `server` or HOLDFAST_SERVER to a URL such as https://holdfast.example:8443")
        self._following, self._followed_at = threading.Lock(), float("-inf")
        self._state: Optional[Tuple[object, ...]] = None
        self.context: ssl.SSLContext
        self.reload()

    def log_key(self) -> str:
        text = _text(self._log_key).strip() if self._log_key else ""
        if not text:
            _misconfigured("folder", "the log's key cannot be read: expected keys/log.vkey in the `folder` from `holdfast enrol`", self._log_key)
        return text

    def look_for_server(self) -> bool:
        """One that starts anew may have another port. Answers whether it is elsewhere now."""
        before = self.server
        found = _server_in(pathlib.Path(self._folder)) if self._folder else None
        if found:
            self.server = _url(found)
        return self.server != before

    def follow_handover(self) -> None:
        """Has the `holdfast` program check the successor, and move the profile. Without that program, nothing happens."""
        if not self._folder or not _profile_in(pathlib.Path(self._folder)) or not self._following.acquire(timeout=FOLLOW_TIMEOUT_S):
            return
        try:
            if time.monotonic() - self._followed_at >= FOLLOW_EVERY_S:
                with contextlib.suppress(OSError, subprocess.TimeoutExpired):
                    subprocess.run(["holdfast", "key", "renew", f"--dir={self._folder}"], stdin=subprocess.DEVNULL, capture_output=True,
                                   timeout=FOLLOW_TIMEOUT_S, start_new_session=True, check=False)
                self._followed_at = time.monotonic()
        finally:
            self._following.release()

    def reload(self) -> bool:
        """Makes `context` of what the files hold, if they have changed. Returns whether they have."""
        cert, key, ca = self._places
        state = tuple(self._mark(place) if place and not _is_pem(place) else None for place in self._places)
        if state == self._state:
            return False
        for option, place in (("cert", cert), ("key", key), ("ca", ca)):
            if place and not _is_pem(place) and not _is_pem(pathlib.Path(place).read_text(errors="replace")):
                _misconfigured("file", f"the `{option}` file is not in PEM format: it has no -----BEGIN …----- line", place)
        try:
            if ca is None:
                context = ssl.create_default_context()
            elif _is_pem(ca):
                context = ssl.create_default_context(cadata=ca)
            else:
                context = ssl.create_default_context(cafile=ca)
            self._load(context, cert, key)
        except (ssl.SSLError, ValueError) as cause:
            where = None if _is_pem(cert) else cert
            if "MISMATCH" in str(cause):
                _misconfigured("pair", "the certificate does not match the private key", where, cause)
            _misconfigured("certificate", "the certificate or key cannot be read: both must be PEM, without a passphrase", where, cause)
        self.context = context
        self._state = state
        return True

    @staticmethod
    def _mark(path: str) -> Tuple[float, int, int]:
        try:
            with open(path, "rb") as file:
                found = os.stat(file.fileno())
        except OSError as cause:
            _misconfigured("file", "this file cannot be read", path, cause)
        return found.st_mtime, found.st_size, found.st_ino

    @staticmethod
    def _load(context: ssl.SSLContext, cert: str, key: str) -> None:
        # Not None, which would have OpenSSL ask for a passphrase on the terminal.
        if not _is_pem(cert) and not _is_pem(key):
            return context.load_cert_chain(cert, key, password="")
        # Python reads certificates from files only: a folder that nobody else may look into, for a moment.
        with tempfile.TemporaryDirectory() as folder:
            paths = []
            for name, place in (("cert", cert), ("key", key)):
                path = pathlib.Path(folder, name)
                path.write_text(place if _is_pem(place) else pathlib.Path(place).read_text())
                paths.append(path)
            return context.load_cert_chain(paths[0], paths[1], password="")
