"""The shop uses SQLite, or PostgreSQL if PGDATABASE is set. OVERWATCH_URL and OVERWATCH_KEY select the cluster."""

import os
from pathlib import Path

INSTALLED_APPS = ["overwatch.django", "shop"]

if "PGDATABASE" in os.environ:  # the driver reads PGHOST, PGPORT, PGUSER and PGPASSWORD
    DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}}
else:
    DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": f"{Path(__file__).parent}.sqlite3"}}

SECRET_KEY = "an example that signs nothing"
ALLOWED_HOSTS = ["127.0.0.1", "localhost"]
ROOT_URLCONF = "shop.urls"
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
USE_TZ = True
EMAIL_BACKEND = "django.core.mail.backends.console.EmailBackend"
