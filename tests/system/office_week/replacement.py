"""The owner is lost for good. A bare machine replaces it, and then serves the office."""


def day(office):
    lost = office.cut_power()
    office.world.replace(lost.name)
    office.type(f"[ ! -e /root/.ssh/known_hosts ] || ssh-keygen -R {lost.address}")
    office.clusterctl("replace-node", lost.name, "--yes")
    for unit in office.servers:  # This installs their packages on the new machine.
        office.clusterctl("protect", unit, "--no-test", "--yes")
    office.all_well()
    office.move()
    office.all_well()
