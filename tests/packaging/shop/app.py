"""The guide's app. POST signs an address up and mails it, and GET lists all data."""
import contextlib
import http.server
import json
import os
import pathlib
import smtplib

import psycopg2

UPLOADS = pathlib.Path("/srv/uploads")


def sql(statement, *values):
    with contextlib.closing(psycopg2.connect(os.environ["DATABASE_URL"])) as database, database, database.cursor() as cursor:
        cursor.execute(statement, values)
        return [row[0] for row in cursor] if cursor.description else None


class Shop(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"version": os.environ["VERSION"], "users": sql("SELECT email FROM users ORDER BY id"),
                                     "admins": sql("SELECT email FROM users WHERE is_admin"),
                                     "orders": sql("SELECT city FROM orders ORDER BY id"), "uploads": sorted(os.listdir(UPLOADS))}).encode())

    def do_POST(self):
        address = self.rfile.read(int(self.headers["Content-Length"])).decode()
        (number,) = sql("INSERT INTO users (email, avatar) VALUES (%s, currval('users_id_seq') || '.png') RETURNING id", address)
        (UPLOADS / f"{number}.png").touch()
        with contextlib.suppress(OSError), smtplib.SMTP(os.environ["SMTP_HOST"], 587) as relay:
            relay.starttls()
            relay.login("shop", os.environ["SMTP_PASSWORD"])
            relay.sendmail("shop@shop.example", address, "Subject: Welcome\n\nWelcome to the shop.")
        self.do_GET()


sql(pathlib.Path(__file__).with_name("schema.sql").read_text())
http.server.ThreadingHTTPServer(("", 8000), Shop).serve_forever()
