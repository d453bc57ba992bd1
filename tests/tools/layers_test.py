#!/usr/bin/python3
"""Checks that no #include of the product runs upward or sideways through the layers, that each job has one mechanism, that no
new code searches a message, that no two types have one name, and that the harness of the system tests imports no scenario."""
import ast
import collections
import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]

# Bottom to top: a feature's duty, job or command may use the same part of the features before it.
FEATURES = ("standby", "update", "tunnel", "data", "databases", "protect", "setup")


def parts(part):
    return [[f"clusterd/features/{feature}/{part}"] for feature in FEATURES]


# Bottom to top. A module may include itself and the modules of earlier rows. Modules of one row do not include each other.
LAYERS = [
    ["clusterd/core/model"],
    ["clusterd/core/membership", "clusterd/core/reconciler"],
    ["clusterd/core/placement", "clusterd/core/copies"],
    ["clusterd/core/node"],
    ["clusterd/wire", "clusterd/simulation", "config"],
    ["clusterd/diagnosis"],
    ["clusterd/operations"],
    *parts("model"),
    ["clusterd/platform/os"],
    ["clusterd/platform/loop", "clusterd/platform/net", "clusterd/platform/guard", "clusterd/platform/daemon"],
    ["clusterd/platform/databases"],
    ["clusterd/platform/machine"],
    ["clusterd/adapters/" + name for name in ("api", "connections", "gate", "hosts", "link", "metrics", "quorum", "store")]
    + ["agents"],
    ["resources", "clusterd/adapters/actions", "clusterd/duties"],
    *parts("machine"),
    ["clusterd/programs/console"],
    ["clusterd/programs/" + name
     for name in ("agent", "clusterctl", "crm", "disk", "ganesha", "guard", "login", "remote", "sentinel", "witness", "worker")],
]
LEVELS = {module: level for level, row in enumerate(LAYERS) for module in row}
EVERYWHERE = "clusterd/revision.hpp"
# These parts belong to a program, and may use its services.
PROGRAMS = {"duty": "clusterd/programs/worker", "job": "clusterd/programs/agent", "command": "clusterd/programs/clusterctl"}
PART = re.compile(rf"clusterd/features/({'|'.join(FEATURES)})/({'|'.join(PROGRAMS)})/")
# Each job has one mechanism. Only the files with these endings may contain what a second one would contain.
ONE_OF = {
    "runs a tool": (r"os::run_child\(", (
        "mirrors/mirror_actions.cpp", "accounts_job.cpp", "storage_tools.cpp", "running/programs.cpp", "machine/programs.cpp",
        "preparation.cpp", "machine/sandboxed_start.cpp", "restart_test.cpp", "agent/alert.cpp", "check_verb.cpp",
        "direct_cluster.cpp", "inspection_tools.cpp", "mariadb/settings.cpp")),
    "runs systemctl": (r'"systemctl"[,)}]', (
        "os/systemctl.cpp", "machine_steps.hpp", "from_keepalived.cpp", "from_pacemaker.cpp", "cutover/takeover.cpp",
        "way_back.cpp", "keepalived_stops.cpp")),
    # A driver asks over D-Bus, because it looks again after each reload of systemd.
    "reads a unit's commands and files": (r'"(EnvironmentFiles|DropInPaths)"|argv\[\]="',
                                          ("service/description.cpp", "os/systemd_manager.cpp")),
    "lists a cgroup": (r'"[^"\n]*cgroup\.procs"', (
        "service/processes.cpp", "guard/cgroup.cpp", "guard/cgroup_walk.hpp", "guard/spawn.cpp", "sandbox_cgroup.cpp",
        "service_activity.cpp")),
    "lists sockets": (r'NETLINK_SOCK_DIAG|"[^"\n]*/net/(tcp|udp)6?"', ("net/sockets.cpp", "socket_table.cpp", "bound_sockets.hpp")),
    "carries actions": (r'jobs_?\.run\("(procedure|data|adoption|unit|mirror)"|\baction_routes\b', (
        "procedure_duty.cpp", "mirror_duty.cpp", "hand_back_duty.cpp")),
    "watches files": (r"inotify_init|inotify_event", ("os/inotify.hpp",)),
    "reads extended attributes": (r"listxattr", ("os/extended_attributes.hpp",)),
    "copies a tree with cp": (r'\{"cp",|; cp -', ("saved_tree.cpp", "postgres/rebuild.cpp")),
    "writes JSON as text": (r"""json_text\(|rfind\('\}'\)|\{\{\\?"\w+\\?":""", (
        "wire/api.cpp", "wire/api.hpp", "json_builder.cpp", "diagnosis/status.cpp", "role_endpoints.cpp")),
    "runs apt-get or dnf": (
        r'\{"(apt-get|dnf)",|(^|[;&|({]|\b(exec|patiently|then|else|if))\s*(apt-get|dnf) +(-|install|upgrade|update)'
        r"|DEBIAN_FRONTEND",
        ("packaging/package-manager", "packaging/build-release", "packaging/install-deps")),
    "reads a file server's settings": (r'"server_scope"|"serveralias"|bool samba_includes', (
        "server_settings.cpp", "configuration_walk.cpp", "configuration_walk.hpp")),
}
# A reworded message must not change a decision, so add a typed fact instead of searching one. These searches have a reason.
MESSAGE_SEARCH = re.compile(r"\b(message|error\(\)|reason|obstacle|refusal|cause)\.(r?find|starts_with|ends_with|contains)\([^']")
MESSAGE_SEARCHES = {
    "another program wrote the text": {
        "agents/postgres.cpp": 1, "postgres_login.cpp": 4, "api/server.cpp": 1, "http_store.cpp": 1, "machine/mariadb.cpp": 2,
        "postgres/checkup.cpp": 1, "postgres/survey.cpp": 1, "print_words.cpp": 1},
    "an older version, or a released format, says it only in words": {
        "peer_check.cpp": 1,
        "older_findings.cpp": 1, "diagnosis_groups.cpp": 1},
    "it looks for a secret, a path or a stored mark": {
        "survey_vote.cpp": 1, "redact.cpp": 3, "apply_precautions.cpp": 1, "database_hand_back.cpp": 1},
    "it changes only what is printed": {
        "diagnosis/problems.cpp": 3, "group_volume.cpp": 1, "machine/plan.cpp": 1, "next_boot.cpp": 1,
        "job/starts/preflight.cpp": 1, "standby_verb.cpp": 1},
}


def unexplained_searches(path, text):
    allowed = sum(count for files in MESSAGE_SEARCHES.values() for name, count in files.items() if path.endswith(name))
    return len(MESSAGE_SEARCH.findall(text)) - allowed


def second_mechanisms(path, text):
    return [f"{path} {job}" for job, (sign, allowed) in ONE_OF.items()
            if not path.endswith(allowed) and re.search(sign, text, re.MULTILINE)]


def module_of(path):
    if part := PART.match(path):
        return PROGRAMS[part[2]]
    return next((module for module in LEVELS if path.startswith(module + "/")), None)


def violation(path, included):
    """Why `path` must not include `included`, or None."""
    user, used = module_of(path), module_of(included)
    if used is None:
        return None if included == EVERYWHERE else f"{path} includes {included}, which is in no layer"
    own, other = PART.match(path), PART.match(included)
    if own and other and FEATURES.index(other[1]) > FEATURES.index(own[1]):
        return f"{path} includes {included}, but the feature {other[1]} is not below {own[1]}"
    if user == used or LEVELS[used] < LEVELS[user]:
        return None
    return f"{path} includes {included}, but {used} is not below {user}"


def product_files():
    for top in ("clusterd", "resources", "agents", "config"):
        for pattern in ("*.cpp", "*.hpp", "*.inc"):
            yield from (str(path.relative_to(ROOT)) for path in (ROOT / top).rglob(pattern))


def types_defined(text):
    """The qualified names of the types at namespace scope, except those in an unnamed namespace."""
    scopes = []
    for line in text.splitlines():
        if opened := re.match(r"namespace ([\w:]*) ?\{$", line):
            scopes.append(opened[1])
        elif re.match(r"\} +// namespace", line) and scopes:
            scopes.pop()
        elif (defined := re.match(r"(?:class|struct|enum class) (\w+)(?: final)? (?:: [^;]*)?\{", line)) and "" not in scopes:
            yield "::".join([*scopes, defined[1]])


def packages_imported(path):
    """The first part of each name that a Python file imports. A name that leads out of the file's package gives ".."."""
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.Import):
            yield from (alias.name.split(".")[0] for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.level != 1:
            yield ".." if node.level else node.module.split(".")[0]


class Layers(unittest.TestCase):
    maxDiff = None

    def test_every_file_is_in_a_layer(self):
        self.assertEqual([path for path in product_files() if not module_of(path)], [EVERYWHERE])

    def test_includes_run_downward(self):
        includes = [(path, included) for path in product_files() if module_of(path)
                    for included in re.findall(r'^#\s*include "([^"]+)"', (ROOT / path).read_text(), re.MULTILINE)]
        self.assertGreater(len(includes), 500)
        self.assertEqual([found for found in (violation(*pair) for pair in includes) if found], [])

    def test_each_job_has_one_mechanism(self):
        """docs/internals/map.md names the one to use."""
        scripts = [str(path.relative_to(ROOT)) for path in (ROOT / "packaging").rglob("*")
                   if path.is_file() and path.read_bytes().startswith(b"#!")]
        self.assertEqual([found for path in (*product_files(), *scripts)
                          for found in second_mechanisms(path, (ROOT / path).read_text())], [])

    def test_no_new_code_searches_a_message(self):
        counts = {path: unexplained_searches(path, (ROOT / path).read_text()) for path in product_files()}
        self.assertEqual({path: count for path, count in counts.items() if count}, {})
        self.assertEqual(unexplained_searches("new.cpp", 'if (changed.message.find("needs a repair") != npos)'), 1)
        self.assertEqual(unexplained_searches("new.cpp", "if (message.ends_with('.'))"), 0)

    def test_a_second_mechanism_is_found(self):
        samples = ("os::run_child(a)", '{"systemctl", "start"}', 'unit["DropInPaths"]', 'path + "/cgroup.procs"', '"/proc/net/tcp"',
                   'jobs.run("data", line)', "inotify_init1(0)", "llistxattr(path)", '{"cp", "-a"}', "text.rfind('}')",
                   "apt-get install x", 'name == "server_scope"')
        self.assertEqual([second_mechanisms("new.cpp", sample) for sample in samples], [[f"new.cpp {job}"] for job in ONE_OF])

    def test_no_type_is_defined_twice(self):
        """The linker merges the inline functions of two such types without a warning, and the program crashes."""
        files = collections.defaultdict(list)
        for path in product_files():
            for name in set(types_defined((ROOT / path).read_text())):
                files[name].append(path)
        self.assertIn("clusterd::Membership", files)
        self.assertEqual({name: paths for name, paths in files.items() if len(paths) > 1}, {})

    def test_the_harness_imports_no_scenario(self):
        system = ROOT / "tests/system"
        self.assertEqual([path.name for path in system.glob("*.py")], [], "Modules belong in harness, plugins or scenarios.")
        imports = [(path.name, name) for path in (system / "harness").rglob("*.py") for name in packages_imported(path)]
        self.assertIn(("probe.py", "harness"), imports)
        self.assertEqual([(file, name) for file, name in imports if name in ("scenarios", "plugins", "..")], [])

    def test_upward_and_sideways_includes_are_found(self):
        self.assertTrue(violation("clusterd/core/model/ids.hpp", "clusterd/wire/bytes.hpp"))
        self.assertTrue(violation("agents/tcp.cpp", "resources/driver.hpp"))
        self.assertTrue(violation("clusterd/adapters/gate/gate.cpp", "../link/link.hpp"))
        self.assertTrue(violation("clusterd/features/data/model/growth.cpp", "clusterd/platform/os/files.hpp"))
        self.assertTrue(violation("clusterd/features/data/duty/space_duty.cpp", "clusterd/features/data/job/jobs.hpp"))
        self.assertTrue(violation("clusterd/features/data/job/space_job.cpp", "clusterd/features/protect/job/packages.hpp"))
        self.assertIsNone(violation("agents/tcp.cpp", "clusterd/platform/net/connection.hpp"))


if __name__ == "__main__":
    unittest.main()
