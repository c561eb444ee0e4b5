//! Answers the plain requests of the protocol with put, get and delete. Cascades and crash images use them.

use crate::json::{object, Value};
use crate::store::Store;
use crate::Result;

/// A binary payload is stored as text behind this mark.
const BASE64_MARK: &str = "causalcheck-base64:";

pub fn commit(store: &Store, client: &str, key: &str, request: &Value) -> Result<Value> {
    match &request["payload"] {
        _ if request["delete"].is_true() => store.ask(client, "delete", &[key.into()]),
        text @ Value::Text(_) => store.ask(client, "put", &[key.into(), text.clone()]),
        binary => store.ask(client, "put", &[key.into(), format!("{BASE64_MARK}{}", binary["base64"].text()).into()]),
    }
}

pub fn poll(store: &Store, client: &str, key: &str) -> Result<Value> {
    Ok(object! {"entry": entry_of(&store.ask(client, "get", &[key.into()])?)})
}

/// Asks the store itself, and not a connection.
pub fn final_read(store: &Store, key: &str) -> Result<Value> {
    Ok(object! {"entries": Value::from_iter(entry_of(&store.table().value("get", &[key.into()])?))})
}

fn entry_of(value: &Value) -> Option<Value> {
    let text = String::from_utf8_lossy(value.given()?.bytes());
    Some(match text.strip_prefix(BASE64_MARK) {
        Some(encoded) => object! {"payload": object! {"base64": encoded}},
        None => object! {"payload": &*text},
    })
}
