"""OpenVPN over UDP, with the settings of Debian's sample."""
from tools import wait_for

from harness.application import Application

POOL = "/var/log/openvpn/ipp.txt"
SERVER = f"""port 1194
proto udp
dev tun
ca ca.crt
cert server.crt
key server.key
dh none
topology subnet
server 10.8.0.0 255.255.255.0
ifconfig-pool-persist {POOL} 1
keepalive 10 120
persist-key
persist-tun
status /var/log/openvpn/openvpn-status.log
explicit-exit-notify 1
"""
NEW_KEY = "mkdir -p /root/pki; cd /root/pki; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
CONNECT = """cd /root/pki; systemd-run -q --collect -d -u tunnel -p Type=notify openvpn --client --dev tun0 --nobind --remote {1} \\
  --ca ca.crt --cert {0}.crt --key {0}.key --explicit-exit-notify 1
trap 'systemctl stop tunnel' EXIT
timeout 15 sh -c 'until ping -q -c 1 -W 1 -I tun0 10.8.0.1; do sleep 0.2; done' >&2
ip -brief -4 address show tun0"""


class OpenVpn(Application):
    """Each word is a client. It is read if it gets its address again, and reaches the server through the tunnel."""
    packages, clients, units = ("openvpn",), ("openvpn", "openssl", "iputils-ping"), ("openvpn-server@office",)

    def configure(self):
        self.group, self.addresses = "openvpn-server", {}
        self.workstation.sh(f"{NEW_KEY} -subj /CN=ca -keyout ca.key -out ca.crt")
        self.issue("server")
        for name in ("ca.crt", "server.crt", "server.key"):
            self.alpha.write("/etc/openvpn/server/" + name, self.workstation.sh("cat /root/pki/" + name), 0o600)
        self.alpha.write("/etc/openvpn/server/office.conf", SERVER)
        self.alpha.systemctl("enable", "--now", *self.units)

    def issue(self, name):
        self.workstation.sh(f"{NEW_KEY} -subj /CN={name} -CA ca.crt -CAkey ca.key -keyout {name}.key -out {name}.crt")

    def connect(self, word):
        return self.workstation.sh(CONNECT.format(word, self.address)).split()[-1]

    def write(self, word):
        self.issue(word)
        self.addresses[word] = self.connect(word)
        wait_for("OpenVPN to save its pool", lambda: word in self.owner().sh("cat " + POOL), limit=30, every=0.5)

    def read(self):
        """A server without its pool would give the first client's address to the newest client."""
        return " ".join(word for word in reversed(self.words) if self.connect(word) == self.addresses[word])
