"""What an operator sees and does when no copy of a replicated resource is current, and a test of the harness's own checks."""
import json

from replication import Pair, Violation
from replication.history import overlapping_primaries, stale_primaries
from replication.writer import Ack
from runner import scenario
from scenarios.access import DOCUMENT


def redis_without_automatic_loss():
    from replication.redis_adapter import RedisAdapter
    return RedisAdapter('accept-loss="no" max-loss="20s"', append_only=())


def expect_screen(run, node, command, *phrases, typed=None):
    done = node.ctl(*command.split(), input=typed)
    screen = done.stdout + done.stderr
    words = " ".join(screen.split())
    for phrase in phrases:
        run.expect(phrase in words, f"'{command}' does not say '{phrase}':\n{screen}")
    run.expect("drbd" not in words.lower(), f"'{command}' mentions DRBD")


def expect_diagnosis(run, pair, node, code):
    """Waits for the finding, and checks the status against the OpenAPI document."""
    from jsonschema import Draft202012Validator

    def status_with_finding():
        status = run.view(node)
        return any(each["code"] == code for each in status["diagnosis"]["findings"]) and status
    status = pair.wait(f"the finding {code}", status_with_finding)
    with open(DOCUMENT) as file:
        schema = {"$ref": "#/components/schemas/Status", "components": json.load(file)["components"]}
    for error in Draft202012Validator(schema).iter_errors(status):
        run.expect(False, f"the status differs from openapi.json at {list(error.path)}: {error.message}")


@scenario(daemons=False, fresh=True)
def operator_accepts_loss_and_discards(run):
    """The replica misses writes, and the primary is lost. Status explains each step until the pair replicates again."""
    alpha, beta, adapter = run.alpha, run.beta, redis_without_automatic_loss()
    whole = adapter.cluster_xml  # Beta keeps its vote, because it could still take over the second group.
    idle = '<group name="idle"><dummy name="nothing"/></group>'
    adapter.cluster_xml = lambda quorum: whole(quorum).replace("</cluster>", idle + "</cluster>")
    with Pair(run, adapter) as pair:
        pair.begin_on_alpha()
        expect_screen(run, beta, "status", "primary on alpha; replica on beta")
        expect_screen(run, beta, "metrics", 'resource="db",node="alpha",role="primary"} 1')
        beta.power_cut()
        expect_diagnosis(run, pair, alpha, "replica-not-current")
        pair.wait_for_write()  # The replica misses at least this write.
        pair.ask(lambda connection: connection("SAVE"))
        alpha.power_cut()

        beta.power_on()
        pair.wait("beta to refuse", lambda: pair.refuses([beta]))
        expect_diagnosis(run, pair, beta, "no-current-copy")
        expect_screen(run, beta, "status", "alpha is gone", "clients would lose", "clusterctl online --alone")
        expect_screen(run, beta, "why db", "clusterctl online --alone")
        expect_screen(run, beta, "copy accept-loss db", "clients would lose", "nothing was done", typed="yes\n")
        pair.accept_loss(beta)
        pair.wait_for_write()

        alpha.power_on()
        pair.wait("alpha's server to start", lambda: pair.copy(alpha, seen_by=beta)["role"] == "replica")
        expect_diagnosis(run, pair, beta, "copy-kept")
        expect_screen(run, beta, "status", "clusterctl copy discard db --node alpha")
        expect_screen(run, beta, "check-standby", "is preserved and does not replicate")
        expect_screen(run, beta, "move data", "refused")
        expect_screen(run, beta, "copy discard db --node alpha", "will be replaced", typed="db\n")
        pair.settle("beta")
        run.expect(pair.check(), "no write is missing, so the scenario has not tested a loss")

        confirmed = pair.wait_for_write(confirmed=True)
        pair.ask(lambda connection: connection("SREM", "keys", confirmed.key))
        try:
            pair.check()
            run.expect(False, "the harness does not notice that a confirmed write is missing")
        except Violation as violation:
            run.step(f"as expected: {violation}")
            pair.counts["lost"] -= 1


@scenario(daemons=False, fresh=True)
def harness_finds_two_primaries(run):
    """The checks of the writer's record report two primaries, but not a failover or a late answer of the old primary."""
    def ack(target, connection, began, ended, lacks=None):
        return Ack(began, target, connection, began, ended, True, lacks)
    failover = [ack("alpha", 1, 10, 11), ack("beta", 2, 20, 21)]
    run.expect(overlapping_primaries([*failover, ack("alpha", 1, 30, 31)]), "a later write of the old primary is not reported")
    run.expect(not overlapping_primaries([*failover, ack("alpha", 1, 12, 31)]), "a late answer is reported")
    run.expect(not overlapping_primaries([*failover, ack("alpha", 3, 30, 31)]), "a second failover is reported")
    stale = [*failover, ack("alpha", 3, 30, 31, lacks=20)]
    run.expect(stale_primaries(stale, given_up=set()), "a primary that lacks a confirmed write is not reported")
    run.expect(not stale_primaries(stale, given_up={20}), "an accepted loss is reported")
