"""The steps of tests/system/first_year."""
