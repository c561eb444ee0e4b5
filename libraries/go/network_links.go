package causalcheck

// This file sends and receives the messages of a network.

import "fmt"

const (
	maxTracedSends = 20_000
	stormDepth     = 8
	stormSends     = 10_000
	stormEvents    = 1_000_000

	slowStormSends     = 100
	slowStormGrowth    = 4
	slowStormDoublings = 5
)

type link struct {
	rule              *rule
	floor             int64
	delayed           []*event
	connection, known int
}

type rule struct {
	mode         string
	delays       Args // that its messages take in turn
	count, fault int
	messages     int // that it has met
}

// spareMessage returns an event for send. If it has been used before, it has room for a message.
func (n *network) spareMessage() (e *event) {
	n.lock.Lock()
	defer n.lock.Unlock()
	if last := len(n.spare) - 1; last >= 0 {
		e, n.spare = n.spare[last], n.spare[:last]
		return e
	}
	return &event{}
}

// send gets an event with a shallow copy of the message.
func (l *life) send(to int, e *event) {
	n := l.network
	if to < 0 || to >= len(n.nodes) {
		panic(fmt.Sprintf("Send needs the ID of a node, from 0 to %d, not %d", len(n.nodes)-1, to))
	}
	*e = event{node: n.nodes[to], link: &n.links[l.node.id][to], peer: l.node.id, message: copiedMessage(deepen(e.message))}
	text := ""
	if n.env.traces { // String methods are the user's code, so this comes before the lock
		text = textOf(e.message)
	}
	defer l.enter().Unlock()
	isLast := func() bool { return n.until == condition{"crash", l.node.id, 1} }
	mayDie := isLast() && n.scheduler.prepareCrash()
	if !l.isAlive {
		return
	}
	n.tick++
	e.connection, e.depth = e.link.known, n.depth+1
	if n.env.traces && n.traced < maxTracedSends {
		n.traced, e.sent = n.traced+1, n.tick
		n.told.Sends = append(n.told.Sends, n.trace("sends", e.peer, to, e.link.fault(), text))
	}
	n.route(e)
	for len(n.sendsByDepth) <= e.depth {
		n.sendsByDepth = append(n.sendsByDepth, 0)
	}
	n.sendsByDepth[e.depth]++
	n.watchForStorm(l.node, e.depth)
	if (n.until.what == "send" || n.until.what == "crash") && n.until.subject == l.node.id {
		n.until.left--
	}
	if mayDie {
		l.die()
	}
}

func copiedMessage(copied any, err error) any {
	if err != nil {
		panic("the message " + err.Error())
	}
	return copied
}

func (l *link) fault() int {
	if l.rule == nil {
		return 0
	}
	return l.rule.fault
}

// route schedules a message as the rule of its link says.
func (n *network) route(e *event) {
	link, rule, usual := e.link, e.link.rule, n.clock+1
	if usual < link.floor {
		usual = link.floor
	}
	if rule == nil {
		n.post(e, usual)
		return
	}
	switch late := n.clock + 1 + rule.delays.int64(rule.messages%len(rule.delays)); rule.mode {
	case "delay":
		if link.floor = usual; late > usual {
			link.floor = late
		}
		n.post(e, link.floor)
	case "reorder":
		n.post(e, late)
	case "copy":
		again := *e
		again.message = copiedMessage(deepCopy(e.message))
		n.post(e, usual)
		n.post(&again, late)
	}
	if rule.messages++; rule.messages == 1 {
		n.told.Hits = append(n.told.Hits, rule.fault)
	}
	if rule.count--; rule.count == 0 {
		link.rule = nil
	}
}

func (n *network) post(e *event, due int64) {
	e.due = due
	if n.queue.add(e); due > n.clock+1 {
		e.isDelayed, e.link.delayed = true, append(e.link.delayed, e)
	}
}

func (n *network) watchForStorm(node *nodeState, depth int) {
	if n.burstAt != n.clock {
		if n.earlierBurst += n.burst; n.burstAt+1 != n.clock || n.burst <= stormSends {
			n.earlierBurst = 0
		}
		n.burstAt, n.burst = n.clock, 0
	}
	if depth >= stormDepth {
		n.burst++
	}
	if all := n.earlierBurst + n.burst; n.told.Storm == nil && ((all > stormSends && all > n.env.burstMax) || len(n.queue.events) >= stormEvents) {
		n.told.Storm = &node.id
	}
}

// giveUp ends a run before the deadline of its request. With slow handlers, a storm reaches that before its limit.
func (n *network) giveUp(node *nodeState) {
	sends, depth := n.sendsByDepth, len(n.sendsByDepth)-1
	hasGrown := func(latest int) bool {
		doublings := 0
		for earlier, count := depth-1, latest; earlier > 0; earlier-- {
			if 2*sends[earlier] <= count {
				count, doublings = sends[earlier], doublings+1
			}
		}
		return latest >= slowStormSends && latest >= slowStormGrowth*sends[depth/2] && doublings >= slowStormDoublings
	}
	if depth >= stormDepth && (hasGrown(sends[depth]) || hasGrown(sends[depth-1])) {
		n.told.Storm = &node.id
	} else {
		n.lost = "the handlers of the nodes return, but together they need longer than --call-timeout"
	}
}

func (n *network) receive(e *event) {
	if e.connection != e.link.connection {
		return
	}
	if n.tick++; e.sent != 0 {
		n.told.Receipts = append(n.told.Receipts, n.trace("receipts", e.sent))
	}
	if n.depth = e.depth; e.depth > n.told.Depth {
		n.told.Depth = e.depth
	}
	if n.until.what == "receipt" && n.until.subject == e.node.id {
		n.until.left--
	}
	if l := e.node.life; l.onMessage != nil {
		l.received = e
		n.scheduler.handle(l, l.onMessage)
	}
}

func (n *network) heal(l *link) {
	for _, e := range l.delayed {
		if e.due > n.clock+1 {
			sooner := *e
			n.post(&sooner, n.clock+1)
			e.isCancelled = true
		}
	}
	l.rule, l.floor, l.delayed = nil, 0, nil
}

// connect gives the link from node to peer a new connection.
func (n *network) connect(node *nodeState, peer int) {
	l := &n.links[node.id][peer]
	l.connection++
	n.queue.add(&event{due: n.clock, node: node, life: node.life, peer: peer, connection: l.connection})
}

func (n *network) learnOfConnection(e *event) {
	n.links[e.node.id][e.peer].known = e.connection
	if handler := e.life.onConnect; handler != nil {
		n.scheduler.handle(e.life, func() { handler(e.peer) })
	}
}
