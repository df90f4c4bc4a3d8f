"""A rule that has clang read the system's headers once, for all files that include them."""

load("@rules_cc//cc:defs.bzl", "CcInfo", "cc_common")
load("@system_libraries//:versions.bzl", "SMALL_HEADER")

def _precompiled_headers_impl(ctx):
    toolchain = ctx.attr._cc_toolchain[cc_common.CcToolchainInfo]
    features = cc_common.configure_features(ctx = ctx, cc_toolchain = toolchain)
    action = {"action_name": "c++-compile", "feature_configuration": features}

    # clang takes the result only for files that are compiled with the same flags.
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
    output = ctx.actions.declare_file(ctx.label.name + ".pch")
    arguments = ctx.actions.args()
    arguments.add_all(flags)
    arguments.add("-fmodules-strict-decluse")  # As layering_check has it.
    arguments.add_all(["-fpch-instantiate-templates", "-Xclang", "-fno-pch-timestamp"])
    arguments.add_all(ctx.attr.headers, before_each = "-include")

    # Some file has to be the source, and one of ours would be remembered by its path in a sandbox.
    arguments.add_all(["-x", "c++-header", SMALL_HEADER, "-o", output])
    ctx.actions.run(
        executable = cc_common.get_tool_for_action(**action),
        arguments = [arguments],
        inputs = toolchain.all_files,
        outputs = [output],
        env = {"PWD": "/proc/self/cwd"},
        mnemonic = "Precompile",
    )
    files = depset([output])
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
