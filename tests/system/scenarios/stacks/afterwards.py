"""What only some of the stacks can show. Beta has the group."""
import re

from harness import TOP
from harness.output import announce
from harness.protect_steps import await_finding, settle

SLOW_START = """<?php if (!file_exists('/run/php/first-request')) touch('/run/php/first-request');
if (time() < filemtime('/run/php/first-request') + 8) { http_response_code(503); exit; } ?>"""
NEW_AUTHORITY = "openssl req -x509 -newkey rsa:2048 -nodes -subj '/CN=Office CA' -keyout /dev/null -out /dev/stdout 2>/dev/null"


def commands_in_manual(heading):
    """The first block of commands in that section of the page on `protect`."""
    with open(f"{TOP}/docs/reference/protect.md", encoding="utf-8") as page:
        return re.search(rf"^#+ {heading}\n.*?^```sh\n(.*?)^```", page.read(), re.M | re.S)[1].replace("sudo ", "")


def slow_first_answer(app):
    announce("The application serves only 8 s after its first request")
    app.beta.sh("install -o www-data /dev/null /run/php/first-request; touch -d -1min /run/php/first-request")
    app.beta.run(["tee", "/var/www/shop/index.php"], input=SLOW_START + app.page)
    settle(app.alpha)
    screen = app.alpha.clusterctl("move", app.group, "alpha")
    assert int(re.search(r"down for (\d+) ms", " ".join(screen.split()))[1]) >= 7000
    assert "Words" in app.read()


def java_trust_store(app):
    announce("The owner gets a certificate for Java")
    certificate = app.beta.sh(NEW_AUTHORITY)
    command = "keytool -importcert -cacerts -alias office -file /root/office.crt -storepass changeit -noprompt"
    for node in app.pair.both:
        node.write("/root/office.crt", certificate)
    app.beta.sh(command)
    assert "keytool -importcert -cacerts" in await_finding(app.beta, 'alpha, .* would lack the certificate "Office CA"')["next"]
    app.alpha.sh(command)
