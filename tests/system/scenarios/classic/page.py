"""Types the page on the hand-written pair as it is printed."""
import contextlib
import pathlib
import re

import pytest

from harness import TOP, classic_pair
from harness.classic_pair import PAGE
from harness.manual import blocks_of, play_section, try_block
from tools import LabError

PLAYED = ["Install", *classic_pair.PREPARATIONS, "Prepare CUPS", "Start the cluster", "Print",
          "Stop, start and move", "Cut the power"]


@pytest.mark.pair(release="bare", stage="off", available=("samba", "cups", "curl", "python3"), installed=("e2fsprogs",))
def test_page(pair):
    sections = re.split(r"^## ", pathlib.Path(TOP, "docs", PAGE).read_text(), flags=re.MULTILINE)
    assert [section.splitlines()[0] for section in sections if "```sh" in section] == PLAYED
    classic_pair.wire_up(pair)
    pair.boot()
    play_section(pair, "Install", PAGE)
    classic_pair.prepare(pair)
    play_section(pair, "Prepare CUPS", PAGE)
    classic_pair.start(pair, classic_pair.page_xml())
    play_section(pair, "Print", PAGE)
    play_section(pair, "Stop, start and move", PAGE)
    reset, served, explained = blocks_of(PAGE, "Cut the power")
    with pair.expecting("takeover"):
        with contextlib.suppress(LabError):  # The machine ends amid the command.
            pair.beta.sh(reset.commands)
        pair.beta.nspawn.wait(timeout=30)
        try_block(pair, served)
        pair.beta.boot()
        try_block(pair, explained)
