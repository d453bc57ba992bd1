"""clusterd under systemd: its package, its setup, its own unit, and the resource types with their real programs."""
