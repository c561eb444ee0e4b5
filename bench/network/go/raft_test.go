// A small Raft of three nodes, as in ../raft.test.js. Reads go through the log.
package main

import (
	"testing"
	"time"

	cc "causalcheck"
)

const heartbeatTicks, electionTicks = 3, 15

// An entry without a value reads its key.
type entry struct {
	term  int
	key   string
	value *string
}

type message struct {
	kind                          string
	term, index, lastTerm, commit int
	entries                       []entry
}

type durable struct {
	term, vote int
	log        []entry
}

type place struct{ index, term int }

type raft struct {
	*durable
	node                    *cc.Node[message, durable]
	role                    string
	commit, ticks, deadline int
	next                    [3]int
	data                    map[string]*string
	waiting                 map[place]*cc.Future[*string]
}

func (r *raft) last() place { return place{len(r.log) - 1, r.log[len(r.log)-1].term} }

func (r *raft) putOffElection() {
	r.deadline = r.ticks + electionTicks + int(r.node.Random()%electionTicks)
}

func (r *raft) tick() {
	r.ticks++
	if r.role == "leader" && r.ticks%heartbeatTicks == 0 {
		r.replicate()
	} else if r.role != "leader" && r.ticks > r.deadline {
		r.putOffElection()
		r.role, r.vote, r.term = "candidate", r.node.ID, r.term+1
		for _, peer := range r.node.Peers {
			r.node.Send(peer, message{kind: "ask", term: r.term, index: r.last().index, lastTerm: r.last().term})
		}
	}
}

func (r *raft) replicate() {
	for _, peer := range r.node.Peers {
		index := r.next[peer] - 1
		r.node.Send(peer, message{"append", r.term, index, r.log[index].term, r.commit, r.log[index+1:]})
	}
}

func (r *raft) receive(from int, m message) {
	if m.term > r.term {
		r.term, r.vote, r.role = m.term, -1, "follower"
	}
	switch {
	case m.term < r.term:
	case m.kind == "ask":
		isCurrent := m.lastTerm > r.last().term || (m.lastTerm == r.last().term && m.index >= r.last().index)
		if isCurrent && (r.vote < 0 || r.vote == from) {
			r.vote = from
			r.putOffElection()
			r.node.Send(from, message{kind: "vote", term: r.term})
		}
	case m.kind == "vote" && r.role == "candidate":
		r.role, r.next = "leader", [3]int{len(r.log), len(r.log), len(r.log)}
		r.log = append(r.log, entry{term: r.term})
		r.replicate()
	case m.kind == "append":
		r.node.Send(from, message{kind: "appended", term: r.term, index: r.follow(m)})
	case m.kind == "appended" && r.role == "leader":
		r.next[from] = m.index + 1
		if r.log[m.index].term == r.term {
			r.apply(m.index)
		}
	}
}

// follow returns the index up to which the log is the leader's.
func (r *raft) follow(m message) int {
	r.role = "follower"
	r.putOffElection()
	if m.index >= len(r.log) || r.log[m.index].term != m.lastTerm {
		return r.commit
	}
	for _, e := range m.entries {
		if m.index++; m.index == len(r.log) || r.log[m.index].term != e.term {
			r.log = append(r.log[:m.index], e)
		}
	}
	if m.commit > m.index {
		m.commit = m.index
	}
	r.apply(m.commit)
	return m.index
}

func (r *raft) apply(commit int) {
	for r.commit < commit {
		r.commit++
		e := r.log[r.commit]
		if e.value != nil {
			r.data[e.key] = e.value
		}
		r.waiting[place{r.commit, e.term}].Resolve(r.data[e.key])
	}
}

func (r *raft) propose(key string, value *string) (string, bool, error) {
	if r.role != "leader" {
		return "", false, cc.ErrRejected
	}
	applied := cc.NewFuture[*string](r.node)
	r.log = append(r.log, entry{r.term, key, value})
	r.waiting[r.last()] = applied
	r.replicate()
	if found := applied.Wait(); found != nil {
		return *found, true, nil
	}
	return "", false, nil
}

func startRaft(node *cc.Node[message, durable]) (cc.Strings, error) {
	r := &raft{durable: node.Kept, node: node, role: "follower", data: map[string]*string{}, waiting: map[place]*cc.Future[*string]{}}
	if r.log == nil {
		r.log = []entry{{}}
	}
	r.putOffElection()
	node.OnMessage(r.receive)
	node.Every(10*time.Millisecond, r.tick)
	return cc.Strings{
		Put: func(key, value string) error {
			_, _, err := r.propose(key, &value)
			return err
		},
		Get:      func(key string) (string, bool, error) { return r.propose(key, nil) },
		Contract: cc.Contract{Consistency: "linearizable"},
	}, nil
}

func TestRaft(t *testing.T) {
	cc.Check(t, cc.Options{Disposable: true}, func(env *cc.Env) (cc.Strings, error) { return cc.Nodes(env, 3, startRaft) })
}
