"""Checks the manual's site in the directory that is the first argument."""
import re
import sys
import unittest
from html.parser import HTMLParser
from pathlib import Path

SITE = Path(sys.argv.pop(1)).resolve()
TAGS = set("html head meta title link script body nav input details summary main section article h1 h2 h3 h4 p a em strong "
           "code pre ul ol li table thead tbody tr th td img blockquote br hr".split())


class Page(HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.tags, self.anchors, self.links = set(), {""}, []
        self.source = path.read_text("utf-8")
        self.feed(self.source)

    def handle_starttag(self, tag, attrs):
        self.tags.add(tag)
        self.anchors.update(value for name, value in attrs if name == "id")
        self.links += [(tag, value) for name, value in attrs if name in ("href", "src")]


PAGES = {path: Page(path) for path in SITE.rglob("*.html")}


def targets(path):
    """The files that the page refers to, each with an anchor. Only a link that a reader follows may lead to another site."""
    for tag, link in PAGES[path].links:
        if tag != "a" or "://" not in link:
            file, _, anchor = link.partition("#")
            yield (path.parent / file).resolve() if file else path, anchor


class Site(unittest.TestCase):
    maxDiff = None

    def test_every_link_leads_somewhere(self):
        self.assertEqual([], [f"{path.name}: {target}#{anchor}" for path in PAGES for target, anchor in targets(path)
                              if not target.is_file() or (target in PAGES and anchor not in PAGES[target].anchors)])

    def test_every_page_is_in_the_navigation(self):
        listed = {target for target, _ in targets(SITE / "index.html")}
        self.assertEqual([], [path.name for path, page in PAGES.items() if path not in listed and path.parent.name != "examples"])

    def test_no_xml_element_is_taken_for_html(self):
        self.assertEqual({}, {path.name: page.tags - TAGS for path, page in PAGES.items() if page.tags - TAGS})

    def test_no_table_list_or_block_of_code_is_left_as_text(self):
        unrendered = re.compile(r"^ *(?:\|-|[*-] |\d\. |```).*|<code>(?:sh|xml|text|sql)$", re.MULTILINE)
        self.assertEqual([], [f"{path.name}: {line}" for path, page in PAGES.items()
                              for line in unrendered.findall(re.sub(r"(?s)<pre>.*?</pre>", "", page.source))])

    def test_the_lists_are_generated_and_can_be_searched(self):
        index = (SITE / "sections.js").read_text("utf-8")
        for expected in ("messages.html#newer-format", "events.html#fencing", "peer-down", "tutorial.html#install"):
            self.assertTrue(expected in index, expected)
        self.assertTrue('"title": "<real-server>"' in index, "a title is text, and not HTML")

    def test_the_internals_are_left_out(self):
        self.assertFalse((SITE / "internals").exists())


unittest.main()
