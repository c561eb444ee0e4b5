from causalcheck.testing import Environment, store_test


# For a store on disk, open it in `env.folder`, and add `folder=True`. That brings crashes, power losses and I/O errors.
# If the store takes any bytes as keys, list the family "bytes" in the contract's "keys".
# `disposable` lets the test destroy all data of the store. Remove it if the store has any that you want to keep.
# `strict` fails the test if something could not be tested, and says how to accept that.
# `jobs` makes runs on each idle processor. Remove it if two stores cannot work at the same time.
@store_test(disposable=True, strict=True, jobs="auto")
def test_holds(env: Environment) -> dict[str, object]:
    store: dict[str, str] = {}  # replace with your store
    return {
        "put": store.__setitem__,
        "get": store.get,
        "delete": lambda key: store.pop(key, None),
        "size": lambda: len(store),
    }
