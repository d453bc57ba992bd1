"""Addresses that a provider's API moves. The provider is a mock, and the lab's network namespaces have no route to any real one."""
import os

import config
from planned_moves import move_when_possible
from recipe import Recipe, write_file
from runner import scenario
from tools import Skip, wait_for

LIMIT_S = 90
AGENT = "/usr/lib/ocf/resource.d/heartbeat/awseip"
# The mock's state is the file `holder`. It answers for the commands of <api-address>, and in place of `aws` and `curl`.
PROVIDER = """#!/bin/sh
cd {directory} || exit 1
me=$(hostname)
[ -e down ] && echo 'service unavailable' && exit 22
case "$*" in
  assign)  [ "$TOKEN $CLUSTERD_ADDRESS" = 'lab 203.0.113.10' ] && echo "$CLUSTERD_NODE" > holder ;;
  status)  [ "$(cat holder)" = "$me" ] || exit 3 ;;
  release|*disassociate-address*) echo "$me" >> releases; echo nobody > holder ;;
  *associate-address*) echo "$me" > holder ;;
  *describe-instances*) [ "$(cat holder)" != "$me" ] || echo '"PublicIp": "203.0.113.10"' ;;
  *describe-addresses*) echo '"AssociationId": "eipassoc-1"' ;;
  *) echo "i-$me" ;;
esac
"""


class Provider(Recipe):
    group = "public"

    def start(self, resource):
        self.directory = f"{self.run.lab.base}/provider"
        self.program = f"{self.directory}/provider"
        write_file(self.program, PROVIDER.format(directory=self.directory))
        os.chmod(self.program, 0o755)
        self.write("holder", "nobody\n")
        self.write("releases", "")
        for node in self.nodes:
            if node.run(["ip", "route", "show", "default"]).stdout:
                raise Skip("a network namespace without a default route")
            node.run(["mount", "--bind", self.program, "/usr/bin/curl"])
            node.run(["sh", "-c", "umask 077; echo TOKEN=lab > /run/provider.env"])
        head = config.cluster_xml(**config.PATIENT).split("  <group")[0]
        self.run.lab.write_config(f'{head}<group name="public" preferred="alpha">{resource.format(self.program)}</group></cluster>')
        self.run.lab.prepare_cluster()
        self.run.alpha.start()
        self.run.beta.start()
        wait_for("both nodes", lambda: all(each["state"] == "up" for each in self.run.view(self.run.alpha)["nodes"]), LIMIT_S)
        move_when_possible(self.run.alpha, "public", self.run.alpha, LIMIT_S)
        self.wait_holder(self.run.alpha)
        self.write("releases", "")

    def write(self, name, text):
        write_file(f"{self.directory}/{name}", text)

    def read(self, name):
        with open(f"{self.directory}/{name}") as file:
            return file.read().split()

    def wait_holder(self, node):
        wait_for(f"the provider to send the address to {node.name}", lambda: self.read("holder") == [node.name], LIMIT_S)
        self.wait_online(node)
        # While a lost address is assigned again, the group stays online and the resource is degraded.
        wait_for("the assignment to end", lambda: not self.group_seen_by(node)["resources"][0]["message"], LIMIT_S, every=0.1)

    def move_and_isolate(self):
        alpha, beta = self.nodes
        alpha.ctl("move", "public", "--to", "beta", check=True)
        self.wait_holder(beta)
        self.run.lab.disk("beta", "eio")
        self.run.lab.cut()
        self.wait_holder(alpha)
        self.run.lab.heal()
        wait_for("beta to rejoin", lambda: self.run.permit(beta) == "joined", LIMIT_S)
        self.wait_holder(alpha)


@scenario(daemons=False, fresh=True)
def api_address_with_commands(run):
    """A lost address is assigned again, an outage of the API is only shown, and a node that lost its permit releases nothing."""
    provider = Provider(run)
    provider.start('<api-address name="ip" address="203.0.113.10" assign="{0} assign" release="{0} release" status="{0} status" '
                   'status-every="200ms" environment-file="/run/provider.env"/>')
    provider.write("holder", "stranger\n")
    provider.wait_holder(run.alpha)
    provider.write("down", "")
    wait_for("the outage to be shown", lambda: "service unavailable" in run.alpha.ctl("status").stdout, LIMIT_S, every=0.1)
    provider.wait_online(run.alpha)
    os.remove(f"{provider.directory}/down")
    provider.move_and_isolate()
    run.expect(provider.read("releases") == ["alpha"], f"{provider.read('releases')} have released the address")


@scenario(daemons=False, fresh=True)
def api_address_with_awseip(run):
    """Debian's OCF agent awseip moves an Elastic IP address. The programs aws and curl are replaced by the mock."""
    if not os.path.exists(AGENT):
        raise Skip("resource-agents (sudo packaging/install-deps)")
    provider = Provider(run)
    provider.start('<ocf name="ip" agent="heartbeat:awseip" monitor-every="1s"> '
                   '<param name="elastic_ip" value="203.0.113.10"/> '
                   '<param name="allocation_id" value="eipalloc-1"/> <param name="awscli" value="{0}"/> '
                   '<param name="api_delay" value="0"/> </ocf>')
    provider.move_and_isolate()
