"""A client for tests in which the server resets connections."""
import os
import ssl

from holdfast import Client


class ReconnectingClient(Client):
    """The server resets a connection whose caller or last transfer has lost its access. OpenSSL can report that as its own error."""

    def call(self, method, path, body=None, headers=None, retry=True):
        # Each of the server's threads resets its own connections at its next tick, so a new connection can be reset again.
        for _ in range(max(os.cpu_count(), 2)):
            try:
                return super().call(method, path, body, headers, retry=False)
            except (ssl.SSLEOFError, ConnectionError) if retry else ssl.SSLEOFError:
                self.close()
        return super().call(method, path, body, headers, retry=False)
