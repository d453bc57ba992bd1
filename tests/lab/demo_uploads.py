"""The demo's stored data: nginx accepts uploads into a directory that <data storage="copy"> copies to the standby."""
import contextlib
import http.client
import itertools
import pathlib
import threading

import config
from replication.pair import status_of
from replication.writer import in_network_of
from tools import LabError, boot_ms, wait_for
from var_lib import give_own_var_lib, inside

DIRECTORY = "/var/lib/uploads"
LOCATION = "location /uploads/ { root /var/lib; dav_methods PUT; autoindex on; }\n        "
ELEMENT = f'<data name="web-uploads" path="{DIRECTORY}" storage="copy"/>\n    '
MAX_LOSS_S = 30  # The default of max-loss.


def prepare(lab):
    xml = lab.xml.replace("<process ", ELEMENT + "<process ").replace('depends="web-ip"', 'depends="web-ip web-uploads"')
    lab.write_config(xml)
    for node in lab.nodes.values():
        give_own_var_lib(node, "/run/lab/var-lib")
        inside(node, DIRECTORY).mkdir()
        nginx = config.nginx_conf(node.name).replace("location / {", LOCATION + "location / {")
        pathlib.Path(node.directory, "nginx/nginx.conf").write_text(nginx)


def text_of(number):
    return f"This is upload {number}.\n".encode()


class Uploads:
    def __init__(self, lab):
        self.lab = lab
        self._numbers = itertools.count(1)
        self._stored = {}  # For each upload that nginx has confirmed, the time (boot_ms).
        self._copied, self._lost = [], []

    def _request(self, method, number, body=None, timeout=0.5):
        with in_network_of(self.lab.client_holder[0]), \
                contextlib.closing(http.client.HTTPConnection(config.ADDRESS, timeout=timeout)) as connection:
            connection.request(method, f"/uploads/{number}.txt", body)
            response = connection.getresponse()
            return response.status, response.read()

    def _upload_until(self, stop):
        while not stop.wait(0.1):
            number = next(self._numbers)
            with contextlib.suppress(OSError, http.client.HTTPException):
                if self._request("PUT", number, text_of(number))[0] == http.client.CREATED:
                    self._stored[number] = boot_ms()

    @contextlib.contextmanager
    def running(self):
        stop = threading.Event()
        thread = threading.Thread(target=self._upload_until, args=(stop,))
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()

    @staticmethod
    def _wait_for_standby(owner, since):
        def look():
            now, status = boot_ms(), status_of(owner)
            age_ms = status["groups"][0]["data"][0]["standby_age_ms"]
            return not status.get("old_copies") and 0 <= age_ms < now - since
        wait_for("the standby to get the uploads", look, limit=90, every=0.1)

    def wait_until_copied(self, owner):
        wait_for("the first uploads", lambda: len(self._stored) >= 5)
        self._copied = list(self._stored)
        self._wait_for_standby(owner, boot_ms())

    def _missing(self):
        return [number for number in self._stored if self._request("GET", number, timeout=30) != (http.client.OK, text_of(number))]

    def tell_after_failover(self, cut_ms):
        self._lost = self._missing()
        print(f"  {len(self._stored) - len(self._lost)} of {len(self._stored)} uploads are on beta", flush=True)
        if self._lost:
            age_s = max(0.0, cut_ms - self._stored[self._lost[0]]) / 1000
            print(f"  the other {len(self._lost)}, from the last {age_s:.1f} s before the power cut, had not been copied yet\n"
                  '  (storage="copy" returns to one moment, normally at most 5 s old; a mirror loses no flushed write)', flush=True)
            if age_s > MAX_LOSS_S or set(self._lost) & set(self._copied):
                raise LabError(f"the failover lost more than it may: the uploads {self._lost}")
        for number in self._lost:
            del self._stored[number]

    def tell_after_return(self, returned, owner):
        self._wait_for_standby(owner, boot_ms())
        print(f"  {returned.name} has caught up with {owner.name}'s uploads", flush=True)
        if self._lost:
            kept = max(inside(returned, "/var/lib/clusterd-data/copies").glob("*/kept-*"), default=None)
            if not kept or not all((kept / f"{number}.txt").exists() for number in self._lost):
                raise LabError(f"{returned.name} has not preserved the uploads {self._lost}")
            print(f"  it has preserved the missing uploads in /{kept.relative_to(inside(returned, '/'))}", flush=True)

    def tell_after_move(self):
        if missing := self._missing():
            raise LabError(f"the move lost the uploads {missing}")
        print(f"  all {len(self._stored)} uploads are on alpha: a move loses nothing", flush=True)
