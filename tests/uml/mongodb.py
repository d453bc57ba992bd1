"""MongoDB, for which clusterd has no driver, keeps its journaled writes on a mirror through a power cut and a move."""
from machines import Skip, wait_for
from pair import DATA, expect, new_pair, say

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


def mongodb(arguments):
    if not arguments.mongodb:
        raise Skip("--mongodb is missing")
    server = (f'<process name="mongodb" command="{arguments.mongodb}/bin/mongod --dbpath {DATA} --bind_ip 127.0.0.1 --quiet '
              f'--wiredTigerCacheSizeGB 0.25" ready="tcp:27017" online-timeout="5min" stop-timeout="2min"/>')
    with new_pair(arguments.bin, resources=server, permit_s=15, memory="768M", system_disk="2G") as pair:
        (pair.shared / "client.py").write_text(CLIENT)
        logs = []

        def write_on(node):
            acknowledged = max((int(line) for log in logs for line in log.read_text().splitlines() if line.isdigit()), default=0)
            log = pair.shared / f"client-{len(logs)}.log"
            logs.append(log)
            pair.await_owner(node)
            client = node.run(f"{arguments.mongodb}/bin/python /host/client.py &>/host/{log.name} & echo $!").strip()
            wait_for("200 writes", lambda: log.read_text().count("\n") > 200 or "Traceback" in log.read_text(), 300, 0.5)
            expect("Traceback" not in log.read_text(), log.read_text())
            found = int(log.read_text().split()[1])
            expect(found >= acknowledged, f"{node.name} has {found} of {acknowledged} documents")
            say(f"{node.name} has {found} documents, and {acknowledged} were acknowledged")
            return client

        pair.start(f"mkdir -p {DATA}")
        pair.alpha.run(f"kill {write_on(pair.alpha)}")
        pair.add_data("800M")
        write_on(pair.alpha)
        pair.alpha.cut_power()
        client = write_on(pair.beta)
        pair.power_on(pair.alpha)
        pair.beta.run(f"kill {client}")
        pair.await_mirror()
        pair.ctl("move app alpha")
        write_on(pair.alpha)
