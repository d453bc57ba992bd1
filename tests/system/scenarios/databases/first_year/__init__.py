"""A database's first year. year.py plays the steps."""
