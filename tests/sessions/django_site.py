"""django_site.py ENDPOINTS OPTIONS: a site as sessions_test.py needs it. Prints its port."""

import json
import socketserver
import sys
from wsgiref import simple_server

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import JsonResponse
from django.urls import path


def view(request, route):
  session, form = request.session, request.POST
  if route == "login":
    session.cycle_key()
  if route == "logout":
    session.flush()
  for name in {"user", "cart"} & set(form):
    session[name] = form[name]
  if "early" in form:
    session.save()
  if "lifetime" in form:
    session.set_expiry(int(form["lifetime"]))
  return JsonResponse({"user": session.get("user"), "cart": session.get("cart")})


urlpatterns = [path("<route>", view)]


class Server(socketserver.ThreadingMixIn, simple_server.WSGIServer):
  request_queue_size = 128


class Handler(simple_server.WSGIRequestHandler):

  def log_message(self, *_):
    pass


def main():
  options = json.loads(sys.argv[2])
  if "level" in options:
    options["session_level"] = options.pop("level")
  settings.configure(
      ROOT_URLCONF=__name__, SECRET_KEY="of a test", ALLOWED_HOSTS=["shop.example"],
      MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
      SESSION_ENGINE=options.pop("engine", "django.contrib.sessions.backends.cache"),
      SESSION_COOKIE_AGE=options.pop("lifetime"),
      SESSION_SAVE_EVERY_REQUEST=options.pop("slides"),
      CACHES={"default": {"BACKEND": "slipstream_kv.django.Cache", "LOCATION": sys.argv[1],
                          "OPTIONS": options}})
  server = simple_server.make_server("127.0.0.1", 0, get_wsgi_application(), Server, Handler)
  print(server.server_port, flush=True)
  server.serve_forever()


if __name__ == "__main__":
  main()
