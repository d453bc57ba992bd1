"""Writes one configuration both as a CIB and as pcs commands. If the import reports no difference, crm_simulate must place each
resource where the attributes of the imported groups say. clusterd itself does not run here; same_owner.py does that.
"""
import re
import shlex
import subprocess
from xml.etree import ElementTree

NODES = ("alpha", "beta")
TARGETS = ("192.0.2.7", "192.0.2.8")


class Configuration:
    def __init__(self, draw):
        self.ids = 0
        self.commands = []
        self.cib = ElementTree.fromstring('<cib validate-with="none" have-quorum="1" dc-uuid="alpha"><configuration><crm_config/>'
                                          "<nodes/><resources/><constraints/><rsc_defaults/></configuration><status/></cib>")
        self.pairs("crm_config", "cluster_property_set", "stonith-enabled=false")
        stickiness = f"resource-stickiness={draw.choice([0, 0, 30, 100, 'INFINITY'])}"
        self.pairs("rsc_defaults", "meta_attributes", stickiness)
        self.commands += ["property set stonith-enabled=false", f"resource defaults {stickiness}"]
        for node in NODES:
            self.pairs(self.add("nodes", "node", id=node, uname=node), "instance_attributes", "master-db=10", "pingd=0")
        names = self.resources(draw)
        for index, name in enumerate(names[1:], 1):
            self.relate(draw, name, draw.choice(names[:index]))
        for name in draw.sample(names + ["b"] * ("g" in names), draw.randint(0, 2)):
            self.locate(draw, name)
        self.pings = draw.random() < 0.3
        if self.pings:
            self.follow_ping(draw, draw.choice(names))

    def add(self, parent, tag, **attributes):
        self.ids += 1
        parent = self.cib.find(f".//{parent}") if isinstance(parent, str) else parent
        values = {name.strip("_").replace("_", "-"): value for name, value in attributes.items() if value}
        return ElementTree.SubElement(parent, tag, {"id": f"id{self.ids}", **values})

    def pairs(self, parent, tag, *pairs):
        values = self.add(parent, tag)
        for pair in pairs:
            self.add(values, "nvpair", name=pair.split("=")[0], value=pair.split("=")[1])

    def create(self, name, agent, parent, ending, *parameters):
        provider, kind = agent.split(":")
        primitive = self.add(parent, "primitive", id=name, class_="ocf", provider=provider, type=kind)
        self.pairs(primitive, "instance_attributes", *parameters)
        self.commands.append(f"resource create {name} ocf:{agent} {shlex.join(parameters)} {ending}")

    def resources(self, draw):
        names = draw.choice([[], [], ["db-clone"], ["p-clone"]])
        if "db-clone" in names:
            clone = self.add("resources", "clone", id="db-clone")
            self.pairs(clone, "meta_attributes", "promotable=true")
            self.create("db", "linbit:drbd", clone, "promotable", "drbd_resource=r0")
        elif names:
            self.create("p", "heartbeat:Dummy", self.add("resources", "clone", id="p-clone"), "clone")
        grouped = draw.random() < 0.6
        parent = self.add("resources", "group", id="g") if grouped else "resources"
        for name in "ab":
            self.create(name, "heartbeat:Dummy", parent, "--group g" * grouped)
        self.create("c", "heartbeat:Dummy", "resources", "")
        return names + draw.sample(["g", "c"] if grouped else ["a", "b", "c"], 2)

    def relate(self, draw, follower, leader):
        score = draw.choice(["INFINITY"] * 6 + ["70", "-70", "-INFINITY", ""])
        role = draw.choice(["Promoted"] * 4 + ["Unpromoted", ""]) if leader == "db-clone" else ""
        if score:
            self.add("constraints", "rsc_colocation", rsc=follower, with_rsc=leader, with_rsc_role=role, score=score)
            self.commands.append(f"constraint colocation add {follower} with {role} {leader} {score}")
        if draw.random() < 0.4:
            action = "promote" if role == "Promoted" else "start"
            self.add("constraints", "rsc_order", first=leader, first_action=action, then=follower, then_action="start")
            self.commands.append(f"constraint order {action} {leader} then {follower}")

    def locate(self, draw, name):
        node, score = draw.choice(NODES), draw.choice(["25", "55", "155", "505", "INFINITY", "-INFINITY", "-45"])
        role = draw.choice(["", "Promoted"] if name == "db-clone" else [""] * 8 + ["Started", "Promoted"])
        self.add("constraints", "rsc_location", rsc=name, node=node, score=score, role=role)
        self.commands.append(f"constraint location add l-{name} {name} {node} {score} role={role}")

    def follow_ping(self, draw, name):
        clone = self.add("resources", "clone", id="ping-clone")
        self.create("ping", "pacemaker:ping", clone, "clone", "host_list=" + " ".join(TARGETS), "multiplier=100")
        rules = ["-INFINITY lte 0", "-INFINITY lt 1", "-INFINITY lt 200", "80 gt 0", "INFINITY gte 200"]
        score, operation, value = draw.choice(rules).split()
        rule = self.add(self.add("constraints", "rsc_location", rsc=name), "rule", score=score)
        self.add(rule, "expression", attribute="pingd", operation=operation, value=value, type="integer")
        self.commands.append(f"constraint location {name} rule score={score} pingd {operation} integer {value}")


def simulate(cib, answers, directory):
    """`answers` has the nodes that are up, each with the number of ping targets that it reaches. Returns the new CIB too."""
    for node, count in answers.items():
        cib.find(f".//node[@id='{node}']//nvpair[@name='pingd']").set("value", str(100 * count))
    (directory / "in.xml").write_bytes(ElementTree.tostring(cib))
    command = ["crm_simulate", "--simulate", "--output-as=xml", "-x", directory / "in.xml", "-O", directory / "out.xml"]
    output = subprocess.check_output(command + [f"--node-up={node}" for node in answers], stderr=subprocess.PIPE, timeout=120)
    places = {}
    for resource in ElementTree.fromstring(output).find("revised_cluster_status").iter("resource"):
        if resource.get("role") in ("Started", "Promoted", "Master"):
            places.setdefault(re.sub(r":\d+$", "", resource.get("id")), set()).update(node.get("name") for node in resource)
    return ElementTree.parse(directory / "out.xml").getroot(), places


def fails(check, reachable):
    if check.get("type") == "ping":
        return check.get("address") not in reachable
    command = shlex.split(check.get("command"))
    command[2] = f'ping() {{ for last; do :; done; echo {" ".join(reachable)} | grep -q "$last"; }}; {command[2]}'
    return subprocess.run(command).returncode != 0


def allowed_owners(group, answers, before):
    nodes = [node for node in answers if all(each.get("possible", node) == node for each in group)]
    penalties = {node: sum(fails(check, TARGETS[:answers[node]]) for check in group.findall("health")) for node in nodes}
    nodes = [node for node in nodes if penalties[node] == min(penalties.values())]
    if nodes and penalties[nodes[0]]:
        return [set(nodes), set()]  # A note says that clusterd keeps the group online on its last node.
    if "apart" not in group.attrib and "follows-replica" not in group.attrib:
        wishes = [group.get("preferred")] if "failback" in group.attrib else [*before, group.get("preferred")]
        nodes = [node for node in wishes if node in nodes][:1] or nodes
    return [{node} for node in nodes] or [set()]


def disagreement(cluster, answers, before, places):
    for group in cluster.iter("group"):
        names = [each.get("name") for each in group if each.tag != "health" and each.get("runs") != "both"]
        for name in names:
            place = places.get(name, set())
            allowed = allowed_owners(group, answers, before.get(name, ()))
            if place not in allowed or (place != places.get(names[0], set()) and set() not in allowed):
                return name
    return None


def compare(draw, translate, directory):
    configuration = Configuration(draw)
    script = "".join(f"pcs {command}\n" for command in configuration.commands)
    (directory / "script").write_text(script)
    (directory / "cib.xml").write_bytes(ElementTree.tostring(configuration.cib))
    (cluster, equivalent), (from_script, also) = translate(directory / "cib.xml"), translate(directory / "script")
    assert (ElementTree.tostring(cluster), equivalent) == (ElementTree.tostring(from_script), also), f"the CIB is not\n{script}"
    if not equivalent:
        return 0
    # Without stickiness, Pacemaker moves running resources to balance the nodes. The manual lists that as a general difference.
    sticky = "resource-stickiness=0" not in script
    compared = 0
    for first, second in (NODES, NODES[::-1]):
        cib, before = configuration.cib, {}
        for answers in [{first: 2}] + [{first: count, second: 2} for count in ((2, 1, 0) if configuration.pings else (2,))]:
            cib, places = simulate(cib, answers, directory)
            if disagreement(cluster, answers, before, places):
                cib, places = simulate(cib, answers, directory)  # Pacemaker may need a second transition.
            name = disagreement(cluster, answers, before, places)
            groups = [group.attrib for group in cluster.iter("group")]
            assert name is None, f"\n{script}{name} is misplaced with {answers}: {before} became {places}, not as in {groups}"
            before = places if sticky else {}
            compared += 1
    return compared
