"""MkDocs calls these functions. They turn docs/, which is written to be read in the source tree, into the operators' site."""
import json
import os
import re
import shutil
import textwrap
from html import unescape
from pathlib import Path
from typing import Any

from mkdocs.structure.files import File

TOP = Path(__file__).resolve().parents[2]
DOCS = TOP / "docs"
TYPES = sorted((DOCS / "reference/types").glob("*.md"))
LINK = re.compile(r"\[([^\]]*)\]\(([^)#:\s]+)(#[^)\s]*)?\)")
# The files outside docs/ that belong to the site, with their places in it.
BORROWED = {
    TOP / "CHANGELOG.md": "changelog.md",
    TOP / "packaging/ansible/roles/clusterd/README.md": "ansible.md",
    **{path: f"examples/{path.stem}.md" for path in sorted((TOP / "config/examples").glob("*.xml"))},
}


def place_in_site(source: Path) -> str | None:
    if source.is_relative_to(DOCS) and not source.is_relative_to(DOCS / "internals"):
        return str(source.relative_to(DOCS))
    return BORROWED.get(source)


def anchor(heading: str, separator: str) -> str:
    """The anchor that a heading has when the source tree is browsed."""
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", separator)


def navigation() -> list[dict[str, Any]]:
    """The three lists and the rows of the table in docs/README.md, and the resource types."""
    index = (DOCS / "README.md").read_text("utf-8")
    sections: list[dict[str, Any]] = [
        {part.title(): [{title: path} for title, path in re.findall(rf"^\* \[(.+?)\]\(({part}/.+?)\)", index, re.MULTILINE)]}
        for part in ("start", "jobs", "operate")]
    sections[0]["Start"].insert(0, {"Contents": "README.md"})
    for subject, cell in re.findall(r"^\| (.+?) \| (\[.+) \|$", index, re.MULTILINE):
        pages = [{text[0].upper() + text[1:]: place_in_site((DOCS / path).resolve())}
                 for text, path, fragment in LINK.findall(cell) if path.endswith(".md") and not fragment]
        sections.append({f"Reference: {subject.lower()}": pages})
    return [*sections, {"Reference: resource types": [{page.stem: place_in_site(page)} for page in TYPES]}]


def on_config(config: Any) -> None:
    config["nav"] = navigation()
    config["mdx_configs"]["toc"] = {"slugify": anchor}
    config["theme"].static_templates = set()


def on_files(files: Any, config: Any) -> None:
    for file in [file for file in files if file.src_uri.startswith("internals/")]:
        files.remove(file)
    for source, place in BORROWED.items():
        file = File(place, str(DOCS), config["site_dir"], False)
        file.abs_src_path = str(source)
        files.append(file)


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    source = Path(page.file.abs_src_path).resolve()
    if source.suffix == ".xml":
        return f"# {source.name}\n\nThe file is in `/usr/share/clusterd/examples`.\n\n```xml\n{source.read_text('utf-8')}```\n"
    with_list = Path(os.environ["CLUSTERD_LISTS"]) / source.name
    if source.parent.name == "reference" and with_list.exists():
        markdown = with_list.read_text("utf-8")

    def relink(link: re.Match[str]) -> str:
        target = (source.parent / link[2]).resolve()
        if place := place_in_site(target):
            return f"[{link[1]}]({os.path.relpath(place, os.path.dirname(page.file.src_uri) or '.')}{link[3] or ''})"
        return f"{link[1]} (`{os.path.relpath(target, TOP)}` in the source)" if target.exists() else link[0]

    # Python-Markdown knows no fenced code within a list. The extension sane_lists keeps the numbers of the items that follow.
    markdown = re.sub(r"(?ms)^( +)```.*?^\1```$", lambda block: f"\n{textwrap.dedent(block[0])}\n", markdown)
    markdown = re.sub(r"(?m)^(?=\d+\. )", "\n", markdown)
    return LINK.sub(relink, markdown).replace("\\<", "&lt;")


def on_page_content(html: str, **_: Any) -> str:
    """Python-Markdown keeps the backslash of a bar within code in a table."""
    return re.sub(r"<td.*?</td>", lambda cell: cell[0].replace("\\|", "|"), html)


def on_post_build(config: Any) -> None:
    """A page that is opened from the disk may load a script, but not a JSON file."""
    site = Path(config["site_dir"])
    sections = json.loads((site / "search/search_index.json").read_text("utf-8"))["docs"]
    sections = [{**section, "title": unescape(section["title"]), "text": re.sub(r" ([.,:;])(?= |$)", r"\1", section["text"])}
                for section in sections if "#" in section["location"]]
    (site / "sections.js").write_text(f"window.manualSections = {json.dumps(sections, indent=0)};\n", "utf-8")
    shutil.rmtree(site / "search")
