"""Virtual servers in the kernel's IPVS table. CTest does not run this file; tests/vm/ipvs runs it on Debian's kernel."""
import collections
import shutil

import config
from routing import LIMIT_S, Host, Site, example
from runner import scenario
from tools import LabError, Skip, wait_for

FIRST, SECOND, SORRY = "10.0.1.21", "10.0.1.22", "10.0.1.9"
DIRECT = f"{config.SERVICE_NET}.101"
TIMING = '<timing permit="8s" suspect="2s" heartbeat="500ms" kill="1500ms"/>'
# Each of these servers has a check that passes or fails for a known reason, or has no check.
MORE_SERVICES = f"""
    <ip-address name="more-ips" address="{DIRECT}/24 fd77::101/64" interface="eth0"/>
    <virtual-server name="direct" address="{DIRECT}" port="80" method="dr">
      <real-server address="{config.SERVICE_NET}.21" check="tcp" timeout="10s"/>
    </virtual-server>
    <virtual-server name="names" address="{DIRECT}" port="53" protocol="udp" scheduler="sh" persistence="50s">
      <real-server address="{FIRST}" check="dns" dns-name="example.com" every="1min" on-failure="drain"/>
      <real-server address="{SECOND}" port="5353" weight="3" check="command" command="true" every="5s" timeout="20s"/>
      <real-server address="{SORRY}" check="command" command="false" every="1min" timeout="20s"/>
    </virtual-server>
    <virtual-server name="six" address="fd77::101" port="9" protocol="sctp"><real-server address="fd77::21"/></virtual-server>
    <virtual-server name="marked" fwmark="7" method="tun"><real-server address="{FIRST}"/></virtual-server>
  </group>"""
MORE_ENTRIES = {f"-A -t {DIRECT}:80 -s wlc", f"-a -t {DIRECT}:80 -r {config.SERVICE_NET}.21:80 -g -w 1",
                f"-A -u {DIRECT}:53 -s sh -p 50", f"-a -u {DIRECT}:53 -r {FIRST}:53 -m -w 0",
                f"-a -u {DIRECT}:53 -r {SECOND}:5353 -m -w 3", "-A --sctp-service [fd77::101]:9 -s wlc",
                "-a --sctp-service [fd77::101]:9 -r [fd77::21]:9 -m -w 1", "-A -f 7 -s wlc", f"-a -f 7 -r {FIRST}:0 -i -w 1"}


def table(node):
    return {line.split(" --tun-type")[0].strip() for line in node.run(["ipvsadm", "-Sn"]).stdout.splitlines()}


def web_entries(weights):
    service = f"-t {config.ADDRESS}:80"
    return {f"-A {service} -s wrr", *(f"-a {service} -r {server}:80 -m -w {weight}" for server, weight in weights.items())}


def wait_table(node, wanted):
    def look():
        present = table(node)
        if present != wanted:
            raise LabError(f"missing: {wanted - present}; unexpected: {present - wanted}")
        return True
    wait_for(f"the table of {node.name}", look, 60, every=0.5)


def wait_remark(site, node, *texts):
    def look():
        message = site.resources(node)["web"]["message"] or ""
        if bool(message) != bool(texts) or not all(text in message for text in texts):
            raise LabError(f"the status says {message!r}")
        return True
    wait_for(f"the status to say {texts}", look, 60, every=0.5)


def servers_of(site, requests):
    return collections.Counter(site.ask_once(config.ADDRESS, timeout=30)[0] for _ in range(requests))


def real_servers_fail_and_return(site, servers):
    run, alpha = site.run, site.run.alpha
    wait_table(alpha, web_entries({FIRST: 2, SECOND: 1}))
    run.expect(not table(run.beta), "the standby has a virtual server")
    shares = servers_of(site, 6)
    run.expect(shares == {FIRST: 4, SECOND: 2}, f"the connections went to {shares}")
    servers.unhealthy = {FIRST}
    wait_table(alpha, web_entries({SECOND: 1}))
    wait_remark(site, run.beta, f"1 of 2 real servers is down: {FIRST}:80", "500")
    run.expect(set(servers_of(site, 3)) == {SECOND}, "a failed server gets connections")
    servers.unhealthy = {FIRST, SECOND}
    wait_table(alpha, web_entries({SORRY: 1}))
    wait_remark(site, alpha, FIRST, SECOND, "sorry server")
    run.expect(set(servers_of(site, 2)) == {SORRY}, "the sorry server gets no connections")
    run.step(alpha.ctl("status").stdout)
    servers.unhealthy = set()
    wait_table(alpha, web_entries({FIRST: 2, SECOND: 1}))
    wait_remark(site, alpha)
    alpha.run(["ipvsadm", "--clear"])
    wait_table(alpha, web_entries({FIRST: 2, SECOND: 1}))
    site.wait_online(alpha)


def connections_survive_a_change(site, xml):
    run = site.run
    connection = site.connect(config.ADDRESS)
    server, before = connection.ask(), site.resources(run.alpha)
    changed = xml.replace('version="1">', 'version="2">')
    changed = changed.replace('weight="2" check="http" path="/healthz"', 'weight="5" check="tcp"')
    run.step(site.apply(changed.replace("</group>", MORE_SERVICES)))
    site.wait_online(run.alpha)
    try:
        wait_table(run.alpha, web_entries({FIRST: 5, SECOND: 1}) | MORE_ENTRIES)
    except LabError as error:  # The virtual machine is slow to start, so the remaining steps run all the same.
        run.expect(False, str(error))
    run.expect(connection.ask() == server, "the connection has not survived the change")
    after = site.resources(run.alpha)
    run.expect(all(after[name]["since"] == before[name]["since"] for name in before), f"restarted: {before} became {after}")
    run.expect(site.ask_once(DIRECT, timeout=30) == [DIRECT, f"{config.SERVICE_NET}.9"], "direct routing does not work")


def frozen_owner_forwards_nothing(site, servers):
    """The client and the servers keep sending to the frozen node, as hosts do that have missed the announcements."""
    run, alpha = site.run, site.run.alpha
    client = f"{config.SERVICE_NET}.9"
    site.count_frames({"requests": f'iifname "{alpha.port(2)}" ip saddr {client}',
                       "replies": f'iifname "{alpha.port(0)}" ip saddr {config.ADDRESS}',
                       "from_client": f"ether daddr {config.mac(alpha.host)} ip daddr {config.ADDRESS}",
                       "from_server": f"ether daddr {config.mac(alpha.host + 32)} ip daddr {client}"})
    connection = site.connect(config.ADDRESS)
    connection.ask(b"hold\n")
    run.expect(all(site.frames().values()), f"the counters miss the owner's traffic: {site.frames()}")
    servers.shell(f"ip neighbour replace 10.0.1.1 lladdr {config.mac(alpha.host + 32)} dev eth0 nud permanent")
    run.client.run(f"ip neighbour replace {config.ADDRESS} lladdr {config.mac(alpha.host)} dev eth0 nud permanent".split())
    alpha.freeze()
    site.wait_online(run.beta)
    alpha.run(["ip", "address", "replace", f"{config.ADDRESS}/24", "dev", "eth0"])  # Its lifetime may have expired.
    before = site.frames()
    servers.held[0].sendall(b"late\n")
    connection.socket.sendall(b"late\n")
    for name in ("from_client", "from_server"):
        wait_for(f"a repeated packet {name}", lambda: site.frames()[name] >= before[name] + 2, LIMIT_S, every=0.5)
    after = site.frames()
    run.expect(all(after[name] == before[name] for name in ("requests", "replies")), f"alpha has forwarded: {before}, then {after}")
    servers.shell("ip neighbour del 10.0.1.1 dev eth0")
    run.client.run(["ip", "neighbour", "del", config.ADDRESS, "dev", "eth0"])
    run.expect(set(servers_of(site, 6)) == {FIRST, SECOND}, "beta does not use both servers")
    alpha.thaw()
    wait_table(alpha, set())
    site.wait_joined()


@scenario(daemons=False, fresh=True)
def recipe_ipvs(run):
    """Real servers leave and return, the sorry server works, a change breaks no connection, and a frozen node is silent."""
    if not shutil.which("ipvsadm", path="/usr/sbin:/sbin"):
        raise Skip("ipvsadm (sudo packaging/install-deps)")
    if "/ip_vs.ko" not in run.alpha.run(["sh", "-c", "modinfo -n ip_vs"], check=False).stdout:
        raise Skip("a kernel with the module ip_vs (sudo tests/vm/run tests/vm/ipvs)")
    with Site(run, "front") as site:
        site.add_network("backend")
        for node in site.nodes:
            node.run(["sh", "-ec", f"ip address add 10.0.1.1{node.host}/24 dev eth2; sysctl net.ipv4.ip_forward=1"])
        addresses = "".join(f"ip address add {address}/24 dev eth0; " for address in (FIRST, SECOND, SORRY))
        servers = Host(site, "servers", "backend", addresses + "ip route add default via 10.0.1.1")
        servers.listen()
        Host(site, "direct", "service", "sysctl net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2; "
             f"ip address add {config.SERVICE_NET}.21/24 dev eth0; ip address add {DIRECT}/32 dev lo").listen()
        xml = example("ipvs.xml", "shop", TIMING).replace('path="/healthz"', 'path="/healthz" timeout="10s"')
        site.start(xml)
        run.step("the group is online")
        real_servers_fail_and_return(site, servers)
        connections_survive_a_change(site, xml)
        frozen_owner_forwards_nothing(site, servers)
        run.step("the frozen node is back")
        site.move(run.alpha)
        run.expect(not table(run.beta), "the virtual servers have stayed on beta")
        run.expect(site.ask_once(DIRECT, timeout=30)[0] == DIRECT, "direct routing does not work after a move")
