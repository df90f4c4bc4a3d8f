"""Bazel 4's native sh_test."""

sh_test = native.sh_test
