package causalcheck

// This file handles user code that does not return, because it panics or calls t.Fatal or t.Skip.
//
// Such code may leave a lock held and the store half changed, so no further call is made. The process prints the defect, lets the test
// run its cleanups, and exits. The program reports that as a crash in the open call, and starts a new process.

import (
	"errors"
	"fmt"
	"os"
	"reflect"
	"runtime"
	"strings"
	"time"
)

const (
	maxFrames      = 8
	maxDyingTime   = 2 * time.Second // a cleanup may wait for a lock that the panic has left held
	exitAfterPanic = 2               // as Go's runtime does
)

var errDied = errors.New("causalcheck: a call of the store did not return")

type frame struct{ function, place string }

func (f frame) String() string { return f.function + " (" + f.place + ")" }

func frameAt(function, file string, line int) frame {
	return frame{function, fmt.Sprintf("%s:%d", strings.TrimPrefix(file, startFolder+"/"), line)}
}

// defect is a panic, a failed assertion or a skip.
type defect struct {
	kind, text string
	stack      []frame
}

func (d *defect) Error() string { return d.text }

// isUsers reports whether a function lies outside the runtime, package testing and this package.
func isUsers(function string) bool {
	own := reflect.TypeOf(frame{}).PkgPath() + "."
	return !strings.HasPrefix(function, own) && !strings.HasPrefix(function, "runtime.") && !strings.HasPrefix(function, "testing.")
}

// userFrames returns the user's part of this goroutine's stack.
func userFrames() (stack []frame) {
	counters := make([]uintptr, 64)
	frames := runtime.CallersFrames(counters[:runtime.Callers(0, counters)])
	for hasMore := true; hasMore && len(stack) < maxFrames; {
		var next runtime.Frame
		if next, hasMore = frames.Next(); isUsers(next.Function) {
			stack = append(stack, frameAt(next.Function, next.File, next.Line))
		}
	}
	return stack
}

// start runs action on a new goroutine, and calls onDefect if it does not return. With passesPanics, a panic goes on instead.
func (o *observer) start(action func(), passesPanics bool, onDefect func(*defect)) {
	go func() {
		hasReturned := false
		defer func() {
			if !hasReturned && !(passesPanics && isPanicking()) {
				onDefect(o.defectOf(recover()))
			}
		}()
		action()
		hasReturned = true
	}()
}

// isPanicking tells a panic from runtime.Goexit without recovering. A deferred function has to call it directly.
func isPanicking() bool {
	counter, _, _, _ := runtime.Caller(2)
	return runtime.FuncForPC(counter).Name() == "runtime.gopanic"
}

func (o *observer) defectOf(panicked any) *defect {
	if panicked != nil {
		return &defect{"panic", fmt.Sprint(panicked), userFrames()}
	}
	output, hasFailed := o.take()
	if !hasFailed && o.t != nil && o.t.Skipped() {
		return &defect{"skip", messageIn(output), userFrames()}
	}
	return &defect{"assertion", messageIn(output), userFrames()}
}

// try returns the error or the defect of action. It is for code after which the process can go on.
func (o *observer) try(action func() error) error {
	ended := make(chan error)
	o.start(func() { ended <- o.charge(action()) }, false, func(d *defect) { ended <- d })
	return <-ended
}

// supervisor starts the goroutines that call the store.
type supervisor struct {
	*observer
	defects chan *defect // holds the first one
	// The runtime itself reports the panic of a store in a folder, because fingerprints of known failures are made from that text.
	passesPanics bool
}

func (s supervisor) spawn(action func()) { s.start(action, s.passesPanics, s.die) }

// die makes run report a defect, unless there has been one before.
func (s supervisor) die(d *defect) {
	select {
	case s.defects <- d:
	default:
	}
}

// run returns when action does, or when any spawned goroutine meets a defect.
func (s supervisor) run(action func() error) error {
	ended := make(chan error, 1)
	s.spawn(func() { ended <- action() })
	select {
	case err := <-ended:
		return err
	case d := <-s.defects:
		if fmt.Fprint(os.Stderr, d.report()); s.t == nil {
			os.Exit(exitAfterPanic)
		}
		time.AfterFunc(maxDyingTime, func() { os.Exit(exitAfterPanic) })
		return errDied
	}
}

// report has the form in which Go's runtime prints a panic, because the program reads those anyway.
func (d *defect) report() string {
	headline := map[string]string{
		"panic":     "panic: ",
		"assertion": "Assertion failed: ",
		"skip":      "fatal error: a test can skip only before Check, or while it makes its first store: ",
	}
	text := "\n" + headline[d.kind] + d.text + "\n\n"
	for _, f := range d.stack {
		text += f.function + "()\n\t" + f.place + "\n"
	}
	return text + "\n"
}
