"""Bazel 4's own CcInfo and cc_common: defs.bzl cannot give a global the name that it has."""

NATIVE_CC_INFO = CcInfo
NATIVE_CC_COMMON = cc_common
