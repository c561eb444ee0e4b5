package causalcheck

// This file reads the states of nodes, and checks invariants after each event.

import (
	"fmt"
	"reflect"
)

// OfferState sets the function that returns a little plain data about node, such as its role and term. It must change nothing,
// and cannot wait for time or for a message. A failure prints each change of the state.
func OfferState[T any](node AnyNode, state func() T) {
	l := node.ownLife()
	defer l.enter().Unlock()
	l.state = func() any {
		shallow := state()
		copied, err := deepen(&shallow)
		if err != nil {
			panic("the state " + err.Error())
		}
		return copied
	}
}

// NetworkInvariant adds a rule that is checked after every event. Call it before Nodes. It gets the states of OfferState after the event
// and before it, by the ID of the node, and must not change them. The state of a node that is down is nil. An error fails the test.
func NetworkInvariant[T any](env *Env, check func(after, before []*T) error) {
	typed := func(state any) *T {
		own, ok := state.(*T)
		if !ok && state != nil {
			panic(fmt.Sprintf("NetworkInvariant takes []%T, but the states of OfferState are []%T", own, state))
		}
		return own
	}
	env.invariants = append(env.invariants, func(after, before []any) error { return check(mapped(after, typed), mapped(before, typed)) })
}

func (n *network) note(node *nodeState, kind, text string) {
	if n.env.traces && n.noted < maxTracedSends {
		n.noted++
		n.told.Notes = append(n.told.Notes, []any{n.tick, n.clock, node.id, kind, text})
	}
}

func (n *network) mayInspect(node *nodeState) bool { return node.life.isAlive && !n.isOver() }

func (n *network) inspect(node *nodeState) {
	if node.life.state != nil {
		copy(n.statesBefore, n.states)
		n.readState(node)
		n.checkStates(node)
	}
	for _, way := range node.life.invariants {
		if n.checksVerb && n.openCalls == 0 && n.mayInspect(node) {
			n.checkVerb(node, way)
		}
	}
}

// inspectAll is for a bubble, where the timers of any node may have changed its state without an event.
func (n *network) inspectAll() {
	copy(n.statesBefore, n.states)
	for _, node := range n.nodes {
		n.readState(node)
	}
	for id, node := range n.nodes {
		if !reflect.DeepEqual(n.states[id], n.statesBefore[id]) {
			n.checkStates(node)
			return
		}
	}
}

// ask runs the user's code, and reports whether the run goes on with its result.
func (n *network) ask(node *nodeState, code func()) bool {
	if !n.mayInspect(node) {
		return false
	}
	hasReturned := false
	n.scheduler.handle(node.life, func() {
		code()
		hasReturned = true
	})
	if n.settle(node); !hasReturned && !n.isOver() {
		n.lost = "the functions of OfferState and NetworkInvariant cannot wait for time or for a message"
	}
	return !n.isOver()
}

func (n *network) readState(node *nodeState) {
	l := node.life
	if l.state == nil {
		return
	}
	var state any
	var text string
	read := func() {
		if state = l.state(); n.env.traces {
			text = textOf(state)
		}
	}
	if !n.ask(node, read) {
		return
	}
	if n.states[node.id] = state; text != l.stateText {
		l.stateText = text
		n.note(node, "state", text)
	}
}

func (n *network) checkStates(node *nodeState) {
	for _, invariant := range n.env.invariants {
		var broken []any
		check := func() {
			if err := invariant(n.states, n.statesBefore); err != nil {
				broken = []any{node.id, err.Error()}
			}
		}
		if n.ask(node, check) {
			n.told.Broken = broken
		}
	}
}

// checkVerb calls the node's own table. A connection would take a session token early, and later hand back a stale one.
func (n *network) checkVerb(node *nodeState, way string) {
	s, tick, result := node.life.store, n.tick, make(chan error, 1)
	node.life.spawn(func() {
		_, err := s.methods.call(way)
		result <- err
	})
	if n.settle(node); len(result) == 0 || n.tick != tick {
		n.checksVerb = false
	} else if err := <-result; err != nil && statusOf(err) == "threw" {
		n.fail(node, err, originOf(reflect.ValueOf(s.table), way)...)
	}
}
