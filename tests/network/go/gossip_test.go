package main

import (
	"testing"

	cc "causalcheck"
)

// The conformance test sends the requests to this one itself.
func TestGossipInBubble(t *testing.T) {
	cc.Check(t, cc.Options{Disposable: true, Synctest: true}, gossip)
}
