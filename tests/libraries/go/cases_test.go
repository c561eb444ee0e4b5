// The stores of go_and_rust_test.py. Each is correct, unless BUG is set.
package cases

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	cc "causalcheck"
)

var hasBug, disposable = os.Getenv("BUG") != "", cc.Options{Disposable: true}

func newMap(*cc.Env) (cc.Strings, error) {
	var data sync.Map
	return cc.Strings{
		Put: func(key, value string) error { data.Store(key, value); return nil },
		Get: func(key string) (string, bool, error) {
			value, found := data.Load(key)
			return fmt.Sprint(value), found, nil
		},
	}, nil
}

// checkMap tests a correct map after a change to its table.
func checkMap(t *testing.T, options cc.Options, change func(table *cc.Strings, inner cc.Strings)) {
	cc.Check(t, options, func(env *cc.Env) (cc.Strings, error) {
		table, err := newMap(env)
		change(&table, table)
		return table, err
	})
}

func TestRace(t *testing.T) {
	checkMap(t, cc.Options{Disposable: true, Concurrent: true}, func(table *cc.Strings, inner cc.Strings) {
		var lock sync.Mutex
		table.Put = func(key, value string) error { lock.Lock(); defer lock.Unlock(); return inner.Put(key, value) }
		table.PutIfAbsent = func(key, value string) (bool, error) {
			if !hasBug {
				lock.Lock()
				defer lock.Unlock()
			}
			if _, found, err := inner.Get(key); found {
				return false, err
			}
			time.Sleep(5 * time.Millisecond)
			return true, inner.Put(key, value)
		}
	})
}

func TestRejected(t *testing.T) {
	checkMap(t, disposable, func(table *cc.Strings, inner cc.Strings) {
		table.Put = func(key, value string) (err error) {
			if fmt.Println("noise"); value != "v7" || hasBug {
				err = inner.Put(key, value)
			}
			if value == "v7" {
				return fmt.Errorf("unlucky: %w", cc.ErrRejected)
			}
			return err
		}
	})
}

func TestPanic(t *testing.T) {
	checkMap(t, disposable, func(table *cc.Strings, inner cc.Strings) {
		table.Put = func(key, value string) error {
			if hasBug && value == "" {
				panic("an empty value")
			}
			return inner.Put(key, value)
		}
	})
}

func TestBinary(t *testing.T) {
	cc.Check(t, disposable, func(env *cc.Env) (cc.Table[string, []byte], error) {
		inner, err := newMap(env)
		return cc.Table[string, []byte]{
			Put: func(key string, value []byte) error {
				if hasBug {
					value = bytes.ToValidUTF8(value, nil)
				}
				return inner.Put(key, string(value))
			},
			Get: func(key string) ([]byte, bool, error) {
				value, found, err := inner.Get(key)
				return []byte(value), found, err
			},
			Contract: cc.Contract{Binary: true},
		}, err
	})
}

func TestPrefix(t *testing.T) {
	cc.Check(t, disposable, func(*cc.Env) (cc.Table[[]byte, string], error) {
		data := map[string]string{}
		return cc.Table[[]byte, string]{
			Put: func(key []byte, value string) error { data[string(key)] = value; return nil },
			Get: func(key []byte) (string, bool, error) { value, found := data[string(key)]; return value, found, nil },
			List: func(prefix []byte) (keys [][]byte, _ error) {
				for key := range data {
					if strings.HasPrefix(key, string(prefix)) && (!hasBug || key < string(prefix)+"\xff") {
						keys = append(keys, []byte(key))
					}
				}
				return keys, nil
			},
			Contract: cc.Contract{Keys: []string{"bytes"}},
		}, nil
	})
}

type change = cc.Change[string, string]

type changeLog struct {
	sync.Mutex
	changes []change
}

// replica shows the log up to seen, and catches up at each write and at every third read.
func (l *changeLog) replica(seen int) cc.Strings {
	reads := 0
	return cc.Strings{
		Token: func() string { return strconv.Itoa(seen) },
		Put: func(key, value string) error {
			l.Lock()
			defer l.Unlock()
			l.changes = append(l.changes, change{Key: key, Value: value})
			seen = len(l.changes)
			return nil
		},
		Get: func(key string) (value string, found bool, _ error) {
			l.Lock()
			defer l.Unlock()
			if reads++; reads%3 == 0 || seen < 0 {
				seen = len(l.changes)
			}
			for _, written := range l.changes[:seen] {
				if written.Key == key {
					value, found = written.Value, true
				}
			}
			return value, found, nil
		},
	}
}

func TestToken(t *testing.T) {
	cc.Check(t, disposable, func(*cc.Env) (cc.Strings, error) {
		log := &changeLog{}
		return cc.Strings{
			Put: log.replica(0).Put,
			Get: func(key string) (string, bool, error) { return log.replica(-1).Get(key) },
			ConnectWithToken: func(_, token string) (cc.Strings, error) {
				if hasBug || token == "" {
					token = "0"
				}
				seen, err := strconv.Atoi(token)
				return log.replica(seen), err
			},
			Contract: cc.Contract{Consistency: "causal"},
		}, nil
	})
}

func TestResume(t *testing.T) {
	checkMap(t, disposable, func(table *cc.Strings, inner cc.Strings) {
		var log []change
		watched := map[cc.Watcher[string, string]]string{}
		table.Put = func(key, value string) error {
			err := inner.Put(key, value)
			log = append(log, change{Key: key, Value: value, Revision: int64(len(log) + 1)})
			for to := range watched {
				if watched[to] == key {
					to.Notify(log[len(log)-1])
				}
			}
			return err
		}
		table.Watch = func(key string, to cc.Watcher[string, string]) (func() error, error) {
			for _, missed := range log[to.After():] {
				if missed.Key == key && to.After() > 0 && !hasBug {
					to.Notify(missed)
				}
			}
			watched[to] = key
			return func() error { delete(watched, to); return nil }, nil
		}
		table.Contract = cc.Contract{Watch: []string{"ordered", "unique", "complete", "stops", "resumable", "readable"}, LagMillis: 5}
	})
}

// All its stores share the folder "data". The bug is to call that disposable.
func TestShared(t *testing.T) {
	path := func(key string) string { return "data/" + strings.NewReplacer("%", "%%", "/", "%-").Replace(key) }
	var open atomic.Int32
	cc.Check(t, cc.Options{Disposable: hasBug}, func(*cc.Env) (cc.Table[string, []byte], error) {
		if open.Add(1) > 1 {
			_ = os.Mkdir("data/open-twice", 0o700)
		}
		return cc.Table[string, []byte]{
			Close:    func() error { open.Add(-1); return nil },
			Put:      func(key string, value []byte) error { return os.WriteFile(path(key), value, 0o600) },
			Get:      cc.Found(func(key string) ([]byte, error) { return os.ReadFile(path(key)) }, os.ErrNotExist),
			Delete:   func(key string) error { return os.RemoveAll(path(key)) },
			Clear:    func() error { return errors.New("clear was called") },
			Contract: cc.Contract{Keys: []string{"plain"}},
		}, nil
	})
}

func TestAttached(t *testing.T) {
	cc.Check(t, disposable, func(env *cc.Env) (cc.Strings, error) {
		table, _ := newMap(env)
		return table, exec.Command("sh", "attach", env.Folder).Run()
	})
}

func TestTwice(t *testing.T) {
	cc.Check(t, disposable, newMap)
	if hasBug {
		cc.Check(t, disposable, newMap)
	}
	t.Run("it's (another) store", func(t *testing.T) {
		options := cc.Options{Time: time.Hour, Faults: []cc.Fault{cc.Delay, cc.DropAnswer}, Claims: []cc.Claim{cc.Linearizable}}
		cc.Check(t, options, newMap)
	})
}

func TestTopics(t *testing.T) {
	cc.Check(t, disposable, func(*cc.Env) (cc.Strings, error) {
		topics, readers := map[string][]cc.Record[string]{}, map[*string]func(string){}
		return cc.Strings{
			CommitRecord: func(topic, record string) (int64, error) {
				offset := int64(len(topics[topic]))
				topics[topic] = append(topics[topic], cc.Record[string]{Offset: offset, Value: record})
				for name, deliver := range readers {
					if *name == topic && (offset != 2 || !hasBug) {
						deliver(record)
					}
				}
				return offset, nil
			},
			Read:     func(topic string) ([]cc.Record[string], error) { return topics[topic], nil },
			ReadFrom: func(topic string, offset int64) ([]cc.Record[string], error) { return topics[topic][offset:], nil },
			Subscribe: func(topic string, deliver func(string)) (func() error, error) {
				for _, record := range topics[topic] {
					deliver(record.Value)
				}
				readers[&topic] = deliver
				return func() error { delete(readers, &topic); return nil }, nil
			},
			Contract: cc.Contract{LagMillis: 20},
		}, nil
	})
}

// tickets gives out ids from first on, and refuses a ride once at most reserve are left.
func tickets(first, reserve int, choose func(int) int) cc.Strings {
	var left []int
	issue := func(a cc.Args) (any, error) {
		left = append(left, a.Int(0))
		return first + len(left) - 1, nil
	}
	ride := func(a cc.Args) (any, error) {
		if left[a.Int(0)-first] <= reserve {
			return nil, cc.ErrRejected
		}
		left[a.Int(0)-first]--
		return []string{"bus", "tram"}[choose(2)], nil
	}
	return cc.Strings{Operations: map[string]cc.Operation{
		"issue": {Params: []cc.Param{cc.Generated(func(seed, _ int) int { return seed % 3 })}, Run: issue, MakesID: true},
		"ride":  {Params: []cc.Param{cc.ResultOf("issue")}, Run: ride},
	}}
}

func TestTickets(t *testing.T) {
	cc.Check(t, disposable, func(env *cc.Env) (cc.Strings, error) {
		table := tickets(100, len(os.Getenv("BUG")), func(int) int { return 1 })
		table.Reference = func() cc.Strings { return tickets(500, 0, env.Choose) }
		return table, nil
	})
}
