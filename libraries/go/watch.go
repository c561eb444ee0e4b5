package causalcheck

import (
	"sync"
	"time"
)

const (
	pollInterval  = time.Millisecond
	promisedLag   = 2 * time.Second
	unpromisedLag = 20 * time.Millisecond
	maxEvents     = 100_000
)

// Change is one notification of a watch.
type Change[K, V Data] struct {
	Key      K
	Value    V
	Deleted  bool
	Revision int64 // 0 if the store has none
}

// Watcher receives the notifications of one watch. Any goroutine may use it.
type Watcher[K, V Data] struct{ sub *subscription }

// After returns the revision behind which a resumed watch begins, and otherwise 0.
func (w Watcher[K, V]) After() int64 { return w.sub.after }

// Notify reports the changes that came in one message.
func (w Watcher[K, V]) Notify(changes ...Change[K, V]) {
	w.sub.notify(mapped(changes, func(change Change[K, V]) notification {
		value, _ := valueResult(change.Value, !change.Deleted, nil)
		return notification{Key: string(change.Key), Value: value, Revision: change.Revision}
	}))
}

// End reports that the store has ended the watch, which then owes nothing more.
func (w Watcher[K, V]) End(reason error) {
	w.sub.watch.locked(func() { w.sub.ended = reason })
}

type notification struct {
	Key      any   `json:"key"`
	Value    any   `json:"value"`
	Revision int64 `json:"revision,omitempty"`
	Read     []any `json:"read,omitempty"`
	Joined   bool  `json:"joined,omitempty"`
	Late     bool  `json:"late,omitempty"`
}

// watch records the notifications of a subscription, and of those that resume it.
type watch struct {
	opening  call
	contract Contract

	lock        sync.Mutex // also guards the subscriptions; never held while the store is called
	current     *subscription
	events      []notification
	reported    int
	latest      map[any]any // the last value of each key
	revision    int64
	hasTimedOut bool
}

type subscription struct {
	watch    *watch
	table    methods
	after    int64
	stop     func() error
	isClosed bool
	ended    error
}

func (w *watch) locked(action func()) {
	w.lock.Lock()
	defer w.lock.Unlock()
	action()
}

func (s *store) addWatch(c call, table methods) error {
	w := &watch{opening: c, contract: s.contract, latest: map[any]any{}}
	if err := w.subscribe(table); err != nil {
		return err
	}
	if old := s.watches.swap(c.handle, w); old != nil {
		return old.close()
	}
	return nil
}

func (s *store) callWatch(c call, w *watch) (any, error) {
	switch c.method {
	case "notifications":
		return w.notifications(), nil
	case "close":
		return nil, w.close()
	}
	table, err := s.tableFor(w.opening.client, nil)
	switch {
	case err != nil:
		return nil, err
	case c.method == "catchUp":
		return w.catchUp(table, c.args.String(0))
	case c.method == "resume" && w.lastRevision() != 0:
		return nil, w.subscribe(table)
	}
	return nil, errSkipped
}

func (w *watch) lastRevision() (revision int64) {
	w.locked(func() { revision = w.revision })
	return revision
}

func (w *watch) subscribe(table methods) error {
	if err := w.close(); err != nil {
		return err
	}
	sub := &subscription{watch: w, table: table, after: w.lastRevision()}
	stop, err := table.call(w.opening.method, w.opening.args[0], sub)
	if err == nil {
		w.locked(func() { w.current, sub.stop = sub, stop.(func() error) })
	}
	return err
}

func (w *watch) close() (err error) {
	var sub *subscription
	if w.locked(func() { sub, w.current = w.current, nil }); sub == nil {
		return nil
	}
	if sub.stop != nil {
		err = sub.stop()
	}
	w.locked(func() { sub.isClosed = true })
	return err
}

func (s *subscription) notify(events []notification) {
	w := s.watch
	var isLate, hasEnded bool
	if w.locked(func() { isLate, hasEnded = s.isClosed, s.ended != nil }); hasEnded {
		return
	}
	for i := range events {
		events[i].Joined, events[i].Late = i > 0, isLate
		if isLate || !w.contract.watchesAre("readable") {
			continue
		}
		// A read that fails says nothing about the version.
		if value, err := s.table.call(s.table.anyWay("get"), events[i].Key); err == nil {
			events[i].Read = []any{encode(value, w.contract.Binary)}
		}
	}
	w.record(events)
}

func (w *watch) record(events []notification) {
	w.lock.Lock()
	defer w.lock.Unlock()
	if len(w.events) >= maxEvents {
		panic("causalcheck: the notifications of a watch do not end")
	}
	for _, e := range events {
		if !e.Late {
			w.latest[e.Key] = e.Value
		}
		if !e.Late && e.Revision != 0 {
			w.revision = e.Revision
		}
		e.Key, e.Value = encode(e.Key, false), encode(e.Value, w.contract.Binary)
		w.events = append(w.events, e)
	}
}

// notifications returns those since its last call.
func (w *watch) notifications() object {
	w.lock.Lock()
	defer w.lock.Unlock()
	result := object{"first": w.reported, "events": append([]notification{}, w.events[w.reported:]...)}
	w.reported = len(w.events)
	if w.current != nil && w.current.ended != nil {
		result["ended"] = w.current.ended.Error()
	}
	return result
}

func (w *watch) lag() time.Duration {
	if w.contract.LagMillis > 0 {
		return time.Duration(w.contract.LagMillis) * time.Millisecond
	}
	if w.contract.Watch == nil || w.contract.watchesAre("complete") || w.contract.watchesAre("latest") {
		return promisedLag
	}
	return unpromisedLag
}

func (w *watch) awaits(key string, value any) bool {
	w.lock.Lock()
	defer w.lock.Unlock()
	return !w.hasTimedOut && w.current != nil && w.current.ended == nil && w.latest[key] != value
}

// readLatest returns the value of a key, or the last record of a topic.
func (w *watch) readLatest(table methods, key string) (any, error) {
	if verbOf(w.opening.method) != "subscribe" {
		return table.call(table.anyWay("get"), key)
	}
	read, err := table.call(table.anyWay("read"), key)
	if rows, _ := read.([]any); len(rows) > 0 {
		return rows[len(rows)-1].([]any)[1], err
	}
	return nil, err
}

// catchUp waits until the last notification of key has the value that a read returns.
func (w *watch) catchUp(table methods, key string) (any, error) {
	value, err := w.readLatest(table, key)
	if err != nil {
		return nil, err
	}
	// Counting sleeps, and not time, keeps a stall of this process from looking like silence.
	for waited := time.Duration(0); waited < w.lag() && w.awaits(key, value); waited += pollInterval {
		time.Sleep(pollInterval)
	}
	isBehind := w.awaits(key, value)
	result := w.notifications()
	if isBehind {
		w.locked(func() { w.hasTimedOut = true })
		result["timed_out"] = true
	}
	return result, nil
}
