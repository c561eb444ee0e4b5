package causalcheck

import (
	"fmt"
	"os"
	"time"
)

const (
	stuckAfter = 3 * time.Second
	stuckHint  = "causalcheck: the nodes seem to be stuck. Their code can wait only with a Future or Node.Sleep, and must not hold a mutex " +
		"meanwhile. Channels and goroutines of their own need Options.Synctest."
)

// lockStep lets one goroutine run at a time, in the order in which they became ready. Handlers run on the goroutine of the loop.
type lockStep struct {
	network     *network
	ready       []task
	running     task // nil in the loop and in a handler
	yielded     chan struct{}
	isUsersTurn bool
}

func newLockStep(n *network) scheduler { return &lockStep{network: n, yielded: make(chan struct{})} }

func (s *lockStep) host(loop func()) {
	defer time.AfterFunc(stuckAfter, func() { fmt.Fprintln(os.Stderr, stuckHint) }).Stop()
	done := make(chan struct{})
	go func() {
		defer close(done) // t.Fatal in a handler ends this goroutine
		loop()
	}()
	<-done
}

func (s *lockStep) stop() error { return nil }

func (s *lockStep) beginUsersTurn(running task) {
	s.running, s.isUsersTurn = running, true
	s.network.lock.Unlock()
}

func (s *lockStep) endUsersTurn() {
	s.network.lock.Lock()
	s.running, s.isUsersTurn = nil, false
}

func (s *lockStep) handle(l *life, code func()) {
	s.beginUsersTurn(nil)
	defer s.endUsersTurn()
	l.guard(code)
}

func (s *lockStep) spawn(l *life, code func()) {
	own := make(task, 1)
	s.unpark(own)
	go func() {
		defer func() { s.yielded <- struct{}{} }()
		<-own
		l.guard(code)
	}()
}

// settle stops at a failure, since a panic may have left a mutex locked. The remaining goroutines run when the lives have ended.
func (s *lockStep) settle() {
	for len(s.ready) > 0 && (s.network.failure == nil || s.network.isClosing) {
		next := s.ready[0]
		s.ready = s.ready[1:]
		s.beginUsersTurn(next)
		next <- struct{}{}
		<-s.yielded
		s.endUsersTurn()
	}
}

func (s *lockStep) advance(to int64) { s.network.clock = to }

func (s *lockStep) notice(l *life) {
	if !s.isUsersTurn && l.isAlive {
		s.network.fail(l.node, &defect{"panic", "a node was used by a goroutine of its own; use Node.Go, or Options.Synctest", userFrames()})
	}
}

func (s *lockStep) prepareCrash() bool { return true }

func (s *lockStep) current() task {
	if s.running == nil {
		panic("only a verb or a task of Node.Go can wait, and not a handler, a timer or a goroutine of the node's own")
	}
	return s.running
}

func (s *lockStep) park(own task) {
	s.network.lock.Unlock()
	s.yielded <- struct{}{}
	<-own
	s.network.lock.Lock()
}

func (s *lockStep) unpark(t task) { s.ready = append(s.ready, t) }
