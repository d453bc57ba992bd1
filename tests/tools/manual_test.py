"""Checks that the links which programs print lead into the manual, and that its first three parts stay short.

The package installs docs/ as /usr/share/doc/clusterd. The unit test Links.LeadSomewhere checks the links between pages.
"""
import re
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
DOCS = TOP / "docs"
PARTS = ("start", "jobs", "operate")
MOST_WORDS = 20_000  # About 90 minutes of reading.


class Manual(unittest.TestCase):
    def test_the_programs_name_pages_at_their_present_place(self) -> None:
        patterns = ("clusterd/**/*.?pp", "config/**/*.?pp", "resources/**/*.?pp",
                    "config/examples/*.xml", "packaging/man/*.cpp", "packaging/*.service", "packaging/*.socket",
                    "packaging/prometheus/*.*", "docs/openapi.json")
        text = "".join(path.read_text("utf-8") for pattern in patterns for path in TOP.glob(pattern))
        named = set(re.findall(r"(?:docs|share/doc/clusterd)/([a-z/-]+\.md)", re.sub(r"// .*", "", text)))
        self.assertIn("reference/setup.md", named)
        self.assertEqual([], [name for name in named if not (DOCS / name).is_file()])

    def test_every_other_page_is_in_a_part(self) -> None:
        pages = [path.relative_to(DOCS).with_suffix("") for path in DOCS.rglob("*.md")]
        self.assertEqual({"README"}, {str(page) for page in pages if page.parts[0] not in (*PARTS, "reference", "internals")})

    def test_the_first_three_parts_are_short(self) -> None:
        words = sum(len(page.read_text("utf-8").split()) for part in PARTS for page in (DOCS / part).glob("*.md"))
        self.assertLessEqual(words, MOST_WORDS, "Move alternatives and rare cases to docs/reference.")


unittest.main()
