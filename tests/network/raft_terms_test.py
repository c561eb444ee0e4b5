"""A Raft node has to save its term before it sends, and no sooner."""

import shutil

from tests.program import FIND_ONLY, SOURCE, ProgramTest

# Only its terms are those of Raft. Each node raises its own every RAISE ms, and sends every SEND ms. With SAVES it saves before it sends.
STORE = f"""
const {{serve}} = require('{SOURCE}/libraries/node/api'), {{RAISE, SEND, SAVES}} = process.env;
serve((env) => {{
  const rows = new Map();
  return env.nodes(3, (node) => {{
    let term = node.kept.term ?? 0;
    node.every(Number(RAISE), () => void term++);
    node.every(Number(SEND), () => {{
      if (SAVES) node.kept.term = term;
      node.send(node.peers[0], term);
    }});
    return {{put: (key, value) => void rows.set(key, value), get: (key) => rows.get(key),
            state: () => ({{role: 'follower', term, vote: null, commitIndex: 0, commitTerm: 0, lastIndex: 0, lastTerm: 0}})}};
  }}, {{consistency: 'linearizable', raft: true}});
}}, {{disposable: true}});
"""


class Terms(ProgramTest):
    def fuzz(self, settings, code):
        self.needs(shutil.which("node"), "node")
        self.write("store.js", STORE)
        return self.sh(f"causalcheck fuzz 'exec:{settings} node store.js' --seed 1 --runs 30 --jobs 1 --faults crash {FIND_ONLY}", code)

    def test_a_term_in_which_nothing_was_sent_may_be_lost(self):
        self.fuzz("RAISE=100 SEND=1000 SAVES=1", 0)

    def test_a_term_that_keeps_rising_has_to_be_saved(self):
        self.assertIn("terms persist", self.fuzz("RAISE=150 SEND=50", 1))
        self.assertIn("byte for byte", self.sh("causalcheck replay causalcheck-out/*/", 1))
