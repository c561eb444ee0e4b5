// An adapter for `causalcheck fuzz exec:./@name@_adapter`. Make these methods call your store.
//
// Each call runs in its own goroutine, so calls of different clients overlap. An error means that the
// call may have happened. If it certainly did not, return an error that wraps ErrRejected.
package main

import (
	"bytes"
	"context"
	"sync"
)

type memoryStore struct {
	lock   sync.Mutex
	values map[string][]byte
}

func (s *memoryStore) Put(_ context.Context, key string, value []byte) error {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.values[key] = value
	return nil
}

func (s *memoryStore) Get(_ context.Context, key string) ([]byte, bool, error) {
	s.lock.Lock()
	defer s.lock.Unlock()
	value, found := s.values[key]
	return value, found, nil
}

func (s *memoryStore) Delete(_ context.Context, key string) error {
	s.lock.Lock()
	defer s.lock.Unlock()
	delete(s.values, key)
	return nil
}

// PutIf is compare-and-set, in which nil means absent. Remove it if your store has none.
func (s *memoryStore) PutIf(_ context.Context, key string, value, expected []byte) (bool, error) {
	s.lock.Lock()
	defer s.lock.Unlock()
	current, found := s.values[key]
	if found != (expected != nil) || !bytes.Equal(current, expected) {
		return false, nil
	}
	if value == nil {
		delete(s.values, key)
	} else {
		s.values[key] = value
	}
	return true, nil
}

func open() (Store, error) {
	return &memoryStore{values: map[string][]byte{}}, nil
}

func main() {
	// If a write takes time to become visible, declare that: Declaration{"lag_ms": 500}.
	Serve(open, Declaration{})
}
