use causalcheck::{Table, Test, AUTO_JOBS};
use std::collections::HashMap;

// For a store on disk, open it in `_env.folder()`, and add `.folder()`.
// That brings crashes, power losses and I/O errors.
// If the store takes any bytes as keys, list the family "bytes" in the contract's `keys`.
// `disposable` lets the test destroy all data of the store. Remove it if the store has any that you want to keep.
// `jobs` makes runs on each idle processor. Remove it if two stores cannot work at the same time.
#[test]
fn @name@_holds() {
    Test::new().disposable().strict().jobs(AUTO_JOBS).check(|_env| {
        let store = HashMap::new(); // replace with your store
        Ok(Table::exclusive(store) // or Table::shared, whose calls overlap
            .put(|store, key, value| {
                store.insert(key.to_vec(), value.to_vec());
                Ok(())
            })
            .get(|store, key| Ok(store.get(key).cloned()))
            .take(|store, key| Ok(store.remove(key)))
            .size(|store| Ok(store.len())))
    });
}
