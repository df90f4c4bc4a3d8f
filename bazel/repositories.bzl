"""The repositories that a WORKSPACE needs to build Slipstream; none is downloaded."""

load("@bazel_tools//tools/build_defs/repo:utils.bzl", "maybe")
load("//bazel/deps:system_libraries.bzl", "system_libraries")

def _own_folder_impl(ctx):
    folder = ctx.path(Label("//bazel:repositories.bzl")).dirname.get_child(ctx.name)
    for entry in folder.readdir():
        ctx.symlink(entry, entry.basename)

# The folder of its name beside this file. A local_repository would look for it in the workspace
# that builds, which may be another one.
_own_folder = repository_rule(implementation = _own_folder_impl)

def slipstream_repositories():
    """Defines what is not there yet: what pkg-config says, and what Bazel's own rules ask for.

    Bazel 4.2.3's own suffix of each WORKSPACE asks for four repositories. Each is answered with a
    local one before it goes to the network.
    """

    # Debian's bazel-rules-cc needs a newer Bazel, and Debian has no rules_shell, so these two shims
    # re-export the native rules.
    maybe(_own_folder, name = "rules_cc")
    maybe(_own_folder, name = "rules_shell")
    maybe(_own_folder, name = "remote_coverage_tools")
    maybe(native.local_repository, name = "rules_java", path = "/usr/share/bazel/rules/java")
    maybe(native.local_repository, name = "rules_proto", path = "/usr/share/bazel/rules/proto")

    maybe(system_libraries, name = "system_libraries")
