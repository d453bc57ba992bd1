"""The README's configuration, written by hand, on each kind of machine."""
import pathlib
import re
import urllib.request

import pytest

from harness import TOP
from harness.network import SERVICE


def readme_configuration(permit):
    """The machines have one link."""
    xml = re.search(r"```xml\n(.*?)```", pathlib.Path(TOP, "README.md").read_text(), re.S)[1]
    timing = f'<timing heartbeat="{permit // 16}ms" suspect="{permit // 3}ms" permit="{permit}ms" kill="{permit // 8}ms"/>'
    return re.sub(r'<link address="192[^>]*>', "", xml).replace("<group", timing + "<group")


def page():
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{SERVICE}/", timeout=30) as response:
        return response.read().decode()


@pytest.mark.pair(release="bare", installed=("nginx",), stage="off")
@pytest.mark.parametrize((), [pytest.param(id=kind, marks=pytest.mark.pair(machines=kind))
                              for kind in ("namespaces", "containers", "uml", "qemu")])
def test_failover(pair):
    alpha, beta = pair.both
    for node in pair.both:
        node.write("/var/www/html/index.html", node.name)
        pathlib.Path(node.root, "etc/systemd/system/multi-user.target.wants/nginx.service").unlink()
    pair.install_and_boot()
    pair.start(readme_configuration(1000 * int(alpha.timing.removesuffix("s"))), "shop")
    pair.await_online("web", on=alpha)
    assert page() == "alpha"

    alpha.power_cut()
    pair.await_online("web", on=beta)
    assert page() == "beta"
    assert "alpha is gone" in beta.clusterctl("why web")
    assert "takeover" in [event["kind"] for event in beta.events()]

    alpha.boot()
    pair.await_online("web", on=beta)
    beta.clusterctl("move web")
    assert page() == "alpha"
    assert pair.watch.answers > 0
