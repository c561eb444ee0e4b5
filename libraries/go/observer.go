package causalcheck

// This file notices t.Error in the second process, so that the failure is charged to a call and can be shrunk.
//
// Package testing has no way to read a test's messages or to take back its failure, so this uses private fields of testing.T, as
// Go 1.19 and 1.26 have them. Each is looked up by name and type. If one is missing, the test stays failed and the process's
// exit status reports that, without a counterexample.

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"strings"
	"sync"
	"testing"
)

// testState points into a testing.T.
type testState struct {
	lock   *sync.RWMutex
	failed *bool
	output *[]byte
}

// observer watches a test. Its zero value is for a program without one.
type observer struct {
	t      *testing.T
	states []testState // of t, then of its ancestors, whose T a table may use as well

	lock       sync.Mutex
	lastOutput string
	unreported string // the first failure that no response has carried
}

// privateField returns nil unless owner is a struct with such a field.
func privateField[T any](owner reflect.Value, name string) *T {
	if owner.Kind() != reflect.Struct {
		return nil
	}
	field := owner.FieldByName(name)
	if !field.IsValid() || field.Type() != reflect.TypeOf((*T)(nil)).Elem() {
		return nil
	}
	return (*T)(field.Addr().UnsafePointer())
}

// follow returns what a field of owner points to, or the zero Value.
func follow(owner reflect.Value, name string) reflect.Value {
	if owner.Kind() != reflect.Struct {
		return reflect.Value{}
	}
	return reflect.Indirect(owner.FieldByName(name))
}

func observe(t *testing.T) *observer {
	o := &observer{t: t}
	for test := reflect.ValueOf(t).Elem(); ; test = follow(test, "parent") {
		state := testState{privateField[sync.RWMutex](test, "mu"), privateField[bool](test, "failed"), privateField[[]byte](test, "output")}
		if state.lock == nil || state.failed == nil || state.output == nil {
			break
		}
		o.states = append(o.states, state)
	}
	o.keepForExit()
	return o
}

// hasNews takes only read locks, which do not order overlapping calls for the race detector.
func (o *observer) hasNews() (found bool) {
	for _, state := range o.states {
		state.lock.RLock()
		found = found || *state.failed || len(*state.output) > 0
		state.lock.RUnlock()
	}
	return found
}

// take returns what the test has logged since the last time, and whether it has failed. It resets both.
func (o *observer) take() (output string, hasFailed bool) {
	if !o.hasNews() {
		return "", false
	}
	o.lock.Lock()
	defer o.lock.Unlock()
	anyFailed := false
	for i, state := range o.states {
		state.lock.Lock()
		logged, failed := string(*state.output), *state.failed
		*state.output, *state.failed = nil, false
		state.lock.Unlock()
		// An ancestor also fails with each of its other subtests, and later gets their reports.
		isOwn := i == 0 || (logged != "" && !strings.Contains(logged, "--- FAIL: "))
		output, hasFailed, anyFailed = output+logged, hasFailed || (failed && isOwn), anyFailed || failed
	}
	fmt.Fprint(os.Stderr, output)
	if anyFailed && !hasFailed && o.unreported == "" {
		o.unreported = "another subtest has failed\n" + output
	}
	if output != "" {
		o.lastOutput = strings.TrimSpace(output)
	}
	return o.lastOutput, hasFailed // t.Error logs before it fails, and an overlapping call may come in between
}

var loggedPlace = regexp.MustCompile(`^(\S+\.go:\d+):\s*`)

// charge returns the assertion that has failed since the last time, and otherwise err.
func (o *observer) charge(err error) error {
	output, hasFailed := o.take()
	if !hasFailed {
		return err
	}
	failure := &defect{kind: "assertion", text: messageIn(output)}
	if found := loggedPlace.FindStringSubmatch(output); found != nil {
		failure.stack = []frame{{o.t.Name(), found[1]}}
	}
	return failure
}

// messageIn returns the messages of a test as one line, without the place of the first.
func messageIn(output string) string {
	if output == "" {
		return "the test gave no message"
	}
	return strings.Join(strings.Fields(loggedPlace.ReplaceAllString(output, "")), " ")
}

// keepForExit keeps a failure that belongs to no call from being charged to the next one.
func (o *observer) keepForExit() {
	output, hasFailed := o.take()
	o.lock.Lock()
	defer o.lock.Unlock()
	if hasFailed && o.unreported == "" {
		o.unreported = "an assertion has failed outside a call\n" + output
	}
}

// finish hands the test back to its runner.
func (o *observer) finish() {
	o.lock.Lock()
	defer o.lock.Unlock()
	if o.unreported != "" {
		o.t.Error(o.unreported)
	}
	o.skipLaterSubtests()
}

// skipLaterSubtests makes -run match nothing more. Those subtests cannot affect the store, and the first process runs them.
func (o *observer) skipLaterSubtests() {
	for _, name := range []string{"context", "tstate"} {
		matcher := follow(follow(reflect.ValueOf(o.t).Elem(), name), "match")
		lock := privateField[sync.Mutex](matcher, "mu")
		matches := privateField[func(string, string) (bool, error)](matcher, "matchFunc")
		if lock != nil && matches != nil {
			lock.Lock()
			*matches = func(string, string) (bool, error) { return false, nil }
			lock.Unlock()
		}
	}
}
