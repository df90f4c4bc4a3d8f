"""Bazel 4's native C++ rules under the names that a newer Bazel loads from rules_cc."""

load(":native_globals.bzl", "NATIVE_CC_COMMON", "NATIVE_CC_INFO")

CcInfo = NATIVE_CC_INFO
cc_binary = native.cc_binary
cc_common = NATIVE_CC_COMMON
cc_import = native.cc_import
cc_library = native.cc_library
cc_proto_library = native.cc_proto_library
cc_test = native.cc_test
cc_toolchain = native.cc_toolchain
cc_toolchain_suite = native.cc_toolchain_suite
objc_library = native.objc_library
