//! Reads the requests of docs/spec/exec-protocol.md, and keeps those of each session in order.

use crate::adapter::Adapter;
use crate::calls::answer_calls;
use crate::debugging::{flush_marked_output, stop_in_debugger};
use crate::error::{facts_of, misuse, status_of, Rejected, Result};
use crate::json::{object, Value};
use crate::panics::{self, charge, error_on_panic, exit_on_panic, join, unwind_on_panic, Panic};
use crate::points::{with_points, Points};
use crate::store::{Opener, Store};
use crate::{cascade, lock, Test};
use std::collections::HashMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::sync::mpsc::{channel, Sender};
use std::sync::{Arc, Mutex};
use std::thread::{self, Scope, ScopedJoinHandle};

type Job<'s> = Box<dyn FnOnce() + Send + 's>;

struct Session<'s> {
    client: String,
    /// Only if calls overlap. The thread ends when the sender is dropped.
    worker: Option<(Sender<Job<'s>>, ScopedJoinHandle<'s, ()>)>,
}

struct Server<'s, 'e> {
    adapter: Adapter<'e>,
    scope: &'s Scope<'s, 'e>,
    responses: &'e Mutex<File>,
    sessions: HashMap<i64, Session<'s>>,
    /// By client: the threads of closed sessions that nothing has waited for.
    closing: HashMap<String, Vec<ScopedJoinHandle<'s, ()>>>,
}

pub fn serve(test: &Test, open: Opener, requests: impl Read, responses: File) -> io::Result<()> {
    let responses = &Mutex::new(responses);
    panics::install_hook();
    thread::scope(|scope| {
        let adapter = Adapter::new(test, open);
        let mut server = Server { adapter, scope, responses, sessions: HashMap::new(), closing: HashMap::new() };
        for line in BufReader::new(requests).lines() {
            let request = Value::parse(&line?).ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, "malformed request"))?;
            let is_last = request["op"].text() == "shutdown";
            unwind_on_panic(|| server.take(request));
            if is_last {
                break;
            }
        }
        server.end_run();
        charge(Ok(())).map_err(|panic| io::Error::new(io::ErrorKind::Other, text_of(&panic)))
    })
}

impl<'s, 'e> Server<'s, 'e> {
    fn take(&mut self, request: Value) {
        let id = request["id"].int();
        if request["stop"].is_true() {
            stop_in_debugger();
        }
        if request["session"].int() == 0 {
            respond(self.responses, id, self.control(&request));
        } else if let Err(error) = self.dispatch(request) {
            respond(self.responses, id, Err(error));
        }
    }

    fn store(&self) -> Result<Arc<Store<'e>>> {
        if self.adapter.run.network.is_some() {
            return misuse("nodes take calls only through their network; the program may be older than the library");
        }
        self.described_store()
    }

    fn described_store(&self) -> Result<Arc<Store<'e>>> {
        Ok(self.adapter.run.store.clone().ok_or_else(|| Rejected("the store is not open".into()))?)
    }

    /// Answers a request without a session.
    fn control(&mut self, request: &Value) -> Result<Value> {
        match request["op"].text() {
            "hello" => {
                let fields = error_on_panic(|| self.adapter.hello());
                let closed = error_on_panic(|| {
                    self.end_run();
                    Ok(())
                });
                fields.and_then(|fields| closed.and(Ok(fields)))
            }
            "probe" => {
                let fields = self.adapter.probe();
                self.end_run();
                fields
            }
            "reset" => {
                self.end_run();
                self.adapter.reset(request)
            }
            "mount" | "unmount" | "shutdown" => {
                self.end_run();
                self.adapter.mounted = request["folder"].given().map(|folder| folder.text().into());
                Ok(Value::Null)
            }
            "network" => {
                let network = self.adapter.run.network.as_mut().ok_or_else(|| Rejected("no nodes are running".into()))?;
                Ok(object! {"api": network.perform(request["steps"].items())?})
            }
            "model" => {
                let store = self.described_store()?;
                Ok(object! {"api": object! {"steps": self.adapter.run.reference.steps(&store, request)?}})
            }
            op => {
                if op == "calls" && self.store()?.connects {
                    self.await_closing();
                }
                perform(&*self.store()?, "", &self.adapter.key_for(request), request)
            }
        }
    }

    fn open_session(&mut self, request: &Value, overlaps: bool) {
        let worker = overlaps.then(|| {
            let (sender, jobs) = channel::<Job<'s>>();
            (sender, self.scope.spawn(|| jobs.into_iter().for_each(exit_on_panic)))
        });
        let client = request["client"].text().split('~').next().unwrap_or_default().into();
        self.sessions.insert(request["session"].int(), Session { client, worker });
    }

    /// Answers a request after the earlier ones of its session. The sessions of a client share one connection:
    /// the last one closes it, and the next one waits for that, because it needs the token.
    fn dispatch(&mut self, request: Value) -> Result {
        let (store, number) = (self.store()?, request["session"].int());
        let (opens, closes) = (request["op"].text() == "open", request["op"].text() == "close");
        if opens {
            self.open_session(&request, store.overlaps);
        }
        let session = self.sessions.get(&number).ok_or_else(|| Rejected(format!("session {number} is not open")))?;
        let (client, key, responses) = (session.client.clone(), self.adapter.key_for(&request), self.responses);
        let owns_connection = store.connects && self.sessions.values().filter(|other| other.client == client).count() == 1;
        let earlier = if owns_connection && (opens || closes) { self.closing.remove(&client) } else { None };
        let job = move || {
            earlier.into_iter().flatten().for_each(join);
            let closed = if closes && owns_connection { store.disconnect(&client) } else { Ok(()) };
            respond(responses, request["id"].int(), closed.and(perform(&store, &client, &key, &request)));
        };
        match &session.worker {
            Some((jobs, _)) => jobs.send(Box::new(job)).expect("a worker outlives its sender"),
            None => job(),
        }
        if closes {
            self.close_session(number);
        }
        Ok(())
    }

    fn close_session(&mut self, number: i64) {
        if let Some(Session { client, worker: Some((_, thread)) }) = self.sessions.remove(&number) {
            self.closing.entry(client).or_default().push(thread);
        }
    }

    fn await_closing(&mut self) {
        self.closing.drain().flat_map(|(_, threads)| threads).for_each(join);
    }

    fn end_run(&mut self) {
        while let Some(&number) = self.sessions.keys().next() {
            self.close_session(number);
        }
        self.await_closing();
        self.adapter.end_run();
    }
}

fn perform(store: &Store, client: &str, key: &str, request: &Value) -> Result<Value> {
    match request["op"].text() {
        "open" => Ok(Value::Null),
        "close" => Ok(object! {"resume": ""}),
        "calls" => {
            with_points(|points| points.apply(&request["points"]));
            Ok(object! {"api": answer_calls(store, request).merged(with_points(Points::take_rows))})
        }
        "commit" => charge(cascade::commit(store, client, key, request)),
        "poll" => charge(cascade::poll(store, client, key)),
        "drain" => charge(cascade::final_read(store, key)),
        op => Err(Rejected(format!("there is no request {op:?}")).into()),
    }
}

fn text_of(error: &crate::Error) -> String {
    error.downcast_ref::<Panic>().map_or_else(|| error.to_string(), |panic| format!("{panic}\n  at {}", panic.frame))
}

fn respond(responses: &Mutex<File>, id: i64, fields: Result<Value>) {
    let fields = fields.unwrap_or_else(|error| {
        let outcome = if matches!(status_of(&error), "rejected" | "skipped") { "fail" } else { "info" };
        object! {"outcome": outcome, "text": text_of(&error), "facts": facts_of(&error)}
    });
    flush_marked_output();
    let line = format!("{}\n", object! {"id": id, "outcome": "ok"}.merged(fields));
    if let Err(error) = lock(responses).write_all(line.as_bytes()) {
        eprintln!("causalcheck: cannot respond: {error}");
        std::process::exit(1);
    }
}
