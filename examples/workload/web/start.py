"""Waits for the database, migrates it, creates the first accounts, and runs gunicorn.

Arguments select single steps. Replicas must not migrate at the same time, so in a cluster a Job does that.
"""
# mypy: disable-error-code="import"
import os
import sys
import time
from collections.abc import Callable

import django
from django.contrib.auth import get_user_model
from django.core.management import call_command
from django.db import DatabaseError, connection, transaction
from gunicorn.app.wsgiapp import run

from settings import secret

DATABASE_WAIT_SECONDS = 120


def wait_for_database(query: Callable[[], object]) -> None:
    """A workload's containers start at the same time."""
    deadline = time.monotonic() + DATABASE_WAIT_SECONDS
    while True:
        try:
            query()
            return
        except DatabaseError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.2)


def migrate() -> None:
    wait_for_database(connection.ensure_connection)
    call_command("migrate", verbosity=0)
    if statements := os.environ.get("MIGRATION"):
        with transaction.atomic(), connection.cursor() as cursor:
            cursor.execute(statements)


def flush() -> None:
    call_command("flush", interactive=False)


def seed() -> None:
    users = get_user_model().objects
    if not users.exists():
        users.create_superuser("admin", "admin@site.example", secret("admin-password"))
        users.create_user("mira", "mira@example.com", os.urandom(16).hex(), first_name="Mira")
        for name in ("noah", "omar", "priya"):
            users.create_user(name, f"{name}@example.com", first_name=name.title())


def wait_for_tables() -> None:
    wait_for_database(get_user_model().objects.exists)


def serve() -> None:
    connection.close()  # The workers must not share it.
    sys.argv = ["gunicorn", "--bind", f"{os.environ.get('ADDRESS', '127.0.0.1')}:{os.environ.get('PORT', '8000')}", "--threads", "8", "--preload",
                "django.core.wsgi:get_wsgi_application()"]
    run()


def main() -> None:
    os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
    django.setup()
    steps = {"migrate": migrate, "flush": flush, "seed": seed, "wait": wait_for_tables, "serve": serve}
    for name in sys.argv[1:] or ["migrate", "seed", "serve"]:
        steps[name]()


if __name__ == "__main__":
    main()
