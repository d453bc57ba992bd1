"""The scenarios of tests/system/containers.sh. containers.py has an option for each list of steps."""
