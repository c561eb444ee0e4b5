//! store BUG: a thread-safe store. contention_test.py describes the bugs.

use causalcheck::{Contract, Result, Table, Test};
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;
use std::{env, thread};

#[derive(Default)]
struct State {
    data: BTreeMap<String, String>,
    increments: u64,
    is_closed: bool,
}

struct Store {
    bug: String,
    state: Mutex<State>,
}

impl Store {
    fn locked(&self) -> Result<MutexGuard<'_, State>> {
        let state = self.state.lock().unwrap();
        if state.is_closed && self.bug != "reads-after-close" {
            return Err("closed".into());
        }
        Ok(state)
    }

    fn increment(&self, key: &str, amount: i64) -> Result<i64> {
        let mut state = self.locked()?;
        let sum = state.data.get(key).map_or(Ok(0), |text| text.parse())? + amount;
        state.increments += 1;
        if state.increments % 400 == 0 && self.bug == "loses-update" {
            drop(state);
            thread::sleep(Duration::from_millis(5));
            state = self.locked()?;
        }
        state.data.insert(key.into(), sum.to_string());
        Ok(sum)
    }
}

fn main() -> Result {
    Test::new().disposable().serve(|_| {
        Ok(Table::shared(Store { bug: env::args().nth(1).unwrap_or_default(), state: Mutex::default() })
            .text()
            .put(|store, key, value| store.locked().map(|mut state| drop(state.data.insert(key.into(), value.into()))))
            .delete(|store, key| store.locked().map(|mut state| drop(state.data.remove(key))))
            .get(|store, key| store.locked().map(|state| state.data.get(key).filter(|_| !state.is_closed).cloned()))
            .increment(Store::increment)
            .close(|store| store.locked().map(|mut state| state.is_closed = true))
            .contract(Contract::new().concurrent_close(env::var("UNDECLARED").is_err())))
    })
}
