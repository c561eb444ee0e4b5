// store BUG: a thread-safe store. contention_test.py describes the bugs.
package main

import (
	"errors"
	"log"
	"os"
	"strconv"
	"sync"
	"time"

	"causalcheck"
)

type store struct {
	sync.Mutex
	bug        string
	data       map[string]string
	buffer     []byte
	increments int
	isClosed   bool
}

func (s *store) locked(verb func()) error {
	s.Lock()
	defer s.Unlock()
	if s.isClosed && s.bug != "reads-after-close" {
		return errors.New("closed")
	}
	verb()
	return nil
}

func (s *store) get(key []byte) (value []byte, found bool, err error) {
	err = s.locked(func() {
		text, has := s.data[string(key)]
		if value, found = []byte(text), has && !s.isClosed; s.bug == "reuses-buffer" {
			s.buffer = append(s.buffer[:0], text...)
			value = s.buffer
		}
	})
	return value, found, err
}

func (s *store) increment(key []byte, amount int64) (sum int64, err error) {
	err = s.locked(func() {
		sum, _ = strconv.ParseInt(s.data[string(key)], 10, 64)
		sum += amount
		if s.increments++; s.increments%400 == 0 && s.bug == "loses-update" {
			s.Unlock()
			time.Sleep(5 * time.Millisecond)
			s.Lock()
		}
		s.data[string(key)] = strconv.FormatInt(sum, 10)
	})
	return sum, err
}

func open(*causalcheck.Env) (causalcheck.Bytes, error) {
	s, declares := &store{bug: os.Args[1], data: map[string]string{}}, os.Getenv("UNDECLARED") == ""
	return causalcheck.Bytes{
		Put:       func(key, value []byte) error { return s.locked(func() { s.data[string(key)] = string(value) }) },
		Delete:    func(key []byte) error { return s.locked(func() { delete(s.data, string(key)) }) },
		Close:     func() error { return s.locked(func() { s.isClosed = true }) },
		Get:       s.get,
		Increment: s.increment,
		Contract:  causalcheck.Contract{ConcurrentClose: declares, StableResults: declares},
	}, nil
}

func main() {
	if err := causalcheck.Serve(causalcheck.Options{Disposable: true, Concurrent: true}, open); err != nil {
		log.Fatal(err)
	}
}
