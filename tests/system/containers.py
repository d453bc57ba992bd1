"""Plays the modules of scenarios/containers. containers.sh describes them, and runs this in namespaces of its own."""
import argparse
import os
import signal
import sys

from harness import TOP
from harness.container_world import World, in_a_world, remove_leftovers
from harness.package_world import PackageWorld
from scenarios.containers import lifecycle


def main():
    parser = argparse.ArgumentParser(prog="containers.sh", description="clusterd as a systemd service in two containers")
    parser.add_argument("--bin", default=os.path.join(TOP, "build/release/bin"))
    parser.add_argument("--logs")
    parser.add_argument("--services", action="store_true", help="resources that are systemd units (services.py), not clusterd's own unit")
    parser.add_argument("--units", action="store_true", help="reboots, package upgrades, timers and sockets (shutdown.py, upgrades.py, triggers.py)")
    parser.add_argument("--trials", action="store_true", help="trial starts of Debian's servers (trials.py)")
    parser.add_argument("--databases", action="store_true", help="adopting databases whose units are enabled (databases.py)")
    parser.add_argument("--fileserver", action="store_true", help="shares of Samba and nfs-ganesha (fileserver.py)")
    parser.add_argument("--console", action="store_true", help="the units of the web console, with PAM (web_console.py)")
    parser.add_argument("--foresight", action="store_true", help="what would make the next start fail (foresight.py)")
    parser.add_argument("--guests", action="store_true", help="podman, Docker and libvirt through moves and faults (guest_pair.py)")
    parser.add_argument("--package", action="store_true", help="the Debian package, and every command of docs/tutorial.md (package.py)")
    parser.add_argument("--same-machines", action="store_true", help="the files that setup and add propose, and clusterctl compare (same_machines.py)")
    parser.add_argument("--tutorial", action="store_true", help="only the commands of docs/tutorial.md (tutorial.py)")
    parser.add_argument("--setup", nargs="*", metavar="SCENARIO", help="clusterctl setup and join, with every third vote (setup_pairs.py, setup_failures.py)")
    parser.add_argument("--example", action="append", default=[], metavar="NAME", help="an example of config/examples with the software it is about (examples.py)")
    parser.add_argument("--examples", action="store_true", help="all of them, one after the other")
    options = parser.parse_args()

    def ended(number, _):
        raise SystemExit(128 + number)
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(number, ended)
    remove_leftovers()
    if options.example or options.examples:
        from scenarios.containers import examples
        names = options.example or list(examples.EXAMPLES)
        unknown = [name for name in names if name not in examples.EXAMPLES]
        if unknown:
            parser.error(f"no example {unknown[0]}; there are {', '.join(examples.EXAMPLES)}")
        return max(in_a_world(examples.ExampleWorld(options.bin, name), examples.STEPS, options.logs) for name in names)
    world, steps = World(options.bin), lifecycle.STEPS
    if options.services:
        from scenarios.containers import services
        world, steps = services.ServiceWorld(options.bin), services.STEPS
    if options.units:
        from scenarios.containers import busy_socket
        from scenarios.containers import cloned_units
        from scenarios.containers import shutdown
        from scenarios.containers import triggers
        from scenarios.containers import upgrades
        world, steps = shutdown.UnitWorld(options.bin), shutdown.STEPS + upgrades.STEPS + triggers.STEPS + busy_socket.STEPS + cloned_units.STEPS
    if options.trials:
        from scenarios.containers import trials
        world, steps = trials.TrialWorld(options.bin), trials.STEPS
    if options.databases:
        from scenarios.containers import databases
        world, steps = databases.DatabaseWorld(options.bin), databases.STEPS
    if options.fileserver:
        from scenarios.containers import fileserver
        world, steps = fileserver.FileWorld(options.bin), fileserver.STEPS
    if options.console:
        from scenarios.containers import web_console
        steps = lifecycle.STEPS[:1] + web_console.STEPS
    if options.foresight:
        from scenarios.containers import foresight
        world, steps = foresight.ForesightWorld(options.bin), lifecycle.STEPS[:1] + foresight.STEPS
    if options.guests:
        from scenarios.containers import guest_pair
        from harness import guest_world
        world, steps = guest_world.GuestWorld(options.bin), guest_pair.STEPS
    if options.package:
        from scenarios.containers import package
        world, steps = PackageWorld(options.bin), package.STEPS
    if options.same_machines:
        from scenarios.containers import same_machines
        world, steps = same_machines.SameWorld(options.bin), same_machines.STEPS
    if options.tutorial:
        from scenarios.containers import tutorial
        world, steps = tutorial.TutorialWorld(options.bin), tutorial.STEPS
    if options.setup is not None:
        from scenarios.containers import setup_failures
        from scenarios.containers import setup_pairs
        from scenarios.containers import setup_replacement
        from harness import setup_world
        scenarios = {each.__name__: each for each in setup_failures.SCENARIOS + setup_pairs.SCENARIOS + setup_replacement.SCENARIOS}
        if not set(options.setup) <= set(scenarios):
            parser.error(f"the scenarios of --setup are {', '.join(scenarios)}")
        world, steps = setup_world.SetupWorld(options.bin), [(name, scenarios[name]) for name in options.setup or scenarios]
    return in_a_world(world, steps, options.logs)


if __name__ == "__main__":
    sys.exit(main())
