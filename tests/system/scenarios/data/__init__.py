"""Directories that follow their group."""
