"""Jobs wait for a printer that is off."""
import socket
import threading

from harness.network import CLIENT, SERVICE
from harness.probe import expect
from tools import run, wait_for

from .opening import PACKAGES

QUEUE, PORT = "laser", 9100


def submit(user, text):
    return run(["lp", "-h", SERVICE, "-U", user, "-d", QUEUE], input=text, check=False)


def are_queued(count):
    jobs = run(["lpstat", "-h", SERVICE, "-o", QUEUE]).stdout.splitlines()
    expect(len(jobs) == count, f"{count} jobs", jobs)


def switch_printer_on():
    """Returns the list of what it prints."""
    printed, server = [], socket.create_server((CLIENT, PORT))

    def serve():
        while True:
            with server.accept()[0] as connection, connection.makefile() as job:
                printed.append(job.read())
    threading.Thread(target=serve, daemon=True).start()
    return printed


def denies_mallory():
    done = submit("mallory", "Not allowed.")
    expect(done.returncode != 0 and "allowed" in done.stderr, "a refusal", done.stdout + done.stderr)


def day(office):
    office.install(PACKAGES["printer"], "cups")
    office.clusterctl("add", "printer", QUEUE, "--device", f"socket://{CLIENT}:{PORT}", "--address", SERVICE, "--yes")
    office.type(f"lpadmin -p {QUEUE} -u deny:mallory")
    jobs = []

    def queue_job():
        jobs.append(f"Job {len(jobs)}.")
        done = submit("dora", jobs[-1])
        expect(done.returncode == 0, "an accepted job", done.stderr)
    for _ in range(3):
        queue_job()
    office.holds("The queue's deny list holds", denies_mallory)
    office.holds("Queued print jobs follow", lambda: are_queued(len(jobs)))
    try:
        office.move()
        office.power_cut(queue_job)
    finally:
        del office.facts["Queued print jobs follow"]
    printed = switch_printer_on()

    def print_once():
        wait_for("an empty queue", lambda: are_queued(0) or True, limit=180, every=1)
        expect(sorted(filter(None, printed)) == jobs, jobs, printed)
    office.check("Each job is printed once", print_once)
    office.all_well()
