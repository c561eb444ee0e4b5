//! Opens and closes the store of each run, and describes it to the program.

use crate::debugging::mark_output;
use crate::env::{first_s3_name, fresh_name};
use crate::error::{misuse, Result};
use crate::json::{object, Value};
use crate::network::Network;
use crate::panics::error_on_panic;
use crate::points::{with_points, Points};
use crate::reference::Reference;
use crate::store::{Opener, Store, Tokens};
use crate::{lock, Env, Test};
use std::collections::BTreeSet;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{env, fs, io, mem};

#[derive(Default)]
pub struct Run<'a> {
    /// With a network, it only describes the table of node 0.
    pub store: Option<Arc<Store<'a>>>,
    pub network: Option<Network<'a>>,
    pub reference: Reference,
    id: String,
    folders: Vec<PathBuf>,
    /// The keys of a cascade.
    written: BTreeSet<String>,
}

pub struct Adapter<'a> {
    pub run: Run<'a>,
    /// Where a store with a folder lives, and the parent of the folders of any other.
    pub mounted: Option<PathBuf>,
    test: &'a Test,
    open: Opener<'a>,
    /// Those of the first store. Null in a process that got no hello.
    options: Value,
    warning: String,
    /// In a client of the S3 endpoint: that of the store.
    s3_name: Option<String>,
}

impl<'a> Adapter<'a> {
    pub fn new(test: &'a Test, open: Opener<'a>) -> Self {
        let mounted = env::var_os("CAUSALCHECK_FOLDER").map(PathBuf::from);
        let s3_name = first_s3_name();
        Self { run: Run::default(), mounted, test, open, options: Value::Null, warning: String::new(), s3_name }
    }

    fn temporary_env(&mut self) -> Result<Env> {
        let name = fresh_name();
        let folder = self.mounted.clone().filter(|_| !self.test.has_folder).unwrap_or_else(env::temp_dir).join(&name);
        fs::DirBuilder::new().mode(0o700).create(&folder)?;
        self.run.folders.push(folder.clone());
        Ok(Env { folder, name: self.s3_name.clone().unwrap_or(name), ..Env::default() })
    }

    fn open_store(&mut self, env: Env, api: &Value) -> Result<Store<'a>> {
        if api["marks"].is_true() {
            mark_output("open");
        }
        let mut table = (self.open)(&env)?;
        match table.nodes.take() {
            None => Ok(Store::of(table.into(), self.open, env, Tokens::default())),
            Some(_) if self.test.has_folder || self.test.has_clock => {
                misuse("nodes cannot be combined with folder or clock: the network has its own crashes and virtual time")
            }
            Some(nodes) => Ok(self.run.network.insert(Network::new(nodes, self.open, env, api)?).description()),
        }
    }

    fn start_run(&mut self, env: Option<Env>, api: &Value) -> Result<Arc<Store<'a>>> {
        let env = env.map_or_else(|| self.temporary_env(), Ok)?;
        let store = Arc::new(self.open_store(env, api)?);
        self.run.store = Some(Arc::clone(&store));
        let is_new = |name: &&String| self.options != Value::Null && self.options[name] == Value::Null;
        if let Some(name) = lock(&store.env.drawn).keys().find(is_new) {
            return misuse(format!("the option {name} was not drawn for the first store; draw every option every time"));
        }
        Ok(store)
    }

    pub fn hello(&mut self) -> Result<Value> {
        if self.test.needs_s3 && self.s3_name.is_none() {
            return Ok(object! {"api": object! {"needs_s3": true}}); // a store would find the user's own bucket
        }
        if self.test.has_folder && env::var("CAUSALCHECK_UNGUARDED").map_or(false, |value| !value.is_empty()) {
            return Ok(object! {"api": object! {"needs_guard": true}}); // or the user's own files
        }
        let store = self.start_run(None, &Value::Null)?;
        let (test, table, contract) = (self.test, store.table(), &store.contract);
        self.options = Value::Object(lock(&store.env.drawn).clone());
        let api = object! {
            "options": self.options.clone(), "clock": test.has_clock, "probes": true, "model_verbs": self.run.reference.verbs(&store)?,
            "disposable": test.is_disposable, "closes_store": table.has("close"),
            "cascade": table.is_map() && contract["ttl_ms"].int() == 0 && matches!(contract["durability"].text(), "" | "write"),
            "overlaps": store.overlaps, "stretches": if store.overlaps { "overlapping" } else { "sequential" },
            "bursts": true,
            "nests": true, "points": true, "s3": self.s3_name.is_some().then_some(true),
        };
        let hello = object! {
            "protocol": 2, "library": env!("CARGO_PKG_VERSION"),
            "api": self.offer(&store)?.merged(api), "in_turn": !store.overlaps, "key_separator": "-",
            "keeps": if contract["evicts"].is_true() || contract["capacity"].given().is_some() { "cache" } else { "latest" },
            "deletes": if table.has("delete") { "nothing" } else { "none" },
            "folder": test.has_folder, "closes": test.has_folder, "remounts": test.has_folder,
            "detects_corruption": test.detects_corruption, "lag_ms": test.lag,
            "strict": test.is_strict, "untested": test.untested.clone(),
        };
        let nodes = env::var("CAUSALCHECK_NODES").ok().filter(|nodes| nodes.contains(','));
        Ok(hello.merged(nodes.map(|nodes| object! {"nodes": Value::from_iter(nodes.split(',')), "reads_nodes": false}).into()))
    }

    pub fn probe(&mut self) -> Result<Value> {
        let store = self.start_run(None, &Value::Null)?;
        Ok(object! {"api": object! {"apart": !store.table().is_map() || self.is_apart(store)?}})
    }

    /// Whether a second store does not see a key of the first. That can veto `disposable`, and never grants it.
    /// It ignores the errors of put and get, because the runs make the same calls and report them.
    fn is_apart(&mut self, first: Arc<Store<'a>>) -> Result<bool> {
        let key = fresh_name();
        let read = |store: &Store| store.ask("A", "get", &[key.as_str().into()]).unwrap_or_default();
        let put = |store: &Store| drop(store.ask("A", "put", &[key.as_str().into(), "v".into()]));
        let before = read(&first);
        put(&first);
        drop(first);
        self.end_run();
        // A store that has kept the key is never opened twice at once, which could damage its files.
        let first = &self.start_run(None, &Value::Null)?;
        if read(first) != before {
            self.warn("removing a key", first.remove_key(&key));
            return Ok(false);
        }
        put(first);
        let (after, env) = (read(first), self.temporary_env()?);
        // Two stores that cannot be open at once share a file or a port. Tests often unwrap that error.
        let second = error_on_panic(|| Store::new(self.open, env)).ok();
        let may_lag = first.connects || first.contract["consistency"].text() == "eventual";
        let is_apart = second.as_ref().map(read) == Some(before) && (may_lag || read(first) == after);
        self.warn("removing a key", first.remove_key(&key));
        if let Some(second) = second {
            if !is_apart {
                self.warn("removing a key", second.remove_key(&key));
            }
            self.warn("closing the store", second.close());
        }
        Ok(is_apart)
    }

    pub fn reset(&mut self, request: &Value) -> Result<Value> {
        with_points(Points::begin_run);
        let api = &request["api"];
        if let Some(name) = &mut self.s3_name {
            *name = request["run"].text().into();
        }
        let env = match self.mounted.clone() {
            Some(folder) if self.test.has_folder => Env { folder, name: "causalcheck".into(), ..Env::default() },
            _ => self.temporary_env()?,
        };
        // With a prefix the store has other data, which a moved clock could expire.
        let offset = (self.test.has_clock && api["prefix"].text().is_empty()).then(Arc::default);
        self.run.id = request["run"].text().into();
        let store = self.start_run(Some(Env { chosen: api["options"].clone(), offset, ..env }), api)?;
        Ok(if api.given().is_some() {
            object! {"api": self.offer(&store)?, "text": self.warning.as_str()}
        } else {
            Value::Null
        })
    }

    fn offer(&self, store: &Store) -> Result<Value> {
        let network = self.run.network.as_ref().map(|network| object! {"nodes": network.count()});
        let network = network.map(|network| object! {"network": network, "checks_events": true});
        Ok(offer(store)?.merged(network.into()))
    }

    /// The key of a plain request. One that is written is removed after the run, unless the next process has to find it.
    pub fn key_for(&mut self, request: &Value) -> String {
        let key = format!("{}-{}", self.run.id, request["topic"].text());
        if request["op"].text() == "commit" && !self.test.has_folder {
            self.run.written.insert(key.clone());
        }
        key
    }

    pub fn end_run(&mut self) {
        with_points(Points::end_run);
        let mut run = mem::take(&mut self.run);
        self.warn("closing the reference", run.reference.close());
        if let Some(network) = run.network {
            drop(network);
        } else if let Some(store) = run.store {
            for key in run.written {
                self.warn("removing a key", store.remove_key(&key));
            }
            self.warn("closing the store", store.close());
        }
        for folder in run.folders.iter().filter(|folder| folder.exists()) {
            self.warn("removing the folder", remove_tree(folder).map_err(Into::into));
        }
    }

    fn warn(&mut self, action: &str, result: Result) {
        if let Err(error) = result {
            self.warning = format!("{action} of a run failed: {error}");
            eprintln!("{}", self.warning);
        }
    }
}

/// The part of the declaration that may depend on drawn options.
fn offer(store: &Store) -> Result<Value> {
    let table = store.table();
    let names = |names: &Vec<String>| (!names.is_empty()).then(|| Value::from_iter(names.clone()));
    let listed = ["takes_node", "removes_node"].into_iter().flat_map(|field| store.contract[field].items());
    if table.node_ways != listed.map(|way| way.text().into()).collect() {
        return misuse("maintain_node belongs in exactly those ways that the contract lists in takes_node or removes_node");
    }
    Ok(object! {
        "verbs": table.verbs(), "contract": store.contract.clone(), "operations": Value::Object(table.operations.clone()),
        "namespaces": table.has("namespace"), "acks": table.has("ack"), "byte_keys": !table.has_text,
        "connects": store.connects, "tokens": store.connects.then(|| table.has("connectWithToken")),
        "drains": false, "reference": true, "read_only": names(&table.read_only), "makes_ids": names(&table.makes_ids),
    })
}

/// Follows no link and enters no mount, whose removal fails with EBUSY.
fn remove_tree(path: &Path) -> io::Result<()> {
    const ENOTEMPTY: i32 = 39;
    if !fs::symlink_metadata(path)?.is_dir() {
        return fs::remove_file(path);
    }
    match fs::remove_dir(path) {
        Err(error) if error.raw_os_error() == Some(ENOTEMPTY) || error.kind() == io::ErrorKind::AlreadyExists => {}
        other => return other,
    }
    let removed: Vec<_> = fs::read_dir(path)?.map(|entry| remove_tree(&entry?.path())).collect();
    removed.into_iter().collect::<io::Result<()>>()?;
    fs::remove_dir(path)
}
