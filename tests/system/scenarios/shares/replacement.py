"""The owner is lost for good. A bare machine replaces it, and then serves the office."""
from scenarios.shares.site import disable_servers


def day(office):
    lost = office.cut_power()
    owner, new = office.owner(), office.pair.replace(lost.name)
    if "dc" in office.pair.machines:
        office.pair["dc"].serve(new)
    new.boot()
    new.install_clusterd()
    disable_servers(new)
    owner.sh(f"[ ! -e /root/.ssh/known_hosts ] || ssh-keygen -R {lost.address}")
    owner.clusterctl("replace-node", lost.name, "--yes")
    office.excuse(lost)
    office.all_well()
    office.move()
    office.all_well()
