"""The days of tests/system/office."""
from . import disk, domain, locks, printing, replacement, saves, users
from .opening import PACKAGES, close_office, open_office

__all__ = ["DAYS", "PACKAGES", "close_office", "open_office"]

DAYS = {"users": users.day, "saves": saves.day, "domain": domain.day, "nfs": locks.day, "printer": printing.day, "disk": disk.day,
        "replacement": replacement.day}
