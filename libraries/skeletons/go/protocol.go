// CausalCheck's exec protocol (docs/spec/exec-protocol.md) for a key-value store.

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Store is the store under test. It is called from several goroutines at once. If it is an
// io.Closer, it is closed at the end.
type Store interface {
	Put(ctx context.Context, key string, value []byte) error
	// Get returns no error if the key is absent. A value may be empty.
	Get(ctx context.Context, key string) (value []byte, found bool, err error)
	// Delete succeeds if the key is absent, too.
	Delete(ctx context.Context, key string) error
}

// ConditionalStore is a Store that has compare-and-set.
type ConditionalStore interface {
	// PutIf writes value only if the key holds expected, and reports whether it wrote. For both,
	// nil means that the key is absent, and an empty slice is a value.
	PutIf(ctx context.Context, key string, value, expected []byte) (bool, error)
}

// Declaration holds fields for the response to hello, such as "lag_ms" and "claims".
type Declaration map[string]any

var (
	// ErrRejected means that a call certainly did not happen, and never will.
	ErrRejected = errors.New("rejected")
	// ErrUndecodable means that the store reports damaged data, such as a wrong checksum.
	ErrUndecodable = errors.New("undecodable")
)

// payload is a value in JSON. A binary one stays in base64 behind binaryMark, so that the store is
// only ever given UTF-8.
type payload []byte

const binaryMark = "causalcheck-base64:"

func (p *payload) UnmarshalJSON(data []byte) error {
	var text string
	if json.Unmarshal(data, &text) != nil {
		var binary struct{ Base64 string }
		if err := json.Unmarshal(data, &binary); err != nil {
			return err
		}
		text = binaryMark + binary.Base64
	}
	*p = append(payload{}, text...)
	return nil
}

func (p payload) MarshalJSON() ([]byte, error) {
	text := string(p)
	if strings.HasPrefix(text, binaryMark) {
		return json.Marshal(fields{"base64": text[len(binaryMark):]})
	}
	return json.Marshal(text)
}

type fields map[string]any

type request struct {
	ID         uint64
	Op         string
	DeadlineMs int64 `json:"deadline_ms"`
	Run        string
	Topic      string
	Payload    payload
	Delete     bool
	If         struct{ Payload payload }
}

type adapter struct {
	store       Store
	declaration Declaration
	outputLock  sync.Mutex
	output      *json.Encoder
	// Only the goroutine that reads requests uses these.
	run     string
	written map[string]bool
}

// Serve opens the store and answers requests until the campaign ends. Whatever the program prints
// from here on goes to standard error.
func Serve(open func() (Store, error), declaration Declaration) {
	if err := serve(open, declaration); err != nil {
		log.Fatal(err)
	}
}

func serve(open func() (Store, error), declaration Declaration) error {
	output, err := syscall.Dup(syscall.Stdout)
	if err != nil {
		return err
	}
	syscall.CloseOnExec(output)
	if err := syscall.Dup3(syscall.Stderr, syscall.Stdout, 0); err != nil {
		return err
	}
	store, err := open()
	if err != nil {
		return fmt.Errorf("cannot open the store: %w", err)
	}
	a := &adapter{store: store, declaration: declaration, written: map[string]bool{}}
	a.output = json.NewEncoder(os.NewFile(uintptr(output), "responses"))
	for input := json.NewDecoder(os.Stdin); ; {
		var r request
		if err := input.Decode(&r); err == io.EOF {
			return a.close(context.Background())
		} else if err != nil {
			return fmt.Errorf("cannot read a request: %w", err)
		}
		key := a.run + "-" + r.Topic
		if r.Payload != nil {
			a.written[key] = true
		}
		if r.Op == "reset" || r.Op == "shutdown" {
			a.respond(r, key)
		} else {
			go a.respond(r, key)
		}
		if r.Op == "shutdown" {
			return nil
		}
	}
}

func (a *adapter) respond(r request, key string) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(r.DeadlineMs)*time.Millisecond)
	defer cancel()
	result, err := a.perform(ctx, r, key)
	response := fields{"id": r.ID, "outcome": "ok"}
	switch undecodable := errors.Is(err, ErrUndecodable); {
	case err == nil:
		for name, value := range result {
			response[name] = value
		}
	case undecodable && r.Op == "drain":
		response["entries"] = []fields{{"unreadable": true}}
	case errors.Is(err, ErrRejected):
		response["outcome"], response["text"] = "fail", err.Error()
	default:
		response["outcome"], response["text"], response["undecodable"] = "info", err.Error(), undecodable
	}
	a.outputLock.Lock()
	defer a.outputLock.Unlock()
	if err := a.output.Encode(response); err != nil {
		log.Fatalf("cannot write a response: %v", err)
	}
}

func (a *adapter) perform(ctx context.Context, r request, key string) (fields, error) {
	switch r.Op {
	case "hello":
		return a.hello(), nil
	case "reset":
		a.endRun(ctx)
		a.run = r.Run
		return nil, nil
	case "open":
		return nil, nil
	case "close":
		return fields{"resume": ""}, nil
	case "commit":
		if r.Delete {
			return nil, a.store.Delete(ctx, key)
		}
		return nil, a.store.Put(ctx, key, r.Payload)
	case "commit_if":
		if r.Delete {
			r.Payload = nil
		}
		wrote, err := a.store.(ConditionalStore).PutIf(ctx, key, r.Payload, r.If.Payload)
		if err == nil && !wrote {
			err = fmt.Errorf("%w: the key holds another value", ErrRejected)
		}
		return nil, err
	case "poll", "drain":
		value, found, err := a.store.Get(ctx, key)
		if err != nil || !found {
			return fields{"entry": nil, "entries": []fields{}}, err
		}
		entry := fields{"payload": payload(value)}
		if r.Op == "drain" {
			return fields{"entries": []fields{entry}}, nil
		}
		return fields{"entry": entry}, nil
	case "shutdown":
		return nil, a.close(ctx)
	}
	return nil, fmt.Errorf("%w: this adapter has no operation %q", ErrRejected, r.Op)
}

func (a *adapter) hello() fields {
	hello := fields{"protocol": 2, "keeps": "latest", "deletes": "nothing", "scope": "all"}
	if _, ok := a.store.(ConditionalStore); ok {
		hello["powers"] = []string{"commit_if"}
	}
	for name, value := range a.declaration {
		hello[name] = value
	}
	return hello
}

// endRun deletes the keys of the run. The next run has other keys, so it can start even if this fails.
func (a *adapter) endRun(ctx context.Context) {
	for key := range a.written {
		if err := a.store.Delete(ctx, key); err != nil {
			log.Printf("cannot clean up the key %q: %v", key, err)
			break
		}
	}
	a.written = map[string]bool{}
}

func (a *adapter) close(ctx context.Context) error {
	a.endRun(ctx)
	if closer, ok := a.store.(io.Closer); ok {
		return closer.Close()
	}
	return nil
}
