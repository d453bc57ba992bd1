#!/usr/bin/env bash
# clusterd as a systemd service, for real: boots two containers with systemd over this machine's own files, installs clusterd in them
# as `cmake --install` does, and plays what happens to a service: start, reload, a killed worker, stop, power cut, a hung guard.
#
#   sudo tests/system/containers.sh [--services | --units | --databases | --fileserver | --guests | --package | --setup [SCENARIO...] | --example NAME | --examples] [--bin DIR] [--logs DIR]
#     --services   resources that are systemd units, instead: start, move, failures, power cut, and the guard's hold on them
#     --units      reboots, package upgrades, timers and sockets, with MariaDB, nginx and Samba (about ten minutes)
#     --trials     trial starts of nginx, HAProxy, Apache, dnsmasq and Postfix; it downloads their packages
#     --databases  PostgreSQL, MariaDB and Redis with their units enabled: adoption, reboots, package upgrades and removal
#     --fileserver shares of Samba and nfs-ganesha, instead: clients read during moves, faults and a power cut
#     --console    the web console under systemd, instead: a login with a password, actions and the fleet
#     --foresight  missing units, faults of the standby and replaced programs, instead: status names each in time
#     --guests     containers and a virtual machine, instead: moves, a frozen and a killed clusterd, a power cut and a shutdown
#     --package    the Debian package, instead: installed on two bare machines, set up by every command of docs/tutorial.md, a power cut, upgraded
#                  while a client asks, purged; and what is left then (nothing)
#     --same-machines  the files that setup and add propose for four servers, through a power cut; and clusterctl compare
#     --tutorial   only the commands of docs/tutorial.md
#     --setup      clusterctl setup and join, instead: every third vote, the questions on a terminal, and steps that fail (about fifteen minutes)
#     --example NAME   config/examples/NAME.xml, instead: brought online with the software it is about, broken, moved, its node without power;
#                  --examples: all of them, one after the other (about a minute each)
#     --bin DIR    bin/ of a build tree              (build/release/bin)
#     --logs DIR   the nodes' journals, if it fails  (a new directory in /tmp)
#
# Exit: 0 all seen, 1 something was not as expected, 2 usage, 77 this machine can't do it. About a minute. Everything it makes is its
# own: a mount and a network namespace that end with it, and cgroups, loop devices and a directory that it removes.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)

for argument; do
  [[ $argument != -h && $argument != --help ]] || { sed -n '2,/^set /s/^# \{0,1\}//p' "$0"; exit 0; }
done
if [[ $EUID -ne 0 ]]; then
  echo "containers: it boots containers, which takes root: run 'sudo tests/system/containers.sh'." >&2
  exit 1
fi
for program in systemd-nspawn nginx nsenter unshare losetup ip smbd smbclient ganesha.nfsd nfs-cat psql xfs_io redis-server mariadbd haproxy cupsd lp named dig dpkg-repack; do
  command -v "$program" >/dev/null || { echo "containers: SKIPPED: $program is missing: run 'sudo packaging/install-deps'." >&2; exit 77; }
done
[[ -x /lib/systemd/systemd ]] || { echo "containers: SKIPPED: systemd is missing: run 'sudo packaging/install-deps'." >&2; exit 77; }
[[ -x /usr/lib/ocf/resource.d/heartbeat/pgsql ]] || { echo "containers: SKIPPED: resource-agents is missing: run 'sudo packaging/install-deps'." >&2; exit 77; }
if [[ " $* " == *" --package "* ]]; then
  for program in sshd ssh-keygen lintian; do
    command -v "$program" >/dev/null || { echo "containers: SKIPPED: $program is missing: run 'sudo packaging/install-deps --system'." >&2; exit 77; }
  done
fi
if [[ " $* " == *" --setup "* ]]; then
  for program in sshd ssh-keygen sudo etcd fence_redfish; do
    command -v "$program" >/dev/null || { echo "containers: SKIPPED: $program is missing: run 'sudo packaging/install-deps --system'." >&2; exit 77; }
  done
fi
if [[ " $* " == *" --trials "* ]]; then  # These are installed only in the containers, which cannot reach a mirror.
  mkdir -p /var/cache/clusterd-trial-packages/partial
  apt-get -qq -o Dir::Cache::archives=/var/cache/clusterd-trial-packages install --download-only --no-install-recommends \
    apache2 dnsmasq postfix
fi
if [[ " $* " == *" --guests "* ]]; then
  for program in podman runc dockerd libvirtd virsh qemu-system-x86_64 iptables busybox; do
    command -v "$program" >/dev/null || {
      echo "containers: SKIPPED: $program is missing: install podman, runc, docker.io, libvirt-daemon-system," \
        "qemu-system-x86, iptables and busybox-static." >&2
      exit 77
    }
  done
fi

exec unshare --mount --net --propagation private /usr/bin/python3 -B "$here/containers.py" "$@"
