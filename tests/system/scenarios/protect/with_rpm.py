"""`setup`, `protect` and `add share` on two bare machines that rpm and dnf manage. The machines have Debian's programs as RPM
packages, and only alpha has clusterd and the applications. It needs rpmbuild."""
import pytest

from harness.application import fetch
from harness.network import ADDRESSES, SERVICE
from harness.probe import expect
from harness.protect_steps import patiently, settle
from harness.rpm_machines import TOOLS, boot_with_rpm, publish

# The scripts start the service. `rpm --verify` would notice neither the edited setting nor the key, and rpm overwrites the job.
LEDGER = r"""Epoch: 2
Requires: ledger-common, python3
Recommends: ledger-extra
Obsoletes: old-ledger
%description
%install
mkdir -p %{buildroot}; cd %{buildroot}; mkdir -p etc/cron.d usr/bin usr/lib/systemd/system var/lib/ledger
cat >usr/bin/ledger <<'END'
#!/usr/bin/python3
import http.server, pathlib, socketserver
heading = "".join(pathlib.Path(name).read_text() for name in ("/etc/books.conf", "/etc/books.key"))
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        with open("/var/lib/ledger/entries", "a") as file:
            file.write(self.path[1:])
        self.send_response(200)
        self.end_headers()
        self.wfile.write((heading + pathlib.Path("/var/lib/ledger/entries").read_text()).encode())
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer(("", 8080), Handler).serve_forever()
END
printf '[Service]\nUser=ledger\nExecStart=/usr/bin/ledger\n[Install]\nWantedBy=multi-user.target\n' \
  >usr/lib/systemd/system/ledger.service
echo 'As packaged' >etc/books.conf
echo '* * * * * ledger true' >etc/cron.d/ledger.cron
%pre
getent passwd ledger >/dev/null || useradd --system ledger
%post
test -e /etc/books.key || cat /proc/sys/kernel/random/uuid >/etc/books.key
systemctl enable --now ledger
%files
%attr(755, root, root) /usr/bin/ledger
/usr/lib/systemd/system/ledger.service
%config(noreplace) %verify(not md5 size mtime) /etc/books.conf
%ghost /etc/books.key
%config /etc/cron.d/ledger.cron
%dir %attr(750, ledger, ledger) /var/lib/ledger
"""
EMPTY = "%description\n%files\n"
PROTECT = ("protect", "ledger", "--address", SERVICE, "--storage", "copy", "--yes")


def mentions(screen, *phrases):
    for phrase in phrases:
        expect(phrase in " ".join(screen.split()), f"'{phrase}' on the screen", screen)


def set_up(pair):
    mentions(pair.setup("--package", "/root/clusterd.rpm"), "Installing clusterd on")
    mentions(pair.beta.sh("dnf history info clusterd"), "install", "clusterd.rpm")


def install_ledger(pair):
    for name in ("ledger-common", "ledger-extra", "old-ledger"):
        publish(pair.alpha, name, 1, EMPTY)
    publish(pair.alpha, "ledger", 1, LEDGER)
    pair.alpha.sh("dnf -y --refresh --setopt=install_weak_deps=False install ledger; echo Edited >/etc/books.conf\n"
                  "touch '/var/lib/ledger/%(touch expanded) [*]'; systemctl restart ledger")
    publish(pair.alpha, "ledger", 2, LEDGER)
    patiently("the ledger", lambda: fetch(ADDRESSES["alpha"] + ":8080", "/first."))


def refusals(pair):
    """beta's cache is older than the ledger's package."""
    pair.beta.sh("rpm --install /mnt/rpms/repository/noarch/old-ledger-*")
    mentions(pair.alpha.clusterctl(*PROTECT, code=5), "dnf would remove old-ledger")
    pair.beta.sh("rpm --erase old-ledger; echo exclude=ledger >>/etc/yum.repos.d/test.repo")
    mentions(pair.alpha.clusterctl(*PROTECT, code=5), "dnf cannot install", "dnf makecache")
    pair.beta.sh("sed -i /^exclude/d /etc/yum.repos.d/test.repo")
    mentions(pair.alpha.clusterctl("add", "printer", "office", "--device", "socket://10.0.0.9", code=5), "dnf install cups")


def protect_ledger(pair):
    alpha, expected = pair.alpha, fetch(ADDRESSES["alpha"] + ":8080", "/")
    mentions(alpha.clusterctl(*PROTECT, "--no-test"), "ledger-common", "cronie", "/etc/cron.d/ledger.cron")
    packages = pair.beta.sh("rpm --query --all '*ledger*' | sort").split()
    expect(packages == ["ledger-1-1.el9.noarch", "ledger-common-1-1.el9.noarch"], "alpha's version, and no extra", packages)
    pair.beta.sh("test ! -e /var/lib/ledger/entries; systemctl is-active crond; grep CLUSTERD_CRON /etc/cron.d/ledger.cron\n"
                 "test $(systemctl is-enabled ledger) = enabled; test -z \"$(journalctl -qu ledger --grep Started)\"")
    group = alpha.status()["groups"][0]["name"]
    for name in ("beta", "alpha"):
        settle(alpha)
        alpha.clusterctl("move", group, name)
        expected += name
        found = fetch(SERVICE + ":8080", "/" + name)
        expect(found == expected, expected, found)
    pair.alpha.sh("test ! -e expanded -a ! -e /expanded")


def upgrade_ledger(pair):
    """The package owns the sealed directory."""
    alpha, beta = pair.both
    settle(alpha)
    alpha.clusterctl("update", "--package", "ledger", "--reboot", "never", "--yes")
    publish(alpha, "ledger", 3, LEDGER)
    beta.sh("dnf -y --refresh upgrade ledger; rpm --query ledger-3; if ls /var/lib/ledger/; then exit 1; fi")
    group = alpha.status()["groups"][0]["name"]
    alpha.clusterctl("move", group, "beta", "--force")
    alpha.sh("dnf -y --refresh upgrade ledger")
    mentions(beta.clusterctl("update", "--migrate", group), "for data of version 2:2-1.el9")
    settle(alpha)
    alpha.clusterctl("move", group, "alpha")


def add_share(pair):
    alpha, client = pair.alpha, f"smbclient //{SERVICE}/scans -U dora%secret -c"
    pair.alpha.sh("useradd dora; install -d -o dora /srv/scans; printf 'secret\\nsecret\\n' | smbpasswd -s -a dora")
    screen = alpha.clusterctl("add", "share", "/srv/scans", "--protocol", "smb", "--address", SERVICE, "--storage", "copy",
                              "--yes")
    mentions(screen, "smb.service", "nmb.service")
    pair.alpha.sh(f"echo scanned | {client} 'put - page'")
    settle(alpha)
    alpha.clusterctl("move", alpha.status()["groups"][0]["name"], "beta")
    mentions(pair.alpha.sh(f"{client} 'get page -'"), "scanned")
    alpha.clusterctl("status")


@pytest.mark.pair(release="bookworm", installed=tuple(TOOLS), stage="off")
def test_rpm(pair):
    steps = (boot_with_rpm, set_up, install_ledger, refusals, protect_ledger, upgrade_ledger, add_share)
    pair.play((step.__name__, step) for step in steps)
