"""django_app.py ENDPOINTS TLS_DIR: a site with Django's own sessions. Prints its port."""

import sys
from wsgiref.simple_server import make_server

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse
from django.urls import path


def login(request):
  request.session.cycle_key()
  request.session["user"] = request.GET["user"]
  return HttpResponse()


def whoami(request):
  return HttpResponse(request.session.get("user", "nobody"))


def logout(request):
  request.session.flush()
  return HttpResponse()


urlpatterns = [path(view.__name__, view) for view in (login, whoami, logout)]

if __name__ == "__main__":
  settings.configure(
      ROOT_URLCONF=__name__, SECRET_KEY="of a test", ALLOWED_HOSTS=["127.0.0.1"],
      MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
      SESSION_ENGINE="django.contrib.sessions.backends.cache",
      SESSION_SAVE_EVERY_REQUEST=True,
      CACHES={"default": {"BACKEND": "slipstream_kv.django.Cache", "LOCATION": sys.argv[1],
                          "OPTIONS": {"tls_dir": sys.argv[2], "timeout": 30}}})
  server = make_server("127.0.0.1", 0, get_wsgi_application())
  print(server.server_port, flush=True)
  server.serve_forever()
