"""Nobody gains access to a group's files on the other node: through their parents, their mount, or a Unix group."""
from copied_data.pair import GROUP, LIMIT_S, cluster_xml
from planned_moves import move_when_possible
from runner import scenario
from tools import wait_for
from var_lib import give_own_var_lib

IDLE = '<process name="idle" command="/bin/sleep infinity"/>'
# The accounts have other IDs on each node.
MACHINE = """
mkdir /run/etc-upper /run/etc-work
mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/etc-upper,workdir=/run/etc-work /etc
mount -t tmpfs -o mode=755,$2 srv /srv
groupadd -g $1 lab-hr
useradd --no-log-init -M -N -u $1 -g lab-hr -G users,cdrom lab-ann
"""


def shell(node, script):
    return node.run(["sh", "-ec", script]).stdout


def start(run, resources=IDLE, on_alpha=":", on_beta=":"):
    run.lab.write_config(cluster_xml(resources, permit_s=8))
    run.lab.prepare_cluster()
    for node, account, options, script in ((run.alpha, "7101", "nosuid,noexec", on_alpha), (run.beta, "7102", "exec", on_beta)):
        node.run(["sh", "-ec", MACHINE + script, "sh", account, options])
        give_own_var_lib(node, "/run/lab/var-lib")
        node.start()
    wait_for("the group", lambda: run.alpha.ctl("is-owner", GROUP).returncode == 0
             and all(each["state"] == "up" for each in run.alpha.status()["nodes"]), LIMIT_S, 0.5)


def move(node):
    move_when_possible(node, GROUP, node, LIMIT_S)


def await_findings(run, code, *parts):
    """There is one finding with this code for each part."""
    def agree():
        run.alpha.ctl("check-standby", timeout=LIMIT_S)
        found = [each["message"] for each in run.alpha.status()["diagnosis"]["findings"] if each["code"] == code]
        return len(found) == len(parts) and all(part in " ".join(found) for part in parts)
    wait_for(f"the findings {parts}", agree, 60, 1)


def expect_same_rights(run, paths):
    rights = [shell(node, "getfacl -p " + paths) for node in (run.alpha, run.beta)]
    run.expect(rights[0] == rights[1], f"the rights differ: {rights}")


@scenario(daemons=False)
def added_data_keeps_its_parents_and_mount_flags(run):
    """Beta has one parent with wider rights, and lacks the other. A parent with other files in it is left to the administrator."""
    start(run, on_alpha="install -d -m 750 -g lab-hr /srv/hr; install -d -m 700 /srv/hr/2030; mkdir /srv/hr/2030/pay\n"
          "setfacl -m u:lab-ann:x /srv/hr/2030; cp /bin/true /srv/hr/2030/pay", on_beta="mkdir /srv/hr; touch /srv/hr/other")
    command = ("add", "data", "/srv/hr/2030/pay", "--storage", "copy", "--yes")
    refusal = run.alpha.ctl(*command, timeout=LIMIT_S)
    run.expect(refusal.returncode == 5 and "chmod 750" in " ".join(refusal.stderr.split()), f"the refusal: {refusal}")
    shell(run.beta, "rm /srv/hr/other")
    run.alpha.ctl(*command, check=True, timeout=LIMIT_S)
    for node in (run.alpha, run.beta):
        move(node)
        options = shell(node, "findmnt -no VFS-OPTIONS /srv/hr/2030/pay")
        run.expect("nosuid" in options and "noexec" in options, f"the mount on {node.name} has {options}")
    expect_same_rights(run, "/srv/hr /srv/hr/2030")
    await_findings(run, "access-differs")
    shell(run.beta, "chmod 710 /srv/hr")
    move(run.alpha)
    wait_for("the narrower mode", lambda: shell(run.alpha, "stat -c %a /srv/hr") == "710\n", LIMIT_S)
    await_findings(run, "access-differs")
    shell(run.alpha, "chmod 755 /srv/hr")
    await_findings(run, "access-differs", "/srv/hr may admit more users on alpha")
    move(run.beta)
    await_findings(run, "access-differs", "/srv/hr may admit more users on alpha")


@scenario(daemons=False, shared=True)
def data_on_a_shared_disk_keeps_its_parents_and_mount_flags(run):
    """Beta needs an ID-mapped mount. An odd name, a file without an account and a sparse one also survive the hand-back."""
    start(run, IDLE + '<filesystem name="disk" device="/run/shared-fs" mount="/run/data" type="ext4" protection="permit"/>',
          on_alpha="install -d -m 750 -g lab-hr /srv/hr /srv/hr/pay; cd /srv/hr/pay\n"
                   "touch .clusterd-tmp-1; truncate -s 29G sparse; chown 7777 sparse")
    listing = "cd /srv/hr/pay; stat -c '%n %u %G %s' .clusterd-tmp-1 sparse; stat -c '%a %G' . .."
    before = shell(run.alpha, listing)
    run.alpha.ctl("add", "data", "/srv/hr/pay", "--storage", "disk", "--yes", check=True, timeout=LIMIT_S)
    move(run.beta)
    options = shell(run.beta, "findmnt -no VFS-OPTIONS /srv/hr/pay")
    run.expect(all(each in options for each in ("nosuid", "noexec", "idmapped")), f"the mount has {options}")
    run.beta.ctl("remove", "pay-data", "--hand-back", "--yes", check=True, timeout=LIMIT_S)
    run.expect(shell(run.beta, listing) == before, f"beta has {shell(run.beta, listing)}")


@scenario(daemons=False)
def written_elements_keep_their_parents(run):
    """The configuration is written by hand, so the lost mount flags are only reported."""
    start(run, IDLE + '<data name="pay" path="/srv/hr/pay" storage="copy"/><files name="keys" path="/srv/secret/keys"/>',
          on_alpha="install -d -m 750 -o lab-ann /srv/hr /srv/secret; mkdir /srv/hr/pay /srv/secret/keys; touch /srv/hr/pay/list",
          on_beta="mkdir -p /srv/secret/keys")
    await_findings(run, "access-differs", "/srv/hr/pay on alpha is mounted without")
    move(run.beta)
    expect_same_rights(run, "/srv/hr /srv/secret")


@scenario(daemons=False)
def leaving_a_system_group_is_reported(run):
    """Only the group that the server's settings name matters."""
    settings = "mkdir /etc/lab-share; echo 'valid users = @users' >/etc/lab-share/smb.conf"
    start(run, IDLE + '<files name="settings" path="/etc/lab-share"/>', settings, settings)
    shell(run.alpha, "gpasswd -d lab-ann users; gpasswd -d lab-ann cdrom")
    move(run.beta)
    await_findings(run, "accounts-differ", "lab-ann is in the Unix group users on beta, but not on alpha")
    shell(run.beta, "gpasswd -d lab-ann users")
    await_findings(run, "accounts-differ")
