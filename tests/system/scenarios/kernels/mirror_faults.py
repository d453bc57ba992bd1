"""Random faults of a mirror in a file, and a long time with little memory. The checker of tests/stores judges each start."""
import contextlib
import os
import random
import time

import pytest

from harness.network import link_cut
from harness.output import say
from scenarios.kernels.steps import await_mirror, output_of, succeeds
from scenarios.kernels.stores_group import (DATA, VOLUME, WITH_STORES, await_writes, checker, fail_over, start_with_data,
                                            start_writer)
from tools import wait_for

pytestmark = WITH_STORES
PERMIT_S = 10
SPLIT = ("takeover", "permit-ended")
ADDITION = f"add data {DATA} --group app --storage mirror --size 96M --name stores"


class Faults:
    def __init__(self, pair, seed):
        self.pair, self.random = pair, random.Random(seed)
        self.owner, self.standby = pair.both
        self.cables = contextlib.ExitStack()

    def pause(self, longest):
        time.sleep(self.random.uniform(0, longest))

    def move(self):
        self.pair.alpha.clusterctl(f"move app {self.standby.name}")
        await_writes(self.pair, self.standby)

    def owner_loses_power(self):
        self.owner.power_cut()
        await_writes(self.pair, self.standby)

    def standby_loses_power(self):
        self.standby.power_cut()
        time.sleep(1)
        await_writes(self.pair, self.owner)

    def both_lose_power(self):
        for node in self.random.sample(self.pair.both, 2):
            node.power_cut()

    def link_is_cut(self):
        self.cables.enter_context(link_cut(*self.pair.both))
        time.sleep(PERMIT_S)
        await_writes(self.pair)

    def volume_is_full(self):
        output_of(self.owner, f"cat /dev/zero >{VOLUME}/ballast")
        time.sleep(3)
        self.owner.sh(f"rm {VOLUME}/ballast")

    def system_disks_are_full(self):
        """The mirror's space is reserved, so it takes writes to blocks that it has never used."""
        for node in self.pair.both:
            node.sh("cd /var/lib/clusterd-data; for size in 64M 1M 4K; do "
                    "while fallocate -o $(stat -c %s ballast || echo 0) -l $size ballast; do :; done; done")
        self.owner.sh(f"dd if=/dev/zero of={VOLUME}/ballast bs=1M count=50 conv=fsync; rm {VOLUME}/ballast")
        await_writes(self.pair, self.owner)
        for node in self.pair.both:
            node.sh("grep UpToDate/UpToDate /proc/drbd; rm /var/lib/clusterd-data/ballast")

    def _start_catching_up(self):
        self.standby_loses_power()
        self.owner.sh(f"dd if=/dev/urandom of={VOLUME}/ballast bs=1M count=40 conv=fsync; rm {VOLUME}/ballast")
        self.pair.boot(self.standby)
        wait_for("the synchronisation", lambda: "SyncSource" in self.owner.sh("cat /proc/drbd"), 120, 0.2)

    def owner_loses_power_while_standby_catches_up(self):
        self._start_catching_up()
        self.owner.power_cut(at_once=True)
        time.sleep(2 * PERMIT_S)
        assert not succeeds(self.standby, f"mountpoint {VOLUME}"), "the incomplete copy is mounted"

    def standby_loses_power_while_it_catches_up(self):
        self._start_catching_up()
        self.standby.power_cut(at_once=True)

    def link_is_cut_while_standby_catches_up(self):
        self._start_catching_up()
        self.cables.enter_context(link_cut(*self.pair.both))
        time.sleep(2 * PERMIT_S)

    def repair(self):
        self.cables.close()
        if off := [node for node in self.pair.both if not node.on()]:
            self.pair.boot(*off)
        wait_for("both nodes", lambda: all(each["state"] == "up" for each in self.pair.alpha.status()["nodes"]), 120, 2)

    def find_owner(self):
        self.owner = await_writes(self.pair)
        self.standby = self.pair.other(self.owner)

    def adopt_despite(self, step, fault):
        """The fault strikes when `add data` has printed `step`. The repeated command must succeed."""
        screen = self.owner.shared / "screen"
        screen.write_text("")
        command = self.owner.sh(f"clusterctl {ADDITION} &>/host/screen & echo $!").strip()
        wait_for(step, lambda: step in screen.read_text(), 200, 0.05)
        self.pause(1)
        if fault == "kill":
            output_of(self.owner, f"kill -9 {command}")
        else:
            getattr(self, fault).power_cut(at_once=True)
        self.repair()
        wait_for("the end of the command", lambda: not succeeds(self.owner, f"grep -a add /proc/{command}/cmdline"), 400, 2)
        say(screen.read_text().split(step)[-1])
        wait_for("the group to come to rest", lambda: self.owner.group("app")["state"] not in ("starting", "stopping"), 300, 2)
        self.pair.alpha.clusterctl(ADDITION)
        self.find_owner()

    def give_up_the_mirror(self):
        await_mirror(self.pair)
        self.pair.alpha.clusterctl("move app alpha")
        self.pair.alpha.clusterctl("remove stores --hand-back")
        self.pair.alpha.clusterctl("remove app-volume-data")
        self.pair.alpha.clusterctl("remove app-volume-disk")
        self.pair.alpha.clusterctl("mirror release app-volume --erase alpha --erase beta")
        self.find_owner()


def test_faults(pair):
    seed = int(os.environ.get("CLUSTERD_SEED") or random.randrange(1 << 32))
    say(f"CLUSTERD_SEED={seed}")
    start_writer(pair, permit_s=PERMIT_S)
    for node in pair.both:  # A synchronisation must last until its fault strikes.
        node.sh("echo 'common { disk { c-max-rate 4M; } }' >>/etc/drbd.d/global_common.conf; sync")
    test = Faults(pair, seed)
    test.find_owner()
    steps = test.random.sample(["Preparing", "Connecting the disks", "Copying"], 3)
    for number, (step, fault) in enumerate(zip(steps, ("kill", "standby", "owner")), 1):
        say(f"fault {number}: {fault} during the adoption, at '{step}'")
        with pair.expecting(*["takeover"] * (fault != "kill")):
            test.adopt_despite(step, fault)
        if number < len(steps):
            test.give_up_the_mirror()
    kinds = [test.move, test.owner_loses_power, test.standby_loses_power, test.both_lose_power, test.link_is_cut,
             test.volume_is_full, test.system_disks_are_full, test.owner_loses_power_while_standby_catches_up,
             test.standby_loses_power_while_it_catches_up, test.link_is_cut_while_standby_catches_up]
    provoked = {test.both_lose_power: ("takeover",), test.link_is_cut: SPLIT, test.link_is_cut_while_standby_catches_up: SPLIT,
                test.volume_is_full: ("restarted",)}
    chosen = kinds + test.random.choices(kinds[:5], k=7)
    for number, fault in enumerate(test.random.sample(chosen, len(chosen)), len(steps) + 1):
        await_mirror(pair)
        test.find_owner()
        test.pause(1)
        say(f"fault {number}: {fault.__name__}, with {test.owner.name} as the owner")
        with pair.expecting(*provoked.get(fault, ())):
            fault()
            test.repair()
            await_writes(pair)
    await_mirror(pair)
    test.find_owner()
    test.move()
    say(f"all {checker(pair).acknowledged()} acknowledged writes are kept")


@pytest.mark.load(2)
@pytest.mark.pair(machines="qemu")
def test_short_memory(pair):
    """Buffered and mapped writes keep the page cache dirty, while a process holds nearly all the memory of each node.
    The kernel is Debian's own."""
    pair.alpha.memory = pair.beta.memory = "320M"
    start_with_data(pair, "400M")
    for node in pair.both:
        node.sh("mkdir /run/held; mount -t ramfs none /run/held; "
                "head -c $(($(awk '/MemAvailable/ { print $2 }' /proc/meminfo) - 50000))K /dev/zero >/run/held/memory")
    written = 0
    while written < 6 * 320:
        pair.alpha.sh(f"dd if=/dev/zero of={DATA}/buffered bs=1M count=200 conv=notrunc; /usr/bin/python3 -c \""
                      f"import mmap; file = open('{DATA}/buffered', 'r+b'); pages = mmap.mmap(file.fileno(), 64 << 20); "
                      f"pages[::4096] = b'x' * 16384\"")
        written += 264
        await_writes(pair, pair.alpha)
    for node in pair.both:
        say(node.sh("grep -E 'MemTotal|MemAvailable' /proc/meminfo; "
                    "grep -E 'allocstall|pgscan_(direct|kswapd) |oom_kill' /proc/vmstat"))
        node.sh("grep UpToDate/UpToDate /proc/drbd; grep -x 'oom_kill 0' /proc/vmstat; rm /run/held/memory")
    say(f"{written} MiB were written")
    fail_over(pair, pair.alpha)
