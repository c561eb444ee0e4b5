package main

import (
	"errors"
	"math"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"

	cc "causalcheck"
)

type (
	pair    = cc.Pair[string, string]
	step    = cc.Step[string, string]
	result  = cc.StepResult[string, string]
	cursor  = cc.Cursor[string, string]
	watcher = cc.Watcher[string, string]
	bounds  = cc.Range[string]
)

const never = 1e6 * time.Hour

var everything = bounds{Limit: math.MaxInt}

type entry struct {
	Value string
	Until time.Time
}

type state struct {
	Spaces  map[string]map[string]entry
	Queue   []string
	taken   map[string]bool
	acks    int
	watches sync.Map // for each watcher, whether it covers a key
}

func newState() *state {
	return &state{Spaces: map[string]map[string]entry{}, taken: map[string]bool{}}
}

// view is one namespace of a state.
type view struct {
	*state
	data map[string]entry
	now  time.Time
}

func (s *state) view(space string, env *cc.Env) view {
	if s.Spaces[space] == nil {
		s.Spaces[space] = map[string]entry{}
	}
	return view{s, s.Spaces[space], env.Now()}
}

func each[A, B any](items []A, f func(A) B) (results []B) {
	for _, item := range items {
		results = append(results, f(item))
	}
	return results
}

func only(items []string, keeps func(string) bool) (kept []string) {
	for _, item := range items {
		if keeps(item) {
			kept = append(kept, item)
		}
	}
	return kept
}

func done(any) error { return nil }

func found(value *string) (string, bool, error) {
	if value == nil {
		return "", false, nil
	}
	return *value, true, nil
}

func (v view) left(key string) time.Duration { return v.data[key].Until.Sub(v.now) }
func (v view) has(key string) bool           { return v.left(key) > 0 }
func (v view) put(key, value string) *string { return v.set(key, &value, never) }
func (v view) take(key string) *string       { return v.set(key, nil, 0) }
func (v view) text(key string) string        { value, _, _ := found(v.get(key)); return value }

func (v view) get(key string) *string {
	if value := v.data[key].Value; v.has(key) {
		return &value
	}
	return nil
}

func (v view) set(key string, value *string, ttl time.Duration) *string {
	old := v.get(key)
	if delete(v.data, key); value != nil {
		v.data[key] = entry{*value, v.now.Add(ttl)}
	}
	v.watches.Range(func(to, covers any) bool {
		if covers.(func(string) bool)(key) && (old != nil || value != nil) {
			to.(watcher).Notify(cc.Change[string, string]{Key: key, Value: v.data[key].Value, Deleted: value == nil})
		}
		return true
	})
	return old
}

func (v view) update(key, value string) error {
	if v.has(key) {
		return done(v.set(key, &value, v.left(key)))
	}
	return done(v.put(key, value))
}

func (v view) putIf(key string, value, expected *string) (bool, error) {
	if v.has(key) != (expected != nil) || (expected != nil && v.text(key) != *expected) {
		return false, nil
	}
	return true, done(v.set(key, value, never))
}

func (v view) keys(r bounds) (keys []string) {
	for key := range v.data {
		if v.has(key) && r.Contains(key) {
			keys = append(keys, key)
		}
	}
	sort.Slice(keys, func(i, j int) bool { return (keys[i] < keys[j]) != r.Reverse })
	if len(keys) > r.Limit {
		return keys[:r.Limit]
	}
	return keys
}

func (v view) scan(r bounds) []pair {
	return each(v.keys(r), func(key string) pair { return pair{Key: key, Value: v.text(key)} })
}

func startsWith(prefix string) func(string) bool {
	return func(key string) bool { return strings.HasPrefix(key, prefix) }
}

func (v view) apply(s step) result {
	if s.Op == cc.OpPut {
		v.put(s.Key, s.Value)
	} else if s.Op == cc.OpDelete {
		v.take(s.Key)
	}
	return result{Value: v.text(s.Key), Found: v.has(s.Key)}
}

func (v view) watch(covers func(string) bool, to watcher) (func() error, error) {
	v.watches.Store(to, covers)
	return func() error { v.watches.Delete(to); return nil }, nil
}

func (v view) clearIf(clears bool) error {
	if !clears {
		return nil
	}
	return done(each(v.keys(everything), v.take))
}

func cursorOver(pairs []pair) (cursor, error) {
	at := -1
	move := func(name string, to int) (*pair, error) {
		if at = to; at < 0 || at >= len(pairs) || name == wrong {
			return nil, nil
		}
		return &pairs[at], nil
	}
	return cursor{
		Next: func() (*pair, error) { return move("next", at+1) },
		Prev: func() (*pair, error) { return move("prev", at-1) },
		Seek: func(key string) (*pair, error) {
			return move("seek", sort.Search(len(pairs), func(i int) bool { return pairs[i].Key >= key }))
		},
	}, nil
}

func (v view) snapshot() (cc.Strings, error) {
	values := map[string]*string{}
	for key := range v.data {
		values[key] = v.get(key)
	}
	get := func(key string) (string, bool, error) { return found(values[key]) }
	second := cc.Strings{Get: get}
	if wrong == "handleWay" {
		second.Get = func(string) (string, bool, error) { return found(nil) }
	}
	return cc.Strings{Get: get, Ways: map[string]cc.Strings{"second": second}}, nil
}

func (s *state) waiting() []string {
	return only(s.Queue, func(value string) bool { return !s.taken[value] })
}

func (s *state) dequeue() (*cc.Message[string], error) {
	waiting := s.waiting()
	if waiting == nil {
		return nil, nil
	}
	s.taken[waiting[0]] = true
	return &cc.Message[string]{Value: waiting[0], Receipt: waiting[0]}, nil
}

func (s *state) nack(receipt any) error { delete(s.taken, receipt.(string)); return nil }

func (s *state) ack(receipt any) error {
	if s.acks++; wrong == "ack" && s.acks%2 == 1 {
		return s.nack(receipt)
	}
	s.Queue = only(s.Queue, func(value string) bool { return value != receipt })
	return nil
}

func (v view) verbs() cc.Strings {
	return cc.Strings{
		PutIf: v.putIf, Snapshot: v.snapshot, Dequeue: v.dequeue, Ack: v.ack, Nack: v.nack,

		Put:         func(key, value string) error { return done(v.put(key, value)) },
		Get:         func(key string) (string, bool, error) { return found(v.get(key)) },
		Delete:      func(key string) error { return done(v.take(key)) },
		Has:         func(key string) (bool, error) { return v.has(key), nil },
		Remove:      func(key string) (bool, error) { return v.take(key) != nil, nil },
		Take:        func(key string) (string, bool, error) { return found(v.take(key)) },
		PutIfAbsent: func(key, value string) (bool, error) { return v.putIf(key, &value, nil) },
		GetOrPut:    func(key, value string) (string, error) { _, err := v.putIf(key, &value, nil); return v.text(key), err },
		Append:      func(key, text string) error { return v.update(key, v.text(key)+text) },
		PutExpiring: func(key, value string, ttl time.Duration) error { return done(v.set(key, &value, ttl)) },
		Expire:      func(key string, ttl time.Duration) error { return done(v.set(key, v.get(key), ttl)) },
		TimeToLive: func(key string) (time.Duration, bool, error) {
			return v.left(key), v.has(key) && v.left(key) < never/2, nil
		},
		GetMany:      func(keys []string) ([]*string, error) { return each(keys, v.get), nil },
		HasMany:      func(keys []string) ([]bool, error) { return each(keys, v.has), nil },
		PutMany:      func(pairs []pair) error { return done(each(pairs, func(p pair) any { return v.put(p.Key, p.Value) })) },
		DeleteMany:   func(keys []string) error { return done(each(keys, v.take)) },
		Batch:        func(steps []step) error { return done(each(steps, v.apply)) },
		Transact:     func(steps []step) ([]result, error) { return each(steps, v.apply), nil },
		List:         func(prefix string) ([]string, error) { return only(v.keys(everything), startsWith(prefix)), nil },
		Scan:         func(r bounds) ([]pair, error) { return v.scan(r), nil },
		Count:        func(r bounds) (int, error) { return len(v.keys(r)), nil },
		Size:         func() (int, error) { return len(v.keys(everything)), nil },
		Keys:         func() ([]string, error) { return v.keys(everything), nil },
		Values:       func() ([]string, error) { return each(v.keys(everything), v.text), nil },
		Entries:      func() ([]pair, error) { return v.scan(everything), nil },
		Clear:        func() error { return v.clearIf(true) },
		DeleteRange:  func(r bounds) error { return done(each(v.keys(r), v.take)) },
		DeletePrefix: func(prefix string) error { return done(each(only(v.keys(everything), startsWith(prefix)), v.take)) },
		Iterate:      func(r bounds) (cursor, error) { return cursorOver(v.scan(r)) },
		Cursor:       func() (cursor, error) { return cursorOver(v.scan(everything)) },
		Maintain:     func() error { return v.clearIf(wrong == "maintain") },
		Sync:         func() error { return v.clearIf(wrong == "sync") },
		Invariant:    func() error { return map[string]error{"invariant": errors.New("broken")}[wrong] },
		Enqueue:      func(value string) error { v.Queue = append(v.Queue, value); return nil },
		Length:       func() (int, error) { return len(v.waiting()), nil },
		WatchPrefix:  func(prefix string, to watcher) (func() error, error) { return v.watch(startsWith(prefix), to) },
		Watch: func(key string, to watcher) (func() error, error) {
			return v.watch(func(changed string) bool { return changed == key }, to)
		},
		KeysWith: func(value string) ([]string, error) {
			return only(v.keys(everything), func(key string) bool { return v.text(key) == value }), nil
		},
		Increment: func(key string, amount int64) (int64, error) {
			old, _ := strconv.ParseInt(v.text(key), 10, 64) // 0 without a value
			return old + amount, v.update(key, strconv.FormatInt(old+amount, 10))
		},
	}
}
