"""Real backup jobs that enter no mount are named, and are whole after the advised change."""
import pytest

from harness.network import SERVICE
from harness.protect_steps import findings, patiently, settle
from scenarios.kernels.steps import await_status
from scenarios.matrix.clients import install_application, request
from tools import run, wait_for

TOOLS, DATA = ("restic", "borgbackup", "rsync"), "/srv/notes"
SECRETS = "export RESTIC_PASSWORD=secret RESTIC_REPOSITORY=/saved/restic BORG_UNKNOWN_UNENCRYPTED_REPO_ACCESS_IS_OK=yes\n"
RESTORES = ("restic restore latest --target .", "borg extract /saved/borg::$(borg list --short --last 1 /saved/borg)",
            "rsync -a /saved/rsync/ srv", "tar -xf /saved/all.tar")


def install_jobs(node, is_corrected):
    path, guard = (DATA, "clusterctl is-owner main || exit 0\n") if is_corrected else ("", "")
    rsync = "rsync -ax --delete /srv/ /saved/rsync/" + f"; rsync -ax --delete {DATA}/ /saved/rsync/notes/" * is_corrected
    node.write("/etc/backup.env", SECRETS + f'PATHS="/srv {path}"\n')
    node.write("/usr/local/bin/nightly", f"#!/bin/sh\n. /etc/backup.env\n{guard}nice restic backup -x $PATHS\n", 0o755)
    node.write("/etc/cron.d/restic", "0 3 1 1 * root /usr/local/bin/nightly >>/var/log/nightly 2>&1\n")
    node.write("/etc/cron.monthly/archive", f"#!/bin/sh\n{guard}tar --one-file-system -cf /saved/all.tar \\\n /srv {path}\n", 0o755)
    node.write("/etc/systemd/system/borg.service",
               f"[Service]\nType=oneshot\nExecStart=/usr/bin/borg create -x /saved/borg::{{now}} /srv {path}\n")
    node.write("/etc/systemd/system/borg.timer", "[Timer]\nOnActiveSec=1d\n")
    node.run(["crontab", "-"], input=f"0 4 1 1 * {rsync}\n")
    node.sh("systemctl daemon-reload; systemctl start borg.timer")
    return f"/usr/local/bin/nightly; /etc/cron.monthly/archive; systemctl start borg; {rsync}"


def await_warnings(pair, count):
    wait_for(f"{count} warnings", lambda: all(len(findings(node, "backup-incomplete")) == count for node in pair.both), 180, 2)


@pytest.mark.pair(release="bare", storage="shared-disk", short_timers=True, installed=("python3", "cron", "e2fsprogs", *TOOLS))
def test_jobs(pair):
    alpha, beta = pair.both
    install_application(alpha, f"Environment=STATE_DIRECTORY={DATA}")
    alpha.sh(f"mkdir {DATA}; systemctl enable --now notes")
    patiently("the application", lambda: request("files/1", alpha.address))
    install_jobs(alpha, False)
    pair.setup()
    alpha.clusterctl(f"add filesystem {pair.unused_disks.pop()} --mount /mnt/volume --group main --protection permit --yes")
    plan = alpha.clusterctl("protect notes --group main --yes --no-test")
    for job in ("restic backup /etc/cron.d/restic", "borg backup borg.timer", "rsync backup /var/spool/cron/crontabs/root",
                "tar backup /etc/cron.monthly/archive"):
        assert f"{job} on alpha enters no mount, so it skips {DATA}" in " ".join(plan.split())
    assert "secret" not in plan
    await_warnings(pair, 4)
    await_status(beta, "backup")
    alpha.clusterctl("compare --acknowledge backup:borg.timer")
    await_warnings(pair, 3)
    alpha.clusterctl("compare --forget backup:borg.timer")
    install_jobs(alpha, True)
    wait_for("the correction", lambda: "skips" not in str(findings(alpha, "backup-incomplete")), 120, 2)
    await_warnings(pair, 4)
    run_jobs = install_jobs(beta, True)
    await_warnings(pair, 0)
    alpha.clusterctl("status")
    settle(alpha)
    alpha.clusterctl("move main beta")
    patiently("the application", lambda: request("files/2", SERVICE))
    beta.sh(f"{SECRETS}mkdir /saved; restic init; borg init -e none /saved/borg; {run_jobs}")
    plain = pair.add_machine("plain", installed=TOOLS)
    plain.boot()
    run(["cp", "-a", beta.root + "/saved", plain.root])
    for restore in RESTORES:
        assert plain.sh(f"{SECRETS}cd $(mktemp -d); {restore} >&2; cat srv/notes/notes").endswith("<1><2>")


@pytest.mark.pair(release="bookworm", storage="shared-disk", stage="paired",
                  installed=("python3", "cron", "e2fsprogs", "borgmatic", "bacula-director-sqlite3", "bacula-director"))
def test_tools_that_enter_no_mount_by_default(pair):
    alpha = pair.alpha
    install_application(alpha, f"Environment=STATE_DIRECTORY={DATA}")
    alpha.write("/etc/cron.d/borgmatic", "0 3 1 1 * root borgmatic\n")
    alpha.write("/etc/borgmatic/config.yaml", "location:\n  source_directories:\n    - /srv\n")
    alpha.sh(f"mkdir {DATA}; systemctl enable --now notes")
    patiently("the application", lambda: request("files/1", alpha.address))
    alpha.clusterctl(f"add filesystem {pair.unused_disks.pop()} --mount /mnt/volume --group main --protection permit --yes")
    assert "enters no mount" not in " ".join(alpha.clusterctl("protect notes --group main --dry-run").split())
    alpha.sh("""printf 'hooks:\\n  postgresql_databases:\\n    - name: all\\n' >>/etc/borgmatic/config.yaml
        sed -i 's|File = /usr/sbin|File = /srv|' /etc/bacula/bacula-dir.conf""")
    plan = " ".join(alpha.clusterctl("protect notes --group main --dry-run").split())
    for job in ("borgmatic backup /etc/cron.d/borgmatic", "bacula backup /etc/bacula/bacula-dir.conf"):
        assert f"{job} on alpha enters no mount, so it skips {DATA}" in plan
