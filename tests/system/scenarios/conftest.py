"""Gives pytest the fixtures and the runner."""
import harness  # noqa: F401 (It makes the lab's modules available.)

pytest_plugins = ["plugins.fixtures", "plugins.side_by_side", "plugins.promises"]
