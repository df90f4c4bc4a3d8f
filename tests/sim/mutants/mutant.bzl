"""Tests that a fault is found which is put into one source file of the product."""

load("//bazel:slipstream.bzl", "slipstream_cc_test", "slipstream_sh_test")

_TESTED_SEED_COUNT = 50  # As sim::kTestedSeedCount.

# What the files with faults include.
_INCLUDED = [
    "//base:coding",
    "//base:digest",
    "//base:error_reason",
    "//base:key_id",
    "//base:random",
    "//base:version",
    "//gossip",
    "//gossip/groups",
    "//gossip/marks",
    "//gossip/members",
    "//merkle",
    "//node/clock",
    "//node/files",
    "//node/messages",
    "//node/mirror",
    "//node/mirror/state",
    "//node/mirror/state:anchor",
    "//node/read",
    "//node/record",
    "//node/repair",
    "//node/replica",
    "//node/service",
    "//node/service:field_error",
    "//node/service/ranges",
    "//node/store",
    "//storage:types",
    "//storage/engine",
    "//storage/format",
    "//storage/io",
]

_SourcesInfo = provider("The source files of a library.", fields = ["files"])

def _sources_impl(_target, ctx):
    return [_SourcesInfo(files = ctx.rule.files.srcs)]

_sources = aspect(implementation = _sources_impl)

def _mutated_source_impl(ctx):
    files = {file.basename: file for file in ctx.attr.library[_SourcesInfo].files}

    # A folder that is compiled as one file is replaced as a whole.
    source = files.get(ctx.attr.file) or files[ctx.attr.library.label.name + ".unity.cc"]
    ctx.actions.run(
        executable = ctx.file._mutate,
        arguments = [source.path, ctx.attr.right, ctx.attr.wrong, ctx.outputs.out.path],
        inputs = [source],
        outputs = [ctx.outputs.out],
        mnemonic = "Mutate",
    )

_mutated_source = rule(
    implementation = _mutated_source_impl,
    attrs = {
        "file": attr.string(),
        "library": attr.label(aspects = [_sources]),
        "out": attr.output(),
        "right": attr.string(),
        "wrong": attr.string(),
        "_mutate": attr.label(allow_single_file = True, default = "//tests/sim/mutants:mutate.sh"),
    },
)

def _mutate(name, source, right, wrong):
    folder, _, file = source.rpartition("/")
    _mutated_source(
        name = name + "_source",
        testonly = True,
        out = name + ".cc",
        file = file,
        library = "//" + folder,
        right = right,
        wrong = wrong,
    )

def mutant_test(name, source, right, wrong, breaks, first_seed = 1, kind = "short", deps = []):
    """Links the simulator with a changed copy of a file, so the linker leaves the true one out.

    Args:
      source: its path; it belongs to the library that has the name of its folder.
      right: text that is in it exactly once, or the build fails.
      wrong: what takes its place.
      breaks: the invariants, one of which the simulator must report.
      first_seed: where the search begins. Any will do; the one that the test prints saves time.
        A rare fault may need one beyond those of sim_test, which the true code then runs too.
      kind: of the runs: as sim::ParseKind takes it.
      deps: what the file includes beyond the usual libraries.
    """
    _mutate(name, source, right, wrong)
    slipstream_cc_test(
        name = name,
        size = "medium",
        args = [kind, str(first_seed)] + ["'%s'" % invariant for invariant in breaks],
        copts = ["-w"],  # A fault leaves things unused.
        tags = ["deterministic", "release_only", "sim"],
        deps = [":mutant_main"] + _INCLUDED + deps,
    )
    if first_seed > _TESTED_SEED_COUNT:
        slipstream_sh_test(
            name = "without_" + name,
            size = "small",
            srcs = ["//tests/sim:sim_main"],
            args = ["--seed=%d" % first_seed] + ([] if kind == "short" else ["--" + kind]),
            tags = ["all_only", "deterministic", "sim"],
        )

def unit_mutant_test(name, source, right, wrong, test, fails, deps = []):
    """As mutant_test, for a rule that the simulator does not reach.

    Args:
      test: the file of unit tests that is linked in place of the simulator.
      fails: those of its tests of which one must fail, as --gtest_filter takes them.
      deps: the fixtures of that file.
    """
    _mutate(name, source, right, wrong)
    slipstream_cc_test(
        name = name,
        size = "medium",
        srcs = [name + ".cc", test],
        args = ["'--gtest_filter=%s'" % fails],
        copts = ["-w"],
        layering_check = False,  # The file includes what only its own folder may.
        tags = ["deterministic", "release_only"],
        deps = [":unit_mutant_main", "//" + source.rpartition("/")[0]] + deps,
    )
