"""A site with certbot's files and each kind of cron job. Its certificate is self-signed, and no ACME server is involved."""
import ssl
import urllib.request

from harness.application import Application
from harness.probe import expect
from tools import wait_for

LIVE = "/etc/letsencrypt/live/site.test"
SITE = f"""server {{
  listen 8443 ssl;
  ssl_certificate {LIVE}/fullchain.pem;
  ssl_certificate_key {LIVE}/privkey.pem;
  root /srv/site;
  autoindex on;
  dav_methods PUT;
}}
"""
CERTIFICATE = f"""mkdir -p {LIVE} /etc/letsencrypt/archive/site.test; cd /etc/letsencrypt/archive/site.test
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=site.test \\
  -keyout privkey1.pem -out cert1.pem
cp cert1.pem chain1.pem; cp cert1.pem fullchain1.pem
for name in cert chain fullchain privkey; do ln -s ../../archive/site.test/${{name}}1.pem {LIVE}/$name.pem; done"""
RENEWAL = ("".join(f"{name} = {LIVE}/{name}.pem\n" for name in ("cert", "chain", "fullchain", "privkey")) +
           "[renewalparams]\nauthenticator = nginx\ninstaller = nginx\nserver = http://127.0.0.1:9/\n")
TABLE = "/etc/cron.d/site"
LONG_JOB = ["pgrep", "-fx", "sleep 4321"]


def succeeds(node, command):
    return node.run(command, check=False).returncode == 0


class SiteWithJobs(Application):
    packages, units = ("nginx", "certbot", "python3-certbot-nginx", "cron", "openssl"), ("nginx",)

    def configure(self):
        self.alpha.write("/etc/nginx/conf.d/site.conf", SITE)
        self.alpha.write("/etc/letsencrypt/renewal/site.test.conf", RENEWAL)
        self.alpha.write(TABLE, "SHELL=/bin/bash\n* * * * * www-data [[ -d /srv/site ]] && touch /tmp/job-table\n")
        self.alpha.write("/etc/cron.daily/site", "#!/bin/sh\nls /srv/site > /tmp/job-daily\n", 0o755)
        self.alpha.sh(f"{CERTIFICATE}\ninstall -d -o www-data /srv/site; rm /etc/nginx/sites-enabled/default\n"
                      "echo '* * * * * touch /tmp/job-account' | crontab -u www-data -; systemctl restart nginx")
        self.trust = ssl.create_default_context(cadata=self.alpha.sh(f"cat {LIVE}/cert.pem"))
        self.trust.check_hostname = False

    def request(self, path, **options):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.trust))
        with opener.open(urllib.request.Request(f"https://{self.address}:8443/{path}", **options), timeout=30) as response:
            return response.read().decode()

    def write(self, word):
        self.request(word, data=word.encode(), method="PUT")

    def read(self):
        return self.request("")

    def check_jobs(self, owner, standby):
        owner.sh(f"echo '* * * * * www-data touch /tmp/job-added; sleep 4321' >> {TABLE}")
        wait_for("the copy of the new job", lambda: "job-added" in standby.sh("cat " + TABLE), limit=60, every=1)
        for node in (standby, owner):
            node.sh("rm -f /tmp/job-*; /etc/cron.daily/site")
        wait_for("the jobs", lambda: len(owner.sh("find /tmp -name 'job-*'").split()) == 4, limit=150, every=2)
        expect(not standby.sh("find /tmp -name 'job-*'"), "no job on the standby", "its file")
        owner.systemctl("restart", "nginx")
        expect(succeeds(owner, LONG_JOB), "a job that outlasts a restart of the server", "none")
        timers = [succeeds(node, ["systemctl", "is-active", "certbot.timer"]) for node in (owner, standby)]
        expect(timers == [True, False], "certbot's timer on the owner only", timers)

    def check_protected(self):
        """The group has just moved from beta to alpha."""
        expect(not succeeds(self.beta, LONG_JOB), "the move to end the job", "it runs")
        self.check_lost_guard()
        for package, word in (("python3-certbot-nginx", "plugin nginx"), ("certbot", "certbot.timer")):
            self.beta.sh("dpkg --remove " + package)
            print(wait_for(word + " to be missed", lambda word=word: self.report(["check-standby"], word), limit=120, every=2))
        self.beta.sh("SYSTEMD_OFFLINE=1 apt-get install -y --no-install-recommends python3-certbot-nginx\n"
                     "systemctl daemon-reload; systemctl disable --now certbot.timer")

    def report(self, command, word):
        text = self.alpha.run(["clusterctl", *command], check=False, timeout=120).stdout
        return word in " ".join(text.split()) and text

    def check_lost_guard(self):
        self.alpha.write(TABLE, "@daily www-data ls /srv/site > /tmp/job-replaced\n")
        print(wait_for("status to name the job", lambda: self.report(["status"], "lost its guard"), limit=60, every=1))
        expect("job-replaced" not in self.beta.sh("cat " + TABLE), "the standby's previous file", "the new one")
        self.alpha.run(["clusterctl", "protect", "nginx", "--address", self.address, "--yes", "--no-test"], timeout=600)
        wait_for("the guarded copy", lambda: succeeds(self.beta, ["grep", "-z", "cron-shell.*job-replaced", TABLE]),
                 limit=60, every=1)
