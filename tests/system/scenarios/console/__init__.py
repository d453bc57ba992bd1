"""The web console on machines with systemd."""
