package causalcheck

// This file has what the code of a simulated node gets. network.go has the loop behind it.

import (
	"context"
	"fmt"
	"time"
)

const maxNodes = 16

// Nodes makes a store of count nodes on a simulated network. Return its result from the function that Check or Serve takes.
// start is called for each node, and again after each crash. The test needs Options.Disposable.
//
//	return causalcheck.Nodes(env, 3, func(node *causalcheck.Node[Message, Disk]) (causalcheck.Strings, error) {
//		replica := NewReplica(node.ID, node.Peers, node.Kept, node.Send)
//		node.OnMessage(replica.Receive)
//		node.Every(50*time.Millisecond, replica.Resend)
//		return causalcheck.Strings{Put: replica.Put, Get: replica.Get}, nil
//	})
//
// Only one handler, timer or verb runs at a time. A verb waits with a Future or Node.Sleep, and must not hold a mutex meanwhile.
// Code with goroutines, channels or timers of its own needs Options.Synctest.
func Nodes[M, S any, K, V Data](env *Env, count int, start func(*Node[M, S]) (Table[K, V], error)) (Table[K, V], error) {
	if count < 2 || count > maxNodes || start == nil {
		return Table[K, V]{}, misuse(fmt.Sprintf("Nodes needs a number from 2 to %d, and a function that starts one node", maxNodes))
	}
	env.nodes = &nodeSet{count, func() any { return new(S) }, func(l *life, kept any) (description, error) {
		node := &Node[M, S]{ID: l.node.id, Kept: kept.(*S), life: l}
		for id := 0; id < count; id++ {
			if id != node.ID {
				node.Peers = append(node.Peers, id)
			}
		}
		return erased(func(*Env) (Table[K, V], error) { return start(node) })(env)
	}}
	return Table[K, V]{}, nil
}

// nodeSet has the arguments of Nodes, without their types.
type nodeSet struct {
	count   int
	newKept func() any
	start   func(l *life, kept any) (description, error)
}

// Node is what one node gets at each start. M is the type of its messages, and S that of the data that it keeps.
//
// Both are copied deeply, with their unexported fields, so they cannot hold channels or functions.
// A copy has unlocked mutexes, and shares its errors with the original.
type Node[M, S any] struct {
	ID    int   // from 0
	Peers []int // the other nodes, in ascending order
	Kept  *S    // zero at the first start; later a copy of what it was at the crash, or at the last Sync if it needs one

	life *life
}

// AnyNode is a *Node with any types.
type AnyNode interface{ ownLife() *life }

func (n *Node[M, S]) ownLife() *life { return n.life }

// Send sends a copy of message, and never waits. A node may send to itself.
func (n *Node[M, S]) Send(to int, message M) {
	e := n.life.network.spareMessage()
	if e.message == nil {
		e.message = new(M)
	}
	*e.message.(*M) = message
	n.life.send(to, e)
}

// OnMessage sets the handler of messages. Like a timer, it cannot wait, but it can call Go.
func (n *Node[M, S]) OnMessage(handler func(from int, message M)) {
	defer n.life.enter().Unlock()
	n.life.onMessage = func() {
		e := n.life.received
		handler(e.peer, *e.message.(*M))
	}
}

// OnConnect sets the handler for a new connection to peer, if Contract.Links is "tcp". What was sent to peer before may be lost.
func (n *Node[M, S]) OnConnect(handler func(peer int)) {
	defer n.life.enter().Unlock()
	n.life.onConnect = handler
}

// After calls fire once. All durations are rounded up to whole milliseconds.
func (n *Node[M, S]) After(delay time.Duration, fire func()) (cancel func()) {
	return n.life.setTimer(delay, fire, false)
}

// Every calls fire repeatedly.
func (n *Node[M, S]) Every(period time.Duration, fire func()) (cancel func()) {
	return n.life.setTimer(period, fire, true)
}

// Go runs task on a goroutine that may wait as a verb does.
func (n *Node[M, S]) Go(task func()) {
	defer n.life.enter().Unlock()
	if n.life.isAlive {
		n.life.spawn(task)
	}
}

// Sleep waits in virtual time. A crash ends it as it ends Future.Wait.
func (n *Node[M, S]) Sleep(duration time.Duration) { NewFuture[struct{}](n).WaitFor(duration) }

// Now returns the node's wall clock, which can be off and can jump.
func (n *Node[M, S]) Now() time.Time {
	defer n.life.enter().Unlock()
	return time.UnixMilli(wallClockStart + n.life.network.clock + n.life.node.skew).UTC()
}

// Monotonic returns the time since the start of the run, on a clock that never jumps.
func (n *Node[M, S]) Monotonic() time.Duration {
	defer n.life.enter().Unlock()
	return time.Duration(n.life.network.clock) * time.Millisecond
}

// Random returns 64 random bits, which a replay repeats.
func (n *Node[M, S]) Random() uint64 {
	defer n.life.enter().Unlock()
	return n.life.random()
}

// Context is cancelled when the node crashes or the run ends. With Options.Synctest, goroutines can use it to end.
func (n *Node[M, S]) Context() context.Context { return n.life.context }

// Future is a value that a verb can wait for, and that a handler or timer of the same node provides.
type Future[T any] struct {
	life       *life
	value      T
	isResolved bool
	waiters    []*waiter
}

// NewFuture returns a future without a value.
func NewFuture[T any](node AnyNode) *Future[T] { return &Future[T]{life: node.ownLife()} }

// Resolve sets the value, unless there is one already. A nil future ignores it, so a late response needs no special case.
func (f *Future[T]) Resolve(value T) {
	if f == nil {
		return
	}
	defer f.life.enter().Unlock()
	if !f.isResolved {
		f.value, f.isResolved = value, true
		for _, w := range f.waiters {
			w.wake()
		}
	}
}

// Wait returns the value once there is one. If the node crashes first, the goroutine ends with runtime.Goexit, as after t.Fatal.
func (f *Future[T]) Wait() T {
	defer f.life.enter().Unlock()
	if !f.isResolved {
		f.newWaiter().wait()
	}
	return f.value
}

// WaitFor is Wait with a limit in virtual time.
func (f *Future[T]) WaitFor(limit time.Duration) (value T, isResolved bool) {
	defer f.life.enter().Unlock()
	if !f.isResolved {
		f.newWaiter().waitFor(limit)
	}
	return f.value, f.isResolved
}

func (f *Future[T]) newWaiter() *waiter {
	w := f.life.newWaiter()
	f.waiters = append(f.waiters, w)
	return w
}
