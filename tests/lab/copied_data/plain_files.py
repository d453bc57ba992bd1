"""A pair with one copied directory and no application, so that a scenario decides every write."""
import time

from copied_data.pair import COPIES, ROOT, StoresPair
from replication.pair import status_of
from var_lib import inside

DIRECTORY = f"{ROOT}/mail"
HOME = f"{COPIES}/var-lib-stores-mail"


class FilesPair(StoresPair):
    def __init__(self, run, disk_mib=512):
        super().__init__(run, resources=f'<data name="docs" path="{DIRECTORY}" storage="copy"/>'
                                        '<process name="server" command="/bin/sleep infinity"/>')
        self.disk_mib = disk_mib

    @staticmethod
    def file(node, name):
        return inside(node, f"{DIRECTORY}/{name}")

    @staticmethod
    def stored(node, name):
        return inside(node, f"{HOME}/files/{name}")

    def kept(self, node):
        return {str(each.relative_to(tree)): each.read_text()
                for tree in self.kept_trees(node) for each in tree.rglob("*") if each.is_file()}

    def settle(self, owner=None):
        began = time.time()

        def is_current():
            waited_ms = (time.time() - began) * 1000
            self._require_ready_standby(status_of(owner))
            group = self.group(owner)
            age = group["data"][0]["standby_age_ms"]
            return (group["state"], group["owner"]) == ("online", owner.name) and age is not None and 0 <= age < waited_ms
        self.wait(f"the group on {owner.name}, and a current standby", is_current)
        return owner

    def write(self, owner, name, text):
        self.file(owner, name).write_text(text)
        self.settle(owner)

    def await_finding(self, node, code, text=""):
        self.wait(f"the finding {code} with '{text}'", lambda: any(text in each for each in self.findings(node, code)))
        print(node.ctl("status").stdout, flush=True)
