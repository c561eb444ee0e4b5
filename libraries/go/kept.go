package causalcheck

// This file checks Contract.StableResults: it keeps the strings and slices that verbs return, and reads them again later.

import (
	"fmt"
	"math/bits"
	"sync"
)

// A result is read again after each of the next few calls, and then at doubling ages.
const (
	agesInARow = 4
	maxAge     = 64
)

type keptResult struct {
	verb   string
	change func() string // empty while there is none
	age    int
}

type keptResults struct {
	mutex sync.Mutex
	kept  []keptResult
}

// check is called after each call, and returns a failed assertion if an earlier result has changed.
func (k *keptResults) check() error {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	for len(k.kept) > 0 && k.kept[0].age > maxAge {
		k.kept = k.kept[1:]
	}
	for i, one := range k.kept {
		if k.kept[i].age++; one.age == 0 || (one.age > agesInARow && bits.OnesCount(uint(one.age)) != 1) {
			continue
		}
		if change := one.change(); change != "" {
			k.kept = nil
			return &defect{kind: "assertion", text: fmt.Sprintf("an earlier result of %s has changed %s", one.verb, change)}
		}
	}
	return nil
}

func keep[D Data](k *keptResults, verb string, results ...D) {
	if len(results) == 0 {
		return
	}
	results = append([]D{}, results...)
	// A string can change too, if the store has made it with package unsafe.
	copies := mapped(results, func(result D) []byte { return append([]byte{}, result...) })
	change := func() string {
		for i, result := range results {
			if string(result) != string(copies[i]) {
				return fmt.Sprintf("from %.80q to %.80q", copies[i], string(result))
			}
		}
		return ""
	}
	k.mutex.Lock()
	defer k.mutex.Unlock()
	k.kept = append(k.kept, keptResult{verb: verb, change: change})
}

func keepPairs[K, V Data](k *keptResults, verb string, pairs ...Pair[K, V]) {
	keep(k, verb, mapped(pairs, func(pair Pair[K, V]) K { return pair.Key })...)
	keep(k, verb, mapped(pairs, func(pair Pair[K, V]) V { return pair.Value })...)
}

// passing returns f with its result passed through edit, unless it fails. It is nil if f is.
func passing[A, R any](f func(A) (R, error), edit func(R) R) func(A) (R, error) {
	if f == nil {
		return nil
	}
	return func(argument A) (R, error) {
		result, err := f(argument)
		if err != nil {
			return result, err
		}
		return edit(result), nil
	}
}

func passingWithoutArgument[R any](f func() (R, error), edit func(R) R) func() (R, error) {
	if f == nil {
		return nil
	}
	passed := passing(func(struct{}) (R, error) { return f() }, edit)
	return func() (R, error) { return passed(struct{}{}) }
}

func keepingFound[K, V Data](k *keptResults, verb string, f func(K) (V, bool, error)) func(K) (V, bool, error) {
	if f == nil {
		return nil
	}
	return func(key K) (V, bool, error) {
		value, found, err := f(key)
		if found && err == nil {
			keep(k, verb, value)
		}
		return value, found, err
	}
}

func keepingList[D Data](k *keptResults, verb string) func([]D) []D {
	return func(results []D) []D {
		keep(k, verb, results...)
		return results
	}
}

func (c Cursor[K, V]) keeping(k *keptResults) Cursor[K, V] {
	moved := func(pair *Pair[K, V]) *Pair[K, V] {
		if pair != nil {
			keepPairs(k, "a cursor", *pair)
		}
		return pair
	}
	c.Seek, c.Next, c.Prev = passing(c.Seek, moved), passingWithoutArgument(c.Next, moved), passingWithoutArgument(c.Prev, moved)
	return c
}

// keeping returns t with verbs that hand their results to k.
func (t Table[K, V]) keeping(k *keptResults) Table[K, V] {
	t = t.keepingReads(k)
	table := func(opened Table[K, V]) Table[K, V] { return opened.keeping(k) }
	cursor := func(opened Cursor[K, V]) Cursor[K, V] { return opened.keeping(k) }
	t.Snapshot, t.Begin = passingWithoutArgument(t.Snapshot, table), passingWithoutArgument(t.Begin, table)
	t.Namespace, t.Connect = passing(t.Namespace, table), passing(t.Connect, table)
	t.Iterate, t.Cursor = passing(t.Iterate, cursor), passingWithoutArgument(t.Cursor, cursor)
	if connect := t.ConnectWithToken; connect != nil {
		t.ConnectWithToken = func(client, token string) (Table[K, V], error) {
			opened, err := connect(client, token)
			return table(opened), err
		}
	}
	ways := map[string]Table[K, V]{}
	for name, way := range t.Ways {
		ways[name] = table(way)
	}
	t.Ways = ways
	return t
}

func (t Table[K, V]) keepingReads(k *keptResults) Table[K, V] {
	rows := func(verb string) func([]Pair[K, V]) []Pair[K, V] {
		return func(pairs []Pair[K, V]) []Pair[K, V] {
			keepPairs(k, verb, pairs...)
			return pairs
		}
	}
	t.Get, t.Take = keepingFound(k, "get", t.Get), keepingFound(k, "take", t.Take)
	t.Scan, t.Entries = passing(t.Scan, rows("scan")), passingWithoutArgument(t.Entries, rows("entries"))
	t.List, t.KeysWith = passing(t.List, keepingList[K](k, "list")), passing(t.KeysWith, keepingList[K](k, "keysWith"))
	t.Keys, t.Values = passingWithoutArgument(t.Keys, keepingList[K](k, "keys")), passingWithoutArgument(t.Values, keepingList[V](k, "values"))
	t.GetMany = passing(t.GetMany, func(values []*V) []*V {
		for _, value := range values {
			if value != nil {
				keep(k, "getMany", *value)
			}
		}
		return values
	})
	t.Transact = passing(t.Transact, func(results []StepResult[K, V]) []StepResult[K, V] {
		for _, result := range results {
			if keepPairs(k, "transact", result.Rows...); result.Found {
				keep(k, "transact", result.Value)
			}
		}
		return results
	})
	t.Dequeue = passingWithoutArgument(t.Dequeue, func(message *Message[V]) *Message[V] {
		if message != nil {
			keep(k, "dequeue", message.Value)
		}
		return message
	})
	if getOrPut := t.GetOrPut; getOrPut != nil {
		t.GetOrPut = func(key K, value V) (V, error) {
			return passing(func(value V) (V, error) { return getOrPut(key, value) }, func(held V) V {
				keep(k, "getOrPut", held)
				return held
			})(value)
		}
	}
	return t
}
