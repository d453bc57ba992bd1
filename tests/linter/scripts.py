"""The checks for JavaScript and TypeScript: Prettier, ESLint and the compiler's type check."""
import json
from functools import partial
from pathlib import Path

from . import node, tools, tree

PRETTIER = node.command("prettier", "--config", f"{node.CONSOLE}/.prettierrc.json", "--no-editorconfig")
ESLINT = node.command("eslint", "--config", f"{node.CONSOLE}/eslint.config.mjs", "--format=json")
TSC = node.command("tsc", "--project", node.CONSOLE, "--pretty", "false")
# The manual's site is built without Node.js, so its script has the types in comments.
SITE_SCRIPT = "packaging/site/theme/search.js"
TSC_FOR_SITE = node.command("tsc", "--allowJs", "--checkJs", "--strict", "--noEmit", "--skipLibCheck", "--target", "es2022",
                            SITE_SCRIPT)
TYPED_FOLDER = f"{node.CONSOLE}/src/"


def format_in_place(paths):
    if paths:
        node.install_modules()
        tools.output(*PRETTIER, "--write", "--", *paths)


def check_format(paths):
    result = tools.run(*PRETTIER, "--list-different", "--", *paths)
    findings = [f"{path}: the file is not formatted. Run 'tests/lint --fix'. [prettier]" for path in result.stdout.splitlines()]
    return findings + ([result.stderr.strip()] if result.returncode > 1 else [])


def check_rules(paths):
    result = tools.run(*ESLINT, "--", *paths)
    if result.returncode > 1 or not result.stdout:
        raise tools.LintError(f"ESLint failed with status {result.returncode}: {result.stderr.strip()}")
    return [f"{Path(file['filePath']).relative_to(tools.ROOT)}:{each.get('line', 1)}: {each['message']} [{each.get('ruleId')}]"
            for file in json.loads(result.stdout) for each in file["messages"]]


def check_types(command=TSC):
    result = tools.run(*command)
    return [] if result.returncode == 0 else [(result.stdout + result.stderr).strip() or "tsc failed."]


def report_untyped(path):
    return [f"{path}: the type check does not cover this file. Write the product's code in TypeScript, in {TYPED_FOLDER}."]


def is_typed(path):
    return path.startswith(TYPED_FOLDER) and path.endswith((".ts", ".tsx"))


def plan(paths):
    """Returns the jobs for these files. Only tests, and the settings and build script of the console, may be without types."""
    if not paths:
        return []
    node.install_modules()
    product = [path for path in paths if not tree.is_test(path) and Path(path).parent != Path(node.CONSOLE)]
    jobs = [partial(report_untyped, path) for path in product if not is_typed(path) and path != SITE_SCRIPT]
    jobs += [partial(check_types, TSC_FOR_SITE)] if SITE_SCRIPT in paths else []
    jobs += [partial(check_rules, paths), partial(check_format, paths)]
    return jobs + ([check_types] if any(map(is_typed, paths)) else [])
