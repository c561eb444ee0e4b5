package causalcheck

// This file opens and closes the store of each run, and describes it to the program.

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
)

type adapter struct {
	options Options
	open    opener
	test    supervisor
	mounted string // where a store with Options.Folder lives
	drawn   object // the options of the first store; nil in a process that got no hello
	warning string
	s3Name  string // in a client of the S3 endpoint: that of the store

	// Of the current run.
	store   *store
	run     string
	folders []string
	written sync.Map // the keys of a cascade
}

// newStore fills in a temporary folder and a new name, unless env has a folder.
func (a *adapter) newStore(env *Env) (*store, error) {
	env.Name, env.drawn = "causalcheck", object{}
	if env.Folder == "" {
		parent := a.mounted
		if a.options.Folder {
			parent = ""
		}
		folder, err := os.MkdirTemp(parent, "causalcheck-store-")
		if err != nil {
			return nil, err
		}
		env.Name, env.Folder, a.folders = freshName(), folder, append(a.folders, folder)
	}
	if a.s3Name != "" {
		env.Name, env.S3 = a.s3Name, s3AccessTo(a.s3Name)
	}
	described, err := a.open(env)
	if err != nil {
		return nil, a.test.charge(err)
	}
	s := &store{description: described, open: a.open, env: env, test: a.test, tokens: &registry[string, string]{}}
	if env.nodes != nil {
		if err := a.startNodes(s); err != nil {
			return nil, err
		}
	} else if env.invariants != nil {
		return nil, misuse("NetworkInvariant is for a set of nodes; return the result of causalcheck.Nodes")
	} else if a.options.Synctest {
		return nil, misuse("Options.Synctest is for a set of nodes; return the result of causalcheck.Nodes")
	}
	s.root.start(described.methods)
	if err := a.test.charge(a.validate(s)); err != nil {
		return nil, firstError(err, s.close())
	}
	return s, nil
}

// startNodes gives s a network, and the description of node 0.
func (a *adapter) startNodes(s *store) (err error) {
	if a.options.Folder || a.options.Clock {
		return misuse("Nodes cannot be combined with Options.Folder or Options.Clock: the network has its own crashes and virtual time")
	}
	if len(s.methods) > 0 || !reflect.ValueOf(s.contract).IsZero() {
		return misuse("return the result of Nodes unchanged; the verbs and the Contract belong in the table of each node")
	}
	if s.network, err = startNetwork(s.env, a.test, a.options.Synctest); err == nil {
		s.description = s.network.described
	}
	return err
}

func (a *adapter) validate(s *store) error {
	for name := range s.env.drawn {
		if a.drawn != nil && a.drawn[name] == nil {
			return misuse("the option " + name + " was not drawn for the first store; draw every option every time")
		}
	}
	return nil
}

func (a *adapter) overlaps() bool {
	return a.store != nil && (a.options.Concurrent || a.store.connects())
}

func (s *store) isMap() bool { return s.methods.anyWay("put") != "" && s.methods.anyWay("get") != "" }

// offer has the part of the declaration that may depend on drawn options.
func (s *store) offer() object {
	offer := object{
		"verbs": s.methods.verbs(), "contract": s.contract.declared(), "operations": s.operations,
		"namespaces": s.methods["namespace"] != nil, "acks": s.methods.anyWay("ack") != "", "connects": s.connects(),
		"byte_keys": true, "drains": false, "reference": true, "read_only": s.readOnly, "makes_ids": s.makesIDs,
	}
	if s.connects() {
		offer["tokens"] = s.hasTokens
	}
	if s.network != nil {
		offer["network"], offer["checks_events"] = object{"nodes": len(s.network.nodes)}, true
	}
	return offer
}

func (a *adapter) hello() (fields object, err error) {
	if a.options.S3 && a.s3Name == "" { // a store would find the user's own bucket
		return object{"api": object{"needs_s3": true}}, nil
	}
	if a.options.Folder && os.Getenv("CAUSALCHECK_UNGUARDED") != "" { // or the user's own files
		return object{"api": object{"needs_guard": true}}, nil
	}
	err = a.test.try(func() (err error) {
		fields, err = a.describe()
		a.endRun()
		return err
	})
	if d, ok := err.(*defect); ok {
		a.store = nil // its Close may be what did not return
		if a.endRun(); d.kind == "skip" {
			return object{"skip": d.text}, nil
		}
	}
	return fields, err
}

func (a *adapter) describe() (_ object, err error) {
	if a.store, err = a.newStore(&Env{}); err != nil {
		return nil, err
	}
	a.drawn = a.store.env.drawn
	contract, inFolder, api := a.store.contract, a.options.Folder, a.store.offer()
	if len(a.store.operations) > 0 {
		if api["model_verbs"], err = a.store.env.reference.verbs(a.store); err != nil {
			return nil, err
		}
	}
	api["options"], api["clock"], api["probes"] = a.drawn, a.options.Clock, true
	api["disposable"] = a.options.Disposable || inFolder
	api["closes_store"] = a.store.root.methods["close"] != nil
	api["cascade"] = a.store.isMap() && contract.TTLMillis == 0 && (contract.Durability == "" || contract.Durability == "write")
	api["overlaps"], api["stretches"], api["nests"], api["points"] = a.overlaps(), "sequential", true, true
	if a.overlaps() {
		api["stretches"], api["bursts"] = "overlapping", true
	}
	if a.s3Name != "" {
		api["s3"] = true
	}
	hello := object{
		"protocol": 2, "library": Version, "api": api, "in_turn": !a.overlaps(), "key_separator": "-", "keeps": "latest", "deletes": "nothing",
		"folder": inFolder, "closes": inFolder, "remounts": inFolder, "detects_corruption": a.options.DetectsCorruption,
		"lag_ms": a.options.Lag.Milliseconds(), "strict": a.options.Strict, "untested": append([]string{}, a.options.Untested...),
	}
	if contract.Capacity > 0 || (contract.Evicts != nil && *contract.Evicts) {
		hello["keeps"] = "cache"
	}
	if a.store.methods.anyWay("delete") == "" {
		hello["deletes"] = "none"
	}
	if nodes := strings.Split(os.Getenv("CAUSALCHECK_NODES"), ","); len(nodes) > 1 {
		hello["nodes"], hello["reads_nodes"] = nodes, false
	}
	return hello, nil
}

func (a *adapter) probe() (fields object, err error) {
	if a.store, err = a.newStore(&Env{}); err == nil {
		fields = object{"api": object{"apart": !a.store.isMap() || a.isApart(a.store)}}
	}
	a.endRun()
	return fields, err
}

// isApart reports whether a second store does not see a key of the first. That can veto Disposable, and never grants it.
// It ignores the errors of put and get, because the runs make the same calls and report them.
func (a *adapter) isApart(first *store) bool {
	key := freshName()
	read := func(s *store) any {
		value, _ := s.do("A", "get", key)
		return value
	}
	before := read(first)
	_, _ = first.do("A", "put", key, "v")
	a.endRun()
	// A store that has kept the key is never opened twice at once, which could damage its files.
	first, err := a.secondStore()
	if err != nil {
		return false
	}
	if a.store = first; read(first) != before {
		a.warn("removing a key", first.removeKey(key))
		return false
	}
	_, _ = first.do("A", "put", key, "v")
	after := read(first)
	second, err := a.secondStore()
	mayLag := first.connects() || first.contract.Consistency == "eventual"
	isApart := err == nil && read(second) == before && (mayLag || read(first) == after)
	a.warn("removing a key", first.removeKey(key))
	if err == nil && !isApart {
		a.warn("removing a key", second.removeKey(key))
	}
	if err == nil {
		a.warn("closing the store", second.close())
	}
	return isApart
}

// secondStore fails if two stores share a file or a port. Tests often panic or call t.Fatal on that error.
func (a *adapter) secondStore() (second *store, err error) {
	a.test.keepForExit()
	err = a.test.try(func() (err error) {
		second, err = a.newStore(&Env{})
		return err
	})
	return second, err
}

func (a *adapter) reset(r *request) (_ object, err error) {
	env := &Env{}
	points.beginRun()
	if r.API != nil {
		// With a prefix the store has other data, which a moved clock could expire.
		env.chosen, env.movesClock = r.API.Options, a.options.Clock && r.API.Prefix == ""
		env.seed, env.traces, env.marks = r.API.Seed, r.API.Trace, r.API.Marks
		env.burstMax, env.journal = r.API.Burst, r.API.Journal
	}
	if env.marks {
		markOutput("open")
	}
	if a.options.Folder {
		env.Folder = a.mounted
	}
	a.run = r.Run
	if a.s3Name != "" {
		a.s3Name = r.Run
	}
	if a.store, err = a.newStore(env); err != nil || r.API == nil {
		return nil, err
	}
	return object{"api": a.store.offer(), "text": a.warning}, nil
}

func (a *adapter) endRun() {
	points.disarm()
	a.written.Range(func(key, _ any) bool {
		a.warn("removing a key", a.store.removeKey(key.(string)))
		a.written.Delete(key)
		return true
	})
	if a.store != nil {
		a.warn("closing the store", a.store.close())
		a.warn("closing the reference", a.store.env.reference.close())
	}
	for _, folder := range a.folders {
		a.warn("removing the folder", removeTree(folder))
	}
	a.store, a.folders = nil, nil
	a.test.keepForExit()
}

// removeTree follows no link and enters no mount, whose removal fails with EBUSY.
func removeTree(path string) error {
	err := os.Remove(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if !errors.Is(err, os.ErrExist) { // which includes ENOTEMPTY
		return err
	}
	entries, err := os.ReadDir(path)
	for _, entry := range entries {
		if failed := removeTree(filepath.Join(path, entry.Name())); err == nil {
			err = failed
		}
	}
	if err != nil {
		return err
	}
	return os.Remove(path)
}

func (a *adapter) warn(action string, err error) {
	if err != nil {
		a.warning = fmt.Sprintf("%s of a run failed: %v", action, err)
		fmt.Fprintln(os.Stderr, a.warning)
	}
}
