"""What the system tests play. Each folder has the name of the command that plays it."""
import harness  # noqa: F401 (It makes the lab's modules available.)
