package causalcheck

import (
	"encoding/json"
	"errors"
	"runtime"
	"strings"
	"testing"
	"time"
)

type testNode = Node[any, struct{ any }]

// startTwo starts a network of two nodes.
func startTwo(t *testing.T, inBubble bool, start func(*testNode) Strings) (*network, error) {
	if inBubble && newBubble == nil {
		t.Skip("bubbles need Go 1.25")
	}
	env := &Env{}
	if _, err := Nodes(env, 2, func(node *testNode) (Strings, error) { return start(node), nil }); err != nil {
		t.Fatal(err)
	}
	return startNetwork(env, supervisor{observer: &observer{t: t}}, inBubble)
}

// respond returns the response to steps as JSON, and closes the network.
func respond(t *testing.T, inBubble bool, steps string, start func(*testNode) Strings) string {
	n, err := startTwo(t, inBubble, start)
	if err != nil {
		return err.Error()
	}
	var decoded []any
	if err := json.Unmarshal([]byte(steps), &decoded); err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(n.perform(decoded))
	if err = firstError(err, n.close()); err != nil {
		return err.Error()
	}
	return string(text)
}

func expectText(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Errorf("%s lacks %s", text, part)
	}
}

func inBothModes(t *testing.T, test func(t *testing.T, inBubble bool)) {
	t.Run("lock step", func(t *testing.T) { test(t, false) })
	t.Run("bubble", func(t *testing.T) { test(t, true) })
}

const putStep = `["call", 0, 1, ["A", "put", "-", ["k", "v"]]]`

func acceptPut(string, string) error { return nil }

func TestNoGoroutineOutlivesItsNode(t *testing.T) {
	inBothModes(t, func(t *testing.T, inBubble bool) {
		before := runtime.NumGoroutine()
		steps := `[` + putStep + `, ["run", 9, "", 0, 0], ["crash", 0, false], ["start", 0], ` + putStep + `, ["run", 9, "", 0, 0]]`
		expectText(t, respond(t, inBubble, steps, func(node *testNode) Strings {
			waitForever := func() error {
				defer node.Sleep(time.Hour)
				return NewFuture[error](node).Wait()
			}
			node.Go(func() {
				for {
					node.Sleep(time.Millisecond)
				}
			})
			return Strings{Put: func(string, string) error { return waitForever() }, Close: waitForever}
		}), "n0 crashed")
		for runtime.NumGoroutine() > before { // the test's timeout reports a leak
			runtime.Gosched()
		}
	})
}

func TestCallsOfAClientShareAConnectionThatWaits(t *testing.T) {
	inBothModes(t, func(t *testing.T, inBubble bool) {
		expectText(t, respond(t, inBubble, `[`+putStep+`, `+putStep+`, ["run", 99, "", 0, 0]]`, func(node *testNode) Strings {
			return Strings{Put: acceptPut, Connect: func(string) (Strings, error) {
				node.Sleep(5 * time.Millisecond)
				return Strings{Put: acceptPut}, nil
			}}
		}), `"ended":[[0,3,5,0,null],[1,4,5,0,null]]`)
	})
}

func TestMistakesAreNamed(t *testing.T) {
	inBothModes(t, func(t *testing.T, inBubble bool) {
		for message, mistake := range map[string]func(*testNode){
			"cannot wait":              func(node *testNode) { node.Sleep(time.Second) },
			"the message has a func()": func(node *testNode) { node.Send(1, func() {}) },
			"the state has a chan int": func(node *testNode) { OfferState(node, func() chan int { return make(chan int) }) },
			"call OfferState":          func(node *testNode) { NetworkInvariant(node.life.network.env, func(_, _ []*int) error { return nil }) },
			"Kept has a chan int":      func(node *testNode) { node.Kept.any = make(chan int) },
		} {
			expectText(t, respond(t, inBubble, `[["crash", 0, false]]`, func(node *testNode) Strings {
				mistake(node)
				return Strings{Put: acceptPut}
			}), message)
		}
		expectText(t, respond(t, inBubble, `[]`, func(*testNode) Strings { return Strings{} }), "has to return its table")
		expectText(t, respond(t, inBubble, `[]`, func(*testNode) Strings {
			return Strings{Ways: map[string]Strings{"add": {MaintainNode: func(int) error { return nil }}}}
		}), "Contract.TakesNode")
	})
}

func TestTheClockOfABubbleIsTheNetworks(t *testing.T) {
	expectText(t, respond(t, true, `[`+putStep+`, ["run", 9000, "call", 0, 0]]`, func(node *testNode) Strings {
		return Strings{Put: func(string, string) error {
			if time.Sleep(2 * time.Second); !time.Now().Equal(node.Now()) {
				return ErrRejected
			}
			return nil
		}}
	}), `"ended":[[0,2,2000,0,null]],"hits":[],"now":[2,2000]`)
}

func TestALeakInABubbleIsReported(t *testing.T) {
	expectText(t, respond(t, true, `[]`, func(*testNode) Strings {
		go func() { select {} }()
		return Strings{Put: acceptPut}
	}), "goroutines of the nodes are left")
}

func TestACrashKeepsTheLatestFinishedSync(t *testing.T) {
	inBothModes(t, func(t *testing.T, inBubble bool) {
		for ms, kept := range map[string]string{"4": "nil", "5": "1", "10": "3"} {
			steps := `[["disk", 0, 5], ` + putStep + `, ["run", ` + ms + `, "", 0, 0], ["crash", 0, false], ["start", 0, true]]`
			found := ""
			respond(t, inBubble, steps, func(node *testNode) Strings {
				found = textOf(&node.Kept.any)
				return Strings{Put: func(string, string) error {
					node.Kept.any = 1
					node.Sync(nil).Wait()
					node.Kept.any = 2
					node.Sync(nil)
					node.Sleep(time.Millisecond)
					node.Kept.any = 3
					node.SyncNow()
					node.Kept.any = 4
					return nil
				}}
			})
			expectText(t, found, kept)
		}
	})
}

func TestAnInvariantSeesCopiesOfTheStates(t *testing.T) {
	inBothModes(t, func(t *testing.T, inBubble bool) {
		expectText(t, respond(t, inBubble, `[["crash", 0, false], ["run", 9, "", 0, 0]]`, func(node *testNode) Strings {
			terms := []int{2}
			OfferState(node, func() []int { return terms })
			NetworkInvariant(node.life.network.env, func(after, before []*[]int) error {
				if before[1] != nil && (*after[1])[0] < (*before[1])[0] {
					return errors.New(textOf(&after))
				}
				return nil
			})
			if inBubble {
				time.AfterFunc(time.Millisecond, func() { node.Go(func() { terms[0]-- }) })
			} else {
				node.After(time.Millisecond, func() { terms[0]-- })
			}
			return Strings{Put: acceptPut}
		}), `"broken":[1,"[nil, [1]]"]`)
	})
}

func TestOnlyAVerbInvariantThatReturnsAtOnceIsChecked(t *testing.T) {
	inBothModes(t, func(t *testing.T, inBubble bool) {
		for name, first := range map[string]func(*testNode) error{
			"fails":   func(*testNode) error { return nil },
			"rejects": func(*testNode) error { return ErrRejected },
			"sends":   func(node *testNode) error { node.Send(1, 0); return nil },
			"waits":   func(node *testNode) error { node.Sleep(time.Millisecond); return nil },
		} {
			told := respond(t, inBubble, `[["check", 0], `+putStep+`, ["run", 9, "", 0, 0]]`, func(node *testNode) Strings {
				return Strings{
					Put:       func(string, string) error { node.Sleep(time.Millisecond); return nil },
					Invariant: func() error { return firstError(first(node), errors.New("unsorted")) },
				}
			})
			if expectText(t, told, `"ended":[[0,`); strings.Contains(told, "unsorted") != (name == "fails") {
				t.Error(name, told)
			}
		}
	})
}
