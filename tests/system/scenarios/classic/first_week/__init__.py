"""An administrator's first week with four of Debian's servers."""
