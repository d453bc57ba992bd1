"""The firewalls that a machine has before it becomes a node, and a stranger's scan of them."""
import concurrent.futures
import socket

from harness.network import CLIENT, ROUTER

STRANGER = ROUTER
ADMIN_PORT = 8081


class Nftables:
    """Each kind admits everybody to `public`, only the client to the admin port, and the other node to everything."""
    packages, listing = (), "nft list ruleset"
    opening = "nft delete table inet site; systemctl disable nftables"

    @staticmethod
    def enable(node, peer, public):
        node.write("/etc/nftables.conf", f"""table inet site {{
  chain input {{
    type filter hook input priority filter; policy drop;
    iif lo accept
    ct state established,related accept
    ip saddr {peer.address} accept
    icmp type echo-request accept
    tcp dport {{ {", ".join(map(str, public))} }} limit rate 100/second accept
    ip saddr {CLIENT} tcp dport {ADMIN_PORT} accept
  }}
}}
""")
        node.sh("nft -f /etc/nftables.conf; systemctl enable nftables")


class Ufw:
    packages, listing, opening = ("ufw",), "ufw show added", "ufw disable"

    @staticmethod
    def enable(node, peer, public):
        node.sh(f"ufw logging off; ufw allow from {peer.address}; ufw allow {','.join(map(str, public))}/tcp\n"
                f"ufw allow proto tcp from {CLIENT} to any port {ADMIN_PORT}; ufw --force enable; systemctl enable --now ufw")


class Firewalld:
    packages, listing, opening = ("firewalld",), "firewall-cmd --list-all-zones", "systemctl disable --now firewalld"

    @staticmethod
    def enable(node, peer, public):
        rule = f"rule family=ipv4 source address={CLIENT} port port={ADMIN_PORT} protocol=tcp accept"
        node.sh(f"systemctl enable --now firewalld; firewall-cmd --permanent --zone=trusted --add-source={peer.address}\n"
                f"firewall-cmd --permanent --add-rich-rule='{rule}'\n"
                f"firewall-cmd --permanent {' '.join(f'--add-port={each}/tcp' for each in public)}\n"
                "firewall-cmd --reload")


def accepts(source, address, port):
    try:
        socket.create_connection((address, port), timeout=2, source_address=(source, 0)).close()
        return True
    except OSError:
        return False


def listening_ports(*nodes):
    return {int(line.split()[3].rpartition(":")[2]) for node in nodes if node.on() for line in node.sh("ss -Hltn").splitlines()}


def scan(source, addresses, ports):
    """Returns the ports that accept a connection at any of the addresses."""
    places = [(address, port) for address in addresses for port in ports]
    with concurrent.futures.ThreadPoolExecutor(len(places)) as pool:
        results = pool.map(lambda place: accepts(source, *place), places)
        return {port for (_, port), is_open in zip(places, results) if is_open}
