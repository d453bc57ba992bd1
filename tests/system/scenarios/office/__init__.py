"""A file server's week. week.py plays the days."""
