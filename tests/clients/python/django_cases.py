"""The backend for Django drops no setting without a word. Its calls: tests/sessions."""

from django.conf import settings
from django.core.cache import caches

from case import NODE, check


def open_cache(**entry: object) -> object:
  settings.configure(
      CACHES={"default": {"BACKEND": "slipstream_kv.django.Cache", "LOCATION": NODE, **entry}})
  return caches["default"]


def test_the_settings_of_django_bring_no_warning() -> None:
  open_cache(TIMEOUT=60, KEY_PREFIX="site", VERSION=2, KEY_FUNCTION=None, OPTIONS={"timeout": 1})


def test_it_warns_of_an_option_that_stands_outside_the_options() -> None:
  with check.assertWarnsRegex(UserWarning, r"TLS_DIR \(use tls_dir in OPTIONS\)"):
    open_cache(TLS_DIR="app")


def test_the_name_of_an_option_in_node_js_is_refused_and_the_right_one_named() -> None:
  with check.assertRaisesRegex(ValueError, r"maxAgeMs \(use max_age in OPTIONS, in seconds\)"):
    open_cache(OPTIONS={"maxAgeMs": 1000})
