package causalcheck

// This file takes the calls of clients to the nodes of a network.

import (
	"fmt"
	"sort"
)

type networkCall struct {
	call
	number   int
	tries    int
	node     *nodeState
	moves    int // of its client, when it was made
	hasEnded bool

	// Once the verb has returned.
	result  any
	problem []any
}

// whereabouts says where a client has moved to. The zero value is for one that is at home.
type whereabouts struct {
	node  *nodeState
	moves int
}

// callOf converts a call that was decoded as a part of a step.
func callOf(wire Args) call {
	c := call{client: wire.String(0), method: wire.String(1), args: wire[3].([]any)}
	if len(wire) > 4 {
		c.on = wire[4]
	}
	if len(wire) > 5 {
		c.handle, _ = wire[5].(float64)
	}
	return c
}

func (n *network) addCall(home *nodeState, tries int, made call) {
	c := &networkCall{call: made, number: len(n.calls), tries: tries, node: home, moves: n.moved[made.client].moves}
	n.calls = append(n.calls, c)
	n.openCalls++
	if c.method == "reconnect" {
		n.reconnect(c)
		return
	}
	if moved := n.moved[c.client].node; moved != nil {
		c.node = moved
	}
	n.queue.add(&event{due: n.clock, node: c.node, call: c})
}

func (n *network) reconnect(c *networkCall) {
	if moved := n.moved[c.args.String(0)].node; moved != nil {
		c.node = moved
	}
	n.beginCall(c)
	if n.settle(c.node); c.result == true {
		n.moved[c.client] = whereabouts{n.nodeAfter(c.node), c.moves + 1}
	}
	n.endFinished()
}

func (n *network) nodeAfter(node *nodeState) *nodeState { return n.nodes[(node.id+1)%len(n.nodes)] }

func (n *network) beginCall(c *networkCall) {
	l, s := c.node.life, c.node.life.store
	if !l.isAlive {
		n.endCall(c, nil, []any{"rejected", fmt.Sprintf("n%d is down", c.node.id)})
		return
	}
	if c.moves != n.moved[c.client].moves {
		n.endCall(c, nil, []any{"failed", "its client has moved"})
		return
	}
	l.spawn(func() {
		result, err := s.call(c.call)
		var problem []any
		if err = n.test.charge(err); err != nil {
			result, problem = nil, s.problem(c.call, err)
		}
		defer l.enter().Unlock()
		if l.isAlive {
			c.result, c.problem = encode(result, s.contract.Binary), problem
			n.finished = append(n.finished, c)
		}
	})
}

func (n *network) endFinished() {
	if len(n.finished) > 1 {
		sort.Slice(n.finished, func(i, j int) bool { return n.finished[i].number < n.finished[j].number })
	}
	for _, c := range n.finished {
		if c.node.life.isAlive {
			n.endCall(c, c.result, c.problem)
		}
	}
	n.finished = n.finished[:0]
}

// endCall passes a rejected call on to the next node, if it has tries left.
func (n *network) endCall(c *networkCall, result any, problem []any) {
	if c.tries--; problem != nil && problem[0] == "rejected" && c.tries > 0 {
		c.node = n.nodeAfter(c.node)
		n.told.Passed = append(n.told.Passed, [3]int64{int64(c.number), n.tick, int64(c.node.id)})
		n.queue.add(&event{due: n.clock, node: c.node, call: c})
		return
	}
	c.hasEnded = true
	n.openCalls--
	n.tick++
	ended := []any{c.number, n.tick, n.clock, c.node.id, result}
	if problem != nil {
		ended = append(ended, problem)
	}
	n.told.Ended = append(n.told.Ended, ended)
}
