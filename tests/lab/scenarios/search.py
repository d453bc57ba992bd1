"""The recipe search.xml: OpenSearch on a shared disk, with curl as the client.

Debian has no OpenSearch. Install it with `micromamba create -p DIRECTORY -c conda-forge opensearch`, and then run
`sudo CLUSTERD_OPENSEARCH=DIRECTORY tests/lab/lab.py run search/`.
"""
import json
import os
import shlex
import shutil

import config
from recipe import Recipe, write_file
from runner import scenario
from tools import LabError, Skip
from var_lib import give_own_var_lib

JAVA_OPTIONS = "-Xms256m\n-Xmx256m\n-XX:TieredStopAtLevel=1\n"
SETTINGS = "path.logs: /run/search-logs\ncluster.routing.allocation.disk.threshold_enabled: false\n"


class Search(Recipe):
    example, group, program = "search.xml", "search", "java"
    needs = ("curl",)
    boot_commands = ("mount -t tmpfs -o mode=755 tmpfs /srv", "mkdir /srv/search", "install -d -o nobody /run/search-logs")

    def __init__(self, run):
        super().__init__(run)
        self.prefix = os.environ.get("CLUSTERD_OPENSEARCH", "")
        self.home = f"{self.prefix}/libexec/opensearch"
        if not self.prefix or not os.path.isdir(self.home):
            raise Skip("OpenSearch (set CLUSTERD_OPENSEARCH)")
        # The server starts faster with only the module that the test needs.
        self.boot_commands += (f"mkdir /run/modules; cp -a {shlex.quote(self.home)}/modules/transport-netty4 /run/modules",
                               f"mount --bind /run/modules {shlex.quote(self.home)}/modules")
        self.acknowledged = set()
        self.identity = None

    def configuration(self):
        variables = f"OPENSEARCH_PATH_CONF=/run/lab/opensearch OPENSEARCH_JAVA_HOME={self.prefix}/lib/jvm"
        text = super().configuration().replace("OPENSEARCH_PATH_CONF=/etc/opensearch", variables)
        return text.replace("/usr/share/opensearch", self.home).replace('user="opensearch"', 'user="nobody"')

    def install(self):
        os.makedirs(f"{self.home}/plugins", exist_ok=True)  # The package lacks it, and the server may not create it.
        for node in self.nodes:
            give_own_var_lib(node, "/run/lab/var-lib")
            settings = f"{node.directory}/opensearch"
            shutil.copytree(f"{self.home}/config", settings)
            with open(f"{settings}/jvm.options") as file:
                options = file.read().replace("logs/", "/run/search-logs/")
            write_file(f"{settings}/jvm.options", options + JAVA_OPTIONS)
            write_file(f"{settings}/opensearch.yml", SETTINGS)
            node.run(["chown", "-R", "nobody", "/run/lab/opensearch"])
        script = "mount /run/shared-fs /srv/search; install -d -o nobody /srv/search/data; umount /srv/search"
        self.nodes[0].run(["sh", "-ec", script])

    def request(self, method, path, body=None):
        data = ["--json", json.dumps(body)] if body else []
        url = f"http://{config.ADDRESS}:9200{path}"
        return json.loads(self.run.client.run(["curl", "-sSf", "--max-time", "30", "-X", method, *data, url]).stdout)

    def first_use(self):
        self.request("PUT", "/books", {"settings": {"number_of_replicas": 0}})

    def serves(self, owner):
        """Each step finds the documents of all earlier steps, and adds one that is not flushed."""
        self.request("POST", "/books/_refresh")
        hits = self.request("GET", "/books/_search?q=title:failover&size=100")
        if hits["_shards"]["successful"] == 0:
            raise LabError("the index is not open yet")
        lost = self.acknowledged - {hit["_id"] for hit in hits["hits"]["hits"]}
        self.run.expect(not lost, f"acknowledged documents are missing: {lost}")
        about = self.request("GET", "/")
        seen = (about["cluster_name"], about["name"], about["cluster_uuid"], *self.request("GET", "/_nodes/_local/_none")["nodes"])
        self.identity = self.identity or seen
        self.run.expect(seen == self.identity and seen[:2] == ("shop", "search"), f"the server was {self.identity} and is {seen}")
        self.acknowledged.add(self.request("POST", "/books/_doc", {"title": f"failover to {owner.name}"})["_id"])
        return bool(self.servers(owner))


@scenario(daemons=False, shared=True)
def recipe_search_server(run):
    """The names, the ids and every acknowledged document stay the same through a move, a kill -9 of the JVM and a power cut."""
    Search(run).play()
