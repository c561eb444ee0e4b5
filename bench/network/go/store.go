// The store of the benchmark of networks, as in ../store.js. A node passes each new write on to its peers, which makes the store
// causal on FIFO links.
package main

import (
	"log"

	cc "causalcheck"
)

type write struct {
	key, value   string
	time, origin int
}

type disk struct {
	clock int
	data  map[string]write
}

func start(node *cc.Node[write, disk]) (cc.Strings, error) {
	kept := node.Kept
	if kept.data == nil {
		kept.data = map[string]write{}
	}
	apply := func(_ int, w write) {
		if old := kept.data[w.key]; old.time > w.time || (old.time == w.time && old.origin >= w.origin) {
			return
		}
		if w.time > kept.clock {
			kept.clock = w.time
		}
		kept.data[w.key] = w
		for _, peer := range node.Peers {
			node.Send(peer, w)
		}
	}
	node.OnMessage(apply)
	return cc.Strings{
		Put: func(key, value string) error {
			apply(node.ID, write{key, value, kept.clock + 1, node.ID})
			return nil
		},
		Get: func(key string) (string, bool, error) {
			w, found := kept.data[key]
			return w.value, found, nil
		},
		Contract: cc.Contract{Consistency: "causal", Links: "fifo"},
	}, nil
}

func main() {
	if err := cc.Serve(cc.Options{Disposable: true}, func(env *cc.Env) (cc.Strings, error) { return cc.Nodes(env, 3, start) }); err != nil {
		log.Fatal(err)
	}
}
