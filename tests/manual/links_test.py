"""Links of the manual, and pages that the sources name, lead somewhere; and tests run the pages with commands."""

import pathlib
import re
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
SOURCES = ("adapters", "bench", "checker", "examples", "harness", "libraries", "packaging", "page", "recipes", "scripts")
# What a reader who knows the field searches for, by the page that has to turn up.
TERMS = {
    "spec/exec-protocol.md": ("capabilities", "end of stderr", "response", "field"),
    "reference/faults.md": ("inject", "support"),
    "spec/terms.md": ("offset", "revision", "subscription", "final read"),
    "reference/model-checking.md": ("bounded model checking", "DPOR", "read and write set", "non-default random choice"),
    "guide/races.md": ("deterministic simulation",),
    "reference/shards.md": ("checkpoint",),
    "reference/failures.md": ("reproduces", "reproducible", "budget"),
    "reference/guarantees.md": ("linearizability", "causal consistency"),
    "results/power.md": ("PCT", "scheduling strategy", "which client runs next", "detection rate", "bug-free control",
                         "false positive"),
}


def prose(page: pathlib.Path) -> str:
    """The text of a page without its fenced code."""
    return re.sub(r"(?ms)^```.*?^```$", "", page.read_text())


def anchors(page: pathlib.Path) -> set[str]:
    """The fragments that GitHub gives the headings of a page."""
    headings = re.findall(r"(?m)^#+ (.*)$", prose(page))
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def links(page: pathlib.Path) -> list[str]:
    """The relative links of a page."""
    return re.findall(r"\]\((?!https?:)([^)\s]+)\)", prose(page))


def leads_somewhere(link: str, page: pathlib.Path) -> bool:
    path, _, fragment = link.partition("#")
    target = page.parent / path if path else page
    return target.exists() and (not fragment or fragment in anchors(target))


def broken_links(page: pathlib.Path) -> list[str]:
    return [link for link in links(page) if not leads_somewhere(link, page)]


def named_pages(source: str) -> list[str]:
    """The paths below docs/ in a source file, with their fragments, also where a string literal is continued on the next line."""
    return re.findall(r"\bdocs/[\w/-]+\.md(?:#[\w-]+)?", re.sub(r'"\n\s*"', "", source))


def stale_figures(page: pathlib.Path) -> list[str]:
    """The figures such as "18 of 20" in the text of a link, which the page that it leads to does not have in bold."""
    quoted = re.findall(r"\[(\d+ of \d+)[^\]]*\]\((?!https?:)([^)#\s]*)", prose(page))
    return [figure for figure, path in quoted if f"**{figure}**" not in (page.parent / path if path else page).read_text()]


class Links(unittest.TestCase):
    def test_a_missing_page_or_heading_is_found(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            page = pathlib.Path(folder, "a.md")
            page.write_text("# A `--flag`, too\n[x](#a---flag-too) [x](a.md) [x](b.md) [x](a.md#b) [x](https://b)\n")
            self.assertEqual(broken_links(page), ["b.md", "a.md#b"])

    def test_links_lead_somewhere(self) -> None:
        pages = [*ROOT.glob("*.md"), *ROOT.glob("tests/*/README.md"), *ROOT.glob("docs/**/*.md")]
        self.assertGreater(len(pages), 20)
        self.assertEqual([f"{page.relative_to(ROOT)}: {link}" for page in pages for link in broken_links(page)], [])

    def test_a_stale_figure_is_found(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            page = pathlib.Path(folder, "a.md")
            page.write_text("# A\n**2 of 3** [2 of 3](#a) [2 of 3 bugs](a.md#a) [1 of 3 bugs](a.md#a)\n")
            self.assertEqual(stale_figures(page), ["1 of 3"])

    def test_quoted_figures_are_those_of_their_pages(self) -> None:
        for page in [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")]:
            self.assertEqual(stale_figures(page), [], page)

    def test_each_page_with_a_prompt_is_named_by_a_test(self) -> None:
        scripts = [*ROOT.glob("tests/*/CMakeLists.txt"), *ROOT.glob("tests/*/*.cmake")]
        named = {name for script in scripts for name in re.findall(r"docs/[a-z0-9/-]+", script.read_text())}
        pages = {str(page.relative_to(ROOT).with_suffix("")) for page in ROOT.glob("docs/**/*.md")
                 if "```console" in page.read_text()}
        self.assertGreater(len(pages), 15)
        self.assertEqual(pages - named, set())

    def test_the_contents_list_every_page(self) -> None:
        contents = ROOT / "docs/README.md"
        listed = {(contents.parent / link.partition("#")[0]).resolve() for link in links(contents)}
        self.assertEqual(set(ROOT.glob("docs/**/*.md")) - listed, {contents})

    def test_the_usual_terms_find_their_pages(self) -> None:
        for page, terms in TERMS.items():
            text = " ".join(prose(ROOT / "docs" / page).lower().split())
            self.assertEqual([term for term in terms if term.lower() not in text], [], page)

    def test_pages_that_the_sources_name_exist(self) -> None:
        files = [file for folder in SOURCES for file in (ROOT / folder).rglob("*")
                 if file.is_file() and {"node_modules", "__pycache__", "target"}.isdisjoint(file.relative_to(ROOT).parts)]
        named = {(str(file), name) for file in files for name in named_pages(file.read_text(errors="replace"))}
        self.assertGreater(len(named), 10)
        self.assertEqual([(file, name) for file, name in named if not leads_somewhere(name, ROOT / "README.md")], [])

    def test_a_path_in_two_literals_is_read_whole(self) -> None:
        self.assertEqual(named_pages('f("see docs/a/"\n  "b.md#c-d.");'), ["docs/a/b.md#c-d"])
