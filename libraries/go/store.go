package causalcheck

import (
	"sync"
	"sync/atomic"
)

// store is the open store of one run, with its connections and handles. Its methods may be called concurrently.
type store struct {
	description // as it was first opened
	open        opener
	env         *Env
	test        supervisor
	network     *network // if it stands for a set of nodes, each of which has a store of its own
	life        *life    // if it is the store of one node

	reopening sync.RWMutex // every other call holds it for reading
	root      connection
	isClosed  atomic.Bool // by closeWhileBusy
	clients   registry[string, connection]
	tokens    *registry[string, string] // of the clients whose sessions have begun; the nodes of a network share them
	handles   registry[float64, handle]
	messages  registry[float64, Message[stored]]
	watches   registry[float64, watch] // they outlast a reopening, to be resumed
}

type connection struct {
	latch
	client     string
	methods    methods // nil while it is closed
	namespaces map[string]methods
}

// handle is a snapshot, cursor or transaction.
type handle struct {
	latch
	client      string
	methods     methods // nil once it has ended
	hasPosition bool
}

// latch is a mutex that is held during calls of a table.
type latch struct {
	mutex sync.Mutex
	last  *Future[struct{}] // on a node: resolved when the latest holder lets go
}

// hold returns what releases the latch. A verb of a node may wait for later events, so there a mutex would stop the loop.
func (l *latch) hold(node *life) (release func()) {
	if node != nil {
		return node.takeTurn(&l.last)
	}
	l.mutex.Lock()
	return l.mutex.Unlock
}

func (s *store) connects() bool { return s.methods["connect"] != nil }

func (s *store) call(c call) (any, error) {
	if c.method == "reopen" {
		return nil, s.reopen()
	}
	s.reopening.RLock()
	defer s.reopening.RUnlock()
	if number, ok := c.on.(float64); ok {
		return s.callNumbered(c, number)
	}
	switch verbOf(c.method) {
	case "wait":
		s.env.wait(c.args.duration(0))
		return nil, nil
	case "generate":
		return s.root.methods.call(c.method, c.args...)
	case "reconnect":
		return s.reconnect(c.client, c.args.String(0))
	case "close":
		if c.method == "close.store" {
			return nil, s.close()
		}
		return nil, s.closeWhileBusy(c.method)
	}
	table, err := s.tableFor(c.client, c.on)
	if err != nil {
		return nil, err
	}
	if verb := verbOf(c.method); verb == "watch" || verb == "watchPrefix" || verb == "subscribe" {
		return nil, s.addWatch(c, table)
	}
	return s.callTable(c, table)
}

// closeWhileBusy calls only the store's own Close, and leaves the rest to the next reopening.
func (s *store) closeWhileBusy(method string) error {
	if method != "close.whileBusy" || !s.contract.ConcurrentClose || s.root.methods["close"] == nil || s.isClosed.Swap(true) {
		return errSkipped
	}
	return s.root.methods.release()
}

// listWays asks for the names of the methods of a handle, connection or namespace.
const listWays = "invariant.$ways"

// callTable keeps the handle or message that the call returns.
func (s *store) callTable(c call, table methods) (any, error) {
	if c.method == listWays {
		return mapped(table.verbs(), func(name string) any { return name }), nil
	}
	result, err := table.call(c.method, c.args...)
	if err != nil {
		return nil, err
	}
	switch made := result.(type) {
	case methods:
		if verbOf(c.method) == "begin" && (made["put"] == nil || made["commit"] == nil || made["rollback"] == nil) {
			return nil, firstError(made.release(), misuse("Begin has to return a table with Put, Commit and Rollback"))
		}
		kept := &handle{client: c.client, methods: made, hasPosition: verbOf(c.method) == "iterate"}
		if old := s.handles.swap(c.handle, kept); old != nil {
			return nil, s.release(old)
		}
		return nil, nil
	case Message[stored]:
		s.messages.swap(c.handle, &made)
		return made.Value, nil
	}
	return result, nil
}

func (s *store) callNumbered(c call, number float64) (any, error) {
	if w := s.watches.get(number); w != nil {
		return s.callWatch(c, w)
	}
	if h := s.handles.get(number); h != nil {
		return s.callHandle(c, h)
	}
	message := s.messages.swap(number, nil)
	if verb := verbOf(c.method); message == nil || (verb != "ack" && verb != "nack") {
		return nil, errSkipped
	}
	table, err := s.tableFor(c.client, nil)
	if err != nil {
		return nil, err
	}
	return table.call(c.method, message.Receipt)
}

func (s *store) callHandle(c call, h *handle) (any, error) {
	defer h.hold(s.life)()
	table := h.methods
	if table != nil && c.method == "close" {
		h.methods = nil
		return nil, table.release()
	}
	if (table[c.method] == nil && c.method != listWays) || ((c.method == "next" || c.method == "prev") && !h.hasPosition) {
		return nil, errSkipped
	}
	if verb := verbOf(c.method); verb == "commit" || verb == "rollback" {
		h.methods = nil
	}
	result, err := s.callTable(c, table)
	h.hasPosition = result != nil
	return result, err
}

func (s *store) release(h *handle) error {
	if _, err := s.callHandle(call{method: "close"}, h); err != errSkipped {
		return err
	}
	return nil
}

// tableFor connects the client and opens the namespace when they are first used.
func (s *store) tableFor(client string, namespace any) (methods, error) {
	name, isNamed := namespace.(string)
	if !s.connects() && !isNamed {
		return s.root.methods, nil
	}
	conn := &s.root
	if s.connects() {
		conn = s.clients.ensure(client)
	}
	defer conn.hold(s.life)()
	if conn.methods == nil {
		conn.client = client
		made, err := s.root.methods.call("connect", client, *s.tokens.ensure(client))
		if err != nil {
			return nil, err
		}
		conn.start(made.(methods))
	}
	if !isNamed {
		return conn.methods, nil
	}
	if conn.namespaces[name] == nil {
		made, err := conn.methods.call("namespace", name)
		if err != nil {
			return nil, err
		}
		conn.namespaces[name] = made.(methods)
	}
	return conn.namespaces[name], nil
}

func (c *connection) start(table methods) { c.methods, c.namespaces = table, map[string]methods{} }

func (s *store) closeConnection(c *connection) error {
	defer c.hold(s.life)()
	table := c.methods
	c.methods = nil
	if token, err := table.call("token"); err == nil && token != "" {
		text := token.(string)
		s.tokens.swap(c.client, &text)
	}
	return table.release()
}

// reconnect hands the token of giver to the next connection of client, and reports whether there is one.
func (s *store) reconnect(client, giver string) (any, error) {
	if s.tokens.get(client) != nil && client != giver {
		return nil, errSkipped // it would lose its own session
	}
	if err := s.disconnect(giver); err != nil {
		return nil, err
	}
	token := s.tokens.get(giver)
	if token == nil || *token == "" {
		return false, nil
	}
	s.tokens.swap(client, token)
	return true, nil
}

func (s *store) disconnect(client string) error {
	if !s.connects() {
		return nil
	}
	return firstError(s.releaseHandles(client), s.closeConnection(s.clients.ensure(client)))
}

// releaseHandles ends the watches and handles of one client, or with "" those of all.
func (s *store) releaseHandles(client string) (err error) {
	for _, w := range s.watches.descending() {
		if client == "" || w.opening.client == client {
			err = firstError(err, w.close())
		}
	}
	for _, h := range s.handles.descending() {
		if client == "" || h.client == client {
			err = firstError(err, s.release(h))
		}
	}
	return err
}

func (s *store) close() error {
	if s.network != nil {
		return s.network.close()
	}
	err := s.releaseHandles("")
	for _, conn := range s.clients.descending() {
		err = firstError(err, s.closeConnection(conn))
	}
	s.messages.clear()
	if s.isClosed.Swap(false) {
		s.root.methods = nil
	}
	return firstError(err, s.closeConnection(&s.root))
}

func (s *store) reopen() error {
	s.reopening.Lock()
	defer s.reopening.Unlock()
	if err := s.close(); err != nil {
		return err
	}
	again, err := s.open(s.env)
	if err == nil {
		s.root.start(again.methods)
	}
	return err
}

// do makes a call that the package itself needs, by any way of the verb.
func (s *store) do(client, verb string, args ...any) (any, error) {
	return s.call(call{client: client, method: s.methods.anyWay(verb), args: args})
}

// removeKey removes a key that the package itself has written, by whichever verb can.
func (s *store) removeKey(key string) error {
	steps := []any{object{"op": "delete", "key": key}}
	ways := []Args{{"delete", key}, {"remove", key}, {"take", key}, {"deleteMany", []any{key}}, {"batch", steps}}
	if s.contract.hasStep(OpDelete) {
		ways = append(ways, Args{"transact", steps})
	}
	for _, way := range ways {
		if _, err := s.do("A", way.String(0), way[1]); err != errSkipped {
			return err
		}
	}
	return nil
}

func firstError(first, second error) error {
	if first != nil {
		return first
	}
	return second
}
