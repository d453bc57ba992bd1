"""Derives the compiler flags for clang-tidy from the CMake files.

A unity build has no compile command for a single file, so compile_commands.json is of no use here.
"""
import re
import shlex
from pathlib import Path

from .tools import ROOT, output, run

# In C++, clang's -Wconversion includes -Wsign-conversion and GCC's does not. The lint follows GCC, which builds the product.
WARNINGS = ["-Wall", "-Wextra", "-Wconversion", "-Wno-sign-conversion", "-Wshadow", "-Wno-missing-field-initializers"]


def arguments_of(command, cmake):
    return [word for call in re.findall(rf"\b{command}\s*\(([^)]*)\)", cmake) for word in call.split()]


def macro_flags(cmake):
    """Gives each NAME=VALUE definition a dummy value: a string if the real value is quoted, and 1 otherwise."""
    macros = {}
    for word in arguments_of(r"(?:target|add)_compile_definitions", cmake):
        if match := re.match(r'"?([A-Z][A-Z0-9_]*)=(\\?")?', word):
            macros[match[1]] = '"lint"' if match[2] else "1"
    return [f"-D{name}={value}" for name, value in sorted(macros.items())]


def library_flags(cmake):
    """Skips libraries that are not installed: a file that needs one fails at its #include."""
    words = arguments_of("pkg_check_modules", cmake)
    modules = sorted({match[1] for word in words if (match := re.match(r'"?([a-z][\w.+-]*)', word))})
    installed = [module for module in modules if run("pkg-config", "--exists", module).returncode == 0]
    flags = shlex.split(output("pkg-config", "--cflags", *installed)) if installed else []
    return [re.sub("^-I", "-isystem", flag) for flag in flags]


def gcc_library():
    """Selects the C++ library of the g++ on the PATH. By itself, clang finds only a GCC below /usr."""
    return f"--gcc-install-dir={Path(output('g++', '-print-libgcc-file-name').strip()).resolve().parent}"


def compiler_flags(all_files):
    texts = [(ROOT / path).read_text(encoding="utf-8") for path in all_files if path.endswith(("CMakeLists.txt", ".cmake"))]
    cmake = re.sub(r"#.*", "", "\n".join(texts))
    return ["-std=c++23", gcc_library(), f"-I{ROOT}", *WARNINGS, *macro_flags(cmake), *library_flags(cmake)]
