"""The first day: what an administrator does on both machines, from Debian's default configuration to a running pair."""
import os

from scenarios.classic.first_week.office import DISKS, boot, wire

HERE = os.path.dirname(os.path.abspath(__file__))
MARIADB = "[mysqld]\nbind-address=0.0.0.0\nskip-name-resolve\ninnodb_log_file_size=8M\ninnodb_buffer_pool_size=16M\n"
SAMBA = "[global]\n  map to guest = bad user\n  load printers = no\n  include = /run/samba/clusterd.conf\n"
# The short form does not limit the clients' gaps, and a stall of the machine must not cause an emergency stop there.
# From a permit of 1500 ms on, addresses have a lifetime, which would change what the reload of the network tests.
PATIENT_TIMING = '<timing permit="1450ms" suspect="500ms"/>'


def append(node, path, text):
    with open(node.root + path, "a") as file:
        file.write(text)


def configure_servers(office, node):
    postgres = f"/etc/postgresql/{office.postgres}/main"
    node.systemctl("disable", "--now", "nginx", "mariadb", timeout=180)
    node.systemctl("stop", office.units["books"], timeout=180)
    node.write(postgres + "/start.conf", "manual\n")
    append(node, postgres + "/postgresql.conf", "listen_addresses = '*'\nssl = off\nshared_buffers = 16MB\n")
    append(node, postgres + "/pg_hba.conf", "host all postgres 10.0.0.0/24 trust\n")
    node.write("/etc/mysql/mariadb.conf.d/90-office.cnf", MARIADB)
    node.write("/etc/samba/smb.conf", SAMBA)
    node.run(["mkdir", "-p", DISKS["files"]])
    node.systemctl("daemon-reload")
    node.systemctl("enable", "smbd")
    node.systemctl("restart", "smbd", timeout=180)


def fill_disks(node):
    contents = {"shop": "cp -a /var/lib/mysql/. /mnt; chown mysql: /mnt",
                "books": "cp -a /var/lib/postgresql/. /mnt; chown postgres: /mnt",
                "files": "install -d -o nobody /mnt/public"}
    for disk, fill in contents.items():
        node.run(["sh", "-ec", f"mount /dev/{disk} /mnt; {fill}; umount /mnt"], timeout=180)


def install(office):
    pair = office.pair
    with open(os.path.join(HERE, "office.xml")) as file:
        xml = file.read().replace("VERSION", office.postgres)
    if office.is_short:
        xml = xml.replace("<group ", f"{PATIENT_TIMING}\n\n  <group ", 1)
    wire(pair)
    for node in pair.both:
        boot(node)
        node.install_clusterd()
        configure_servers(office, node)
    fill_disks(pair.alpha)
    pair.start(xml, "office")
    owner, _ = office.roles()
    owner.run(["mariadb", "-e", "CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY); "
               "CREATE USER clerk; GRANT ALL ON shop.* TO clerk"])
    owner.run(["psql", "-h", "10.0.0.102", "-U", "postgres", "-c", "CREATE TABLE orders (id int PRIMARY KEY)"])
