"""WordPress on the host that it moves away from, and at the trustee."""
import contextlib
import json
import pathlib
import shutil
import subprocess
from collections.abc import Iterator

from app_site import AppSite
from deployment import TRUSTEE, stop_process
from former_host import FormerHost
from mocks import available_port
from wordpress_images import HERE, IMAGES, build_images
from wordpress_people import Account

# Its arguments are the URL, and the administrator's name and password. The installer would test its permalinks with a request.
INSTALL = """
define('WP_INSTALLING', true);
define('WP_SITEURL', $argv[1]);
$_SERVER['HTTP_HOST'] = 'wordpress.localhost';
require '/usr/share/wordpress/wp-load.php';
require ABSPATH . 'wp-admin/includes/upgrade.php';
add_filter('pre_http_request', fn() => new WP_Error('offline'));
add_filter('pre_wp_mail', '__return_true');
wp_install('Example', $argv[2], 'keeper@example.com', false, '', $argv[3]);
update_option('comment_previously_approved', 0);
update_option('comments_notify', 0);
update_option('show_avatars', 0);
"""
TLS = ("LoadModule ssl_module /usr/lib/apache2/modules/mod_ssl.so", "SSLEngine on", "SSLCertificateFile /etc/site.crt",
       "SSLCertificateKeyFile /etc/site.key")


def as_root(program: str, *arguments: str) -> list[str]:
    """A command for the database's container."""
    return ["sh", "-c", 'MYSQL_PWD=$MYSQL_ROOT_PASSWORD exec "$@"', "sh", program, "-u", "root", *arguments, "wordpress"]


class Site(AppSite):
    title, workload, health_path = "WordPress", "wordpress", "/wp-login.php"
    loads = ("database=existing/database.sql", "uploads=existing/uploads")

    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        super().__init__(binary, folder, cleanup, HERE, {service: IMAGES / service for service in build_images()})
        self.administrator = Account(self.port, "keeper")

    @contextlib.contextmanager
    def on_former_host(self) -> Iterator[None]:
        """Serves a new WordPress without Holdfast. Its administrator then stops it, and copies its data."""
        host, port = FormerHost(self), available_port("127.0.0.1", 0)
        host.services["database"]["command"] = ["mysqld", "--bind-address=127.0.0.1", f"--port={port}"]
        host.services["app"]["environment"]["WORDPRESS_DB_HOST"] = f"127.0.0.1:{port}"
        host.services["app"]["command"] = ["apache2", "-DFOREGROUND", "-DFORMER_HOST",
                                           *(f"-c{each}" for each in (*TLS, f"Listen 127.0.0.1:{self.port.number}"))]
        ping = host.inside("database", "mariadb-admin", "ping", "--silent", "-h", "127.0.0.1", f"--port={port}")
        with host.unpacked(), host.service("database", lambda: subprocess.run(ping, capture_output=True).returncode == 0):
            host.execute("app", "php.default", "-r", INSTALL, self.port.url, self.administrator.name, self.administrator.password)
            with host.service("app", lambda: self.port.responds(self.health_path)):
                self.administrator.log_in()
                yield
            (host.existing / "database.sql").write_bytes(host.execute("database", *as_root("mariadb-dump", "--single-transaction")))

    def take_snapshot(self) -> str:
        taken = self.deployment.holdfast("workload", "snapshot", self.workload, "--json", "--as", TRUSTEE, shows="nothing")
        return str(json.loads(taken)["snapshots"][0]["snapshot"])

    def restore(self, snapshot: str) -> None:
        """Returns at the port's first response."""
        stop_process(self.process)
        shutil.rmtree(self.volumes)
        self.run("--restore", snapshot)
        self.wait(lambda: f"restored snapshot {snapshot}" in self.messages(), "the restore")
        self.wait(lambda: self.port.responds(self.health_path), "the restored WordPress")
