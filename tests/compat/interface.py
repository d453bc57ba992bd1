"""Looks up the lines of a release's interface.txt in the current programs and in a running pair."""
import functools
import http.client
import json
import pathlib
import re
import socket
import tempfile
import xml.etree.ElementTree

from harness import api_socket, clusterctl, json_lines, run

SCHEMA = pathlib.Path(__file__).resolve().parents[2] / "config/cluster.xsd"

# The list cuts option names off at their first digit.
TRUNCATED_OPTIONS = {"--s": ("--s3-key-file", "--s3-region")}
# The list takes two words at the start of a wrapped description for options. Those commands never listed them.
MISTAKEN_OPTIONS = {("apply", "--history"), ("console", "--certificate")}
# The attributes of <cluster> that `show defaults` may leave out, with their released values.
HIDDEN_ATTRIBUTES = {"defaults": ("0.5", "0.6", "0.7")}

# Requests that need a body, and the status of the response. A healthy pair understands the last two and refuses them.
POSTED = {
    "/v1/commands": ({"verb": "online", "target": "web"}, 202),
    "/v1/plan": ({"verb": "move", "target": "web"}, 200),
    "/v1/quorum/look": ({"path": "/run/quorum"}, 200),
    "/v1/readiness": (None, 202),
    "/v1/requests/{id}": ({}, 202),
    "/v1/key/rotate": (None, 202),
    "/v1/fence": ({"node": "alpha", "confirmed": False}, 409),
    "/v1/quorum/force": ({"node": "not-this-node"}, 409),
}


def json_paths(value, path=""):
    """The paths of all members, such as .groups and .groups[].name."""
    if isinstance(value, list):
        return {found for each in value for found in json_paths(each, path + "[]")}
    if isinstance(value, dict):
        return {found for key, each in value.items() for found in (f"{path}.{key}", *json_paths(each, f"{path}.{key}"))}
    return set()


def options_in(help_text):
    """The options that have a line of their own. Those that a description only mentions do not count."""
    lines = re.findall(r"^ {1,12}(-[\w-]+(?:, *-[\w-]+)*)", help_text, re.MULTILINE)
    return {option.strip() for line in lines for option in line.split(",")}


class Interface:
    """The interface as seen on `node`, which owns the group web after a move."""

    def __init__(self, node):
        self.node = node
        self.output = functools.cache(self._output)

    def problem(self, line):
        """None if the name on this line exists; otherwise a description of the problem."""
        checks = {
            r"clusterd (--\S+)": self.has_daemon_option,
            r"command +(\S.*)": self.has_command,
            r"option (.*) (-\S+)": self.has_option,
            r'event "kind":"(.+)"': self.has_event_kind,
            r"json (.+) (\.\S+)": self.has_json_member,
            r"metric (\S+) (\S+)": self.has_metric,
            r"route (get|post|delete) (/\S+)": self.has_route,
            r'xml <xs:(element|attribute) name="(.+)"': self.has_xml_name,
        }
        for pattern, check in checks.items():
            if match := re.fullmatch(pattern, line):
                return None if check(*match.groups()) else "does not exist"
        return "is an unknown kind of line"

    def _output(self, *arguments):
        """The exit status is ignored: check-standby, for example, prints its JSON and exits with 1 if a node is not ready."""
        return clusterctl(self.node, *arguments, check=False)

    def accepts(self, *arguments):
        return run([self.node.program("clusterctl"), "--socket", api_socket(self.node), *arguments], check=False).returncode == 0

    def has_daemon_option(self, option):
        return option in re.findall(r"--[\w-]+", run([self.node.program("clusterd"), "--help"]).stdout)

    def has_command(self, command):
        """For an unknown command, --help prints the usage line of its parent."""
        words = command.split()
        return " ".join(["clusterctl", *words, "[OPTIONS]"]) in self.output(*words, "--help")

    def has_option(self, command, option):
        """A hidden option is not in the help, so the command is run with it."""
        if (command, option) in MISTAKEN_OPTIONS:
            return True
        listed = options_in(self.output(*command.split(), "--help") if command.split() else self.output("help", "--all"))
        is_listed = listed.issuperset(TRUNCATED_OPTIONS.get(option, [option]))
        return self.has_command(command) and (is_listed or self.accepts(*command.split(), option))

    def has_event_kind(self, kind):
        return any(each["kind"] == kind for each in json_lines(self.output("--json", "explain")))

    def has_json_member(self, command, path):
        return any(path in json_paths(each) for each in json_lines(self.output("--json", *command.split())))

    def has_metric(self, name, kind):
        return f"# TYPE {name} {kind}" in self.metrics

    @functools.cached_property
    def metrics(self):
        """Both nodes are queried, because only the node that recorded a move has the metrics of its phases."""
        return {line for node in self.node.lab.nodes.values() for line in clusterctl(node, "metrics").splitlines()}

    def has_xml_name(self, kind, name):
        """The name must be in the schema, and in the table that the parser uses. A hidden attribute is tried instead."""
        table = json.loads(self.output("--json", "show", "defaults"))
        declared = xml.etree.ElementTree.parse(SCHEMA).iter("{http://www.w3.org/2001/XMLSchema}" + kind)
        if kind == "attribute" and name in HIDDEN_ATTRIBUTES:
            is_parsed = all(self.accepts_cluster_attribute(name, value) for value in HIDDEN_ATTRIBUTES[name])
        else:
            is_parsed = any(row[kind] == name for row in table)
        return is_parsed and any(each.get("name") == name for each in declared)

    def accepts_cluster_attribute(self, name, value):
        cluster = xml.etree.ElementTree.fromstring(self.output("show", "config"))
        cluster.set(name, value)
        with tempfile.NamedTemporaryFile(suffix=".xml") as file:
            xml.etree.ElementTree.ElementTree(cluster).write(file.name)
            return self.accepts("show", "config", file.name)

    def has_route(self, method, path):
        body, expected = POSTED.get(path, (None, 200)) if method == "post" else (None, 200)
        if path.endswith("/{id}"):
            path = path.replace("{id}", self.existing_id(path))
        # Without wait_ms, a route whose response is computed in the background returns 503 at first.
        return self.request(method, path + "?wait_ms=20000", body)[0] == expected

    def existing_id(self, path):
        if path == "/v1/commands/{id}":
            return json.loads(self.request("post", "/v1/commands", POSTED["/v1/commands"][0])[1]).get("id", "none")
        if path == "/v1/failovers/{id}":
            return json_lines(self.output("--json", "failovers"))[0]["id"]
        if path == "/v1/requests/{id}":
            return "operations/list"
        if path == "/v1/answers/{id}":
            return json.loads(self.request("post", "/v1/requests/operations/list", {})[1]).get("id", "none")
        return "0"  # The revision of the first configuration.

    def request(self, method, path, body):
        with socket.socket(socket.AF_UNIX) as local:
            local.settimeout(60)
            local.connect(api_socket(self.node))
            connection = http.client.HTTPConnection("localhost")
            connection.sock = local
            connection.request(method.upper(), path, None if body is None else json.dumps(body))
            response = connection.getresponse()
            return response.status, response.read()
