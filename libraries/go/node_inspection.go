package causalcheck

// This file reads the states of nodes, and checks invariants after each event.

import (
	"fmt"
	"reflect"
)

// OfferState sets the function that returns a little plain data about node, such as its role and term. It must change nothing,
// and cannot wait for time or for a message. A failure prints each change of the state.
func OfferState[T any](node AnyNode, state func() T) {
	l, needsCopy := node.ownLife(), !isPlain[T]()
	defer l.enter().Unlock()
	l.state = func() any {
		shallow := state()
		if !needsCopy {
			return &shallow
		}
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
	env.invariants = append(env.invariants, func(after, before []any) error {
		count := len(after)
		both := make([]*T, 2*count)
		for id := range after {
			both[id], both[count+id] = typed(after[id]), typed(before[id])
		}
		return check(both[:count:count], both[count:])
	})
}

func (n *network) note(node *nodeState, kind, text string) {
	if n.env.traces && n.noted < maxTracedSends {
		n.noted++
		n.told.Notes = append(n.told.Notes, n.trace("notes", node.id, kind, text))
	}
}

func (n *network) mayInspect(node *nodeState) bool { return node.life.isAlive && !n.isOver() }

func (n *network) inspect(node *nodeState) {
	if node.life.state != nil && n.mayInspect(node) {
		n.ask(node, n.nodes[node.id:node.id+1])
	}
	for _, way := range node.life.invariants {
		if n.checksVerb && n.openCalls == 0 && n.mayInspect(node) {
			n.checkVerb(node, way)
		}
	}
}

// ask runs readStates on behalf of node.
func (n *network) ask(node *nodeState, nodes []*nodeState) {
	n.inspected = nodes
	n.scheduler.handle(node.life, n.boundReadStates)
	if n.settle(node); n.inspected != nil && !n.isOver() {
		n.lost = "the functions of OfferState and NetworkInvariant cannot wait for time or for a message"
	}
}

// inspectAll is for a bubble, where the timers of any node may have changed its state without an event.
func (n *network) inspectAll() {
	for _, node := range n.nodes {
		if node.life.state != nil && n.mayInspect(node) {
			n.ask(node, n.nodes)
			return
		}
	}
}

// readStates calls the user's code, and so runs without the lock.
func (n *network) readStates() {
	copy(n.statesBefore, n.states)
	for _, node := range n.inspected {
		if l := node.life; l.state != nil && l.isAlive {
			if n.states[node.id] = l.state(); n.env.traces {
				l.noteState(textOf(n.states[node.id]))
			}
			if n.watchedFields != nil {
				l.watch(n.states[node.id])
			}
		}
	}
	for _, invariant := range n.env.invariants {
		if err := invariant(n.states, n.statesBefore); err != nil {
			n.told.Broken = []any{n.changedNode().id, err.Error()}
			break
		}
	}
	n.inspected = nil
}

func (n *network) changedNode() *nodeState {
	for _, node := range n.inspected {
		if !reflect.DeepEqual(n.states[node.id], n.statesBefore[node.id]) {
			return node
		}
	}
	return n.inspected[0]
}

func (l *life) noteState(text string) {
	defer l.enter().Unlock()
	if text != l.stateText {
		l.stateText = text
		l.network.note(l.node, "state", text)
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
