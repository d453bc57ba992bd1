"""The machines of docs/start/shared-disk.md, and the steps of that page up to the running cluster."""
import contextlib
import pathlib
import re

from harness import TOP
from harness.fault_disk import FaultDisk
from harness.machine import Loop
from harness.manual import play_section
from harness.network import SERVICE, ip
from harness.votes import QUORUM
from tools import run

PAGE, DISK = "start/shared-disk.md", "/dev/disk/by-id/scsi-36001405b"
PREPARATIONS = ("Prepare the disks", "Prepare Samba", "Prepare the service")
QUICK_TIMING = '<timing heartbeat="150ms" suspect="900ms" permit="3s" kill="750ms"/>'


def page_xml():
    return re.search(r"```xml\n(.*?)```", pathlib.Path(TOP, "docs", PAGE).read_text(), re.S)[1]


def quick_xml(prints=False):
    xml = re.sub("<timing [^>]*>", QUICK_TIMING, page_xml())
    return xml if prints else re.sub(r" *<.*cups.*\n| laser", "", xml)


def wire_up(pair):
    """Gives machines that are off the second cable and the disks. It returns the data disk and the quorum disk.

    lab-faultdisk keeps the data disk's reservations, and the partition begins where the disk does."""
    image = f"{pair.base}/cabinet.img"
    run(["truncate", "--size", "256M", image])
    cabinet = FaultDisk(pair.bin_dir, image, *pair.nodes, is_shared=True)
    quorum = FaultDisk(pair.bin_dir, pair.disks[QUORUM], *pair.nodes)
    ip("link add direct type bridge", "link set direct up")
    for node in pair.both:
        plug_in(pair, node, cabinet, quorum)
    return cabinet, quorum


def plug_in(pair, node, cabinet, quorum):
    node.switches.append("direct")
    node.write("/etc/systemd/network/11-eth1.network",
               f"[Match]\nName=eth1\n[Network]\nAddress=192.168.50.{node.number}/24\nLinkLocalAddressing=no\n")
    node.devices[DISK] = cabinet.view(node.name)
    for path, disk in ((DISK + "-part1", cabinet), (QUORUM, quorum)):
        node.devices[path] = pair.loops.enter_context(contextlib.closing(Loop(disk.view(node.name)))).device


def prepare(pair):
    for heading in PREPARATIONS:
        play_section(pair, heading, PAGE)


def start(pair, xml):
    pair.alpha.write("/etc/clusterd/cluster.xml", xml)
    play_section(pair, "Start the cluster", PAGE)


def smbclient(share, command, seconds=30):
    return run(["timeout", seconds, "smbclient", "-U", "dora%secret", "-p", "445", "-t", seconds, f"//{SERVICE}/{share}",
                "-c", command], timeout=seconds + 30).stdout
