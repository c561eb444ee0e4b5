//go:build go1.25

package causalcheck

import (
	"errors"
	"fmt"
	"math/rand"
	"os"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const (
	yieldsBeforeCrash = 100
	looksUntilStuck   = 2
	timeToEnd         = time.Minute // in the bubble, for goroutines that end after a timeout
)

// bubble runs the loop and the nodes in a bubble of testing/synctest, whose clock is the network's.
//
// The bubble's time moves only while the loop sleeps in advance. Between requests the loop waits on a channel from outside the bubble,
// which does not count as idle.
type bubble struct {
	network     *network
	loops       chan func()
	done        chan struct{} // after each of those
	ended       chan error
	label       string // in the state of each of its goroutines
	isStuck     bool
	isAdvancing bool

	// Made inside the bubble.
	jobs  chan worker // for idle goroutines, whose stacks have already grown
	alarm *time.Timer
	used  chan struct{} // holds a value once the user's code has used its node
}

func init() { newBubble = startBubble }

// Bubbles need the timers of Go 1.23, which an older go.mod turns off. From Go 1.24 on, rand.Seed does nothing by default.
var setGoDebug = sync.OnceFunc(func() {
	_ = os.Setenv("GODEBUG", strings.TrimPrefix(os.Getenv("GODEBUG")+",asynctimerchan=0,randseednop=0", ",")) // the name is valid
})

func startBubble(n *network) scheduler {
	setGoDebug()
	// This empties every sync.Pool. A timer or a channel from an earlier bubble would end the process.
	runtime.GC()
	runtime.GC()
	rand.Seed(int64(n.env.seed))
	b := &bubble{network: n, loops: make(chan func()), done: make(chan struct{}, 1), ended: make(chan error, 1)}
	go func() {
		defer func() { b.ended <- leakOf(recover()) }()
		synctest.Test(n.test.t, func(*testing.T) { b.serve() })
	}()
	return b
}

func leakOf(panicked any) error {
	if panicked == nil {
		return nil
	}
	if !strings.HasPrefix(fmt.Sprint(panicked), "deadlock") {
		panic(panicked)
	}
	return errors.New("goroutines of the nodes are left; end them in Close, or when Node.Context is done")
}

func (b *bubble) serve() {
	time.Sleep(time.Until(time.UnixMilli(wallClockStart)))
	b.jobs, b.alarm, b.used = make(chan worker), time.NewTimer(0), make(chan struct{}, 1)
	state := make([]byte, 128)
	b.label = string(bubbleLabel.Find(state[:runtime.Stack(state, false)]))
	for loop := range b.loops {
		loop()
		b.done <- struct{}{}
	}
	close(b.jobs)
	time.Sleep(timeToEnd)
}

// host gives a bubble up whose time cannot move. Its goroutines stay blocked until the process ends.
func (b *bubble) host(loop func()) {
	if b.isStuck {
		return
	}
	b.loops <- loop
	watchdog := time.NewTicker(stuckAfter)
	defer watchdog.Stop()
	for looks, seen := 0, [2]int64{}; !b.isStuck; {
		select {
		case <-b.done:
			return
		case <-watchdog.C:
		}
		n, wait := b.network, b.waitThatStopsTime()
		n.lock.Lock()
		if now := [2]int64{n.tick, n.clock}; wait == "" || now != seen {
			looks, seen = 0, now
		} else if looks++; looks == looksUntilStuck {
			b.isStuck, n.lost = true, "testing/synctest cannot simulate the nodes: time stands still while a goroutine waits in "+wait
		}
		n.lock.Unlock()
	}
}

var (
	bubbleLabel    = regexp.MustCompile(`synctest bubble \d+`)
	goroutineState = regexp.MustCompile(`^goroutine [^[]*\[([^,\]]*)`)
	blockedState   = regexp.MustCompile(`^(chan |select|semacquire|sync\.|IO wait)`)
)

// waitThatStopsTime names a wait for a mutex, or for something outside the bubble. It is empty while any goroutine can run.
func (b *bubble) waitThatStopsTime() (wait string) {
	for _, goroutine := range allGoroutines() {
		state := goroutineState.FindStringSubmatch(goroutine)
		if state == nil || bubbleLabel.FindString(goroutine) != b.label || strings.Contains(state[1], "(durable)") {
			continue
		}
		if !blockedState.MatchString(state[1]) {
			return ""
		}
		for _, f := range userFramesIn(goroutine) {
			if wait == "" && !strings.HasPrefix(f.function, "sync.") && !strings.HasPrefix(f.function, "internal/") {
				wait = state[1] + ", at " + f.String()
			}
		}
	}
	return wait
}

func (b *bubble) stop() error {
	if b.isStuck {
		return nil
	}
	close(b.loops)
	return <-b.ended
}

func (b *bubble) handle(l *life, code func()) { b.spawn(l, code) }

func (b *bubble) spawn(l *life, code func()) {
	select {
	case b.jobs <- worker{life: l, code: code}:
	default:
		go func() {
			l.guard(code)
			for job := range b.jobs {
				job.life.guard(job.code)
			}
		}()
	}
}

func (b *bubble) settle() {
	b.network.lock.Unlock()
	synctest.Wait()
	b.network.lock.Lock()
}

func (b *bubble) advance(to int64) {
	select {
	case <-b.used:
	default:
	}
	b.alarm.Reset(time.Until(time.UnixMilli(wallClockStart + to)))
	b.isAdvancing = true
	b.network.lock.Unlock()
	select {
	case <-b.alarm.C:
	case <-b.used:
	}
	synctest.Wait()
	b.network.lock.Lock()
	b.isAdvancing = false
	b.readClock()
	b.network.inspectAll()
}

func (b *bubble) readClock() { b.network.clock = time.Now().UnixMilli() - wallClockStart }

func (b *bubble) notice(l *life) {
	if b.readClock(); b.isAdvancing { // no event has marked the output
		b.network.mark(l.node)
	}
	select {
	case b.used <- struct{}{}:
	default:
	}
}

// prepareCrash lets the other goroutines run until they block, so that none is in the middle of a write to Kept.
// The race detector would still report the copy, so with it the node dies only when all have blocked.
func (b *bubble) prepareCrash() bool {
	if hasRaceDetector {
		return false
	}
	b.network.lock.Unlock()
	defer b.network.lock.Lock()
	for range yieldsBeforeCrash {
		runtime.Gosched()
	}
	return true
}

func (b *bubble) current() task { return make(task, 1) }
func (b *bubble) unpark(t task) { t <- struct{}{} }

func (b *bubble) park(own task) {
	b.network.lock.Unlock()
	<-own
	b.network.lock.Lock()
}
