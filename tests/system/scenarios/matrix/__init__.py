"""Every fault on every reference pair. See docs/internals/fault-matrix.md."""
