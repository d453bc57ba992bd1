"""Local users come, change and go, on whichever node is the owner."""
from harness.network import SERVICE
from harness.probe import expect
from scenarios.shares.site import gets, smbclient
from tools import run

from .opening import new_password, new_user


def acl(user, *arguments):
    return run(["smbcacls", f"//{SERVICE}/office", "--configfile=/dev/null", "--use-kerberos=off", "-U", f"{user}%first",
                "--numeric", *arguments]).stdout


def sid_of(office, user):
    return office.owner().run(["pdbedit", "-v", user]).stdout.split("User SID:")[1].split()[0]


def has_password(user, new, old):
    gets("OK", user, new, "ls note")
    gets("LOGON_FAILURE", user, old, "ls note")


def protect_file(office):
    """Everybody in the office may read it, except gus, which the mode of a Unix file cannot say."""
    gets("OK", "fay", "first", "put - salaries", text="Secret.")
    fay, gus = sid_of(office, "fay"), sid_of(office, "gus")
    acl("fay", "salaries", "--set", f"REVISION:1,ACL:{gus}:DENIED/0/FULL,ACL:{fay}:ALLOWED/0/FULL,ACL:S-1-22-2-2000:ALLOWED/0/READ")
    first = acl("fay", "salaries")

    def is_enforced():
        for user in ("fay", "dora"):
            expect(smbclient(user, "first", "get salaries -") == ("Secret.", "OK"), f"{user} to read it", "a refusal")
        gets("OK", "fay", "first", "put - salaries", text="Secret.")
        gets("OK", "gus", "first", "ls note")
        gets("ACCESS_DENIED", "gus", "first", "get salaries -")
        gets("ACCESS_DENIED", "dora", "first", "put - salaries", text="Changed.")
        expect(acl("fay", "salaries") == first, first, "another ACL")
    office.holds("A Windows ACL holds", is_enforced)
    office.holds("The server has one SID", lambda: expect(sid_of(office, "fay") == fay, fay, "another SID"))


def day(office):
    office.type("\n".join(map(new_user, ("ann", "bob", "cid", "eve", "fay", "gus"))))
    office.holds("A new user logs in", lambda: gets("OK", "fay", "first", "put - of-fay", text="Mine."))
    protect_file(office)
    office.move()  # Both nodes have now known the accounts as they were at first.
    # Newer versions of sharesec overlook the shares of included files.
    office.type(f"{new_password('ann', 'second')}\nsmbpasswd -d bob\ndeluser --quiet cid office\n"
                f"sharesec -s /run/samba/clusterd.conf office --add {sid_of(office, 'eve')}:DENIED/0/FULL\n" + new_user("hal"))
    office.holds("A changed password holds", lambda: has_password("ann", "second", "first"))
    office.holds("A disabled user is refused", lambda: gets("ACCOUNT_DISABLED", "bob", "first", "ls"))
    office.holds("A user who has left the group is refused", lambda: gets("ACCESS_DENIED", "cid", "first", "ls"))
    office.holds("A denial by sharesec holds", lambda: gets("ACCESS_DENIED", "eve", "first", "ls"))
    office.holds("A user added on the second owner logs in", lambda: gets("OK", "hal", "first", "put - of-hal", text="Mine."))
    office.move()
    office.type(new_user("ida"))

    def change_password():
        office.type(new_password("ida", "last"))
        office.facts["A password that was set just before a power cut holds"] = lambda: has_password("ida", "last", "first")
    office.power_cut(change_password)
    office.all_well()
