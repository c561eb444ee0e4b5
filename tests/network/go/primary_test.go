package main

// Small stores for the optional features of nodes, and for what a failure shows. ../rust/cases has the same.

import (
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	cc "causalcheck"
)

type primaryState struct{ Writes int }

// startPrimary keeps all data at node 0. The other nodes reject their calls.
func startPrimary(node *cc.Node[struct{}, map[string]string]) (cc.Strings, error) {
	if *node.Kept == nil {
		*node.Kept = map[string]string{}
	}
	rows, writes, isTorn := *node.Kept, 0, false
	cc.OfferState(node, func() primaryState { return primaryState{writes} })
	node.After(5*time.Millisecond, func() { isTorn = bug == "torn" })
	node.After(5*time.Millisecond, func() { isTorn = false })
	put := func(key, value string) error {
		if node.ID != 0 {
			return cc.ErrRejected
		}
		if rows[key], writes = value, writes+1; bug == "recount" {
			writes %= 2
		}
		if synced := node.Sync(nil); bug != "early" {
			synced.Wait()
		}
		return nil
	}
	get := func(key string) (string, bool, error) {
		if node.ID != 0 {
			return "", false, cc.ErrRejected
		}
		if bug != "dirty" {
			node.SyncNow()
		}
		value, found := rows[key]
		return value, found, nil
	}
	invariant := func() error {
		if isTorn {
			return errors.New("the index is torn")
		}
		return nil
	}
	contract := cc.Contract{Consistency: "linearizable", KeptNeedsSync: true}
	return cc.Strings{Put: put, Get: get, Invariant: invariant, Contract: contract}, nil
}

var options = cc.Options{Disposable: true, Synctest: os.Getenv("BUBBLE") != ""}

func TestPrimary(t *testing.T) {
	cc.Check(t, options, func(env *cc.Env) (cc.Strings, error) {
		cc.NetworkInvariant(env, func(after, before []*primaryState) error {
			if after[0] != nil && before[0] != nil && after[0].Writes < before[0].Writes {
				return errors.New("the count went back")
			}
			return nil
		})
		return cc.Nodes(env, 2, startPrimary)
	})
}

func TestPrints(t *testing.T) {
	open := func() (cc.Strings, error) {
		fmt.Println("opens")
		return cc.Strings{
			Put:      func(key, _ string) error { fmt.Print("puts ", key); return nil },
			Get:      func(key string) (string, bool, error) { t.Log("gets", key); return "", false, nil },
			Contract: cc.Contract{Consistency: "linearizable"},
		}, nil
	}
	cc.Check(t, options, func(env *cc.Env) (cc.Strings, error) {
		if os.Getenv("NODES") == "" {
			return open()
		}
		return cc.Nodes(env, 2, func(node *cc.Node[int, int]) (cc.Strings, error) {
			if node.ID == 1 && options.Synctest {
				time.AfterFunc(7*time.Millisecond, func() { fmt.Println("wakes at", node.Monotonic()) })
			} else if node.ID == 1 {
				node.After(7*time.Millisecond, func() { fmt.Println("wakes at", node.Monotonic()) })
			}
			return open()
		})
	})
}
