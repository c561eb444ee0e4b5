package main

// A register on majorities, after Attiya, Bar-Noy and Dolev. BUG names a planted bug, or a mistake in the use of a node.

import (
	"os"
	"sync"
	"testing"
	"time"

	cc "causalcheck"
)

var bug = os.Getenv("BUG")

type cell struct {
	version, writer int
	value           string
}

func (c cell) isBefore(other cell) bool {
	return c.version < other.version || (c.version == other.version && c.writer < other.writer)
}

type exchange struct {
	round      uint64
	isResponse bool
	key        string
	cell       cell
}

type cells struct {
	byKey   map[string]cell
	written int // the highest version of this node's own writes
}

type replica struct {
	*cc.Node[exchange, cells]
	ask func(exchange) cell // returns the newest cell of a majority

	lock   sync.Mutex // for a bubble
	rounds map[uint64]*round
}

type round struct {
	newest  cell
	voters  map[int]bool
	resolve func(cell)
}

func (r *replica) receive(from int, m exchange) {
	r.lock.Lock()
	defer r.lock.Unlock()
	if !m.isResponse {
		r.store(m)
		r.Send(from, exchange{m.round, true, m.key, r.Kept.byKey[m.key]})
	} else if open := r.rounds[m.round]; open != nil {
		if open.voters[from] = true; open.newest.isBefore(m.cell) {
			open.newest = m.cell
		}
		if len(open.voters) == 3 || (len(open.voters) == 2 && bug != "unanimous") {
			delete(r.rounds, m.round)
			open.resolve(open.newest)
		}
	}
}

func (r *replica) store(m exchange) {
	if r.Kept.byKey[m.key].isBefore(m.cell) {
		switch bug {
		case "panic":
			panic("cannot store")
		case "id":
			r.Send(3, m)
		case "sleep":
			r.Sleep(time.Second)
		}
		r.Kept.byKey[m.key] = m.cell
	}
}

// begin returns what sends the request to all nodes.
func (r *replica) begin(m exchange, resolve func(cell)) (send func()) {
	r.lock.Lock()
	defer r.lock.Unlock()
	m.round = r.Random()
	r.rounds[m.round] = &round{voters: map[int]bool{}, resolve: resolve}
	return func() {
		for id := 0; id < 3; id++ {
			r.Send(id, m)
		}
	}
}

func (r *replica) askWithFuture(m exchange) cell {
	newest := cc.NewFuture[cell](r)
	for send := r.begin(m, newest.Resolve); ; {
		send()
		if found, ok := newest.WaitFor(50 * time.Millisecond); ok {
			return found
		}
	}
}

func (r *replica) askWithChannel(m exchange) cell {
	newest, again := make(chan cell, 1), time.NewTicker(50*time.Millisecond)
	defer again.Stop()
	for send := r.begin(m, func(c cell) { newest <- c }); ; {
		go send()
		select {
		case found := <-newest:
			return found
		case <-r.Context().Done():
			return cell{}
		case <-again.C:
		}
	}
}

// A channel of numbers does not keep its bubble alive, so Go misses its reuse if the next bubble gets the same address.
var slots chan *int
var outside = make(chan struct{})
var timers = sync.Pool{New: func() any { return time.NewTimer(time.Hour) }}

// pause waits in ways that are correct, but that a bubble does not support by itself.
func (r *replica) pause() {
	switch os.Getenv("PAUSE") {
	case "pool":
		timer := timers.Get().(*time.Timer)
		timer.Reset(time.Millisecond)
		<-timer.C
		timers.Put(timer)
	case "global":
		if slots == nil {
			slots = make(chan *int, 1)
		}
		slots <- nil
		<-slots
	case "mutex":
		r.lock.Lock()
		defer r.lock.Unlock()
		r.Send(r.ID, exchange{})
		time.Sleep(5 * time.Millisecond)
	}
}

func (r *replica) put(key, value string) error {
	r.pause()
	version := r.ask(exchange{key: key}).version
	r.lock.Lock()
	if version < r.Kept.written {
		version = r.Kept.written
	}
	r.Kept.written = version + 1
	r.lock.Unlock()
	r.ask(exchange{key: key, cell: cell{version + 1, r.ID, value}})
	return nil
}

func (r *replica) get(key string) (string, bool, error) {
	newest := r.ask(exchange{key: key})
	r.ask(exchange{key: key, cell: newest})
	return newest.value, newest.version > 0, nil
}

// addMembership lets a node retire. It still votes then, but its own calls never end.
func (r *replica) addMembership(table *cc.Strings) {
	r.ask = func(m exchange) cell { // its test loses no message, and ten minutes of resending would be slow
		newest := cc.NewFuture[cell](r)
		r.begin(m, newest.Resolve)()
		return newest.Wait()
	}
	table.Ways = map[string]cc.Strings{"retire": {MaintainNode: func(id int) error {
		if id != r.ID {
			return cc.ErrRejected
		}
		r.ask = func(exchange) cell { return cc.NewFuture[cell](r).Wait() }
		return nil
	}}}
	if table.Contract.Tolerates = cc.Int(1); bug == "retired" {
		table.Contract.TakesNode = []string{"retire"}
	} else {
		table.Contract.RemovesNode = []string{"retire"}
	}
}

func checkQuorum(t *testing.T, options cc.Options, ask func(*replica, exchange) cell) {
	cc.Check(t, options, func(env *cc.Env) (cc.Strings, error) {
		return cc.Nodes(env, 3, func(node *cc.Node[exchange, cells]) (cc.Strings, error) {
			if node.Kept.byKey == nil || bug == "forget" {
				node.Kept.byKey = map[string]cell{}
			}
			r := &replica{Node: node, rounds: map[uint64]*round{}}
			r.ask = func(m exchange) cell { return ask(r, m) }
			node.OnMessage(r.receive)
			if os.Getenv("PAUSE") == "outside" {
				go func() { <-outside }()
			}
			if bug == "fatal" {
				node.After(2*time.Millisecond, func() { t.Fatal("two leaders") })
			}
			table := cc.Strings{Put: r.put, Get: r.get, Contract: cc.Contract{Consistency: "linearizable"}}
			if os.Getenv("MEMBERS") != "" {
				r.addMembership(&table)
			}
			return table, nil
		})
	})
}

func TestFutures(t *testing.T) {
	checkQuorum(t, cc.Options{Disposable: true, Clock: bug == "clock"}, (*replica).askWithFuture)
}

func TestChannels(t *testing.T) {
	checkQuorum(t, cc.Options{Disposable: true, Synctest: bug != "no-bubble"}, (*replica).askWithChannel)
}
