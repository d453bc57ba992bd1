"""What needs a kernel of its own: DRBD, SCSI, device-mapper, quotas, IPVS, watchdogs and AppArmor."""
