"""The server joins a domain once, under the name that its clients use."""
from harness.domain_machine import ADMINISTRATOR, DOMAIN, REALM, WORKGROUP, start_domain
from harness.network import SERVICE
from harness.probe import expect
from scenarios.shares.site import TOP, gets
from tools import wait_for

from .opening import PACKAGES

PASSWORD, NEW_PASSWORD = "Lab-user-1", "Lab-user-2"
SETTINGS = (f"workgroup = {WORKGROUP}", "netbios name = FILES", "security = ads", f"realm = {REALM}",
            "idmap config * : range = 3000-7999", f"idmap config {WORKGROUP} : backend = rid",
            f"idmap config {WORKGROUP} : range = 10000-999999")
# Samba makes a new SID for a new name, so the administrator carries the old one over for the local users.
JOIN = ("sid=$(net getlocalsid | sed 's/.*: //')\n"
        "sed -i -E '/^\\s*(workgroup|netbios name|server role) *=/d' /etc/samba/smb.conf\n"
        + "".join(f"sed -i '/^\\[global\\]/a\\   {line}' /etc/samba/smb.conf\n" for line in SETTINGS) +
        "sed -i -E '/winbind/!s/^(passwd|group):.*/& winbind/' /etc/nsswitch.conf\n"
        f"net setlocalsid $sid\nnet ads join --no-dns-updates -U {ADMINISTRATOR}")


def member_gets(wanted, user, password=PASSWORD):
    gets(wanted, f"{WORKGROUP}\\{user}", password, f"put - of-{user}", share="team", text="Mine.")


def kerberos_works(office, is_new_ticket):
    """An old ticket is encrypted with the machine's password of its time."""
    office.client.shell((f"kdestroy -q; echo {PASSWORD} | kinit kim\n" if is_new_ticket else "") +
                        f"mkdir -p /mnt/team; mount -t cifs -o sec=krb5,nosharesock //files.{DOMAIN}/team /mnt/team\n"
                        "trap 'umount /mnt/team' EXIT; echo Mine. >/mnt/team/of-kim")


def has_one_id(office, first):
    found = office.owner().sh(f"stat -c '%u %U' {TOP}/team/of-kim")
    expect(found == first and f"{WORKGROUP}\\kim" in found, first, found)


def join(office):
    controller = start_domain(office.pair)
    controller.serve_client(office.client)
    for user in ("kim", "lou", "max", "ned"):
        controller.tool("user", "create", user, PASSWORD)
    controller.tool("group", "add", "team")
    controller.tool("group", "addmembers", "team", "kim,lou,max,ned")
    office.install(PACKAGES["domain"], "winbind")
    office.type(JOIN)
    office.pair.flush()
    controller.register("files", SERVICE)
    plan = office.clusterctl("protect", "smbd", "--yes")
    office.check("The plan for winbind finds nothing at risk", lambda: expect("At risk" not in plan, "no risk", plan))
    office.type(f"install -d -g '{WORKGROUP}\\team' -m 2770 {TOP}/team")
    office.clusterctl("add", "share", f"{TOP}/team", "--protocol", "smb", "--address", SERVICE, "--set",
                      f"valid-users=@{WORKGROUP}\\team", "--yes")


def change_users(office):
    controller = office.pair["dc"]
    controller.tool("user", "setpassword", "lou", f"--newpassword={NEW_PASSWORD}")
    controller.tool("user", "disable", "max")
    controller.tool("group", "removemembers", "team", "ned")
    office.holds("A domain user's changed password holds",
                 lambda: (member_gets("OK", "lou", NEW_PASSWORD), member_gets("LOGON_FAILURE", "lou")))
    office.holds("A disabled domain user is refused", lambda: member_gets("ACCOUNT_DISABLED", "max"))
    office.holds("A domain user who has left the group is refused", lambda: member_gets("ACCESS_DENIED", "ned"))


def winbind_returns(office):
    office.type("systemctl stop winbind")
    wait_for("a login of a domain user", lambda: member_gets("OK", "kim") or True, limit=120, every=1)


def day(office):
    join(office)
    office.holds("Kerberos works with a new ticket", lambda: kerberos_works(office, True))
    office.holds("A domain user logs in with NTLM", lambda: member_gets("OK", "kim"))
    office.holds("The machine account is valid", lambda: office.owner().sh("wbinfo --check-secret; net ads testjoin"))
    first = office.owner().sh(f"stat -c '%u %U' {TOP}/team/of-kim")
    office.holds("A domain user's file keeps its owner", lambda: has_one_id(office, first))
    for user in ("lou", "max", "ned"):
        member_gets("OK", user)
    office.facts = {"Kerberos works with the ticket from before": lambda: kerberos_works(office, False)} | office.facts
    office.type("wbinfo --change-secret")
    office.move()
    change_users(office)
    with office.pair.expecting("restarted"):
        office.check("A stopped winbind is restarted", lambda: winbind_returns(office))
    office.power_cut(lambda: office.type("wbinfo --change-secret"))
    office.all_well()
