"""Random faults of a mirror in a file, and a long time with little memory. The checker of tests/stores judges each start."""
import random
import time

from machines import wait_for
from mirror_life import fail_over, start_with_data
from pair import DATA, VOLUME, expect, new_pair, say

ADDITION = f"add data {DATA} --group app --storage mirror --size 96M --name stores"


class Faults:
    def __init__(self, pair, seed):
        self.pair, self.random = pair, random.Random(seed)
        self.owner, self.standby = pair.nodes

    def pause(self, longest):
        time.sleep(self.random.uniform(0, longest))

    def move(self):
        self.pair.ctl(f"move app {self.standby.name}")
        self.pair.await_writes(self.standby)

    def owner_loses_power(self):
        self.owner.cut_power()
        self.pair.await_writes(self.standby)

    def standby_loses_power(self):
        self.standby.cut_power()
        time.sleep(1)
        self.pair.await_writes(self.owner)

    def both_lose_power(self):
        for node in self.random.sample(self.pair.nodes, 2):
            node.cut_power()

    def link_is_cut(self):
        self.owner.set_link(False)
        time.sleep(self.pair.permit_s)
        self.pair.await_writes()

    def volume_is_full(self):
        self.owner.attempt(f"cat /dev/zero >{VOLUME}/ballast")
        time.sleep(3)
        self.owner.run(f"rm {VOLUME}/ballast")

    def system_disks_are_full(self):
        """The mirror's space is reserved, so it takes writes to blocks that it has never used."""
        for node in self.pair.nodes:
            node.run("cd /var/lib/clusterd-data; for size in 64M 1M 4K; do "
                     "while fallocate -o $(stat -c %s ballast || echo 0) -l $size ballast; do :; done; done")
        self.owner.run(f"dd if=/dev/zero of={VOLUME}/ballast bs=1M count=50 conv=fsync; rm {VOLUME}/ballast")
        self.pair.await_writes(self.owner)
        for node in self.pair.nodes:
            node.run("grep UpToDate/UpToDate /proc/drbd; rm /var/lib/clusterd-data/ballast")

    def _start_catching_up(self):
        self.standby_loses_power()
        self.owner.run(f"dd if=/dev/urandom of={VOLUME}/ballast bs=1M count=40 conv=fsync; rm {VOLUME}/ballast")
        self.pair.power_on(self.standby)
        wait_for("the synchronisation", lambda: "SyncSource" in self.owner.run("cat /proc/drbd"), 120, 0.2)

    def owner_loses_power_while_standby_catches_up(self):
        self._start_catching_up()
        self.owner.cut_power()
        time.sleep(2 * self.pair.permit_s)
        expect(not self.standby.succeeds(f"mountpoint {VOLUME}"), "the incomplete copy is mounted")

    def standby_loses_power_while_it_catches_up(self):
        self._start_catching_up()
        self.standby.cut_power()

    def link_is_cut_while_standby_catches_up(self):
        self._start_catching_up()
        self.owner.set_link(False)
        time.sleep(2 * self.pair.permit_s)

    def repair(self):
        self.pair.power_on(*(node for node in self.pair.nodes if not node.is_on()))
        for node in self.pair.nodes:
            node.set_link(True)
        wait_for("both nodes", lambda: all(each["state"] == "up" for each in self.pair.status()["nodes"]), 120, 2)

    def find_owner(self):
        self.owner = self.pair.await_writes()
        self.standby = self.pair.other(self.owner)

    def adopt_despite(self, step, fault):
        """The fault strikes when `add data` has printed `step`. The repeated command must succeed."""
        screen = self.pair.shared / "screen"
        screen.write_text("")
        command = self.owner.run(f"clusterctl {ADDITION} &>/host/screen & echo $!").strip()
        wait_for(step, lambda: step in screen.read_text(), 200, 0.05)
        self.pause(1)
        if fault == "kill":
            self.owner.attempt(f"kill -9 {command}")
        else:
            getattr(self, fault).cut_power()
        self.repair()
        wait_for("the end of the command", lambda: not self.owner.succeeds(f"grep -a add /proc/{command}/cmdline"), 400, 2)
        say(screen.read_text().split(step)[-1])
        say(wait_for("the adoption", lambda: self.pair.ctl(ADDITION), 300, 5))
        self.find_owner()

    def give_up_the_mirror(self):
        self.pair.await_mirror()
        self.pair.ctl("move app alpha")
        self.pair.ctl("remove stores --hand-back")
        self.pair.ctl("remove app-volume-data")
        self.pair.ctl("remove app-volume-disk")
        self.pair.ctl("mirror release app-volume --erase alpha --erase beta")
        self.find_owner()


def faults(arguments):
    seed = arguments.seed if arguments.seed is not None else random.randrange(1 << 32)
    say(f"seed {seed}")
    with new_pair(arguments.bin, permit_s=6) as pair:
        pair.start()
        for node in pair.nodes:  # A synchronisation must last until its fault strikes.
            node.run("echo 'common { disk { c-max-rate 4M; } }' >>/etc/drbd.d/global_common.conf; sync")
        test = Faults(pair, seed)
        test.find_owner()
        steps = test.random.sample(["Preparing", "Connecting the disks", "Copying"], 3)
        for number, (step, fault) in enumerate(zip(steps, ("kill", "standby", "owner")), 1):
            say(f"fault {number}: {fault} during the adoption, at '{step}'")
            test.adopt_despite(step, fault)
            if number < len(steps):
                test.give_up_the_mirror()
        kinds = [test.move, test.owner_loses_power, test.standby_loses_power, test.both_lose_power, test.link_is_cut,
                 test.volume_is_full, test.system_disks_are_full, test.owner_loses_power_while_standby_catches_up,
                 test.standby_loses_power_while_it_catches_up, test.link_is_cut_while_standby_catches_up]
        chosen = kinds + test.random.choices(kinds[:5], k=7)
        for number, fault in enumerate(test.random.sample(chosen, len(chosen)), len(steps) + 1):
            pair.await_mirror()
            test.find_owner()
            test.pause(1)
            say(f"fault {number}: {fault.__name__}, with {test.owner.name} as the owner")
            fault()
            test.repair()
        pair.await_mirror()
        test.find_owner()
        test.move()
        say(f"all {pair.checker.acknowledged()} acknowledged writes are kept")


def short_memory(arguments):
    """Buffered and mapped writes keep the page cache dirty, while a process holds nearly all the memory of each node."""
    with new_pair(arguments.bin, permit_s=15, memory="256M") as pair:
        start_with_data(pair, "400M")
        for node in pair.nodes:
            node.run("mkdir /run/held; mount -t ramfs none /run/held; "
                     "head -c $(($(awk '/MemAvailable/ { print $2 }' /proc/meminfo) - 50000))K /dev/zero >/run/held/memory")
        written, end = 0, time.monotonic() + 600
        while time.monotonic() < end:
            pair.alpha.run(f"dd if=/dev/zero of={DATA}/buffered bs=1M count=200 conv=notrunc; /usr/bin/python3 -c \""
                           f"import mmap; file = open('{DATA}/buffered', 'r+b'); pages = mmap.mmap(file.fileno(), 64 << 20); "
                           f"pages[::4096] = b'x' * 16384\"")
            written += 264
            pair.await_writes(pair.alpha)
        for node in pair.nodes:
            say(node.run("grep -E 'MemTotal|MemAvailable' /proc/meminfo; "
                         "grep -E 'allocstall|pgscan_(direct|kswapd) |oom_kill' /proc/vmstat"))
            node.run("grep UpToDate/UpToDate /proc/drbd; grep -x 'oom_kill 0' /proc/vmstat; rm /run/held/memory")
        say(f"{written} MiB were written")
        fail_over(pair, pair.alpha)
