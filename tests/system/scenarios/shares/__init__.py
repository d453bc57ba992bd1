"""File servers. week.py plays the days of an office's week."""
