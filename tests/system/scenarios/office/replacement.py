"""The owner is lost for good. A bare machine replaces it, and then serves the office."""


def day(office):
    lost = office.cut_power()
    office.world.replace(lost.name)
    office.type(f"[ ! -e /root/.ssh/known_hosts ] || ssh-keygen -R {lost.address}")
    office.clusterctl("replace-node", lost.name, "--yes")
    office.excuse(lost)
    office.clusterctl("protect", "smbd", "--no-test", "--yes")  # This installs the packages of the whole group.
    office.all_well()
    office.move()
    office.all_well()
