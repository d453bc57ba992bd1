"""The parts and the steps of tests/system/first_year."""
