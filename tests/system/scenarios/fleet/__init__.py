"""The scenarios of tests/system/fleet."""
