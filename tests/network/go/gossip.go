// The nodes of the conformance test, as in ../gossip.js.
package main

import (
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	cc "causalcheck"
)

type rumour struct {
	kind   string
	number int
	text   string
}

type diary struct {
	starts  int
	log     []string
	counter int
}

var hasDisk, isWatched = os.Getenv("GOSSIP_DISK") == "1", os.Getenv("GOSSIP_WATCH") == "1"

type role int

func (r role) String() string { return []string{"Follower", "Leader"}[r] }

type watched struct {
	Role      role
	vote      *int
	lastIndex uint
}

type notHere struct{}

func (notHere) Error() string { return "not here" }
func (notHere) Unwrap() error { return cc.ErrRejected }

func startGossip(node *cc.Node[rumour, diary]) (cc.Strings, error) {
	kept, waiting := node.Kept, map[int]*cc.Future[error]{}
	sendToPeers := func(kind string, number int, text string) {
		for _, peer := range node.Peers {
			node.Send(peer, rumour{kind, number, text})
		}
	}
	sendLate := func() { sendToPeers("late", kept.starts, "") }
	save := func() {
		if hasDisk {
			node.SyncNow()
		}
	}
	kept.starts++
	save()
	cancel := node.After(30*time.Millisecond, sendLate)
	node.Every(17*time.Millisecond, func() {
		if top := int(node.Random() >> 60); top < 6 {
			node.Send(top%3, rumour{"tick", int((node.Now().UnixMilli() + node.Monotonic().Milliseconds()) % 1000), ""})
		}
	})
	node.OnConnect(func(peer int) { node.Send(peer, rumour{"hello", len(kept.log), ""}) })
	node.OnMessage(func(from int, m rumour) {
		switch {
		case m.kind == "write":
			node.Send(from, rumour{"ack", m.number, ""})
			kept.log = append(kept.log, m.text)
			save()
		case m.kind == "ack":
			waiting[m.number].Resolve(nil)
			delete(waiting, m.number)
		case m.kind == "tick" && m.number%2 == 0:
			cancel()
			cancel = node.After(time.Duration(5+m.number%20)*time.Millisecond, sendLate)
		case m.kind == "storm":
			sendToPeers(m.kind, m.number, m.text)
		case m.kind == "fail":
			panic("told to fail")
		}
	})
	put := func(key, value string) error {
		if key == "storm" || key == "fail" {
			sendToPeers(key, 0, "")
			return nil
		}
		if key == "n"+strconv.Itoa(node.ID) {
			return notHere{}
		}
		number := 100*kept.starts + len(kept.log)
		sendToPeers("write", number, value)
		kept.log = append(kept.log, value)
		save()
		waiting[number] = cc.NewFuture[error](node)
		return waiting[number].Wait()
	}
	get := func(string) (string, bool, error) { return strings.Join(kept.log, ","), true, nil }
	poke := func(id int) error {
		kept.counter += id + 1
		node.Sometimes("pokes itself", id == node.ID)
		if node.Buggify("parts") {
			node.SyncPart(func(durable, now *diary) { durable.log = now.log }, func() { kept.counter += 100 })
			node.SyncPartNow(func(durable, now *diary) { durable.counter = now.counter })
			return nil
		}
		node.Sync(func() { kept.counter += 100 })
		if id == 0 {
			node.SyncNow()
		}
		return nil
	}
	contract, ways := cc.Contract{Consistency: "eventual"}, map[string]cc.Strings{}
	if hasDisk {
		contract.KeptNeedsSync, contract.TakesNode, ways["poke"] = true, []string{"poke"}, cc.Strings{MaintainNode: poke}
		cc.OfferState(node, func() int { return kept.counter })
	}
	if isWatched {
		cc.OfferState(node, func() watched {
			return watched{role(kept.counter % 2), []*int{cc.Int(1), nil}[kept.starts%2], uint(len(kept.log))}
		})
	}
	// A session token is the ids of the nodes that the client has been at.
	connect := func(_, token string) (cc.Strings, error) {
		return cc.Strings{Put: put, Ways: ways, Token: func() string { return token + strconv.Itoa(node.ID) },
			Get: func(key string) (string, bool, error) {
				if key == "token" {
					return token, true, nil
				}
				return get(key)
			}}, nil
	}
	return cc.Strings{Put: put, Get: get, ConnectWithToken: connect, Ways: ways, Contract: contract}, nil
}

func gossip(env *cc.Env) (cc.Strings, error) {
	if hasDisk && !isWatched {
		cc.NetworkInvariant(env, func(_, _ []*int) error { return nil })
	}
	return cc.Nodes(env, 3, startGossip)
}

func main() {
	if err := cc.Serve(cc.Options{Disposable: true}, gossip); err != nil {
		log.Fatal(err)
	}
}
