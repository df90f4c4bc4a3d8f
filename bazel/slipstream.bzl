"""Every rule of the project, so that flags and features are set in one place."""

load("@rules_cc//cc:defs.bzl", "CcInfo", "cc_binary", "cc_library", "cc_test")
load("@rules_shell//shell:sh_binary.bzl", "sh_binary")
load("@rules_shell//shell:sh_test.bzl", "sh_test")
load("@system_libraries//:flags.bzl", "DEFINES", "LINKOPTS", "MISSING")
load(
    "@system_libraries//:versions.bzl",
    "CLANG_VERSION",
    "GCC_VERSION",
    "OPTIONAL_PACKAGE_VERSIONS",
)
load("//bazel:unity.bzl", "joined_sources", "joined_tests")
load("//bazel/precompiled:precompiled_headers.bzl", "precompiled_headers")

# Where this repository lies in the workspace that builds it: "" if it is that workspace.
_ROOT = Label("//bazel").workspace_root

# A target may include only headers of the targets that it names in deps.
_FEATURES = [] if _ROOT else ["layering_check"]

# The exec_properties of a target that is built with packages of `tools/setup.sh --all`.
OPTIONAL_PACKAGES = {"optional_package_versions": OPTIONAL_PACKAGE_VERSIONS}

# Here .bazelrc says so. Another workspace has a .bazelrc of its own.
_LANGUAGE = ["-std=c++23"] if _ROOT else []

_COMPILER_WARNINGS = [
    "-Wthread-safety",
    # Debian's Abseil includes <ciso646>, which warns.
    "-Wno-#warnings",
    # Debian 12's std::stable_sort calls what its own library deprecates.
    "-Wno-deprecated-declarations",
] if CLANG_VERSION else [
    "-Winvalid-pch",
    # Debian's Abseil includes <ciso646>, which warns.
    "-Wno-cpp",
    # It takes each move of an absl::InlinedVector for a read of uninitialized memory.
    "-Wno-maybe-uninitialized",
    # It takes each file of a unity build for a header.
    "-Wno-subobject-linkage",
]

# Warnings are errors only with the compiler that the project is checked with. A later one has new
# warnings, which must not stop somebody who only wants to install.
_WARNINGS = ["-w"] if _ROOT else [
    "-Wall",
    "-Wextra",
    # Options are structs with defaults, of which a caller names a few.
    "-Wno-missing-field-initializers",
] + _COMPILER_WARNINGS + (["-Werror"] if GCC_VERSION == 16 else [])

# clang spells the symbols of some templates otherwise than the g++ that has built Debian's
# libraries. The linker would not find those.
_SYMBOLS = ["-fclang-abi-compat=17"] if CLANG_VERSION else []

# The linkopts of a program that ships. Its hosts have Debian's C++ library, which is older than
# that of GCC 16. So the program has a copy of its own, and hides it from Debian's libraries.
OWN_CPP_LIBRARY = ["-l:libstdc++.a", "-Wl,--exclude-libs,libstdc++.a"] if GCC_VERSION else []

# How a compiler is given a set of //bazel/precompiled. GCC looks for NAME.h.gch beside NAME.h.
_PRECOMPILED = "-include-pch %s.pch" if CLANG_VERSION else "-include %s.h"

# Debian's Abseil counts on a header that the C++ library of GCC 16 no longer includes for it.
_NOT_PRECOMPILED = ["-include cstdint"] if GCC_VERSION else []

# There is no -march: the programs run on every processor of their architecture. OpenSSL and ISA-L
# choose the instructions for SHA-256 and CRC32C at run time.
_COPTS = _LANGUAGE + _SYMBOLS + _WARNINGS

# By the kind of a target. Optimizing a test's own file takes longer than it saves. GCC finds a
# dangling else in each assertion of GoogleTest that follows an if.
_KIND_COPTS = {
    "": [],
    "_test": ["-O0", "-U_FORTIFY_SOURCE", "-Wno-dangling-else"],
}

# What files of every layer include. BUILD files name the rest, which tells them apart.
_ABSEIL = ["//bazel/deps:absl_" + part for part in [
    "base",
    "container",
    "functional",
    "status",
    "strings",
    "synchronization",
    "time",
    "types",
]]
_CHECKS = [
    "//base:check",
    "//base:status_macros",
]

# The tags of tests beyond the default tier: tools/test/groups.py.
_TIER_TAGS = ["all_only", "release_only"]

def _with_tier(tags):
    """Returns the tags of a test, so that `//...` means the default tier.

    A test of a deeper tier becomes manual, since a tag filter would also drop it where it is named
    by its label. A test that is manual already is in no tier: a script runs it.
    """
    others = [tag for tag in tags if tag not in _TIER_TAGS]
    return others if "manual" in tags or others == tags else tags + ["manual"]

def _with_everyday(deps):
    """Returns deps, each once, with what need not be named."""
    folder = native.package_name().split("/")[0]
    if folder == "bazel":
        return deps
    everyday = _ABSEIL if folder == "base" else _ABSEIL + _CHECKS
    return {dep: None for dep in deps + everyday}.keys()

def _compilation(copts, deps, kind = "", precompiled = True):
    """Returns copts and deps of a target, with the set of //bazel/precompiled that suits it."""
    copts = _COPTS + _KIND_COPTS[kind] + copts
    deps = _with_everyday(deps)
    in_bazel = native.package_name().split("/")[0] == "bazel"
    if not precompiled or _ROOT or in_bazel:
        return {"copts": copts + _NOT_PRECOMPILED, "deps": deps}
    wire = [dep for dep in deps if dep.endswith(("grpc", "_cc_proto", "/rpc", ":test_server"))]
    headers = ("grpc" if wire else "everyday") + kind
    return {
        "copts": copts + select({
            "//bazel/precompiled:on": [_PRECOMPILED % ("$(BINDIR)/bazel/precompiled/" + headers)],
            "//conditions:default": _NOT_PRECOMPILED,
        }),
        "deps": deps + select({
            "//bazel/precompiled:on": ["//bazel/precompiled:" + headers],
            "//conditions:default": [],
        }),
    }

def slipstream_precompiled_headers(name, headers, kind = ""):
    """A set of //bazel/precompiled."""
    defines = DEFINES.get("absl_base", []) + (DEFINES.get("gtest", []) if kind == "_test" else [])
    precompiled_headers(
        name = name,
        copts = _COPTS + _KIND_COPTS[kind] + ["-D" + one for one in defines],
        headers = headers,
        tags = ["manual"],
        visibility = ["//:base_users"],
    )

def slipstream_cc_library(
        name,
        srcs = None,
        hdrs = None,
        copts = [],
        deps = [],
        layering_check = True,
        **kwargs):
    """A library; its files are NAME.cc and NAME.h, or the one there is, unless they are named.

    Args:
      layering_check: False if it includes a header that `tools/setup.sh --build-only` does not
        install. The check knows only the headers of //bazel/deps:debian_packages.txt.
    """
    if srcs == None and hdrs == None:
        srcs = native.glob([name + ".cc"], allow_empty = True)
        hdrs = native.glob([name + ".h"], allow_empty = True)

    # The precompiled headers are made for files with the check.
    kwargs.update(_compilation(copts, deps, precompiled = layering_check))
    cc_library(
        name = name,
        srcs = srcs,
        hdrs = hdrs,
        features = _FEATURES if layering_check else [],
        # A shared library of ours would not carry its own dependencies on the system's libraries,
        # and --as-needed would then drop them.
        linkstatic = True,
        **kwargs
    )

def slipstream_cc_binary(name, srcs = None, copts = [], deps = [], **kwargs):
    """A program; unless it is named, its file is NAME.cc."""
    kwargs.update(_compilation(copts, deps))
    cc_binary(
        name = name,
        srcs = [name + ".cc"] if srcs == None else srcs,
        features = _FEATURES,
        **kwargs
    )

def slipstream_cc_portable_binary(name, deps):
    """A program for other distributions: the same objects, linked with static libraries.

    What has no static form is looked for in ../lib/slipstream, where tools/package.sh puts it.
    """
    archives = Label("@system_libraries//:archives")
    cc_binary(
        name = name,
        additional_linker_inputs = [archives],
        linkopts = [
            # The linker takes each library from the first folder that has it in any form.
            "-L%s/archives" % archives.workspace_root,
            "-Wl,-rpath,$$ORIGIN/../lib/slipstream",
        ] + LINKOPTS.get("re2", []),
        tags = ["manual"],
        deps = deps + ["//bazel/portable:arc4random"],
    )

def slipstream_cc_test(
        name,
        size = "small",
        srcs = None,
        copts = [],
        deps = [],
        layering_check = True,
        tags = [],
        **kwargs):
    """A program of NAME.cc alone; main(), gtest, gmock and status_matchers.h come with it."""
    deps = deps + ["//base/testing:status_matchers", "//bazel/deps:gtest_main"]
    kwargs.update(_compilation(copts, deps, "_test", precompiled = layering_check))
    cc_test(
        name = name,
        size = size,
        srcs = srcs or [name + ".cc"],
        features = _FEATURES if layering_check else [],
        tags = _with_tier(tags),
        **kwargs
    )

def slipstream_sh_test(name, sample = False, shorter = {}, alone = False, tags = [], **kwargs):
    """A test that is a program or a script.

    Args:
      sample: if True, the test needs --all, and the plain tools/test.sh runs NAME_sample_test. That
        is the same program with SLIPSTREAM_TEST_SAMPLE set: see base/testing/sample.h, and main()
        in tests/harness/case.py.
      shorter: variables with which --all runs the test, as NAME_shorter_test. The test itself then
        needs --release.
      alone: if True, the cases with @harness.alone are a test of their own, NAME_alone_test.
    """
    stem = name[:-len("_test")]
    tier = ["release_only"] if shorter else ["all_only"] if sample else []
    env = {"SLIPSTREAM_TEST_ALONE": "none"} if alone else {}
    if sample:
        sh_test(
            name = stem + "_sample_test",
            env = dict(env, SLIPSTREAM_TEST_SAMPLE = "1"),
            tags = _with_tier(tags + ["sample"]),
            **dict(kwargs, shard_count = None)
        )
    if shorter:
        sh_test(
            name = stem + "_shorter_test",
            env = dict(env, **shorter),
            tags = _with_tier(tags + ["all_only"]),
            **kwargs
        )
    if alone:
        sh_test(
            name = stem + "_alone_test",
            env = {"SLIPSTREAM_TEST_ALONE": "only"},
            tags = _with_tier(tags + tier + ["solo"]),
            **kwargs
        )
    sh_test(name = name, env = env, tags = _with_tier(tags + tier), **kwargs)

def _python_program(srcs, args, data):
    """Returns the attributes of a rule that runs the one file in srcs through tests/python.sh."""
    (main,) = srcs
    return {
        "args": [native.package_name() + "/" + main] + args,
        "data": {label: None for label in srcs + data + ["//tests/harness"]}.keys(),
        "srcs": ["//tests:python.sh"],
    }

def slipstream_py_test(name, srcs, args = [], data = [], **kwargs):
    """A Python test with tests/harness. Otherwise as slipstream_sh_test.

    Args:
      srcs: its main file.
      data: the programs that it runs, and the files and other modules that it needs.
    """
    kwargs.update(_python_program(srcs, args, data))
    slipstream_sh_test(name = name, **kwargs)

def slipstream_py_binary(name, srcs, args = [], data = [], **kwargs):
    """As slipstream_py_test, for `bazel run`."""
    kwargs.update(_python_program(srcs, args, data))
    sh_binary(name = name, **kwargs)

def slipstream_cc_tests(name = "test_program", apart = [], deps = [], options = {}, tags = []):
    """One program of all NAME_test.cc of a folder, and for each a test NAME_test that runs it.

    Args:
      apart: files that belong to other targets of the folder.
      options: what a test takes, by its name: a size, shards, a sample, data, more tags.
      tags: of all tests.
    """
    srcs = native.glob(["*_test.cc"], exclude = apart, allow_empty = True)
    if not srcs:
        return
    deps = deps + [
        "//base/testing:folder_main",
        "//base/testing:sample",
        "//base/testing:status_matchers",
        "//bazel/deps:gtest",
    ]
    cc_binary(
        name = name,
        testonly = True,
        srcs = joined_tests(name, srcs),
        features = _FEATURES,
        **_compilation([], deps, "_test")
    )
    for src in srcs:
        test = src[:-len(".cc")]
        attributes = dict({"size": "small"}, **options.get(test, {}))
        attributes["tags"] = tags + attributes.get("tags", [])
        slipstream_sh_test(name = test, srcs = [name], args = [src], **attributes)

def slipstream_cc_benchmark(name, copts = [], deps = [], tags = [], **kwargs):
    """A Google Benchmark of NAME.cc; main() comes with it."""
    deps = deps + ["//base/testing:benchmark_main", "//bazel/deps:benchmark"]
    kwargs.update(_compilation(copts, deps))
    cc_binary(
        name = name,
        testonly = True,
        srcs = [name + ".cc"],
        features = _FEATURES,
        tags = tags + ["benchmark"],
        **kwargs
    )

def slipstream_cc_folder(
        name,
        apart = [],
        internal = [],
        mutated = False,
        hdrs = [],
        deps = [],
        test_deps = [],
        test_options = {},
        test_tags = [],
        **kwargs):
    """A folder with one idea: a library of its files, and a target for each test and benchmark.

    Args:
      apart: files that belong to other targets of the folder.
      internal: headers that only this folder may include.
      mutated: True if //tests/sim/mutants replaces single objects of this library.
      hdrs: headers of another folder that are defined here.
      test_deps: what tests and benchmarks include beside deps.
      test_options: what a test takes beside that, by its name: a size, shards, data.
      test_tags: of all tests.
    """
    tests = native.glob(["*_test.cc"], exclude = apart, allow_empty = True)
    benchmarks = native.glob(["*_benchmark.cc"], exclude = apart, allow_empty = True)
    srcs = native.glob(["*.cc"], exclude = apart + tests + benchmarks)
    slipstream_cc_library(
        name = name,
        srcs = internal + joined_sources(name, srcs, mutated and not _ROOT),
        hdrs = hdrs + native.glob(["*.h"], exclude = apart + internal),
        deps = deps,
        **kwargs
    )
    slipstream_cc_tests(
        apart = apart,
        options = test_options,
        tags = test_tags,
        deps = [":" + name] + deps + test_deps,
    )
    for benchmark in benchmarks:
        slipstream_cc_benchmark(
            name = benchmark[:-len(".cc")],
            deps = [":" + name] + deps + test_deps,
        )

def slipstream_cc_fuzz_test(
        name,
        corpus,
        size = "small",
        copts = [],
        deps = [],
        tags = [],
        **kwargs):
    """A fuzz target: NAME.cc, with LLVMFuzzerTestOneInput.

    As a test it replays each file of the corpus. With --config=fuzz it is a libFuzzer binary:
    `bazel run` passes it what you write after `--`, `bazel test` fuzzes for some seconds.

    Args:
      corpus: seeds and past findings, usually glob(["testdata/NAME/**"]); not empty.
    """
    if not corpus:
        fail("%s: a fuzz target needs a corpus of at least one file" % name)
    cc_test(
        name = name,
        size = size,
        srcs = [name + ".cc"],
        args = select({
            "//bazel/fuzz:libfuzzer": ["-max_total_time=10"],
            "//conditions:default": ["$(locations %s)" % file for file in corpus],
        }),
        copts = _COPTS + _NOT_PRECOMPILED + copts,
        data = corpus,
        features = _FEATURES,
        linkopts = select({
            "//bazel/fuzz:libfuzzer": ["-fsanitize=fuzzer"],
            "//conditions:default": [],
        }),
        tags = _with_tier(tags + ["all_only", "deterministic", "fuzz"]),
        deps = _with_everyday(deps) + select({
            "//bazel/fuzz:libfuzzer": [],
            "//conditions:default": ["//bazel/fuzz:replay_main"],
        }),
        **kwargs
    )

def slipstream_proto_library(name, src, deps = [], visibility = []):
    """Compiles proto/.../NAME.proto, whose imports are relative to proto/.

    Makes NAME_cc_proto (messages, "slipstream/v1/NAME.pb.h") and NAME_cc_grpc (stubs,
    "slipstream/v1/NAME.grpc.pb.h").

    Args:
      deps: the slipstream_proto_library targets of this package that src imports.
    """
    native.filegroup(
        name = name,
        srcs = [src] + deps,
        visibility = visibility,
    )
    outs = [name + suffix for suffix in [".pb.h", ".pb.cc", ".grpc.pb.h", ".grpc.pb.cc"]]
    proto = _ROOT + "/proto" if _ROOT else "proto"
    native.genrule(
        name = name + "_codegen",
        srcs = [src, ":" + name],
        outs = outs,
        cmd = "protoc -I{0} --cpp_out=$(GENDIR)/{0} --grpc_out=$(GENDIR)/{0}".format(proto) +
              " --plugin=protoc-gen-grpc=$$(command -v grpc_cpp_plugin) $(location %s)" % src,
    )

    # What the generator writes is not ours to warn about.
    cc_library(
        name = name + "_cc_proto",
        srcs = [outs[1]],
        hdrs = [outs[0]],
        copts = _LANGUAGE + _SYMBOLS + ["-w"],
        features = _FEATURES,
        linkstatic = True,
        strip_include_prefix = "/proto",
        visibility = visibility,
        deps = [dep + "_cc_proto" for dep in deps] + ["//bazel/deps:protobuf"],
    )
    cc_library(
        name = name + "_cc_grpc",
        srcs = [outs[3]],
        hdrs = [outs[2]],
        copts = _LANGUAGE + _SYMBOLS + ["-w"],
        features = _FEATURES,
        linkstatic = True,
        strip_include_prefix = "/proto",
        visibility = visibility,
        deps = [
            ":%s_cc_proto" % name,
            "//bazel/deps:grpc",
        ],
    )

def slipstream_system_library(name, defines = [], linkopts = [], **kwargs):
    """A library of the system's; system_libraries.bzl says which pkg-config modules it is."""
    hdrs = []
    if name in MISSING:
        # Whoever compiles against the library waits for this, and fails with what it says.
        hdrs = [name + "_is_missing"]
        native.genrule(
            name = hdrs[0],
            testonly = kwargs.get("testonly", False),
            outs = [name + "_is_missing.h"],
            cmd = "echo '%s is not installed: see tools/setup.sh' >&2; exit 1" % name,
            tags = ["manual"],
        )
    cc_library(
        name = name,
        hdrs = hdrs,
        defines = defines + DEFINES.get(name, []),
        linkopts = linkopts + LINKOPTS.get(name, []),
        **kwargs
    )

def _own_archives_impl(ctx):
    archives = []
    for dep in ctx.attr.deps:
        for linker_input in dep[CcInfo].linking_context.linker_inputs.to_list():
            for library in linker_input.libraries:
                archives.append(library.pic_static_library or library.static_library)
    archives = [archive for archive in archives if archive]
    return [DefaultInfo(files = depset(archives), runfiles = ctx.runfiles(archives))]

# The static libraries of deps and of all that they link: ours, as the system's are linkopts.
own_archives = rule(
    implementation = _own_archives_impl,
    attrs = {"deps": attr.label_list(providers = [CcInfo])},
)
