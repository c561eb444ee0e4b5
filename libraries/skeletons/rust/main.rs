//! An adapter for `causalcheck fuzz exec:target/debug/@name@_adapter`. Make these methods call your store.
//!
//! Each call runs in its own thread, so calls of different clients overlap. `?` turns any error into
//! `Error::Unknown`: the call may have happened. If it certainly did not, return `Error::Rejected`.

mod protocol;

use protocol::{Result, Store};
use std::collections::HashMap;
use std::sync::Mutex;

#[derive(Default)]
struct MemoryStore {
    values: Mutex<HashMap<String, Vec<u8>>>,
}

impl Store for MemoryStore {
    fn put(&self, key: &str, value: &[u8]) -> Result<()> {
        self.values.lock()?.insert(key.to_owned(), value.to_vec());
        Ok(())
    }

    fn get(&self, key: &str) -> Result<Option<Vec<u8>>> {
        Ok(self.values.lock()?.get(key).cloned())
    }

    fn delete(&self, key: &str) -> Result<()> {
        self.values.lock()?.remove(key);
        Ok(())
    }

    // Compare-and-set. Remove the constant and the method if your store has none.
    const HAS_PUT_IF: bool = true;

    fn put_if(&self, key: &str, value: Option<&[u8]>, expected: Option<&[u8]>) -> Result<bool> {
        let mut values = self.values.lock()?;
        if values.get(key).map(Vec::as_slice) != expected {
            return Ok(false);
        }
        match value {
            Some(value) => values.insert(key.to_owned(), value.to_vec()),
            None => values.remove(key),
        };
        Ok(true)
    }
}

fn main() -> Result<()> {
    // If a write takes time to become visible, declare that: json!({"lag_ms": 500}).
    protocol::serve(|| Ok(MemoryStore::default()), serde_json::json!({ "scope": "all" }))
}
