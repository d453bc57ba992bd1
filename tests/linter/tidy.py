"""Runs clang-tidy on files or batches of files, and keeps the findings that concern new files."""
import os
import re
import tempfile
from functools import partial
from pathlib import Path

from . import batches, tools, tree
from .cache import Cache
from .flags import compiler_flags
from .tools import ROOT

DIAGNOSTIC = re.compile(r"^(?:(?P<file>\S.*?):\d+:\d+: )?(?P<level>warning|error): ", re.MULTILINE)
INCLUDED = re.compile(r"^\.+ (.*)\n", re.MULTILINE)  # The compiler's -H prints one such line for each header that it reads.
# A header is compiled as a source file. These checks would then report what is normal in a header.
NOT_FOR_HEADERS = ["clang-diagnostic-pragma-once-outside-header", "clang-diagnostic-unused-const-variable",
                   "clang-diagnostic-unused-function", "misc-unused-using-decls", "misc-unused-alias-decls"]
SEARCH_PATH_VARIABLES = ("CPATH", "CPLUS_INCLUDE_PATH")


def normalize(path):
    """Makes a path relative to the top of the tree if it is inside the tree."""
    inside = Path(os.path.normpath(ROOT / path))
    return str(inside.relative_to(ROOT)) if inside.is_relative_to(ROOT) else path


def toolchain_identity():
    """Describes clang-tidy and where it looks for headers. The flags name the C++ library."""
    program = os.stat(tools.find(tools.CLANG_TIDY))
    return [tools.output(tools.CLANG_TIDY, "--version"), program.st_size, program.st_mtime,
            [os.environ.get(name) for name in SEARCH_PATH_VARIABLES]]


def split(batch, findings):
    """Divides a batch that does not compile: into the files with errors and the others, or else into halves."""
    broken = {path for each in findings if DIAGNOSTIC.match(each)["level"] == "error" for path in batch.members_in(each)[:1]}
    if len(broken) in (0, len(batch.paths)):
        broken = batch.paths[len(batch.paths) // 2:]
    return [path for path in batch.paths if path not in broken], [path for path in batch.paths if path in broken]


class Tidy:
    def __init__(self, all_files, exempt, separately):
        self.exempt, self.separately = exempt, separately
        self.flags = compiler_flags(all_files)
        rules = [path.read_text(encoding="utf-8") for path in [ROOT / ".clang-tidy", *sorted(Path(__file__).parent.glob("*.py"))]]
        flags = [flag for flag in self.flags if flag != f"-I{ROOT}"]
        self.cache = Cache([toolchain_identity(), rules, flags, separately], all_files, exempt)

    def arguments(self, path, is_test):
        disabled = ["clang-diagnostic-*"] if is_test else []
        if path.endswith(tree.HEADER_SUFFIXES):
            disabled += NOT_FOR_HEADERS
        checks = ",".join(f"-{name}" for name in disabled)
        return ["--quiet", "--config-file=.clang-tidy", "--header-filter=.*", f"--checks={checks}", str(ROOT / path),
                "--", "-xc++", "-H", "-ferror-limit=0", *self.flags]

    def is_reported(self, diagnostic, main_file):
        """A compile error is always reported. A warning is reported unless it is in an exempt file or in a library."""
        if diagnostic["level"] == "error" or diagnostic["file"] in (None, main_file):
            return True
        path = normalize(diagnostic["file"])
        return not os.path.isabs(path) and path not in self.exempt

    def findings_in(self, text, main_file=None):
        diagnostics = list(DIAGNOSTIC.finditer(text))
        ends = [diagnostic.start() for diagnostic in diagnostics[1:]] + [len(text)]
        return [text[diagnostic.start():end].rstrip().replace(f"{ROOT}/", "")
                for diagnostic, end in zip(diagnostics, ends) if self.is_reported(diagnostic, main_file)]

    def plan(self, paths):
        unknown = [path for path in paths if not self.cache.is_clean(path)]
        if self.separately:
            return [partial(self.check_file, path) for path in unknown]
        return [partial(self.check_batch, members) for members in batches.group(unknown)]

    def check_batch(self, paths):
        """A source file with a finding is checked again by itself, so that no finding is due to the other files of its batch."""
        if len(paths) == 1:
            return self.check_file(paths[0])
        with tempfile.TemporaryDirectory(prefix="clusterd-lint-") as folder:
            batch = batches.Batch(paths, Path(folder) / "batch.cpp")
            result = tools.run(tools.CLANG_TIDY, *self.arguments(str(batch.file), tree.is_test(paths[0])))
        findings = [each for each in self.findings_in(result.stdout, str(batch.file)) if not batch.caused(each)]
        if result.returncode != 0:
            return [finding for part in split(batch, findings) for finding in self.check_batch(part)]
        suspects = {path for finding in findings for path in batch.members_in(finding)[:1]}
        in_headers = [finding for finding in findings if not batch.members_in(finding)]
        if not in_headers:
            headers = set(map(normalize, INCLUDED.findall(result.stderr)))
            for path in set(paths) - suspects:
                self.cache.record_clean(path, headers)
        return in_headers + [finding for path in sorted(suspects) for finding in self.check_file(path)]

    def check_file(self, path):
        result = tools.run(tools.CLANG_TIDY, *self.arguments(path, tree.is_test(path)))
        findings = self.findings_in(result.stdout)
        if result.returncode != 0:
            reason = "it does not compile on its own with clang" if findings else INCLUDED.sub("", result.stderr).strip()
            findings.append(f"{path}: clang-tidy failed with status {result.returncode}: {reason}")
        if "file not found" in result.stdout:
            findings.append("If the missing header belongs to a library, run 'sudo packaging/install-deps'.")
        if not findings:
            self.cache.record_clean(path, map(normalize, INCLUDED.findall(result.stderr)))
        return findings
