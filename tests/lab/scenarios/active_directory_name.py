"""A network-name that is registered with GSS-TSIG at a real Samba domain controller."""
import config
from recipe import LIMIT_S, own_address, write_file
from runner import scenario
from scenarios.domain_controller import ADMIN_PASSWORD, DOMAIN, REALM, DomainControllers, kerberos_settings
from tools import wait_for

NAME = f"www.{DOMAIN}"
KEYTAB = "/run/dns.keytab"


class DomainName(DomainControllers):
    """Samba runs on alpha, outside the cluster."""
    group = "name"

    def install(self):
        alpha = self.run.alpha
        keytab, settings = f"{self.run.lab.base}/dns.keytab", f"{self.run.lab.base}/krb5.conf"
        write_file(settings, kerberos_settings(own_address(alpha)))
        for node in self.nodes:
            node.run(["install", "-D", "-m", "644", settings, "/run/krb5/krb5.conf"])
            node.run(["mount", "-t", "overlay", "-o", "lowerdir=/run/krb5:/etc", "overlay", "/etc"])
        self.prepare_boot(alpha)
        alpha.run(["samba-tool", "domain", "provision", "--server-role=dc", f"--realm={REALM}", "--domain=AD",
                   f"--adminpass={ADMIN_PASSWORD}", f"--host-ip={own_address(alpha)}", *self.options(alpha)], timeout=600)
        alpha.run(["samba-tool", "user", "create", "dns-web", "--random-password"], timeout=LIMIT_S)
        alpha.run(["samba-tool", "domain", "exportkeytab", keytab, f"--principal=dns-web@{REALM}"], timeout=LIMIT_S)
        for node in self.nodes:
            node.run(["install", "-m", "600", keytab, KEYTAB])
        alpha.background("samba --foreground --no-process-group", "samba.log")
        self.wait_until_listening(alpha)

    def xml(self, account):
        return config.cluster_xml(permit="3s").split("  <group")[0] + f"""<group name="name" preferred="alpha">
  <network-name name="www" dns-name="{NAME}" server="{own_address(self.run.alpha)}" address="{config.ADDRESS}"
                gss-keytab="{KEYTAB}" gss-principal="{account}@{REALM}"/>
</group></cluster>"""

    def lookup(self, name, kind):
        return self.run.client.run(["dig", "+short", "+time=5", f"@{own_address(self.run.alpha)}", name, kind]).stdout.split()


@scenario(daemons=False, fresh=True)
def name_in_active_directory(run):
    """Both nodes register and remove the name with one ordinary account. A wrong principal is named in the status."""
    domain, alpha, beta = DomainName(run), run.alpha, run.beta
    run.lab.write_config(domain.xml("dns-web"))
    run.lab.prepare_cluster()
    domain.install()
    alpha.start()
    wait_for("the name", lambda: domain.group_seen_by(alpha)["state"] in ("online", "failed"), LIMIT_S)
    run.step(str(domain.group_seen_by(alpha)["resources"][0]["message"] or "alpha has registered the name"))
    run.expect(domain.lookup(NAME, "A") == [config.ADDRESS], "alpha has not registered the name")
    first_mark = domain.lookup(f"_clusterd.{NAME}", "TXT")

    beta.start()
    wait_for("beta to join", lambda: run.permit(beta) == "joined", LIMIT_S)
    alpha.ctl("move", "name", "--to", "beta", check=True)
    second_mark = domain.lookup(f"_clusterd.{NAME}", "TXT")
    run.expect(domain.lookup(NAME, "A") == [config.ADDRESS], "beta has not registered the name")
    run.expect(len(second_mark) == 1 and second_mark != first_mark, f"the marks are {first_mark} and {second_mark}")

    beta.kill_guard_and_worker()
    domain.wait_online(alpha)
    third_mark = domain.lookup(f"_clusterd.{NAME}", "TXT")
    run.expect(len(third_mark) == 1 and third_mark != second_mark, f"alpha has not replaced beta's mark: {third_mark}")

    alpha.ctl("offline", "name", check=True)
    run.expect(domain.lookup(NAME, "A") == [], "the name was not removed: " + alpha.ctl("events").stdout)
    run.expect(not alpha.run(["sh", "-c", "find /run/clusterd -name '*tickets'"]).stdout, "a ticket cache is left")

    write_file(f"{alpha.directory}/wrong.xml", domain.xml("nobody"))
    alpha.ctl("apply", "--yes", "/run/lab/wrong.xml", check=True)
    refused = alpha.ctl("online", "name")
    run.step(refused.stderr.strip())
    run.expect("no Kerberos ticket" in " ".join(refused.stderr.split()), "the wrong principal is not named")
