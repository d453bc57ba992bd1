"""A move is refused exactly if the standby's firewall would admit a host that the owner's keeps out."""
import pathlib

import config
from clients_view import shell
from runner import scenario
from tools import wait_for

NET = config.SERVICE_NET
CLEAR = "nft list tables | grep -v clusterd_ | sed 's/^/delete /' | nft -f -; iptables-legacy -F"


def nft(rules, hook="input", priority=0):
    chain = f"type filter hook {hook} priority {priority}; iif lo accept; {rules};"
    return f"nft -f - <<'END'\ntable inet site {{ chain rules {{ {chain} }}; }}\nEND"


def only(source):
    return nft(f"ip saddr {source} accept; tcp dport 9001 drop")


ADMIN = "tcp dport 9001"
BAN = "ip saddr 198.51.100.7 drop"
# The rules of the owner and of the standby, and the words of the refusal. Without any, the move must be allowed.
CASES = (
    (nft(f"{ADMIN} drop"), "true", "TCP port 9001"),
    (nft(f"{ADMIN} drop"), "iptables -A INPUT ! -i lo -p tcp --dport 9001 -j REJECT --reject-with tcp-reset", ""),
    ("iptables-legacy -A INPUT ! -i lo -p tcp -m multiport --dports 9000:9002 -j DROP", "true", "iptables-save"),
    (only(f"{NET}.64/26"), only(f"{NET}.64/26"), ""),
    (only(f"{NET}.64/26"), only(f"{NET}.64/27"), ""),
    (only(f"{NET}.64/27"), only(f"{NET}.64/26"), f"such as {NET}.96,"),
    (only(f"{NET}.20-{NET}.30"), only(f"{NET}.20-{NET}.31"), f"such as {NET}.31,"),
    (only(f"{NET}.2"), only(f"{NET}.1"), ""),
    (nft(f"ip saddr {NET}.50 {ADMIN} drop"), "true", f"such as {NET}.50,"),
    (nft(f"iifname eth0 {ADMIN} drop"), nft(f"iifname eth1 {ADMIN} drop"), f"such as {NET}."),
    (nft(f"{ADMIN} drop"), nft(f"ip daddr {{ {NET}.2, {config.HEARTBEAT_NET}.2 }} {ADMIN} drop"), "TCP port 9001"),
    (nft(f"{ADMIN} drop", "prerouting", -300), "true", "TCP port 9001"),
    (nft("tcp dport 9002 drop"), "iptables -A INPUT ! -i lo -p tcp --dport 9002 -j DROP", "such as fd77:"),
    (nft("udp dport 82 drop"), "true", "UDP port 82"),
    (nft("tcp dport { 9000, 9003 } drop"), "true", ""),
    (nft(BAN), "true", ""),
    (nft("ip saddr 198.51.100.0/24 drop"), "true", "such as 198.51.100.1,"),
    (f"iptables -N f2b-web; iptables -A INPUT -j f2b-web; iptables -A f2b-web -s {NET}.50 -j DROP", "true", ""),
    (nft(f"{ADMIN} limit rate 1/hour burst 1 packets accept; {ADMIN} drop"), "true", ""),
    ("iptables -A INPUT ! -i lo -p tcp --dport 9001 -m limit --limit 1/hour --limit-burst 1 -j ACCEPT; "
     "iptables -A INPUT ! -i lo -p tcp --dport 9001 -j DROP", "true", ""),
)


def exposures(node):
    return [each for each in node.status()["diagnosis"]["findings"] if each["code"] in ("port-exposed", "other")]


@scenario(fresh=True, echo=True, **config.PATIENT)
def closed_ports_stay_closed(run):
    """nginx has the admin ports 9001 for IPv4 and 9002 for both families, and a back end on localhost."""
    for node in (run.alpha, run.beta):
        path = pathlib.Path(node.directory, "nginx/nginx.conf")
        ports = "listen 127.0.0.1:9000; listen 9001; listen [::]:9002 ipv6only=off; listen 80 "
        path.write_text(path.read_text().replace("listen 80 ", ports))
        shell(node, f"ip route add default via {NET}.{config.CLIENT_HOST}")
    run.start_both()
    for owners, standbys, words in CASES:
        run.step(f"{owners.splitlines()[len(owners.splitlines()) // 2]}; {words or 'no exposure'}")
        for node, rules in ((run.beta, standbys), (run.alpha, owners)):
            shell(node, f"{CLEAR}\n{rules}")
        moved = run.alpha.ctl("move", "web", "--to", "beta")
        said = " ".join(moved.stderr.split())
        run.expect(moved.returncode == (5 if words else 0) and words in said, f"move has exited with {moved.returncode}: {said}")
        run.expect(not words or "Allow" not in said, f"the advice opens the port: {said}")
        if not words:
            run.beta.ctl("move", "web", "--to", "alpha", "--force", check=True)
        for node in (run.alpha, run.beta):
            shell(node, CLEAR)
        wait_for("the finding to end", lambda: run.alpha.ctl("check-standby").returncode == 0 and not exposures(run.alpha), 60)
