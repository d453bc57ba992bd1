"""`add database` adopts a Redis that has only a TLS port and never saves, and copies its certificate to the peer."""
import redis

from harness.year_servers import PASSWORD
from scenarios.databases.first_year.step8_adopt_again import fails

SERVERS = ("redis",)
CERTIFICATE, KEY = "/etc/redis/tls/redis.crt", "/etc/redis/tls/redis.key"


def switch_to_tls(db, node):
    db.query("SAVE")
    db.shell(node, f"""mkdir /etc/redis/tls
        openssl req -x509 -newkey ed25519 -nodes -subj /CN=redis -keyout {KEY} -out {CERTIFICATE}; chown -R redis: /etc/redis/tls
        printf '%s\n' 'port 0' 'tls-port 6380' 'tls-auth-clients optional' 'tls-cert-file {CERTIFICATE}' 'tls-key-file {KEY}' \
            'tls-ca-cert-file {CERTIFICATE}' >>{db.config_file}
        sed -i -E '/^(user|requirepass|aclfile|appendonly|save) /d' {db.config_file}
        printf 'save ""\nrequirepass {PASSWORD}\n' >>{db.config_file}
        systemctl restart {db.unit}""")
    db.client = (*type(db).client, "-p", "6380", "--tls", "--cacert", CERTIFICATE)
    db.connect = lambda: redis.Redis(db.host(), 6380, password=PASSWORD, socket_timeout=5,
                                     single_connection_client=True, ssl=True, ssl_cert_reqs="none")


def play(db):
    if not db.alone_on:
        db.hand_back()
    with db.writer.paused():
        switch_to_tls(db, db.alone_on)
    db.pair.flush()
    db.audit()
    add = ["clusterctl", "add", "database", "redis", "--address", db.address, "--primary", db.alone_on.name]
    # If clusterd cannot make the server save, it must leave the server running.
    db.query("ACL SETUSER default -config")
    fails(db, add, 5, "does not save its data")
    db.query("ACL SETUSER default +@all")
    db.ctl(*add[1:])
    db.point_clients_to(None)
    db.await_all_well()
    db.power_cut()
    db.audit()
    db.hand_back()
