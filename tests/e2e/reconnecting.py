"""A client for tests in which the server resets connections."""
import ssl

from holdfast import Client


class ReconnectingClient(Client):
    """The server resets a connection whose caller or last transfer has lost its access. OpenSSL can report that as its own error."""

    def call(self, method, path, body=None, headers=None, retry=True):
        try:
            return super().call(method, path, body, headers, retry)
        except ssl.SSLEOFError:
            self.close()
            return super().call(method, path, body, headers, retry=False)
