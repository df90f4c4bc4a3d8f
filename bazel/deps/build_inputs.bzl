"""What objects are made of beside our sources: the compiler, and the system's headers.

Bazel sees neither change, so their versions go into the key of every action. Nothing else of the
system may: a package that the build does not use must not make it begin again.
"""

# They write code for the build, and run on the machine that builds.
_GENERATORS = ["protobuf-compiler", "protobuf-compiler-grpc"]

# Only a few targets of `tools/test.sh --all` are built with these, and have a key of their own.
_OPTIONAL_PACKAGES = [
    "golang-github-golang-protobuf-1-5-dev",
    "golang-go",
    "golang-google-grpc-dev",
    "libleveldb-dev",
    "liblmdb-dev",
    "libtkrzw-dev",
]

_GCC_VERSION_MIN = 16
_CLANG_VERSION_MIN = 22

def ask_compiler(ctx, *arguments):
    """Runs the compiler that Bazel uses, and returns the result."""
    return ctx.execute([ctx.os.environ.get("CC", "cc")] + list(arguments))

def _compiler_versions(ctx):
    """Returns the major versions of clang and GCC, one of them None. Fails if it is too old."""
    ctx.file("compiler.c", "__clang_major__ __GNUC__\n")
    answer = ask_compiler(ctx, "-E", "-P", "compiler.c")
    if answer.return_code != 0:
        fail("The compiler does not run; see tools/setup.sh. " + answer.stderr)
    clang, gcc = answer.stdout.strip().split(" ")
    is_clang = clang.isdigit()
    version = int(clang if is_clang else gcc)
    if version < (_CLANG_VERSION_MIN if is_clang else _GCC_VERSION_MIN):
        fail("Slipstream needs GCC %d or clang %d, and this is %s %d. See tools/setup.sh." %
             (_GCC_VERSION_MIN, _CLANG_VERSION_MIN, "clang" if is_clang else "GCC", version))
    return (version, None) if is_clang else (None, version)

def _versions(ctx, packages, flags = []):
    """Returns a line for each of packages that is installed."""
    lines = ctx.execute(["dpkg-query"] + flags + ["--show"] + packages).stdout.splitlines()

    # dpkg also lists packages that it has only heard of, without a version.
    return [line for line in lines if not line.endswith("\t")]

def _header_packages(ctx):
    """Returns the packages of debian_packages.txt, and that of the C++ library."""
    lines = ctx.read(Label("//bazel/deps:debian_packages.txt")).splitlines()
    gcc_version = ask_compiler(ctx, "-print-libgcc-file-name").stdout.split("/")[-2:][0]
    return [line for line in lines if not line.startswith("#")] + ["libstdc++-%s-dev" % gcc_version]

def _cpp_library_version(ctx):
    """Returns the release and the date of the C++ library, which clang takes from a GCC."""
    ctx.file("library.cc", "#include <version>\n_GLIBCXX_RELEASE __GLIBCXX__\n")
    return ask_compiler(ctx, "-E", "-P", "library.cc").stdout.strip().split("\n")[-1]

def _small_header(ctx):
    """Returns the path of a header of the system that declares nothing."""
    rule = ask_compiler(ctx, "-M", "-include", "stdc-predef.h", "-x", "c", "/dev/null").stdout
    return ([word for word in rule.replace("\n", " ").split(" ") if word.endswith(".h")] + [""])[0]

def _compiler_headers(ctx, clang):
    """Returns the headers that come with that version of clang."""
    folder = ask_compiler(ctx, "-print-resource-dir").stdout.strip() + "/include"
    headers = [str(file) for file in ctx.path(folder).readdir() if file.basename.endswith(".h")]

    # Other packages, such as that of OpenMP, put theirs into the same folder.
    query = ["dpkg-query", "--admindir=/var/lib/dpkg", "--listfiles"]
    packaged = ctx.execute(query + ["libclang-common-%s-dev" % clang]).stdout.splitlines()
    return [file for file in headers if file in packaged] or headers

def _write_module_map(ctx, packages, clang):
    """Lists the system's headers that layering_check lets every file include."""
    files = ctx.execute(["dpkg-query", "--listfiles"] + packages).stdout.splitlines()
    files += _compiler_headers(ctx, clang)
    folders = {file.rpartition("/")[0]: None for file in files}
    headers = {file: None for file in files if "/include/" in file and file not in folders}
    lines = ['  textual header "%s"\n' % file for file in sorted(headers) if file.startswith("/")]
    ctx.file("module.modulemap", 'module "crosstool" [system] {\n%s}\n' % "".join(lines))

def write_build_inputs(ctx, library_versions):
    """Writes versions.bzl and module.modulemap.

    Args:
      library_versions: what stands in for the versions of packages on a system without dpkg.
    """
    compiler = ask_compiler(ctx, "--version").stdout.split("\n")[0]
    clang, gcc = _compiler_versions(ctx)

    # Bazel's own list has every header of the system.
    module_map = "@local_config_cc//:module.modulemap" if clang else None
    versions = library_versions
    optional_versions = []
    if ctx.which("dpkg-query"):
        packages = _header_packages(ctx)
        programs = _GENERATORS + (["clang-%d" % clang] if clang else [])

        # A build for another architecture has its libraries in the database $DPKG_ADMINDIR.
        versions = _versions(ctx, packages) + _versions(ctx, programs, ["--admindir=/var/lib/dpkg"])
        optional_versions = _versions(ctx, _OPTIONAL_PACKAGES)
        if clang:
            _write_module_map(ctx, packages, clang)
            module_map = "@system_libraries//:module.modulemap"
    constants = {
        "CLANG_VERSION": clang,
        "GCC_VERSION": gcc,
        "MODULE_MAP": module_map,
        "OPTIONAL_PACKAGE_VERSIONS": "\n".join(optional_versions),
        "PACKAGE_VERSIONS": "\n".join([compiler, _cpp_library_version(ctx)] + versions),
        "SMALL_HEADER": _small_header(ctx),
    }
    ctx.file("versions.bzl", "\n".join(["%s = %r\n" % pair for pair in constants.items()]))
