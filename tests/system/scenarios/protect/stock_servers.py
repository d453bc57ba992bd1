"""Debian's own servers, with as few changes as possible."""
import pytest

from harness.application import Application, fetch, options_for
from harness.network import SERVICE
from harness.protect_steps import audit, install, move, store
from scenarios.protect.mail import Mail

SITE = """server {
  listen 80; root /var/www/html; index index.php;
  location ~ \\.php$ { include snippets/fastcgi-php.conf; fastcgi_pass unix:/run/php/php-fpm.sock; }
}
"""


class NginxWithPhp(Application):
    packages, units = ("nginx", "php-fpm"), ("nginx",)


@pytest.mark.pair(**options_for(NginxWithPhp))
def test_nginx_with_php_fpm(pair):
    """The unit of PHP-FPM makes a link in /etc/alternatives when it starts, so the standby lacks that link."""
    pair.alpha.write("/etc/nginx/sites-available/default", SITE)
    pair.alpha.write("/var/www/html/index.php", "<?php echo gethostname();")
    pair.alpha.sh("systemctl restart nginx; test -L /etc/alternatives/php-fpm.sock")
    pair.setup("--protect", "nginx", "--storage", "copy")
    move(NginxWithPhp(pair, SERVICE), pair.beta)
    assert fetch(SERVICE, "/") == "beta"


@pytest.mark.pair(**options_for(Mail))
def test_postfix_is_upgraded(pair):
    """The package's scripts stop postfix.service, and with it the instance that the cluster runs."""
    app = Mail(pair, SERVICE)
    install(app)
    pair.setup("--protect", "postfix", "--protect", "dovecot", "--storage", "copy")
    app.address = SERVICE
    pair.alpha.sh("apt-get install -y --reinstall postfix")
    store(app, "after-the-upgrade")
    move(app, pair.beta)
    audit(app)
