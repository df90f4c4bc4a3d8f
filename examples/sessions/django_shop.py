"""A Django application that keeps its sessions in Slipstream. README.md says how to run it."""

# Django comes without types.
# mypy: disable-error-code="import"

import os

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, JsonResponse
from django.urls import path
from django.views.decorators.http import require_GET, require_POST

settings.configure(
    ROOT_URLCONF=__name__,
    SECRET_KEY=os.environ["SECRET"],
    ALLOWED_HOSTS=["shop.example"],
    MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
    SESSION_ENGINE="slipstream_kv.django",
    # A session ends half an hour after its last request.
    SESSION_COOKIE_AGE=30 * 60,
    SESSION_SAVE_EVERY_REQUEST=True,
    CACHES={
        "default": {
            "BACKEND": "slipstream_kv.django.Cache",
            "LOCATION": os.environ["NODES"],
            "OPTIONS": {"tls_dir": "app", "timeout": float(os.environ.get("TIMEOUT", 10))},
        }
    },
)


def account(request: HttpRequest) -> JsonResponse:
  return JsonResponse({"user": request.session.get("user"), "cart": request.session.get("cart")})


def login(request: HttpRequest) -> JsonResponse:
  # Check the password here.
  request.session.cycle_key()
  request.session["user"] = request.POST["user"]
  return account(request)


def fill_cart(request: HttpRequest) -> JsonResponse:
  if "user" in request.session:
    request.session["cart"] = request.POST["cart"]
  return account(request)


def logout(request: HttpRequest) -> JsonResponse:
  request.session.flush()
  return account(request)


urlpatterns = [
    path("account", require_GET(account)),
    path("login", require_POST(login)),
    path("cart", require_POST(fill_cart)),
    path("logout", require_POST(logout)),
]
application = get_wsgi_application()
