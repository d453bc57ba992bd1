"""Steps for the scenarios and the benchmark of <files>. A path is relative to the node's own directory, /run/lab."""
import pathlib

import config
from tools import processes_in, wait_for

NGINX_TEST = "/usr/sbin/nginx -t -e stderr -p /run/lab/nginx/ -c nginx.conf"


def on(node, path):
    return pathlib.Path(node.directory, path)


def write(node, path, text):
    on(node, path).parent.mkdir(parents=True, exist_ok=True)
    on(node, path).write_text(text)


def arrives(node, path, text):
    wait_for(f"{path} to arrive on {node.name}", lambda: on(node, path).exists() and on(node, path).read_text() == text, 60)


def copying_job(node):
    return next(each for each in processes_in(node.pid_namespace()) if each.arguments[1:3] == ["job", "files"])


def with_files(attributes=""):
    element = f'<files name="site" path="/run/lab/site" {attributes}/>'
    return config.cluster_xml(**config.PATIENT).replace("  </group>", f"    {element}\n  </group>", 1)


def shows(node, words):
    """Waits until the status has these words, and returns its text."""
    def look():
        text = " ".join(node.ctl("status").stdout.split())
        return words in text and text
    return wait_for(f"the status on {node.name} to say '{words}'", look, 90, every=0.2)


def become_equal(run):
    wait_for("equal files", lambda: run.alpha.ctl("files", "diff").returncode == 0, 60, every=0.2)
    for node in (run.alpha, run.beta):
        wait_for("the findings to end", lambda node=node: '"files-' not in node.ctl("--json", "status").stdout, every=0.1)


def page(text):
    return f'location = /page {{ return 200 "{text}"; }}\n'


def serves(node, text):
    fetch = ["curl", "-s", "--noproxy", "*", "-m", "5", "http://127.0.0.1/page"]
    wait_for(f"{node.name} to serve '{text}'", lambda: node.run(fetch, check=False).stdout == text, 60, every=0.1)


def start_site(run, on_both=False):
    """Starts a pair whose nginx includes site/*.conf."""
    for node in (run.alpha, run.beta):
        main = config.nginx_conf(node.name)
        write(node, "nginx/nginx.conf", main.replace("location / {", "include /run/lab/site/*.conf; location / {"))
        write(node, "site/page.conf", page("first"))
    xml = with_files(f'validate="{NGINX_TEST}" reload="web-server"')
    if on_both:
        xml = xml.replace('depends="web-ip"', 'runs="both"').replace(f"http://{config.ADDRESS}/", "http://127.0.0.1/")
    run.lab.write_config(xml)
    run.start_both()
    become_equal(run)
