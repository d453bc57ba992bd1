"""Twenty of Debian's servers as they are packaged. The preparation only lets a client on another machine reach each one."""
import contextlib
import dataclasses
import socket

HTTP = b"GET / HTTP/1.0\r\n\r\n"
DNS = b"\0\x1eid\1\0\0\1\0\0\0\0\0\0\7version\4bind\0\0\x10\0\3"
LDAP_BIND = bytes.fromhex("300c020101600702010304008000")
SMB_NEGOTIATION = b"\0\0\0\x2e\xffSMBr" + bytes(28) + b"\x0b\0\2SMB 2.002\0"
MQTT_CONNECT = b"\x10\x0c\0\4MQTT\4\2\0\x3c\0\0"


@dataclasses.dataclass(frozen=True)
class Server:
    package: str
    units: str  # As an administrator types them. The first one names the group.
    settings: str
    port: int
    request: bytes
    answer: bytes
    preparation: str = "true"  # $f is the file with the settings.
    pid_file: str = ""  # Of a replicated database, whose unit only stands for it.

    @property
    def name(self):
        return self.units.split()[0]

    def answers_at(self, address, timeout=3):
        with contextlib.suppress(OSError), socket.create_connection((address, self.port), timeout) as connection:
            connection.sendall(self.request)
            return self.answer in connection.recv(4096)
        return False


POSTFIX = Server("postfix", "postfix", "/etc/postfix/main.cf", 25, b"", b"220 ", "postconf myhostname=mail.example.org")
NGINX = Server("nginx", "nginx", "/etc/nginx/nginx.conf", 80, HTTP, b" 200 ")
DOVECOT = Server("dovecot-imapd", "dovecot", "/etc/dovecot/dovecot.conf", 143, b"", b"* OK")
POWERDNS = Server("pdns-server pdns-backend-bind", "pdns", "/etc/powerdns/pdns.conf", 53, DNS, b"PowerDNS")
SETS = {
    "bookworm-1": (
        POSTFIX, NGINX,
        Server("bind9", "named", "/etc/bind/named.conf.local", 53, DNS, b"Debian"),
        Server("memcached", "memcached", "/etc/memcached.conf", 11211, b"version\r\n", b"VERSION", "sed -i '/^-l/d' $f"),
        Server("slapd", "slapd", "/etc/default/slapd", 389, LDAP_BIND, b"\x0a\1\0")),
    "bookworm-2": (
        Server("cups", "cups", "/etc/cups/cups-files.conf", 631, HTTP, b"HTTP/1.",
               "sed -i 's/^Listen localhost:631/Port 631/' /etc/cups/cupsd.conf"),
        Server("samba", "smbd nmbd", "/etc/samba/smb.conf", 445, SMB_NEGOTIATION, b"\xfeSMB"),
        Server("exim4-daemon-light", "exim4", "/etc/exim4/exim4.conf.template", 25, b"", b"220 ",
               "sed -i \"s/^dc_local_interfaces=.*/dc_local_interfaces=''/\" /etc/exim4/update-exim4.conf.conf"),
        Server("vsftpd", "vsftpd", "/etc/vsftpd.conf", 21, b"", b"220 "),
        Server("dnsmasq", "dnsmasq", "/etc/dnsmasq.conf", 53, DNS, b"dnsmasq")),
    "trixie-1": (
        DOVECOT, POWERDNS,
        Server("apache2", "apache2", "/etc/apache2/apache2.conf", 80, HTTP, b" 200 "),
        Server("haproxy", "haproxy", "/etc/haproxy/haproxy.cfg", 8080, HTTP, b" 200 ",
               r"printf 'frontend front\n bind :8080\n http-request return status 200\n' >>$f"),
        Server("mosquitto", "mosquitto", "/etc/mosquitto/mosquitto.conf", 1883, MQTT_CONNECT, b"\x20\2\0\0",
               r"printf 'listener 1883\nallow_anonymous true\n' >>$f")),
    "trixie-2": (
        Server("lighttpd", "lighttpd", "/etc/lighttpd/lighttpd.conf", 80, HTTP, b"lighttpd"),
        Server("unbound dns-root-data", "unbound", "/etc/unbound/unbound.conf", 53, DNS, b"unbound",
               r"printf 'server:\n interface: 0.0.0.0\n access-control: 10.0.0.0/8 allow\n' >>$f"),
        Server("squid", "squid", "/etc/squid/squid.conf", 3128, HTTP, b"squid", "echo shutdown_lifetime 1 second >>$f"),
        Server("proftpd-core", "proftpd", "/etc/proftpd/proftpd.conf", 21, b"", b"220 "),
        Server("rsync", "rsync", "/etc/rsyncd.conf", 873, b"", b"@RSYNCD",
               r"mkdir /srv/files; printf '[files]\npath = /srv/files\n' >$f; systemctl enable rsync")),
}
