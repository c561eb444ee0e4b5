package causalcheck

import (
	"sort"
	"sync"
)

// registry is a map of pointers for concurrent use. Its zero value is empty.
type registry[K string | float64, V any] struct {
	lock  sync.Mutex
	items map[K]*V
}

// update replaces the item at key, which may be nil, and returns the old and the new one.
func (r *registry[K, V]) update(key K, change func(*V) *V) (before, after *V) {
	r.lock.Lock()
	defer r.lock.Unlock()
	if r.items == nil {
		r.items = map[K]*V{}
	}
	before = r.items[key]
	if after = change(before); after == nil {
		delete(r.items, key)
	} else {
		r.items[key] = after
	}
	return before, after
}

func (r *registry[K, V]) get(key K) *V {
	item, _ := r.update(key, func(item *V) *V { return item })
	return item
}

func (r *registry[K, V]) swap(key K, item *V) *V {
	old, _ := r.update(key, func(*V) *V { return item })
	return old
}

// ensure returns the item at key, and adds a zero one if there is none.
func (r *registry[K, V]) ensure(key K) *V {
	_, item := r.update(key, func(item *V) *V {
		if item == nil {
			return new(V)
		}
		return item
	})
	return item
}

func (r *registry[K, V]) clear() {
	r.lock.Lock()
	defer r.lock.Unlock()
	r.items = nil
}

// descending returns the items from the highest key down, so the newest handle comes first.
func (r *registry[K, V]) descending() []*V {
	r.lock.Lock()
	defer r.lock.Unlock()
	var keys []K
	for key := range r.items {
		keys = append(keys, key)
	}
	sort.Slice(keys, func(i, j int) bool { return keys[i] > keys[j] })
	return mapped(keys, func(key K) *V { return r.items[key] })
}
