"""Unity builds: files are joined, so that the compiler reads their headers once."""

# How many test files a group has at most, on average.
_GROUP_FILES_MAX = 18

# All of a test file stands in its anonymous namespace. This puts a namespace with the file's name
# around that one, so that two files may use the same names.
_ENCLOSE = ('sed -e "s/^namespace {$$/namespace $$(basename $$file .cc) { &/"' +
            " -e 's|^}  // namespace$$|}&|'")

def _join(name, srcs, copy):
    """Returns a file with what the command `copy` prints for each of srcs."""
    unit = name + ".unity.cc"
    native.genrule(
        name = name + "_unity",
        srcs = srcs,
        outs = [unit],
        cmd = """for file in $(SRCS); do echo "#line 1 \\"$$file\\""; %s $$file; done >$@""" % copy,
        tags = ["manual"],
        visibility = ["//visibility:private"],
    )
    return unit

def joined_sources(name, srcs, mutated):
    """Returns what to compile for the files srcs of a library: all as one, or themselves."""
    if len(srcs) < 2:
        return srcs
    unit = _join(name, srcs, "cat")
    if mutated:
        return select({"//bazel:unity_all": [unit], "//conditions:default": srcs})
    return select({"//bazel:unity_off": srcs, "//conditions:default": [unit]})

def joined_tests(name, srcs):
    """Returns what to compile for the test files srcs: a few groups, or themselves.

    A file's name decides its group. So a new file changes one group, unless their number doubles.
    """
    count = [n for n in [1, 2, 4, 8, 16] if len(srcs) <= n * _GROUP_FILES_MAX][0]
    groups = {}
    for src in srcs:
        # The low bits of this hash are poor by themselves; a prime mixes the others in.
        groups.setdefault(hash(src) % 1009 % count, []).append(src)
    units = [_join("%s_%d" % (name, index), groups[index], _ENCLOSE) for index in sorted(groups)]
    return select({"//bazel:unity_off": srcs, "//conditions:default": units})
