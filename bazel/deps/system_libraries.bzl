"""A repository that holds what pkg-config says about the system's libraries.

Where a library is missing, its target in //bazel/deps fails to build, and nothing else does: who
wants the engine alone needs no gRPC.
"""

# Target in //bazel/deps -> pkg-config modules. Abseil is cut as its include folders are.
_LIBRARIES = {
    "absl_base": ["absl_base", "absl_core_headers"],
    "absl_cleanup": ["absl_cleanup"],
    "absl_container": [
        "absl_btree",
        "absl_fixed_array",
        "absl_flat_hash_map",
        "absl_flat_hash_set",
        "absl_inlined_vector",
        "absl_node_hash_map",
        "absl_node_hash_set",
    ],
    "absl_functional": ["absl_any_invocable", "absl_bind_front", "absl_function_ref"],
    "absl_hash": ["absl_hash"],
    "absl_numeric": ["absl_bits", "absl_int128"],
    "absl_random": ["absl_random_distributions", "absl_random_random"],
    "absl_status": ["absl_status", "absl_statusor"],
    "absl_strings": ["absl_cord", "absl_str_format", "absl_strings"],
    "absl_synchronization": ["absl_synchronization"],
    "absl_time": ["absl_time"],
    "absl_types": ["absl_optional", "absl_span", "absl_variant"],
    "benchmark": ["benchmark"],
    "cli11": ["CLI11"],
    "event": ["libevent", "libevent_openssl"],
    "grpc": ["grpc++", "protobuf"],
    "gtest": ["gmock"],
    "gtest_main": ["gmock_main"],
    "hiredis": ["hiredis"],
    "isal": ["libisal"],
    "lmdb": ["lmdb"],
    "lua": ["lua5.1"],
    "lz4": ["liblz4"],
    "nlohmann_json": ["nlohmann_json"],
    "openssl": ["libcrypto"],
    "openssl_ssl": ["libssl"],
    "protobuf": ["protobuf"],
    # No target: what gRPC's static form needs beyond its own list, on Debian 13.
    "re2": ["re2"],
    "tkrzw": ["tkrzw"],
    "uring": ["liburing"],
    "zstd": ["libzstd"],
}

# Where pkg-config says nothing, or not what is wanted: a header that shows that the library is
# there, and what to link. spdlog and toml++ each compile into the one file that includes them.
_HEADERS = {
    "leveldb": ("/usr/include/leveldb/db.h", ["-lleveldb"]),
    "spdlog": ("/usr/include/spdlog/spdlog.h", []),
    "tomlplusplus": ("/usr/include/toml++/toml.h", []),
}

# The Debian packages that objects and generated code are made of, or made with.
_BUILD_PACKAGES = ["*-dev", "binutils", "clang*", "g++*", "lld*", "protobuf-compiler*"]

# No program that ships links these.
_FOR_TESTS = ["benchmark", "gtest", "gtest_main", "leveldb", "lmdb", "tkrzw"]

# They stay shared in every program: glibc looks names up by modules of the system that it runs on.
_GLIBC = ["-lc", "-ldl", "-lm", "-lpthread", "-lrt"]

_BUILD = """
filegroup(
    name = "archives",
    srcs = glob(["archives/*.a"], allow_empty = True),
    visibility = ["//visibility:public"],
)
"""

def _gather_archives(ctx, linkopts):
    """Fills the folder archives/ with the static form of each library that has one."""
    flags = ["-lgrpc++_reflection", "-lstdc++"]
    for library in linkopts:
        flags += [] if library in _FOR_TESTS else linkopts[library]
    for flag in depset(flags).to_list():
        if flag.startswith("-l") and flag not in _GLIBC:
            name = "lib%s.a" % flag[len("-l"):]
            path = ctx.execute(["cc", "-print-file-name=" + name]).stdout.strip()
            if path.startswith("/"):
                ctx.symlink(path, "archives/" + name)

def _pkg_config(ctx, flag, modules):
    """Returns the flags that pkg-config prints, or None if a module is missing."""
    result = ctx.execute(["pkg-config", flag] + modules)
    if result.return_code != 0:
        return None
    return [flag for flag in result.stdout.strip().split(" ") if flag]

def _compiler_version(ctx):
    """Returns the first line that the compiler prints about itself."""
    return ctx.execute([ctx.os.environ.get("CC", "cc"), "--version"]).stdout.split("\n")[0]

def _package_versions(ctx):
    """Returns a line for each package that the build uses; without dpkg, for each library."""
    if not ctx.which("dpkg-query"):
        return [str(_pkg_config(ctx, "--modversion", modules)) for modules in _LIBRARIES.values()]

    # dpkg also lists packages that it has only heard of, without a version.
    lines = ctx.execute(["dpkg-query", "--show"] + _BUILD_PACKAGES).stdout.splitlines()
    return [line for line in lines if not line.endswith("\t")]

def _system_libraries_impl(ctx):
    linkopts = {}
    defines = {}
    missing = []
    for library, (header, libs) in _HEADERS.items():
        if ctx.path(header).exists:
            linkopts[library] = libs
        else:
            missing.append(library)
    for library, modules in _LIBRARIES.items():
        libs = _pkg_config(ctx, "--libs", modules)
        if libs == None:
            missing.append(library)
            continue

        # The lists are generous (gRPC's names ninety libraries): link only what is used.
        linkopts[library] = ["-Wl,--push-state,--as-needed"] + libs + ["-Wl,--pop-state"]
        cflags = _pkg_config(ctx, "--cflags-only-other", modules)
        defines[library] = [flag[len("-D"):] for flag in cflags if flag.startswith("-D")]
    compiler = _compiler_version(ctx)
    clang = compiler.partition("clang version ")[2].partition(".")[0]
    versions = "\n".join([compiler] + _package_versions(ctx))
    ctx.file(
        "versions.bzl",
        "CLANG_VERSION = %r\n\nPACKAGE_VERSIONS = %r\n" % (int(clang) if clang else None, versions),
    )
    _gather_archives(ctx, linkopts)
    ctx.file("BUILD.bazel", _BUILD)
    ctx.file(
        "flags.bzl",
        "LINKOPTS = %r\n\nDEFINES = %r\n\nMISSING = %r\n" % (linkopts, defines, missing),
    )

system_libraries = repository_rule(
    implementation = _system_libraries_impl,
    configure = True,
    environ = ["CC"],
    local = True,
)
