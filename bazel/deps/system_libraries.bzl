"""A repository that holds what pkg-config says about the system's libraries.

Where a library is missing, its target in //bazel/deps fails to build, and nothing else does: who
wants the engine alone needs no gRPC.
"""

load(":build_inputs.bzl", "ask_compiler", "write_build_inputs")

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
    "leveldb": ("leveldb/db.h", ["-lleveldb"]),
    "spdlog": ("spdlog/spdlog.h", []),
    "tomlplusplus": ("toml++/toml.h", []),
}

# No program that ships links these.
_FOR_TESTS = ["benchmark", "gtest", "gtest_main", "leveldb", "lmdb", "tkrzw"]

# They stay shared in every program: glibc looks names up by modules of the system that it runs on.
_GLIBC = ["-lc", "-ldl", "-lm", "-lpthread", "-lrt"]

_BUILD = """
exports_files(glob(["module.modulemap"], allow_empty = True))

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
            path = ask_compiler(ctx, "-print-file-name=" + name).stdout.strip()
            if path.startswith("/"):
                ctx.symlink(path, "archives/" + name)

def _pkg_config(ctx, flag, modules):
    """Returns the flags that pkg-config prints, or None if a module is missing."""
    result = ctx.execute([ctx.os.environ.get("PKG_CONFIG", "pkg-config"), flag] + modules)
    if result.return_code != 0:
        return None
    return [flag for flag in result.stdout.strip().split(" ") if flag]

def _has_header(ctx, header):
    ctx.file("probe.c", "#if !__has_include(<%s>)\n#error\n#endif\n" % header)
    return ask_compiler(ctx, "-E", "probe.c").return_code == 0

def _system_libraries_impl(ctx):
    linkopts = {}
    defines = {}
    missing = []
    versions = []
    for library, (header, libs) in _HEADERS.items():
        if _has_header(ctx, header):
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
        macros = [flag[len("-D"):] for flag in cflags if flag.startswith("-D")]

        # Offsets have 64 bits without this macro, and GCC would refuse the precompiled headers.
        defines[library] = [macro for macro in macros if macro != "_FILE_OFFSET_BITS=64"]
        versions.append(str(_pkg_config(ctx, "--modversion", modules)))
    write_build_inputs(ctx, versions)
    _gather_archives(ctx, linkopts)
    ctx.file("BUILD.bazel", _BUILD)
    ctx.file(
        "flags.bzl",
        "LINKOPTS = %r\n\nDEFINES = %r\n\nMISSING = %r\n" % (linkopts, defines, missing),
    )

system_libraries = repository_rule(
    implementation = _system_libraries_impl,
    configure = True,
    environ = ["CC", "DPKG_ADMINDIR", "PKG_CONFIG"],
    local = True,
)
