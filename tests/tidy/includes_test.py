"""What may include what. It reads the sources alone: python3 -m unittest tests/tidy/includes_test.py"""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]


def lines_of(path):
    return [line for line in (ROOT / path).read_text().splitlines() if line and not line.startswith("#")]


def read_includes():
    """The files of the product, each with the files of the product that it includes."""
    files = {
        str(path.relative_to(ROOT)): re.findall(r'^\s*#\s*include ["<](.+?)[">]', path.read_text(), re.MULTILINE)
        for folder in ("checker", "harness", "adapters", "fixtures")
        for path in (ROOT / folder).rglob("*")
        if path.suffix in (".h", ".cc") and "node_modules" not in path.parts
    }
    return {file: [name for name in names if (ROOT / name).is_file()] for file, names in files.items()}


INCLUDES = read_includes()
INSTALLED = set(lines_of("cmake/installed_headers.txt"))
ALIASES = dict(line.split() for line in lines_of("cmake/header_aliases.txt"))
LAYERS = {layer: rank for rank, line in enumerate(lines_of("tests/tidy/layers.txt")) for layer in line.split()}
FOLDERS = {folder: layer for layer in LAYERS for folder in layer.split("+")}


def layer_of(file):
    return next(FOLDERS[str(folder)] for folder in pathlib.PurePath(file).parents if str(folder) in FOLDERS)


def upward_includes(includes):
    return [
        (file, name)
        for file, names in sorted(includes.items())
        for name in names
        if layer_of(name) != layer_of(file) and LAYERS[layer_of(name)] >= LAYERS[layer_of(file)]
    ]


def private_includes(includes):
    return [(file, name) for file in sorted(INSTALLED) for name in includes[file] if name not in INSTALLED]


class InstalledHeaders(unittest.TestCase):
    def test_exist(self):
        self.assertEqual(INSTALLED - INCLUDES.keys(), set())

    def test_include_only_installed_headers(self):
        self.assertEqual(private_includes(INCLUDES), [], "declare it ahead, or list it in cmake/installed_headers.txt")

    def test_a_planted_private_include_is_found(self):
        planted = {**INCLUDES, "harness/backend.h": ["harness/cli/output.h"]}
        self.assertIn(("harness/backend.h", "harness/cli/output.h"), private_includes(planted))

    def test_aliases_lead_to_installed_headers(self):
        self.assertEqual(set(ALIASES.values()) - INSTALLED, set())


class Layers(unittest.TestCase):
    def test_no_include_points_upward(self):
        self.assertEqual(upward_includes(INCLUDES), [], "tests/tidy/layers.txt has the order of the folders")

    def test_every_folder_has_a_layer(self):
        folders = {pathlib.PurePath(file).parent for file in INCLUDES}
        # A top folder does not stand for those below it.
        unlisted = [one for one in folders if not any(str(above) in FOLDERS for above in (one, *one.parents[:-2]))]
        self.assertEqual(unlisted, [], "update tests/tidy/layers.txt")
        self.assertEqual(FOLDERS.keys() - set(map(str, folders)), set())

    def test_a_planted_upward_include_is_found(self):
        for file, name in [
            ("harness/workload/plan/plan.cc", "harness/run/run.h"),
            ("harness/workload/cascade/cascade.cc", "harness/campaign/replay/series.h"),
            ("harness/campaign/campaign.cc", "adapters/adapters.h"),
            ("checker/keys/judge.cc", "checker/judge/checker_impl.h"),
            ("adapters/stores/redis/redis_adapter.cc", "adapters/stores/etcd/etcd_adapter.h"),
        ]:
            self.assertIn((file, name), upward_includes({**INCLUDES, file: [name]}))
