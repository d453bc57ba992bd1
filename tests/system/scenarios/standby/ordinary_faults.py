"""What headline.py draws from. Each entry is a name and the shell commands that root types, on the owner or on the standby."""

UFW = "ufw logging off; ufw allow 7780; ufw allow 22; ufw --force enable"
NFT = "nft 'add table inet site; add chain inet site in { type filter hook input priority 0; }'; nft add rule inet site in"
RELOAD = "systemctl try-reload-or-restart nginx"
SITE = "/etc/nginx/sites-available/default"

FAULTS = {
    "iptables-drop": "iptables -A INPUT -i eth0 -p tcp --dport 80 -j DROP",
    "nftables-reset": f"{NFT} iifname eth0 tcp dport 80 reject with tcp reset",
    "replies-dropped": "iptables -A OUTPUT -o eth0 -p tcp --sport 80 -j DROP",
    "stale-redirect": "iptables -A PREROUTING -t nat -p tcp --dport 80 -j REDIRECT --to-ports 8080",
    "only-lan-admitted": "iptables -A INPUT -i eth0 -p tcp --dport 80 ! -s 10.0.0.0/24 -j DROP",
    "remote-replies-dropped": "iptables -A OUTPUT -d 192.168.7.0/24 -j DROP",
    "cluster-port-closed": f"{NFT} tcp dport 7780 drop; {NFT} tcp sport 7780 drop",
    "packet-loss": f"{NFT} iifname eth0 numgen inc mod 7 0 drop",
    "no-default-route": "ip route del default",
    "wrong-gateway": "ip route replace default via 10.0.0.254",
    "other-host-as-gateway": "ip route replace default via 10.0.0.9",
    "blackhole-route": "ip route add blackhole 10.0.0.9",
    "remote-blackhole": "ip route add blackhole 192.168.7.0/24",
    "bridge-on-clients-subnet": "ip link add br9 up type bridge; ip address add 192.168.7.1/24 dev br9",
    "policy-route": "ip link add vpn0 up type bridge; ip route add default dev vpn0 table 51; "
                    "ip rule add pref 99 table main suppress_prefixlength 0; ip rule add pref 100 table 51",
    "stale-arp-entry": "ip neighbour replace 10.0.0.1 lladdr 02:00:00:00:00:99 dev eth0",
    "arp-ignored": "sysctl net.ipv4.conf.eth0.arp_ignore=8",
    "loopback-down": "ip link set lo down",
    "allow-list": f"sed -i '/^\\sserver_name/a allow 127.0.0.1; allow 10.0.0.0/24; deny all;' {SITE}; {RELOAD}",
    "empty-page": ": >/var/www/html/index.html",
    "log-directory-removed": "mv /var/log/nginx /root/away",
    "document-root-unreadable": "chmod 700 /var/www/html",
    "document-root-removed": "mv /var/www/html /root/away",
    "unit-masked": "systemctl mask nginx",
    "ufw-without-port": UFW,
    "arp-off": "ip link set eth0 arp off",
    "interface-renamed": "ip link set eth0 down; ip link set eth0 name ens3 up",
    "interface-down": "ip link set eth0 down",
    "typo": "echo 'worker_procesess 2;' >>/etc/nginx/nginx.conf",
    "other-port": "sed -i 's/80 default_server/8080 default_server/' /etc/nginx/sites-available/default",
    "site-disabled": "rm /etc/nginx/sites-enabled/default",
    "log-directory-read-only": "mount -o bind,ro /var/log/nginx /var/log/nginx",
    "user-removed": "sed -i /^www-data:/d /etc/passwd",
    "package-removed": "dpkg --remove --force-depends nginx",
    "port-taken": "systemd-run python3 -m http.server --directory /mnt 80",
    "disk-full": "fallocate -l $(df -B1 --output=avail / | tail -1) /var/filler; cat /dev/zero >/var/rest || true",
    "clusterd-stopped": "systemctl stop clusterd",
}

# After these, the status must say "all well".
ROUTINE = {
    "ufw-with-port": f"ufw allow 80/tcp; {UFW}",
    "bridge-added": "ip link add br9 up type bridge; ip address add 172.17.0.1/16 dev br9",
    "nginx-reloaded": RELOAD,
    "clusterd-reloaded": "systemctl reload clusterd",
    "clusterd-restarted": "systemctl restart clusterd",
    "group-moved": "clusterctl move nginx --to beta",
}

REPAIRS = {
    "iptables-drop": "iptables -F INPUT",
    "no-default-route": "ip route add default via 10.0.0.1",
    "log-directory-removed": "mv /root/away /var/log/nginx",
}
