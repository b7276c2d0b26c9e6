"""Settings for logging in, included by `config.settings`."""

from config.env import env_int

AUTH_APPS: list[str] = []
AUTH_MIDDLEWARE: list[str] = []

PODIUM_LOGIN_ATTEMPTS = env_int("PODIUM_LOGIN_ATTEMPTS", 10, 0, 1_000_000)  # that may fail in 5 minutes; 0: no limit

AUTH_PASSWORD_VALIDATORS = [
    {"NAME": "dashboard.passwords.Long", "OPTIONS": {"min_length": 10}},
    {"NAME": "dashboard.passwords.Unlike"},
    {"NAME": "dashboard.passwords.Uncommon"},
]
