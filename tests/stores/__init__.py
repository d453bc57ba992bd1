"""A writer for three real stores, and a checker that knows nothing about clusterd. See docs/internals/lab.md."""
