"""Apache is asked for each of its sites. The suite `questions` does the same with more servers, under systemd."""
import pathlib

import config
from clients_view import reported, stays_quiet
from config import ADDRESS
from runner import scenario

SERVER = f"""<process name="sites" command="/usr/sbin/apache2 -DFOREGROUND -f /run/lab/sites.conf"
         depends="web-ip" ready="tcp:8080">
<health type="tcp" address="{ADDRESS}" port="8080" send="OPTIONS * HTTP/1.0\\r\\n\\r\\n" expect="HTTP/1."
        every="10s" timeout="5s"/>
</process></group>"""
SITES = """LoadModule mpm_event_module /usr/lib/apache2/modules/mod_mpm_event.so
LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
LoadModule alias_module /usr/lib/apache2/modules/mod_alias.so
Listen 8080
User nobody
Group nogroup
PidFile /run/lab/sites.pid
ErrorLog /run/lab/sites-errors.log
CustomLog /run/lab/sites-access.log "%h %>s %r"
<VirtualHost *>
<Location />
Require all denied
</Location>
</VirtualHost>
<VirtualHost *>
ServerName shop.test
{}
</VirtualHost>
"""


@scenario(fresh=True, **config.PATIENT)
def sites_are_asked_by_name(run):
    """A default site that denies all is rarely asked. A named site that fails only on the standby is reported after a move."""
    run.lab.write_config(run.lab.xml.replace("</group>", SERVER))
    pathlib.Path(run.alpha.directory, "sites.conf").write_text(SITES.format("Redirect 302 / /cart"))
    pathlib.Path(run.beta.directory, "sites.conf").write_text(SITES.format("Redirect 503 /"))
    run.start_both()
    stays_quiet(run, 60)
    log = pathlib.Path(run.alpha.directory, "sites-access.log")
    before = len(log.read_text().splitlines())
    stays_quiet(run, 120)
    lines = log.read_text().splitlines()[before:]
    run.step(f"{len(lines)} lines in two minutes")
    run.expect(len(lines) < 40 and not any(" 403 " in line for line in lines), f"the access log has {lines}")
    run.alpha.ctl("move", "web", "--to", "beta", "--force", check=True, timeout=180)
    reported(run, ("http-status-changed", "GET http://shop.test:8080/ gets HTTP status 503 instead of 302"))
    run.alpha.ctl("clients", "accept", "web", check=True)
    reported(run, limit=10)
    stays_quiet(run, 20)
