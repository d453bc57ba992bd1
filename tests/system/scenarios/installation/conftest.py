"""The fixture that these scenarios share."""
import pytest

from harness.setup_steps import start_site


@pytest.fixture
def site(pair):
    start_site(*pair.both)
