"""The lab's HTTP witness: the third vote of a pair without a shared disk. Called by world.py; scenarios/witness.py stops and starts it."""
import os
import signal

import config
from tools import alive, end_process, real_time, signal_process, wait_for


class Witness:
    """A web server on the client's host, which both nodes reach over the service net."""

    def __init__(self, lab):
        self.lab, self.process, self.directory = lab, None, os.path.join(lab.base, "witness")

    def start(self):
        os.makedirs(os.path.join(self.directory, "web/lab"), exist_ok=True)
        conf = os.path.join(self.directory, "lighttpd.conf")
        with open(conf, "w") as file:
            file.write(f'server.document-root = "{self.directory}/web"\nserver.port = 7781\nserver.modules = ("mod_webdav")\nserver.upload-dirs = ("{self.directory}")\n'
                       'mimetype.assign = ("" => "application/octet-stream")\nwebdav.activate = "enable"\n')
        self.lab.start_holder(self.lab.client.command([*real_time(), "lighttpd", "-D", "-f", conf]), lambda who: setattr(self, "process", who))
        wait_for("the witness to answer", lambda: self.lab.client.run(["curl", "-s", "--max-time", "5", config.WITNESS + "/"], check=False).returncode == 0, limit=30)

    def hang(self, hangs=True):
        signal_process(self.process[0], signal.SIGSTOP if hangs else signal.SIGCONT)

    def stop(self):
        end_process(self.process)
        wait_for("the witness to end", lambda: not alive(self.process))
