// The store of ../README.md.
package conformance

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	cc "causalcheck"
)

const message = "planted failure"

type store struct {
	Failure, At string
	Queue       bool
	Capacity    int
	TTL         int64 `json:"ttl_ms"`
	Delay       int64 `json:"delay_ms"`
	Redelivery  int64 `json:"redelivery_ms"`

	t    *testing.T
	now  func() time.Time
	rows map[string]*row
	uses int
	log  *os.File
}

type row struct {
	value string
	time  time.Time // of a key's put, or from which a message is visible
	used  int
}

var errLost = errors.New("lost")

func (s *store) planted(at string) error {
	if at != s.At {
		return nil
	}
	switch s.Failure {
	case "lost":
		return errLost
	case "error":
		return errors.New(message)
	case "timeout-text":
		return errors.New(message + ": bad timeout setting")
	case "rejected":
		return fmt.Errorf("%s: %w", message, cc.ErrRejected)
	case "ECONNRESET":
		return os.NewSyscallError(message, syscall.ECONNRESET)
	case "EHOSTUNREACH":
		return os.NewSyscallError(message, syscall.EHOSTUNREACH)
	case "panic":
		panic(message)
	case "assertion":
		s.t.Fatal(message)
	case "soft-assertion":
		s.t.Error(message)
	case "skip":
		s.t.Skip(message)
	case "background":
		go func() { panic(message) }()
		time.Sleep(time.Hour)
	case "abort":
		fmt.Fprintln(os.Stderr, message)
		_ = syscall.Kill(os.Getpid(), syscall.SIGABRT)
		time.Sleep(time.Hour)
	case "hang":
		time.Sleep(time.Hour)
	default:
		panic("unknown failure " + s.Failure)
	}
	return nil
}

func millis(count int64) time.Duration { return time.Duration(count) * time.Millisecond }

func (s *store) insert(key, value string) {
	s.uses++
	s.rows[key] = &row{value, s.now(), s.uses}
	if s.Capacity > 0 && len(s.rows) > s.Capacity {
		for other := range s.rows {
			if s.rows[other].used < s.rows[key].used {
				key = other
			}
		}
		delete(s.rows, key)
	}
}

func (s *store) put(key, value string) (err error) {
	if s.rows[key] == nil && len(s.rows) == 2 {
		err = s.planted("put")
	}
	if err == nil && strings.Contains(value, "'") {
		err = s.planted("quote")
	}
	if err == nil && s.log != nil {
		err = json.NewEncoder(s.log).Encode([]string{key, value})
	}
	if err == nil {
		s.insert(key, value)
	} else if err == errLost {
		return nil
	}
	return err
}

func (s *store) peek(key string) (string, bool, error) {
	found := s.rows[key]
	if found == nil || (s.TTL > 0 && s.now().Sub(found.time) >= millis(s.TTL)) {
		return "", false, nil
	}
	return found.value, true, nil
}

func (s *store) load(file string) (err error) {
	if s.log, err = os.OpenFile(file, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600); err != nil {
		return err
	}
	var pair [2]string
	for lines := json.NewDecoder(s.log); lines.Decode(&pair) == nil; {
		s.insert(pair[0], pair[1])
	}
	return nil
}

func (s *store) mapTable() cc.Strings {
	return cc.Strings{
		Put: func(key, value string) error { return s.put(key, value) },
		Get: func(key string) (string, bool, error) { // in Go, the first way is the table's own function
			if s.uses++; s.rows[key] != nil {
				s.rows[key].used = s.uses
			}
			return s.peek(key)
		},
		Ways: map[string]cc.Strings{"peek": {Get: s.peek}},
		Size: func() (int, error) { return len(s.rows), nil },
		Close: func() error {
			if s.log != nil {
				defer s.log.Close()
			}
			return s.planted("close")
		},
	}
}

func (s *store) queueTable() cc.Strings {
	var messages []*row
	never := s.now().AddDate(100, 0, 0)
	return cc.Strings{
		Enqueue: func(value string) error {
			messages = append(messages, &row{value: value, time: s.now().Add(millis(s.Delay))})
			return nil
		},
		Dequeue: func() (*cc.Message[string], error) {
			now := s.now()
			for _, next := range messages {
				if next.time.After(now) {
					continue
				}
				if next.time = never; s.Redelivery > 0 {
					next.time = now.Add(millis(s.Redelivery))
				}
				return &cc.Message[string]{Value: next.value, Receipt: next}, nil
			}
			return nil, nil
		},
		Ack: func(receipt any) error { receipt.(*row).time = never; return nil },
	}
}

func decode(t *testing.T, text []byte, into any) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		t.Fatal(err)
	}
}

// readOptions relies on encoding/json, which ignores the case of a field's name.
func readOptions(t *testing.T) (options cc.Options) {
	given, fields := map[string]any{}, map[string]any{}
	decode(t, []byte(os.Getenv("STORE_OPTIONS")), &given)
	for name, value := range given {
		if name == "lag_ms" {
			name, value = "lag", fmt.Sprint(value, "ms")
		}
		if value == "0ms" {
			value = -1
		} else if duration, err := time.ParseDuration(fmt.Sprint(value)); err == nil {
			value = duration
		}
		fields[strings.ReplaceAll(name, "_", "")] = value
	}
	text, _ := json.Marshal(fields)
	decode(t, text, &options)
	return options
}

func TestStore(t *testing.T) {
	options, blank, hasOpened := readOptions(t), store{t: t, now: time.Now}, false
	var contract struct {
		cc.Contract
		Values string
	}
	decode(t, []byte(os.Getenv("STORE")), &blank)
	decode(t, []byte(os.Getenv("STORE_CONTRACT")), &contract)
	contract.Binary = contract.Values == "bytes"
	t.Cleanup(func() {
		if hasOpened && blank.planted("teardown") != nil {
			t.Error(message)
		}
	})
	cc.Check(t, options, func(env *cc.Env) (cc.Strings, error) {
		s := blank
		if s.rows, hasOpened = map[string]*row{}, true; options.Clock {
			s.now = env.Now
		}
		table, err := s.mapTable(), s.planted("open")
		if s.Queue {
			table = s.queueTable()
		} else if options.Folder && err == nil {
			err = s.load(env.Folder + "/log")
		}
		table.Contract = contract.Contract
		return table, err
	})
}
