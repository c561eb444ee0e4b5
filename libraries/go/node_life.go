package causalcheck

// This file starts and ends the lives of a node, and keeps their timers and waiting goroutines.

import (
	"context"
	"runtime"
	"sync"
	"time"
)

const (
	wallClockStart = 1_767_225_600_000 // in milliseconds since 1970
	maxTimer       = 1 << 31
)

// nodeState is what outlasts a crash.
type nodeState struct {
	id            int
	life          *life // the latest
	kept          any   // a pointer
	disk          disk
	inbox         []*event
	isPaused      bool
	keepsMessages bool
	skew          int64
	drawnAt       int64
	draws         uint32 // at that time
}

// life lasts from a start of a node to its crash.
type life struct {
	network   *network
	node      *nodeState
	isAlive   bool
	store     *store // nil before the start has returned, and after it is closed
	onMessage func() // handles received
	received  *event
	onConnect func(peer int)
	waiters   []*waiter
	context   context.Context
	cancel    func()

	lastSyncDue int64
	syncing     [][]diskWrite // of each sync that has not ended: its write, and then those that have overtaken it
	watched     watchedState
	state       func() any // returns a pointer to a copy
	stateText   string
	invariants  []string // the ways of that verb
}

// enter takes the network's lock for a call from the user's code, and returns it.
func (l *life) enter() *sync.Mutex {
	l.network.lock.Lock()
	l.network.scheduler.notice(l)
	return &l.network.lock
}

// guard runs the user's code, without the lock. If that panics or calls t.Fatal, the run fails.
// A dead node cannot fail: its code only unwinds, and a real crash would not have run it.
func (l *life) guard(code func()) {
	hasReturned := false
	defer func() {
		if hasReturned {
			return
		}
		panicked := recover()
		defer l.enter().Unlock()
		if l.isAlive {
			l.network.fail(l.node, l.network.test.defectOf(panicked))
		}
	}()
	code()
	hasReturned = true
}

// spawn schedules code that may wait.
func (l *life) spawn(code func()) { l.network.scheduler.spawn(l, code) }

func (n *network) start(node *nodeState) {
	n.mark(node)
	l := &life{network: n, node: node, isAlive: true}
	l.context, l.cancel = context.WithCancel(context.Background())
	node.life = l
	kept := node.kept
	l.spawn(func() {
		described, err := n.env.nodes.start(l, kept)
		defer l.enter().Unlock()
		if err == nil && len(described.methods) == 0 {
			err = misuse("the function that starts a node has to return its table, with verbs such as Put and Get")
		}
		if err != nil {
			n.fail(node, err)
			return
		}
		l.store = &store{description: described, env: n.env, test: n.test, life: l, tokens: &n.tokens}
		l.store.root.start(described.methods)
		l.invariants = described.methods.ways("invariant")
	})
	n.settle(node)
	if l.store == nil {
		n.fail(node, misuse("the function that starts a node cannot wait; do that in Node.Go"))
	}
	n.resume(node)
}

// die makes the node lose what its code writes from now on.
func (l *life) die() {
	if !l.isAlive {
		return
	}
	l.node.kept = l.copyOfKept(l.node.kept)
	l.end()
}

// end wakes the waiting goroutines, which then exit.
func (l *life) end() {
	l.isAlive = false
	l.cancel()
	for len(l.waiters) > 0 {
		l.waiters[0].wake()
	}
}

// close frees what the table holds, and ignores errors. Each part has its own goroutine, because a Close that waits never returns.
func (l *life) close() {
	l.end()
	l.network.scheduler.settle()
	s := l.store
	if s == nil {
		return
	}
	l.store = nil
	apart := func(closing func() error) {
		l.spawn(func() { _ = closing() })
		l.network.scheduler.settle()
	}
	apart(func() error { return s.releaseHandles("") })
	for _, conn := range append(s.clients.descending(), &s.root) {
		conn := conn
		apart(func() error { return s.closeConnection(conn) })
	}
}

// takeTurn waits for the earlier holders of a latch, and returns what lets the next one go on.
func (l *life) takeTurn(last **Future[struct{}]) (release func()) {
	own, lock := &Future[struct{}]{life: l}, l.enter()
	before, isAlive := *last, l.isAlive
	*last = own
	if lock.Unlock(); before != nil && isAlive {
		before.Wait()
	}
	return func() { own.Resolve(struct{}{}) }
}

func (l *life) setTimer(delay time.Duration, fire func(), repeats bool) (cancel func()) {
	defer l.enter().Unlock()
	if !l.isAlive {
		return func() {}
	}
	timer := &event{node: l.node, life: l, fire: fire}
	if repeats {
		timer.period = wholeMillis(delay)
	}
	l.network.scheduleTimer(timer, wholeMillis(delay))
	return func() {
		defer l.enter().Unlock()
		timer.isCancelled = true
	}
}

func wholeMillis(delay time.Duration) int64 {
	switch {
	case delay <= time.Millisecond:
		return 1
	case delay >= maxTimer*time.Millisecond:
		return maxTimer
	}
	return (delay + time.Millisecond - 1).Milliseconds()
}

func (l *life) random() uint64 {
	node, clock := l.node, l.network.clock
	if node.drawnAt != clock {
		node.drawnAt, node.draws = clock, 0
	}
	a, b := uint32(clock), uint32(node.id)<<24|node.draws
	node.draws++
	a ^= mix(b + l.network.env.seed)
	b ^= mix(a + 0x9e3779b9)
	a ^= mix(b + 0x3c6ef372)
	b ^= mix(a + 0xdaa66d2b)
	return uint64(a)<<32 | uint64(b)
}

func mix(x uint32) uint32 {
	x = (x ^ x>>16) * 0x21f0aaad
	x = (x ^ x>>15) * 0x735a2d97
	return x ^ x>>15
}

// waiter is one wait of one goroutine. Its methods need the network's lock.
type waiter struct {
	life *life
	task task
}

func (l *life) newWaiter() *waiter {
	w := &waiter{l, l.network.scheduler.current()}
	if !l.isAlive {
		runtime.Goexit()
	}
	l.waiters = append(l.waiters, w)
	return w
}

func (w *waiter) wait() {
	if w.life.network.scheduler.park(w.task); !w.life.isAlive {
		runtime.Goexit()
	}
}

func (w *waiter) waitFor(limit time.Duration) {
	timer := &event{node: w.life.node, life: w.life, fire: func() {
		defer w.life.enter().Unlock()
		w.wake()
	}}
	w.life.network.scheduleTimer(timer, wholeMillis(limit))
	w.wait()
	timer.isCancelled = true
}

// wake does nothing the second time.
func (w *waiter) wake() {
	for i, other := range w.life.waiters {
		if other == w {
			w.life.waiters = append(w.life.waiters[:i], w.life.waiters[i+1:]...)
			w.life.network.scheduler.unpark(w.task)
			return
		}
	}
}
