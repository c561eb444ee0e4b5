package causalcheck

import (
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"time"
)

const (
	stuckAfter   = 250 * time.Millisecond
	maxStackDump = 4 << 20
)

// lockStep lets one goroutine run at a time, in the order in which they became ready. Handlers run on the goroutine of the loop.
type lockStep struct {
	network     *network
	ready       []task
	running     task // nil in the loop and in a handler
	yielded     chan struct{}
	isUsersTurn bool
	turns       int
	idle        []*worker
}

// worker is a goroutine for one piece of code after another. A new one for each would spend most of its time on growing its stack.
type worker struct {
	resume task
	life   *life
	code   func()
}

func newLockStep(n *network) scheduler { return &lockStep{network: n, yielded: make(chan struct{})} }

func (s *lockStep) host(loop func()) {
	done, watchdog := make(chan struct{}), time.NewTicker(stuckAfter)
	defer watchdog.Stop()
	go func() {
		defer close(done) // t.Fatal in a handler ends this goroutine
		loop()
	}()
	for seen := -1; ; {
		select {
		case <-done:
			return
		case <-watchdog.C:
			seen = s.reportIfStuck(seen)
		}
	}
}

// reportIfStuck ends the process if the user's code is blocked, and is still in the turn that was seen before. It returns the turn.
func (s *lockStep) reportIfStuck(seen int) int {
	s.network.lock.Lock()
	defer s.network.lock.Unlock()
	if s.isUsersTurn && s.turns == seen && s.network.failure == nil {
		if reason, stack := blockedUsersCode(); reason != "" {
			s.network.test.die(&defect{"panic", "a node is blocked in " + reason + "; wait with a Future or Node.Sleep and hold no mutex " +
				"meanwhile, or set Options.Synctest", stack})
		}
	}
	return s.turns
}

// blockedUsersCode finds the goroutine that has the turn in a dump of all stacks. The reason is empty unless it waits for another one.
func blockedUsersCode() (reason string, stack []frame) {
	blocked := regexp.MustCompile(`^goroutine .*\[(chan \w+|select|semacquire|sync\.[\w.]+|sleep)`)
	for _, goroutine := range allGoroutines() {
		state := blocked.FindStringSubmatch(goroutine)
		if state == nil || !strings.Contains(goroutine, ".(*life).guard(") ||
			strings.Contains(goroutine, ".(*lockStep).park(") || strings.Contains(goroutine, ".(*life).enter(") {
			continue
		}
		return state[1], userFramesIn(goroutine)
	}
	return "", nil
}

// allGoroutines returns the state and the stack of each, as the runtime prints them.
func allGoroutines() []string {
	dump := make([]byte, maxStackDump)
	return strings.Split(string(dump[:runtime.Stack(dump, true)]), "\n\n")
}

func userFramesIn(goroutine string) (stack []frame) {
	for _, found := range regexp.MustCompile(`(?m)^(\S+)\(.*\)\n\t(.*):(\d+)`).FindAllStringSubmatch(goroutine, -1) {
		if line, err := strconv.Atoi(found[3]); err == nil && isUsers(found[1]) && len(stack) < maxFrames {
			stack = append(stack, frameAt(found[1], found[2], line))
		}
	}
	return stack
}

func (s *lockStep) stop() error {
	for _, w := range s.idle {
		close(w.resume)
	}
	return nil
}

func (s *lockStep) beginUsersTurn(running task) {
	s.running, s.isUsersTurn = running, true
	s.turns++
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
	if len(s.idle) == 0 {
		s.idle = append(s.idle, &worker{resume: make(task, 1)})
		go s.work(s.idle[0])
	}
	w := s.idle[len(s.idle)-1]
	s.idle, w.life, w.code = s.idle[:len(s.idle)-1], l, code
	s.unpark(w.resume)
}

func (s *lockStep) work(w *worker) {
	for range w.resume {
		s.perform(w)
	}
}

func (s *lockStep) perform(w *worker) {
	defer func() { s.yielded <- struct{}{} }() // also if the goroutine exits
	w.life.guard(w.code)
	s.network.lock.Lock()
	defer s.network.lock.Unlock()
	s.idle = append(s.idle, w)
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
