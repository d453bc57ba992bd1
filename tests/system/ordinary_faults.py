"""What `all_well` draws from. Each entry is a name and the shell commands that root types, on the owner or on the standby."""

UFW = "ufw logging off; ufw allow 7780; ufw allow 22; ufw --force enable"
NFT = "nft 'add table inet site; add chain inet site in { type filter hook input priority 0; }'; nft add rule inet site in"

FAULTS = {
    "ufw-without-port": UFW,
    "iptables-drop": "iptables -A INPUT -i eth0 -p tcp --dport 80 -j DROP",
    "nftables-reset": f"{NFT} iifname eth0 tcp dport 80 reject with tcp reset",
    "replies-dropped": "iptables -A OUTPUT -o eth0 -p tcp --sport 80 -j DROP",
    "cluster-port-closed": f"{NFT} tcp dport 7780 drop; {NFT} tcp sport 7780 drop",
    "no-default-route": "ip route del default",
    "wrong-gateway": "ip route replace default via 10.0.0.254",
    "blackhole-route": "ip route add blackhole 10.0.0.9",
    "interface-down": "ip link set eth0 down",
    "typo": "echo 'worker_procesess 2;' >>/etc/nginx/nginx.conf",
    "other-port": "sed -i 's/80 default_server/8080 default_server/' /etc/nginx/sites-available/default",
    "site-disabled": "rm /etc/nginx/sites-enabled/default",
    "log-directory-removed": "rm -r /var/log/nginx",
    "log-directory-read-only": "mount -o bind,ro /var/log/nginx /var/log/nginx",
    "stale-redirect": "iptables -t nat -A PREROUTING -p tcp --dport 80 -j REDIRECT --to-ports 8080",
    "user-removed": "sed -i /^www-data:/d /etc/passwd",
    "document-root-unreadable": "chmod 700 /var/www/html",
    "document-root-removed": "rm -r /var/www/html",
    "package-removed": "dpkg --remove --force-depends nginx",
    "unit-masked": "systemctl mask nginx",
    "port-taken": "systemd-run python3 -m http.server --directory /mnt 80",
    "disk-full": "fallocate -l $(df -B1 --output=avail / | tail -1) /var/filler; cat /dev/zero >/var/rest || true",
    "clusterd-stopped": "systemctl stop clusterd",
}

# After these, the status must say "all well".
ROUTINE = {
    "ufw-with-port": f"ufw allow 80/tcp; {UFW}",
    "nginx-reloaded": "systemctl try-reload-or-restart nginx",
    "clusterd-reloaded": "systemctl reload clusterd",
    "clusterd-restarted": "systemctl restart clusterd",
    "group-moved": "clusterctl move nginx --to beta",
}
