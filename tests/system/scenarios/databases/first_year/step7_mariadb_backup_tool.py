"""The adoption installs mariadb-backup on the node whose repository has it, and warns about the other node."""
import re

from harness.output import show
from harness.probe import expect

SERVERS = ("mariadb",)
TOOL = "mariadb-backup"
REMOVE = f"""mkdir /srv/packages; cd /srv/packages
DPKG_DEB_COMPRESSOR_TYPE=none dpkg-repack --tag=none {TOOL}; mv *.deb tool.deb
dpkg --remove --force-depends {TOOL}"""
OFFER = """cd /srv/packages
{ dpkg-deb --field tool.deb; echo Filename: ./tool.deb; stat -c 'Size: %s' tool.deb
  echo "SHA256: $(sha256sum <tool.deb | cut -c -64)"; } >Packages
echo 'deb [trusted=yes] file:/srv/packages ./' >sources.list
echo 'Dir::Etc::sourcelist "/srv/packages/sources.list";' >/etc/apt/apt.conf.d/99tool
apt-get update"""


def nodes_with_tool(db):
    return [node.name for node in db.nodes if node.run(["test", "-e", "/usr/bin/" + TOOL], check=False).returncode == 0]


def play(db):
    if not db.alone_on:
        db.hand_back()
    primary, replica = db.alone_on, db.other(db.alone_on)
    for node in db.nodes:
        db.shell(node, REMOVE)
    db.shell(primary, OFFER)
    add = ["add", "database", db.kind, "--address", db.address, "--primary", primary.name]
    plan = " ".join(db.ctl(*add, "--dry-run").split())
    expect(all(f"{TOOL} on {node.name}" in plan for node in db.nodes), "both installations in the plan", plan)
    expect(not nodes_with_tool(db), "no installation by a dry run", nodes_with_tool(db))
    screen = db.shell(primary, "clusterctl 2>&1 " + " ".join(add) + " --yes")
    show(screen)
    db.point_clients_to(None)
    expect(nodes_with_tool(db) == [primary.name], f"the tool only on {primary.name}", nodes_with_tool(db))
    advice = re.search(f"On {replica.name}, {TOOL} could not be installed .* Install that package", screen)
    expect(advice, "a warning with advice", screen)
    db.settle()
    db.shell(replica, "dpkg --install /srv/packages/tool.deb")
    db.await_all_well()
    db.settle()
    db.shell(primary, "rm /etc/apt/apt.conf.d/99tool")
    db.hand_back()
