package causalcheck

// This file reads the requests of docs/spec/exec-protocol.md, and keeps those of each session in order.

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"
)

// Serve makes this program an adapter for `causalcheck fuzz exec:PROGRAM` or a cluster file. A test uses Check instead.
// What the program prints from now on goes to standard error.
func Serve[K, V Data](options Options, open func(*Env) (Table[K, V], error)) error {
	if flags := options.campaignFlags(); len(flags) > 0 {
		return fmt.Errorf("causalcheck: Serve runs no campaign; pass %s to causalcheck fuzz", strings.Join(flags, " "))
	}
	if options.Synctest {
		return errors.New("causalcheck: Options.Synctest needs a *testing.T; use Check instead of Serve")
	}
	responses, err := takeStdout()
	if err != nil {
		return err
	}
	return serve(options, erased(open), &observer{}, os.Stdin, responses)
}

type request struct {
	ID, Session                    uint64
	Op, Run, Client, Topic, Folder string
	Payload                        any
	Delete, Burst, Stop            bool
	Calls                          []call
	Order                          []int
	Points                         []any
	Steps                          any   // lists decode faster without reflection
	CallTimeout                    int64 `json:"call_timeout_ms"`
	Deadline                       int64 `json:"deadline_ms"`
	State                          int
	Choices                        [][]int
	API                            *struct {
		Options map[string]int
		Prefix  string
		Seed    uint32
		Trace   bool
		Marks   bool
		Burst   int
		Journal string
	}
}

type session struct {
	client string
	last   chan struct{} // closed when its latest request is answered
}

type server struct {
	adapter
	sessions map[uint64]*session
	closing  map[string][]chan struct{} // by client: the ends of its sessions that nothing has waited for
	busy     sync.WaitGroup

	writing   sync.Mutex
	responses *json.Encoder
}

func serve(options Options, open opener, test *observer, in io.Reader, out io.Writer) error {
	s := &server{adapter: adapter{options: options, open: open, mounted: os.Getenv("CAUSALCHECK_FOLDER")}, responses: json.NewEncoder(out)}
	s.s3Name = os.Getenv("CAUSALCHECK_S3_CLIENT")
	s.test = supervisor{test, make(chan *defect, 1), options.Folder}
	return s.test.run(func() error { return s.answerAll(in) })
}

func (s *server) answerAll(in io.Reader) error {
	s.endSessions()
	for requests := json.NewDecoder(in); ; {
		r := &request{}
		if err := requests.Decode(r); err == io.EOF {
			s.endSessions()
			return nil
		} else if err != nil {
			return fmt.Errorf("causalcheck: malformed request: %w", err)
		}
		if r.Stop {
			stopInDebugger()
		}
		if r.Session != 0 {
			s.dispatch(r)
			continue
		}
		fields, err := s.control(r)
		if s.respond(r, fields, err); r.Op == "shutdown" {
			return nil
		}
	}
}

// endSessions waits for open calls, and closes the store.
func (s *server) endSessions() {
	s.busy.Wait()
	s.sessions, s.closing = map[uint64]*session{}, map[string][]chan struct{}{}
	s.endRun()
}

// control answers a request without a session.
func (s *server) control(r *request) (object, error) {
	switch r.Op {
	case "hello":
		return s.hello()
	case "probe":
		return s.probe()
	case "reset":
		s.endSessions()
		return s.reset(r)
	case "mount", "unmount", "shutdown":
		s.endSessions()
		s.mounted = r.Folder
		return nil, nil
	}
	if r.Op == "calls" && s.store != nil && s.store.connects() {
		s.busy.Wait() // a session may still be using or closing a connection
	}
	return s.perform("", r)
}

// dispatch answers a request after the earlier ones of its session. The sessions of a client share one connection:
// the last one closes it, and the next one waits for that, because it needs the token.
func (s *server) dispatch(r *request) {
	if r.Op == "open" {
		client, _, _ := strings.Cut(r.Client, "~")
		s.sessions[r.Session] = &session{client: client}
	}
	own := s.sessions[r.Session]
	if own == nil {
		s.respond(r, nil, fmt.Errorf("%w: session %d is not open", ErrRejected, r.Session))
		return
	}
	earlier, done := []chan struct{}{own.last}, make(chan struct{})
	own.last = done
	ownsConnection := s.store != nil && s.store.connects() && s.isOnlySession(own)
	if ownsConnection && (r.Op == "open" || r.Op == "close") {
		earlier = append(earlier, s.closing[own.client]...)
		delete(s.closing, own.client)
	}
	if r.Op == "close" {
		delete(s.sessions, r.Session)
		s.closing[own.client] = append(s.closing[own.client], done)
	}
	s.after(earlier, func() {
		fields, err := s.perform(own.client, r)
		if r.Op == "close" && ownsConnection {
			err = s.store.disconnect(own.client)
			s.test.keepForExit()
		}
		s.respond(r, fields, err)
		close(done)
	})
}

func (s *server) isOnlySession(own *session) bool {
	for _, other := range s.sessions {
		if other != own && other.client == own.client {
			return false
		}
	}
	return true
}

func (s *server) after(earlier []chan struct{}, job func()) {
	if !s.overlaps() {
		job()
		return
	}
	s.busy.Add(1)
	s.test.spawn(func() {
		for _, done := range earlier {
			if done != nil {
				<-done
			}
		}
		job()
		s.busy.Done()
	})
}

func (s *server) perform(client string, r *request) (object, error) {
	if s.store == nil {
		return nil, fmt.Errorf("%w: the store is not open", ErrRejected)
	}
	switch r.Op {
	case "open":
		return nil, nil
	case "close":
		return object{"resume": ""}, nil
	case "calls":
		points.apply(r.Points)
		api := s.store.answerCalls(r)
		if rows := points.takeRows(); rows != nil {
			api["points"] = rows
		}
		return object{"api": api}, nil
	case "network":
		if s.store.network != nil {
			return s.store.network.answer(r.Steps.([]any), time.Duration(r.Deadline)*time.Millisecond), nil
		}
	case "model":
		steps, err := s.store.env.reference.steps(s.store, r)
		return object{"api": object{"steps": steps}}, err
	case "commit":
		return nil, s.commit(client, r)
	case "poll":
		return s.poll(client, r.Topic)
	case "drain":
		return s.finalRead(r.Topic)
	}
	return nil, fmt.Errorf("%w: there is no request %q", ErrRejected, r.Op)
}

func errorFields(err error) object {
	text := err.Error()
	switch statusOf(err) {
	case "rejected", "skipped":
		return object{"outcome": "fail", "text": text}
	case "failed":
		return object{"outcome": "info", "text": text}
	}
	if d, ok := err.(*defect); ok {
		for _, f := range d.stack {
			text += "\n  at " + f.String()
		}
	}
	return object{"outcome": "info", "text": text, "facts": factsOf(err, nil)}
}

func (s *server) respond(r *request, fields object, err error) {
	response := object{"id": r.ID, "outcome": "ok"}
	if r.Op == "commit" || r.Op == "poll" || r.Op == "drain" {
		err = s.test.charge(err)
	}
	if err != nil {
		fields = errorFields(err)
	}
	for name, value := range fields {
		response[name] = value
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.responses.Encode(response); err != nil {
		fmt.Fprintln(os.Stderr, "causalcheck: cannot respond:", err)
		os.Exit(1)
	}
}
