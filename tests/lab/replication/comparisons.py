"""Steps for the comparisons that `compare-every` orders."""
import pathlib
import re

from replication.pair import LIMIT_S
from tools import LabError, boot_ms


def begin_comparing(pair):
    """Shortens the interval of a running pair, which must restart nothing."""
    alpha = pair.nodes[0]
    pair.run.expect(pair.replication(alpha)["comparison"]["result"] == "none", "the copies were compared too early")
    pair.run.expect(pair.replication(alpha)["comparison"]["every_ms"] == 86_400_000, "the default is no daily comparison")
    servers = [pair.server(node) for node in pair.nodes]
    xml = pathlib.Path(alpha.directory, "cluster.xml").read_text()
    pathlib.Path(alpha.directory, "next.xml").write_text(xml.replace('name="db"', 'name="db" compare-every="10s"'))
    alpha.ctl("apply", "--yes", "/run/lab/next.xml", check=True, timeout=LIMIT_S)
    pair.run.expect(servers == [pair.server(node) for node in pair.nodes], "the attribute has restarted a server")


def await_comparison(pair, result=None, naming=()):
    """Waits for a comparison that ends from now on. One that gives up may be followed by others, but a false difference fails."""
    alpha = pair.nodes[0]
    seen = [pair.replication(alpha)["comparison"]]

    def look():
        found = pair.replication(alpha)["comparison"]
        if found["ended"] == seen[-1]["ended"]:
            return None
        seen.append(found)
        pair.run.step(pair.replication(alpha)["summary"])
        is_new = found["result"] == "different" and not seen[0]["differences"]
        pair.run.expect(not is_new or result in (None, "different"), f"a false difference: {found}")
        if result not in (None, found["result"]) or not all(part in found["details"] for part in naming):
            raise LabError(f"the last comparison is {found}")
        return found
    return pair.wait(f"a comparison with the result {result}", look, limit=120)


def expect_only_reported(pair, *parts):
    """The status names the difference and both ways out, and both copies stay current."""
    await_comparison(pair, "different", parts)
    for node in pair.nodes:
        pair.wait("the finding", lambda node=node: difference_on(pair, node))
        copies = pair.replication(node)["copies"]
        pair.run.expect(not any(copy["kept"] for copy in copies), f"a copy was preserved: {copies}")
    pair.run.step(pair.nodes[0].ctl("status").stdout)
    advice = difference_on(pair, pair.nodes[0])["next"]
    pair.run.expect("copy rebuild db" in advice and "copy use db" in advice, f"the advice is one-sided: {advice}")
    pair.settle()
    pair.run.expect(not pair.counts["discards"], "a copy was preserved")


def expect_healing(pair, *parts):
    """The replica is rebuilt without an order, and the status names its former data. Returns the path of that."""
    for node in pair.nodes:
        found = pair.wait("the former data", lambda node=node: difference_on(pair, node, "data-preserved"), limit=180)
    pair.run.step(found["message"])
    pair.run.expect(all(part in found["message"] for part in parts), f"a part is not named: {found}")
    pair.settle()
    await_comparison(pair, "equal")
    pair.run.expect(not pair.counts["discards"] and not difference_on(pair, node), "an operator was needed")
    return re.search(r"data is in (\S+)", found["message"])[1]


def expect_preserved(pair, replica):
    pair.wait("the finding", lambda: difference_on(pair, replica), limit=120)
    copy = next(each for each in pair.replication(replica)["copies"] if each["node"] == replica.name)
    pair.run.expect(copy["kept"] and not copy["current"], f"the copy is not preserved: {copy}")


def difference_on(pair, node, code="copies-differ"):
    return next((each for each in pair.status(node)["diagnosis"]["findings"] if each["code"] == code), None)


def expect_giving_way(pair, name, *naming):
    """Records the writer's longest wait meanwhile."""
    began = boot_ms()
    await_comparison(pair, "gave-up", naming)
    waits = [ack.ended - ack.began for ack in pair.writer.acks() if ack.began > began]
    pair.run.numbers[f"longest_write_ms_{name}"] = round(max(waits))
