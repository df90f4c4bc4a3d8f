"""Bazel 4's native sh_binary."""

sh_binary = native.sh_binary
