"""A DHCP server on machines that also are DHCP clients on another network."""
from harness.application import Application
from harness.probe import expect
from tools import wait_for

UPLINK = """[Service]
ExecStartPre=-ip link add up0 type veth peer name up1
ExecStart=/sbin/dhclient -d -lf /var/lib/dhcp/dhclient.up0.leases up0
[Install]
WantedBy=multi-user.target
"""
ASK = """ip link add {0} link eth0 address {1} up type macvlan; rm -f /run/{0}.lease; touch /run/{0}.lease
timeout 15 dhclient -1 -sf /bin/true -lf /run/{0}.lease -pf /run/{0}.pid {0} &&
  dhclient -x -sf /bin/true -pf /run/{0}.pid {0} || true
ip link delete {0}; sed -n 's/ *fixed-address //p' /run/{0}.lease"""


class Dhcp(Application):
    """Each word is a client. It is read if it gets its address again, although it has forgotten its lease."""
    packages, clients, units = ("isc-dhcp-server", "isc-dhcp-client"), ("isc-dhcp-client",), ("isc-dhcp-server",)

    def configure(self):
        self.leases = {}
        self.alpha.write("/etc/dhcp/dhcpd.conf", "authoritative;\ndefault-lease-time 86400;\nmax-lease-time 86400;\n"
                         "subnet 10.0.0.0 netmask 255.255.255.0 { range 10.0.0.200 10.0.0.240; }\n")
        self.alpha.sh("sed -i 's/^INTERFACESv4=.*/INTERFACESv4=eth0/' /etc/default/isc-dhcp-server\n"
                      "systemctl restart isc-dhcp-server")
        self.beta.sh("apt-get install -y --no-install-recommends isc-dhcp-client")
        for node in (self.alpha, self.beta):
            node.write("/etc/systemd/system/uplink.service", UPLINK)
            node.sh(f"echo '# {node.name}' >> /etc/dhcp/dhclient.conf; systemctl enable --now uplink")

    def ask(self, number):
        return self.workstation.sh(ASK.format(f"client{number}", f"02:79:00:00:01:{number:02x}")).strip()

    def write(self, word):
        address = self.ask(len(self.words))
        expect(address and address not in self.leases.values(), "an address that no other client has", address)
        self.leases[word] = address

    def read(self):
        """A server without the leases would give the first client's address to the newest client."""
        return " ".join(word for number, word in reversed(list(enumerate(self.words))) if self.ask(number) == self.leases[word])

    def check_protected(self):
        for node in (self.alpha, self.beta):
            node.sh(f"systemctl is-active uplink; grep -x '# {node.name}' /etc/dhcp/dhclient.conf")
        owner = self.owner()
        before = owner.pids("dhcpd")
        with self.pair.expecting("restarted"):
            owner.run(["kill", "-KILL", *before])
            wait_for("a new dhcpd", lambda: owner.pids("dhcpd") not in ([], before), limit=120, every=1)
            self.pair.await_online(self.group, on=owner)
        owner.clusterctl("reset isc-dhcp-server-server")
