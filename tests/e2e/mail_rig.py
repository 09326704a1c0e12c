"""A real SMTP server on loopback (aiosmtpd), and the mail that it has received."""
import asyncio
import email
import email.policy
import ssl
import subprocess
import threading

from aiosmtpd.smtp import SMTP, AuthResult


class Mailbox:
    """A context manager. `tls` is "starttls", "implicit" or None, and `login` is a required (user, password).

    Each of `mails` is an EmailMessage, with the envelope's `recipients` and the decoded `text`.
    While `reply` is set, such as to "451 Try again", the server refuses mail with it and counts that in `refused`.
    """
    host = "127.0.0.1"

    def __init__(self, folder, tls="starttls", login=None, port=0):
        self.tls, self.login, self.port = tls, login, port
        self.mails, self.reply, self.refused, self.taken = [], None, 0, 0
        self.changed = threading.Condition()
        self.ca_file, key = folder / "relay.crt", folder / "relay.key"
        if not key.exists():
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-days", "3650",
                            "-subj", "/CN=relay", "-addext", f"subjectAltName=DNS:localhost,IP:{self.host}", "-keyout", key, "-out", self.ca_file],
                           check=True, capture_output=True)
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(self.ca_file, key)

    def __enter__(self):
        self.loop = asyncio.new_event_loop()
        listening = self.loop.create_server(self.session, self.host, self.port, ssl=self.context if self.tls == "implicit" else None)
        self.server = self.loop.run_until_complete(listening)
        self.port = self.server.sockets[0].getsockname()[1]
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.loop.call_soon_threadsafe(self.server.close)
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        while tasks := asyncio.all_tasks(self.loop):
            for task in tasks:
                task.cancel()
            self.loop.run_until_complete(asyncio.wait(tasks))
        self.loop.close()

    def session(self):
        has_starttls = self.tls == "starttls"
        return SMTP(self, hostname="relay", loop=self.loop, enable_SMTPUTF8=True, tls_context=self.context if has_starttls else None,
                    require_starttls=has_starttls, auth_required=bool(self.login), auth_require_tls=has_starttls, authenticator=self.authenticate)

    def authenticate(self, _server, _session, _envelope, _mechanism, given):
        return AuthResult(success=(given.login.decode(), given.password.decode()) == self.login, handled=False)

    async def handle_DATA(self, _server, _session, envelope):
        with self.changed:
            self.changed.notify_all()
            if reply := self.reply:
                self.refused += 1
                return reply
            mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
            mail.recipients, mail.text = envelope.rcpt_tos, mail.get_content().replace("\r\n", "\n")
            self.mails.append(mail)
            return "250 OK"

    def wait(self, condition, seconds=60):
        """Returns the result of `condition()` once it is true. It is tried after each mail."""
        with self.changed:
            result = self.changed.wait_for(condition, seconds)
        assert result, f"the expected mail did not arrive; received: {[mail['Subject'] for mail in self.mails]}"
        return result

    def next(self, seconds=60):
        """The oldest mail that this method has not returned yet."""
        self.wait(lambda: len(self.mails) > self.taken, seconds)
        self.taken += 1
        return self.mails[self.taken - 1]
