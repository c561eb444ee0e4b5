// Tests a key-value store on hashicorp/raft, whose goroutines and timers run in virtual time. It needs Go 1.25.
// With NO_BARRIER=1 a node that believes itself the leader reads its own state at once, and the test fails.
package raft_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"testing"
	"time"

	cc "causalcheck"
	"github.com/hashicorp/raft"
)

// A run with short timeouts has fewer idle messages.
const timeout = 50 * time.Millisecond

func TestRaft(t *testing.T) {
	// Raft ranges over maps and selects among channels, so some replays differ.
	options := cc.Options{Disposable: true, Synctest: true, Untested: []string{"exact-replay"}}
	cc.Check(t, options, func(env *cc.Env) (cc.Strings, error) {
		return cc.Nodes(env, 3, func(node *cc.Node[message, disk]) (cc.Strings, error) {
			s, err := start(node)
			if err != nil {
				return cc.Strings{}, err
			}
			contract := cc.Contract{Consistency: "linearizable"}
			return cc.Strings{Put: s.put, Get: s.get, Close: s.close, Contract: contract}, nil
		})
	})
}

// disk is what survives a crash.
type disk struct {
	log       *raft.InmemStore
	snapshots *raft.InmemSnapshotStore
}

type store struct {
	raft *raft.Raft

	lock   sync.Mutex
	values map[string]string
}

func start(node *cc.Node[message, disk]) (s *store, err error) {
	config, kept, network := raft.DefaultConfig(), node.Kept, newTransport(node)
	config.LocalID, config.LogOutput, config.LogLevel = server(node.ID).ID, io.Discard, "ERROR"
	config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = timeout, timeout, timeout
	config.SnapshotThreshold, config.SnapshotInterval = 10, 2*timeout
	if kept.log == nil {
		*kept = disk{raft.NewInmemStore(), raft.NewInmemSnapshotStore()}
		all := raft.Configuration{Servers: []raft.Server{server(0), server(1), server(2)}}
		if err := raft.BootstrapCluster(config, kept.log, kept.log, kept.snapshots, network, all); err != nil {
			return nil, err
		}
	}
	s = &store{values: map[string]string{}}
	s.raft, err = raft.NewRaft(config, s, kept.log, kept.log, kept.snapshots, network)
	return s, err
}

func (s *store) close() error { return s.raft.Shutdown().Error() }

func (s *store) put(key, value string) error {
	command, err := json.Marshal([2]string{key, value})
	if err != nil {
		return err
	}
	return classify(s.raft.Apply(command, 0).Error())
}

func (s *store) get(key string) (value string, found bool, err error) {
	if os.Getenv("NO_BARRIER") == "" {
		err = s.raft.Barrier(0).Error()
	} else if s.raft.State() != raft.Leader {
		err = raft.ErrNotLeader
	}
	s.lock.Lock()
	defer s.lock.Unlock()
	value, found = s.values[key]
	return value, found, classify(err)
}

func classify(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader): // the client tries the next node
		return fmt.Errorf("%w: %v", cc.ErrRejected, err)
	}
	return fmt.Errorf("%w: %v", cc.ErrUnavailable, err) // after ErrLeadershipLost, the next leader may still commit the write
}

// The rest is Raft's state machine.

func (s *store) Apply(entry *raft.Log) any {
	var pair [2]string
	if err := json.Unmarshal(entry.Data, &pair); err != nil {
		panic(err)
	}
	s.lock.Lock()
	defer s.lock.Unlock()
	s.values[pair[0]] = pair[1]
	return nil
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	s.lock.Lock()
	defer s.lock.Unlock()
	data, err := json.Marshal(s.values)
	return snapshot(data), err
}

func (s *store) Restore(data io.ReadCloser) error {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.values = map[string]string{}
	return json.NewDecoder(data).Decode(&s.values)
}

type snapshot []byte

func (s snapshot) Release() {}

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return err
	}
	return sink.Close()
}
