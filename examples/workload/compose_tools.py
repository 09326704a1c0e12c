"""Docker Compose and an image registry on loopback, for demos and tests. Neither needs a Docker engine."""
import fcntl
import json
import os
import pathlib
import shutil
import socket
import subprocess
import time

INSTALLED = pathlib.Path(__file__).resolve().parents[2] / "build/compose"
USER, PASSWORD = "tester", "made-up-login"
PASSWORD_HASH = "$2b$04$IEoqcRRRumP7RBGyuif5Zu0SjhI1z.Ew3jpkWARcMSmY68AxaML8C"  # The registry accepts only bcrypt.


def has_compose(path: str) -> bool:
    for command in (["docker", "compose"], ["docker-compose"]):
        if shutil.which(command[0], path=path):
            done = subprocess.run([*command, "version", "--short"], env=os.environ | {"PATH": path}, capture_output=True, text=True)
            if done.returncode == 0 and not done.stdout.startswith("1."):
                return True
    return False


def compose_environment() -> dict[str, str]:
    """A PATH with Compose 2 or later. If the machine has none, this installs conda-forge's in build/compose."""
    path = f"{INSTALLED / 'bin'}:{os.environ['PATH']}"
    INSTALLED.parent.mkdir(exist_ok=True)
    with open(INSTALLED.with_suffix(".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not has_compose(path):
            if not shutil.which("micromamba"):
                raise SystemExit("install Docker Compose 2 or later (https://docs.docker.com/compose/install/linux/), or micromamba")
            subprocess.run(["micromamba", "create", "-q", "-y", "-p", str(INSTALLED), "-c", "conda-forge", "docker-compose"], check=True)
    return {"PATH": path}


class Registry:
    """Debian's docker-registry. With `login`, it admits only USER."""

    def __init__(self, folder: pathlib.Path, login: bool = False, port: int = 0) -> None:
        if not shutil.which("docker-registry") or not shutil.which("skopeo"):
            raise SystemExit("run 'apt install docker-registry skopeo'")
        # A socket that does not listen keeps the port from others, and the registry can still bind it: see socket(7).
        self.reservation = socket.socket()
        self.reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.reservation.bind(("127.0.0.1", port))
        self.port = self.reservation.getsockname()[1]
        self.address, self.folder = f"127.0.0.1:{self.port}", folder.resolve() / f"registry-{self.port}"
        self.folder.mkdir(parents=True, exist_ok=True)
        config = {"version": "0.1", "http": {"addr": self.address}, "storage": {"filesystem": {"rootdirectory": str(self.folder)}}}
        if login:
            (self.folder / "users").write_text(f"{USER}:{PASSWORD_HASH}\n")
            config["auth"] = {"htpasswd": {"realm": "test", "path": str(self.folder / "users")}}
        (self.folder / "config.yml").write_text(json.dumps(config))

    def __enter__(self) -> "Registry":
        with open(self.folder / "log", "wb") as log:
            # The registry would take skopeo's REGISTRY_AUTH_FILE for a setting of its own.
            self.process = subprocess.Popen(["docker-registry", "serve", self.folder / "config.yml"], stdout=log, stderr=log,
                                            env={"PATH": os.environ["PATH"]})
        deadline = time.monotonic() + 60
        while self.process.poll() is None and time.monotonic() < deadline:
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", self.port)) == 0:
                    return self
            time.sleep(0.02)
        self.__exit__()
        raise SystemExit("the registry did not start:\n" + (self.folder / "log").read_text())

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        self.process.wait()
        self.reservation.close()

    def push(self, image: pathlib.Path, name: str) -> str:
        """Uploads an OCI layout, or what `docker save` writes, and returns its reference. A layout stays uncompressed, which is faster."""
        source = ["--preserve-digests", f"oci:{image}"] if image.is_dir() else [f"docker-archive:{image}"]
        subprocess.run(["skopeo", "copy", "--quiet", "--dest-tls-verify=false", f"--dest-creds={USER}:{PASSWORD}", *source,
                        f"docker://{self.address}/{name}"], check=True)
        return f"{self.address}/{name}"

    def log_in(self, auth_file: pathlib.Path) -> None:
        subprocess.run(["skopeo", "login", "--tls-verify=false", f"--authfile={auth_file}", "-u", USER, "-p", PASSWORD, self.address],
                       check=True, stdout=subprocess.DEVNULL)
