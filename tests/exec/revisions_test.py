"""A correct store with revisions is told what to declare so that the order of its writes is checked."""

from tests.program import ProgramTest

STORE = """
from causalcheck import serve
class Store:
    values, revision = {}, 0
    def put(self, key, value):
        self.revision += 1
        self.values[key] = (value, self.revision)
        return self.revision
    async def get(self, key):
        return self.values.get(key)
serve(Store(), slots="sparse", claims=["monotonic-reads", "monotonic-writes", "writes-follow-reads"])
"""


class Revisions(ProgramTest):
    def test_the_missing_declaration_is_named(self) -> None:
        self.sh("causalcheck new-adapter my --kind keys --language python --dir a")
        self.write("a/store.py", STORE)
        fuzz = "causalcheck fuzz 'exec:python3 a/store.py' --seed 1 --runs 5 --events 40"
        self.assertIn('"retries": "none"', self.sh(fuzz, 2))
        self.write("a/store.py", STORE.replace("slots=", 'retries="none", slots='))
        self.sh(fuzz)
