//! The store of ../../points.js.

use causalcheck::{Contract, Dictionary, Rejected, Result, Table, Test};
use std::collections::BTreeMap;
use std::time::Duration;

pub fn serve() -> Result {
    Test::new().disposable().serve(|env| {
        let dictionary = Dictionary::new().keys(&["root"]).durations(&[Duration::from_millis(3)]);
        Ok(Table::exclusive((env.clone(), BTreeMap::<String, String>::new()))
            .text()
            .contract(Contract::new().points(&["overwrites"]).dictionary(dictionary))
            .put(|(env, rows), key, value| {
                env.sometimes("overwrites", rows.contains_key(key));
                let fails = env.buggify("write fails");
                if !fails || std::env::var("BUG").is_ok() {
                    rows.insert(key.into(), value.into());
                }
                if fails {
                    return Err(Rejected("the disk is full".into()).into());
                }
                Ok(())
            })
            .get(|(_, rows), key| Ok(rows.get(key).cloned())))
    })
}
