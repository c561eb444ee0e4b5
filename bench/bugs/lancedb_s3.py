"""Shows without CausalCheck how LanceDB 0.40.0 loses or doubles a row, over a small S3 on loopback. NODE_PATH has to lead to @lancedb/lancedb."""

import subprocess

from mock_s3 import before_effect, serve

CLIENT = """
const [url, action] = process.argv.slice(1);
const upsert = (table, key, value) => table.mergeInsert('key').whenMatchedUpdateAll().whenNotMatchedInsertAll().execute([{key, value}]);
require('@lancedb/lancedb').connect(url).then(async (database) => {
  if (action === 'create') return database.createTable('rows', [{key: 'a', value: 1}]);
  const table = await database.openTable('rows');
  if (action === 'add') await table.add([{key: 'b', value: 2}]);
  if (action === 'upsert') await upsert(table, 'a', 2);
  if (action === 'read') console.log((await table.query().toArray()).map(({key, value}) => `${key}=${value}`).sort().join(' '));
  if (action === 'rival') {
    await upsert(table, 'a', 3);
    await table.add([{key: 'c', value: 4}]);
    await new Promise((resolve) => setTimeout(resolve, 1100));  // S3 dates objects by the second
    await table.optimize({cleanupOlderThan: new Date()});
  }
});
"""


def overtake(action: str, held_at: str) -> str:
    """Holds one PUT of the action while a rival writes and removes all old versions. Returns the rows afterwards."""

    def client(what: str) -> str:
        return subprocess.check_output(["node", "-e", CLIENT, f"s3://bucket/{action}", what], text=True).strip()

    client("create")
    before_effect[held_at] = lambda: client("rival")
    client(action)
    return client("read")


if __name__ == "__main__":
    serve()
    print(f"after an acknowledged add of b, the rows are {overtake('add', '.manifest')}")
    print(f"after two upserts of a, the rows are {overtake('upsert', '/data/')}")
