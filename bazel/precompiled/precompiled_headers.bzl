"""A rule that has the compiler read the system's headers once, for all files that include them."""

load("@rules_cc//cc:defs.bzl", "CcInfo", "cc_common")
load("@system_libraries//:versions.bzl", "CLANG_VERSION", "SMALL_HEADER")

def _for_clang(ctx):
    """Returns the files to read, the file to make, and the arguments that name them."""
    arguments = ["-fmodules-strict-decluse"]  # As layering_check has it.
    arguments += ["-fpch-instantiate-templates", "-Xclang", "-fno-pch-timestamp"]
    for header in ctx.attr.headers:
        arguments += ["-include", header]

    # Some file has to be the source, and one of ours would be remembered by its path in a sandbox.
    arguments += ["-x", "c++-header", SMALL_HEADER]
    return [], ctx.actions.declare_file(ctx.label.name + ".pch"), arguments

def _for_gcc(ctx):
    """As _for_clang."""
    source = ctx.actions.declare_file(ctx.label.name + ".h")
    ctx.actions.write(source, "".join(["#include <%s>\n" % header for header in ctx.attr.headers]))
    output = ctx.actions.declare_file(source.basename + ".gch")
    return [source], output, ["-x", "c++-header", source.path]

def _precompiled_headers_impl(ctx):
    toolchain = ctx.attr._cc_toolchain[cc_common.CcToolchainInfo]
    features = cc_common.configure_features(ctx = ctx, cc_toolchain = toolchain)
    action = {"action_name": "c++-compile", "feature_configuration": features}

    # The compiler takes the result only for files that are compiled with the same flags.
    flags = cc_common.get_memory_inefficient_command_line(
        variables = cc_common.create_compile_variables(
            cc_toolchain = toolchain,
            feature_configuration = features,
            use_pic = True,
            user_compile_flags = ctx.fragments.cpp.copts + ctx.fragments.cpp.cxxopts +
                                 ctx.attr.copts,
        ),
        **action
    )
    sources, output, arguments = _for_clang(ctx) if CLANG_VERSION else _for_gcc(ctx)
    ctx.actions.run(
        executable = cc_common.get_tool_for_action(**action),
        arguments = flags + arguments + ["-o", output.path],
        inputs = depset(sources, transitive = [toolchain.all_files]),
        outputs = [output],
        env = {"PATH": "/usr/bin:/bin", "PWD": "/proc/self/cwd"},
        mnemonic = "Precompile",
    )
    files = depset(sources + [output])
    return [
        DefaultInfo(files = files),
        CcInfo(compilation_context = cc_common.create_compilation_context(headers = files)),
    ]

precompiled_headers = rule(
    implementation = _precompiled_headers_impl,
    attrs = {
        "copts": attr.string_list(),
        "headers": attr.string_list(doc = "As #include names them."),
        "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
    },
    fragments = ["cpp"],
)
