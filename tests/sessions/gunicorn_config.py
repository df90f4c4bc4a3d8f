"""Lets gunicorn read the cache before it forks, as an application that warms up does."""


def when_ready(_server):
  from django.core.cache import cache
  cache.get("greeting")
