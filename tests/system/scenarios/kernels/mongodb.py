"""MongoDB, for which clusterd has no driver, keeps its journaled writes on a mirror through a power cut and a move."""
import os

from harness.output import say
from scenarios.kernels.steps import app, await_mirror, await_owner, start, with_kernels
from scenarios.kernels.stores_group import DATA, add_data
from tools import Skip, wait_for

pytestmark = with_kernels(storage="mirror")
MONGODB = os.environ.get("CLUSTERD_MONGODB", "/var/cache/clusterd-tests/mongodb")
# It prints the number of each acknowledged document, and begins behind those that it finds.
CLIENT = """
import itertools, sys, pymongo
documents = pymongo.MongoClient("127.0.0.1", journal=True, serverSelectionTimeoutMS=200_000).test.documents
found = sorted(each["_id"] for each in documents.find())
assert found == list(range(len(found)))
assert not found or documents.database.validate_collection(documents, full=True)["valid"]
print("found", len(found), flush=True)
for number in itertools.count(len(found)):
    documents.insert_one({"_id": number, "text": "x" * 1000})
    print(number + 1, flush=True)
"""


def test_mongodb(pair):
    if not os.path.isdir(MONGODB):
        raise Skip("MongoDB is missing; 'tests/run drbd-mongodb' installs it")
    server = (f'<process name="mongodb" command="{MONGODB}/bin/mongod --dbpath {DATA} --bind_ip 127.0.0.1 --quiet '
              f'--wiredTigerCacheSizeGB 0.25" ready="tcp:27017" online-timeout="5min" stop-timeout="2min"/>')
    for node in pair.both:
        node.devices[MONGODB] = MONGODB
        (node.shared / "client.py").write_text(CLIENT)
    logs = []

    def write_on(node):
        acknowledged = max((int(line) for log in logs for line in log.read_text().splitlines() if line.isdigit()), default=0)
        log = node.shared / f"client-{len(logs)}.log"
        logs.append(log)
        await_owner(node)
        client = node.sh(f"{MONGODB}/bin/python /host/client.py &>/host/{log.name} & echo $!").strip()
        wait_for("200 writes", lambda: log.read_text().count("\n") > 200 or "Traceback" in log.read_text(), 300, 0.5)
        assert "Traceback" not in log.read_text(), log.read_text()
        found = int(log.read_text().split()[1])
        assert found >= acknowledged, f"{node.name} has {found} of {acknowledged} documents"
        say(f"{node.name} has {found} documents, and {acknowledged} were acknowledged")
        return client

    pair.alpha.sh(f"mkdir -p {DATA}")
    start(pair, app(server))
    pair.alpha.sh(f"kill {write_on(pair.alpha)}")
    add_data(pair, "800M")
    write_on(pair.alpha)
    pair.alpha.power_cut()
    client = write_on(pair.beta)
    pair.boot(pair.alpha)
    pair.beta.sh(f"kill {client}")
    await_mirror(pair)
    pair.alpha.clusterctl("move app alpha")
    write_on(pair.alpha)
