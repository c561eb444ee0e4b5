#!/usr/bin/env python3
"""Run with pytest or python3 -m unittest. They need the program `causalcheck`."""

import pathlib
import unittest

import causalcheck

ADAPTER = pathlib.Path(__file__).with_name("@name@_adapter.py")


class Adapter(unittest.TestCase):
    def test_conforms(self) -> None:
        """Check by check, what every adapter has to do. Make this one pass first."""
        causalcheck.assert_conforms(ADAPTER)

    def test_holds(self) -> None:
        causalcheck.assert_holds(ADAPTER, "--seed", "1", "--runs", "50", "--strict")


if __name__ == "__main__":
    unittest.main()
