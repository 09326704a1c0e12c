"""A stock Django site with the auth and admin apps. Nothing in it knows about Holdfast."""
import os
import pathlib


def secret(name: str) -> str:
    return pathlib.Path("/run/secrets", name).read_text().strip()


SECRET_KEY = secret("secret-key")
ALLOWED_HOSTS = ["127.0.0.1", ".localhost"]
LANGUAGE_CODE = os.environ.get("LANGUAGE_CODE", "en-us")
ROOT_URLCONF = "urls"
STATIC_URL = "/static/"
LOGIN_URL = "/admin/login/"
USE_TZ = True
TIME_ZONE = "UTC"

INSTALLED_APPS = [f"django.contrib.{name}" for name in ("admin", "auth", "contenttypes", "sessions", "messages", "staticfiles")]
INSTALLED_APPS += os.environ.get("EXTRA_APPS", "").split()
MIDDLEWARE = [
    "django.middleware.security.SecurityMiddleware",
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.common.CommonMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "django.contrib.messages.middleware.MessageMiddleware",
    "django.middleware.clickjacking.XFrameOptionsMiddleware",
]
TEMPLATES = [{
    "BACKEND": "django.template.backends.django.DjangoTemplates",
    "APP_DIRS": True,
    "OPTIONS": {"context_processors": ["django.template.context_processors.request", "django.contrib.auth.context_processors.auth",
                                       "django.contrib.messages.context_processors.messages"]},
}]
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "HOST": os.environ.get("PGHOST", "127.0.0.1"),
                         "PORT": os.environ.get("PGPORT", "5432"),
                         "NAME": "postgres", "USER": "django", "PASSWORD": secret("database-password"), "CONN_MAX_AGE": 600}}

EMAIL_HOST = os.environ.get("EMAIL_HOST", "localhost")
EMAIL_PORT = int(os.environ.get("EMAIL_PORT", "587"))
EMAIL_USE_TLS = True
DEFAULT_FROM_EMAIL = "accounts@site.example"

LOGGING = {"version": 1, "disable_existing_loggers": False, "handlers": {"console": {"class": "logging.StreamHandler"}},
           "root": {"handlers": ["console"], "level": "WARNING"}}
