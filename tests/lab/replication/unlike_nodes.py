"""Makes the two nodes differ as two machines do that were installed by different people."""
import functools
import os
import shutil
from typing import NamedTuple

from tools import Skip, run


class Installation(NamedTuple):
    zone: str
    locale: str
    first_id: int  # Of the servers' Unix accounts and groups.


INSTALLATIONS = {"alpha": Installation("Europe/Berlin", "de_DE.UTF-8", 4100),
                 "beta": Installation("Asia/Kathmandu", "C.UTF-8", 4200)}


def mount_commands(node):
    """Gives the node its own /etc. Both nodes have all locales, because a database cannot be opened without its own."""
    own = INSTALLATIONS[node.name]
    commands = ["mkdir -p /run/lab/etc/upper /run/lab/etc/work",
                "mount -t overlay -o lowerdir=/etc,upperdir=/run/lab/etc/upper,workdir=/run/lab/etc/work,index=off etc /etc",
                f"mount --bind {compiled_locales(node.lab.base)} /usr/lib/locale",
                f"ln -sf /usr/share/zoneinfo/{own.zone} /etc/localtime", f"echo {own.zone} >/etc/timezone",
                f"echo LANG={own.locale} >/etc/default/locale"]
    for number, account in enumerate(("mysql", "postgres"), own.first_id):
        commands += [f"sed -Ei 's/^{account}:x:[0-9]+:[0-9]+:/{account}:x:{number}:{number}:/' /etc/passwd",
                     f"sed -Ei 's/^{account}:x:[0-9]+:/{account}:x:{number}:/' /etc/group"]
    return commands


def pass_locale_to_daemon(node):
    """systemd passes the machine's locale to every service."""
    node.start = functools.partial(node.start, under=("env", "-u", "LC_ALL", f"LANG={INSTALLATIONS[node.name].locale}"))


def compiled_locales(base):
    folder = os.path.join(base, "locales")
    if not os.path.exists("/usr/share/i18n/locales/de_DE") or not os.path.exists("/usr/share/zoneinfo/Asia/Kathmandu"):
        raise Skip("the package locales or tzdata")
    if not os.path.isdir(folder):
        shutil.copytree("/usr/lib/locale", folder, symlinks=True)
        run(["localedef", "--no-archive", "-i", "de_DE", "-f", "UTF-8", f"{folder}/de_DE.utf8"], timeout=180)
    return folder
