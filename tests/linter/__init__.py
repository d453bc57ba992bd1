"""The parts of tests/lint."""
