"""The third votes. Each function prepares one, and returns the options with which `clusterctl setup` chooses it."""
QUORUM = "/dev/disk/by-id/scsi-36001405a"


def disk(_pair):
    return ["--quorum-disk", QUORUM]


VOTES = {"disk": disk}


def prepare(pair):
    return VOTES[pair.options.vote](pair)
