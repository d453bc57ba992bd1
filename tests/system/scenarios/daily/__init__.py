"""Data directories, databases in other layouts, and the questions that clusterd asks servers."""
