//! The stores of go_and_rust_test.py. Each is correct, unless BUG is set.

use causalcheck::{
    Change, Claim, Consistency, Contract, Exclusive, Fault, Param, Rejected, Result, Shared, Table, Test, Values, Watcher,
};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;
use std::{env, fs, io, thread};

fn has_bug() -> bool {
    env::var_os("BUG").is_some()
}

type Pair = (Vec<u8>, Vec<u8>);

#[derive(Default)]
struct Log {
    writes: Mutex<Vec<Pair>>,
    /// Its lock also orders the writers.
    watchers: Mutex<Vec<(Vec<u8>, Weak<Watcher>)>>,
}

impl Log {
    fn len(&self) -> usize {
        self.writes.lock().unwrap().len()
    }

    fn get(&self, key: &[u8], seen: usize) -> Option<Vec<u8>> {
        self.writes.lock().unwrap().iter().take(seen).rfind(|write| write.0 == key).map(|write| write.1.clone())
    }

    fn put_if(&self, key: &[u8], value: &[u8], condition: impl FnOnce() -> bool) -> bool {
        let watchers = self.watchers.lock().unwrap();
        if !condition() {
            return false;
        }
        self.writes.lock().unwrap().push((key.into(), value.into()));
        for watcher in watchers.iter().filter(|watch| watch.0 == key).filter_map(|watch| watch.1.upgrade()) {
            watcher.notify(&[Change { key, value: Some(value), revision: Some(self.len() as u64) }]);
        }
        true
    }

    fn put(&self, key: &[u8], value: &[u8]) -> Result {
        self.put_if(key, value, || true);
        Ok(())
    }
}

fn new_map() -> Table<Shared<Arc<Log>>> {
    Table::shared(Arc::<Log>::default()).put(|log, key, value| log.put(key, value)).get(|log, key| Ok(log.get(key, usize::MAX)))
}

#[test]
fn race() {
    Test::new().disposable().check(|_| {
        Ok(new_map().put_if_absent(|log, key, value| {
            let is_absent = || log.get(key, usize::MAX).is_none().then(|| thread::sleep(Duration::from_millis(5))).is_some();
            Ok(if has_bug() { is_absent() && log.put_if(key, value, || true) } else { log.put_if(key, value, is_absent) })
        }))
    });
}

#[test]
fn rejected() {
    Test::new().disposable().check(|_| {
        Ok(new_map().put(|log, key, value| {
            println!("noise");
            log.put_if(key, value, || value != b"v7" || has_bug());
            (value != b"v7").then_some(()).ok_or_else(|| Rejected("unlucky".into()).into())
        }))
    });
}

#[test]
fn panic() {
    Test::new().disposable().check(|_| {
        Ok(new_map().put(|log, key, value| {
            assert!(!(has_bug() && value.is_empty()), "an empty value");
            log.put(key, value)
        }))
    });
}

#[test]
fn binary() {
    Test::new().disposable().check(|_| {
        let table = new_map().contract(Contract::new().values(Values::Bytes));
        Ok(if has_bug() { table.put(|log, key, value| log.put(key, String::from_utf8_lossy(value).as_bytes())) } else { table })
    });
}

#[test]
fn prefix() {
    Test::new().disposable().check(|_| {
        let table = new_map().contract(Contract::new().keys(&["bytes"])).list(|log, prefix| {
            let end = [prefix, b"\xff"].concat();
            let keys: BTreeSet<_> = log.writes.lock().unwrap().iter().map(|write| write.0.clone()).collect();
            Ok(keys.into_iter().filter(|key| key.starts_with(prefix) && (!has_bug() || *key < end)).collect())
        });
        Ok(table)
    });
}

#[test]
fn text_keys() {
    Test::new().disposable().check(|_| Ok(new_map().contract(Contract::new().keys(&["bytes"])).text()));
}

/// A connection shows the log up to `seen`, and catches up at each write and at every third read.
#[test]
fn token() {
    Test::new().disposable().check(|_| {
        Ok(new_map().contract(Contract::new().consistency(Consistency::Causal)).connect_with_token(|log, _, token| {
            let seen: usize = token.filter(|_| !has_bug()).unwrap_or("0").parse()?;
            Ok(Table::exclusive((Arc::clone(log), seen, [false, false, true].into_iter().cycle()))
                .token(|(_, seen, _)| Ok(seen.to_string()))
                .put(|(log, seen, _), key, value| log.put(key, value).map(|()| *seen = log.len()))
                .get(|(log, seen, catches_up), key| {
                    *seen = if catches_up.next() == Some(true) { log.len() } else { *seen };
                    Ok(log.get(key, *seen))
                }))
        }))
    });
}

#[test]
fn resume() {
    let promises = ["ordered", "unique", "complete", "stops", "resumable", "readable"];
    Test::new().disposable().check(|_| {
        Ok(new_map().contract(Contract::new().watch(&promises).lag(Duration::from_millis(5))).watch(|log, key, watcher| {
            let mut watchers = log.watchers.lock().unwrap();
            let writes = log.writes.lock().unwrap().clone();
            let after = watcher.after().filter(|_| !has_bug()).unwrap_or(u64::MAX);
            for (revision, (_, value)) in (1..).zip(&writes).filter(|(revision, write)| *revision > after && write.0 == key) {
                watcher.notify(&[Change { key, value: Some(value), revision: Some(revision) }]);
            }
            let (log, watcher) = (Arc::clone(log), Arc::new(watcher));
            watchers.push((key.into(), Arc::downgrade(&watcher)));
            Ok(move || {
                log.watchers.lock().unwrap().retain(|watch| watch.1.as_ptr() != Arc::as_ptr(&watcher));
                Ok(())
            })
        }))
    });
}

/// All its stores share the folder "data". The bug is to call that disposable.
#[test]
fn shared() {
    fn on_file<T>(key: &str, action: impl FnOnce(String) -> io::Result<T>) -> Result<Option<T>> {
        match action(format!("data/{}", key.replace('%', "%%").replace('/', "%-"))) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            result => Ok(Some(result?)),
        }
    }
    let test = if has_bug() { Test::new().disposable() } else { Test::new() };
    let open = Arc::new(());
    test.check(|_| {
        if Arc::strong_count(&open) > 1 {
            fs::create_dir_all("data/open-twice")?;
        }
        Ok(Table::exclusive(Arc::clone(&open))
            .text()
            .put(|_, key, value| on_file(key, |path| fs::write(path, value)).map(drop))
            .get(|_, key| on_file(key, fs::read))
            .delete(|_, key| on_file(key, fs::remove_file).map(drop))
            .clear(|_| Err("clear was called".into()))
            .contract(Contract::new().keys(&["plain"])))
    });
}

#[test]
fn attached() {
    Test::new().disposable().check(|env| {
        std::process::Command::new("sh").arg("attach").arg(env.folder()).status()?;
        Ok(new_map())
    });
}

#[test]
fn twice() {
    Test::new().disposable().check(|_| Ok(new_map()));
    let test = if has_bug() { Test::new() } else { Test::new().case("it's (another) store") };
    let test = test.time(Duration::from_secs(3600)).faults(&[Fault::Delay, Fault::DropAnswer]).claims(&[Claim::Linearizable]);
    test.check(|_| Ok(new_map()));
}

#[test]
fn topics() {
    let read_from = |log: &Log, topic: &[u8], from: u64| {
        let writes = log.writes.lock().unwrap();
        Ok((0..)
            .zip(writes.iter().filter(|write| write.0 == topic).map(|write| write.1.clone()))
            .skip(from as usize)
            .collect::<Vec<_>>())
    };
    Test::new().disposable().check(|_| {
        Ok(Table::shared(Log::default())
            .commit_record(|log, topic, record| {
                let watchers = log.watchers.lock().unwrap();
                let mut writes = log.writes.lock().unwrap();
                writes.push((topic.into(), record.into()));
                watchers
                    .iter()
                    .filter(|watch| watch.0 == topic)
                    .filter_map(|watch| watch.1.upgrade())
                    .for_each(|to| to.deliver(record));
                Ok(writes.iter().filter(|write| write.0 == topic).count() as u64 - 1)
            })
            .read(move |log, topic| read_from(log, topic, 0))
            .read_from(move |log, topic, offset| read_from(log, topic, offset + u64::from(has_bug())))
            .subscribe(move |log, topic, watcher| {
                let (mut watchers, watcher) = (log.watchers.lock().unwrap(), Arc::new(watcher));
                read_from(log, topic, 0)?.iter().for_each(|row| watcher.deliver(&row.1));
                watchers.push((topic.into(), Arc::downgrade(&watcher)));
                Ok(move || {
                    drop(watcher);
                    Ok(())
                })
            }))
    });
}

/// Gives out ids from `first` on, and refuses a ride once at most `reserve` are left.
fn ticket_table(first: i64, reserve: i64, choose: fn(usize) -> usize) -> Table<Exclusive<Vec<i64>>> {
    Table::exclusive(Vec::new())
        .operation("issue", &[Param::Generated(|seed, _| (seed % 3).into())], move |left, given| {
            left.push(given[0].int());
            Ok(first + left.len() as i64 - 1)
        })
        .makes_id("issue")
        .operation("ride", &[Param::ResultOf("issue")], move |left, given| {
            let left = &mut left[(given[0].int() - first) as usize];
            if *left <= reserve {
                return Err(Rejected("used up".into()).into());
            }
            *left -= 1;
            Ok(["bus", "tram"][choose(2)])
        })
}

#[test]
fn tickets() {
    let reference = || ticket_table(500, 0, causalcheck::choose);
    Test::new().disposable().check(|_| Ok(ticket_table(100, has_bug().into(), |_| 1).reference(reference)));
}
