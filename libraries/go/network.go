package causalcheck

// This file has the event loop of a set of nodes, as docs/spec/network-protocol.md defines it.

import (
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// network is the state of one run. The loop holds its lock, except while the scheduler lets the user's code run.
type network struct {
	lock      sync.Mutex
	env       *Env
	test      supervisor
	scheduler scheduler
	nodes     []*nodeState
	current   *nodeState  // the one whose code is running, or ran last
	described description // the first table of node 0
	links     [][]link
	queue     eventQueue
	spare     []*event // messages that have been received, to be used again

	clock, tick  int64
	until        condition
	depth        int // of the message that is being received
	traced       int // sends
	burstAt      int64
	burst        int // the deep sends at that time
	earlierBurst int // and in the busy milliseconds right before it
	journal      *os.File
	sendsByDepth []int
	isLate       atomic.Bool // the request's deadline is near

	calls     []*networkCall
	openCalls int
	finished  []*networkCall // in the current event
	moved     map[string]whereabouts
	tokens    registry[string, string]

	states, statesBefore []any        // pointers, by node
	inspected            []*nodeState // nil once their states have been read
	boundReadStates      func()       // saves an allocation for each event
	checksVerb           bool
	watchedFields        []any // of each state, for the harness to check
	noted                int

	failure   error
	lost      string // why the run cannot be simulated any further
	isClosing bool
	told      networkResponse
}

// condition ends a step "run" early.
type condition struct {
	what    string
	subject int // a call or a node
	left    int // sends or receipts
}

type networkResponse struct {
	At       []int64    `json:"at"`
	Ended    [][]any    `json:"ended"`
	Passed   [][3]int64 `json:"passed,omitempty"`
	Hits     []int      `json:"hits"`
	Now      [2]int64   `json:"now"`
	Timers   [2]int64   `json:"timers"`
	Depth    int        `json:"depth"`
	Sends    [][]any    `json:"sends"`
	Receipts [][]any    `json:"receipts"`
	Notes    [][]any    `json:"notes,omitempty"`
	Fired    [][]any    `json:"fired,omitempty"`
	Watched  [][]any    `json:"watched,omitempty"`
	Points   [][]any    `json:"points,omitempty"`
	Syncs    bool       `json:"syncs,omitempty"`
	Broken   []any      `json:"broken,omitempty"`
	Failure  []any      `json:"failure,omitempty"`
	Storm    *int       `json:"storm,omitempty"`
	Full     bool       `json:"full,omitempty"`
}

func (r *networkResponse) clearLists() {
	r.Passed, r.Notes, r.Fired, r.Watched = nil, nil, nil, nil
	r.At, r.Ended, r.Hits, r.Sends, r.Receipts = []int64{}, [][]any{}, []int{}, [][]any{}, [][]any{}
}

// The nodes take turns anyway. On one thread a turn costs less, and the goroutines of a bubble mostly keep their order.
var useOneThread sync.Once

// The collector runs when the heap has doubled. The heap of a run is tiny, so this makes that rarer. Its pages are never touched.
var ballast []byte

// startNetwork starts the nodes of env, and returns the first error of a start.
func startNetwork(env *Env, test supervisor, inBubble bool) (*network, error) {
	useOneThread.Do(func() {
		runtime.GOMAXPROCS(1)
		ballast = make([]byte, 8<<20)
	})
	n := &network{env: env, test: test, moved: map[string]whereabouts{}}
	env.network = n
	n.journal, _ = os.OpenFile(env.journal, os.O_WRONLY|os.O_APPEND, 0) // nil if there is none
	n.told.clearLists()
	n.boundReadStates = n.readStates
	n.states, n.statesBefore = make([]any, env.nodes.count), make([]any, env.nodes.count)
	for id := 0; id < env.nodes.count; id++ {
		empty := disk{syncMillis: 1, durable: env.nodes.newKept()}
		n.nodes = append(n.nodes, &nodeState{id: id, kept: env.nodes.newKept(), disk: empty})
		n.links = append(n.links, make([]link, env.nodes.count))
	}
	if n.scheduler = newLockStep(n); inBubble {
		n.scheduler = newBubble(n)
	}
	var err error // of a start; the first response reports that of an inspection
	n.inLoop(func() {
		for _, node := range n.nodes {
			if n.failure == nil {
				n.start(node)
				err = n.failure
				n.inspect(node)
			}
		}
	})
	if n.lost != "" && n.nodes[0].life.store == nil {
		return nil, misuse(n.lost)
	}
	if err == nil && env.invariants != nil && n.nodes[0].life.state == nil {
		err = misuse("NetworkInvariant needs the states of the nodes; call OfferState when a node starts")
	}
	if err != nil {
		return nil, firstError(err, n.close())
	}
	n.described = n.nodes[0].life.store.description
	return n, nil
}

func (n *network) inLoop(work func()) {
	n.scheduler.host(func() {
		n.lock.Lock()
		defer n.lock.Unlock()
		work()
	})
}

// close ends all lives. A panic may have left a mutex locked, so after a failure it does not wait for long.
func (n *network) close() error {
	closing := func() error {
		n.inLoop(func() {
			n.isClosing = true
			for _, node := range n.nodes {
				if node.life != nil {
					node.life.close()
				}
			}
			_ = n.journal.Close() // an error for nil
		})
		return n.scheduler.stop()
	}
	if n.failure == nil {
		return closing()
	}
	closed := make(chan error, 1)
	go func() { closed <- closing() }()
	select {
	case err := <-closed:
		return err
	case <-time.After(maxDyingTime):
		return fmt.Errorf("a Close is blocked after the failure %q", n.failure)
	}
}

// answer returns the fields of the response to a request.
func (n *network) answer(steps []any, deadline time.Duration) object {
	n.isLate.Store(false)
	defer time.AfterFunc(deadline/5*4, func() { n.isLate.Store(deadline > 0) }).Stop()
	told := n.perform(steps)
	if n.lost != "" && n.failure == nil { // a panic may have left a mutex locked
		return object{"outcome": "info", "text": n.lost}
	}
	return object{"api": told}
}

func (n *network) perform(steps []any) networkResponse {
	n.inLoop(func() {
		for _, step := range steps {
			if n.isOver() {
				break
			}
			n.step(step.([]any))
		}
	})
	n.lock.Lock()
	defer n.lock.Unlock()
	told := n.told
	told.Now = [2]int64{n.tick, n.clock}
	told.Points = points.takeRows()
	told.Full = len(n.queue.events) >= stormEvents
	n.told.clearLists()
	return told
}

func (n *network) isOver() bool {
	return n.failure != nil || n.told.Broken != nil || n.told.Storm != nil || n.lost != ""
}

// fail ends the run.
func (n *network) fail(node *nodeState, err error, origin ...frame) {
	if n.failure == nil {
		n.failure, n.told.Failure = err, []any{node.id, "threw", err.Error(), "", factsOf(err, origin)}
	}
}

// settle lets the code of node run until it has nothing more to do.
func (n *network) settle(node *nodeState) {
	n.scheduler.settle()
	if err := n.test.charge(nil); err != nil {
		n.fail(node, err)
	}
}

func (n *network) step(step Args) {
	what := step.String(0)
	if what == "run" {
		n.run(n.clock+step.int64(1), condition{step.String(2), step.Int(3), step.Int(4)})
		return
	}
	n.tick++
	n.told.At = append(n.told.At, n.tick, n.clock)
	switch node := n.nodes[step.Int(1)]; what {
	case "call":
		n.addCall(node, step.Int(2), callOf(step[3].([]any)))
	case "link":
		given := &rule{mode: step.String(3), delays: step[4:5], count: step.Int(5), fault: step.Int(6)}
		if len(step) > 7 {
			given.delays = step[7].([]any)
		}
		n.links[node.id][step.Int(2)].rule = given
	case "heal":
		n.heal(&n.links[node.id][step.Int(2)])
	case "crash":
		n.crash(node, step[2] == true)
	case "start":
		if len(step) > 2 && step[2] == true {
			node.kept = node.life.copyOfKept(node.disk.durable)
		} else {
			node.disk.durable = node.life.copyOfKept(node.kept)
		}
		n.start(node)
		n.inspect(node)
	case "disk":
		node.disk.syncMillis = step.int64(2)
	case "check":
		n.checksVerb = true
	case "points":
		points.apply(step[2].([]any))
	case "watch":
		n.watchedFields = step[2].([]any)
	case "pause":
		node.isPaused = true
	case "resume":
		n.resume(node)
	case "skew":
		node.skew = step.int64(2)
	case "connect":
		n.connect(node, step.Int(2))
		n.connect(n.nodes[step.Int(2)], node.id)
	default:
		n.fail(node, misuse("this version of the library has no step "+what))
	}
}

func (n *network) run(end int64, until condition) {
	for n.until = until; !n.isOver() && !n.isMet(); n.endFinished() {
		if e := n.queue.takeDue(n.clock); e != nil {
			node := e.node
			n.runEvent(e)
			if n.isLate.Load() && !n.isOver() {
				n.giveUp(node)
			}
		} else if n.clock < end {
			n.scheduler.advance(n.queue.nextDue(end))
		} else {
			break
		}
	}
	n.until = condition{}
}

func (n *network) isMet() bool {
	if n.until.what == "call" {
		return n.until.subject >= len(n.calls) || n.calls[n.until.subject].hasEnded
	}
	return n.until.what != "" && n.until.left <= 0
}

func (n *network) mark(node *nodeState) {
	if n.current = node; n.env.marks {
		markOutput(fmt.Sprintf("node %d %d %d", n.tick, n.clock, node.id))
	}
	if n.journal != nil {
		n.trace("node", node.id)
	}
}

// trace returns a row for a list of the response, and writes it to the journal. If that fails, a failure only shows less.
func (n *network) trace(list string, rest ...any) []any {
	row := append([]any{n.tick, n.clock}, rest...)
	if n.journal != nil {
		_ = json.NewEncoder(n.journal).Encode([]any{list, row})
	}
	return row
}

func (n *network) runEvent(e *event) {
	node, l := e.node, e.node.life
	n.mark(node)
	switch {
	case e.isCancelled || (e.life != nil && !e.life.isAlive) || (e.call != nil && e.call.hasEnded):
		return
	case node.isPaused || (!l.isAlive && e.link != nil && node.keepsMessages):
		node.inbox = append(node.inbox, e)
		return
	case e.call != nil:
		n.beginCall(e.call)
	case !l.isAlive:
		return
	case e.link != nil:
		n.receive(e)
	case e.connection != 0:
		n.learnOfConnection(e)
	default:
		if e.period > 0 {
			n.scheduleTimer(e, e.period)
		}
		n.scheduler.handle(l, e.fire)
	}
	n.settle(node)
	if n.depth = 0; e.link != nil && !e.isDelayed {
		n.spare = append(n.spare, e)
	}
	n.endFinished()
	n.inspect(node)
}

func (n *network) scheduleTimer(timer *event, ms int64) {
	if n.told.Timers[0] == 0 || ms < n.told.Timers[0] {
		n.told.Timers[0] = ms
	}
	if ms > n.told.Timers[1] {
		n.told.Timers[1] = ms
	}
	timer.due = n.clock + ms
	n.queue.add(timer)
	n.watchForStorm(timer.node, 0)
}

func (n *network) resume(node *nodeState) {
	for _, e := range node.inbox {
		if e.call != nil {
			e.due = -1
		}
		n.queue.putBack(e)
	}
	node.isPaused, node.inbox = false, nil
}

func (n *network) crash(node *nodeState, keepsMessages bool) {
	n.mark(node)
	node.life.die()
	n.states[node.id] = nil
	inbox := node.inbox
	node.isPaused, node.keepsMessages, node.inbox = false, keepsMessages, nil
	for _, e := range inbox {
		if keepsMessages && e.link != nil {
			node.inbox = append(node.inbox, e)
		}
	}
	for _, c := range n.calls {
		if !c.hasEnded && c.node == node {
			n.endCall(c, nil, []any{"failed", fmt.Sprintf("n%d crashed", node.id)})
		}
	}
	node.life.close()
}
