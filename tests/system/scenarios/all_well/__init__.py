"""The faults of tests/system/all_well."""
