package raft_test

// This file carries Raft's remote calls over the simulated network.

import (
	"bytes"
	"errors"
	"io"
	"strconv"
	"sync"
	"time"

	cc "causalcheck"
	"github.com/hashicorp/raft"
)

// message has a request or its response.
type message struct {
	id       uint32
	request  any
	snapshot []byte
	response any
	err      error
}

type transport struct {
	node     *cc.Node[message, disk]
	requests chan raft.RPC
	open     sync.Map // a channel for the response to each request, by its id
}

func newTransport(node *cc.Node[message, disk]) *transport {
	t := &transport{node: node, requests: make(chan raft.RPC)}
	node.OnMessage(t.receive)
	return t
}

func (t *transport) receive(from int, m message) {
	if m.request == nil {
		if waiting, ok := t.open.LoadAndDelete(m.id); ok {
			waiting.(chan message) <- m
		}
		return
	}
	responses, crashed := make(chan raft.RPCResponse, 1), t.node.Context().Done()
	select {
	case t.requests <- raft.RPC{Command: m.request, Reader: bytes.NewReader(m.snapshot), RespChan: responses}:
	case <-crashed:
	}
	select {
	case r := <-responses:
		t.node.Send(from, message{id: m.id, response: r.Response, err: r.Error})
	case <-crashed:
	}
}

func call[Response any](t *transport, to raft.ServerAddress, m message, response *Response) error {
	peer, err := strconv.Atoi(string(to))
	if err != nil {
		return err
	}
	m.id = uint32(t.node.Random()) // a counter would repeat its ids after a restart
	responses := make(chan message, 1)
	t.open.Store(m.id, responses)
	defer t.open.Delete(m.id)
	t.node.Send(peer, m)
	select {
	case m = <-responses:
		if m.err == nil {
			*response = *m.response.(*Response)
		}
		return m.err
	case <-time.After(timeout):
		return errors.New("no response")
	case <-t.node.Context().Done():
		return raft.ErrTransportShutdown
	}
}

func (t *transport) AppendEntries(_ raft.ServerID, to raft.ServerAddress, in *raft.AppendEntriesRequest, out *raft.AppendEntriesResponse) error {
	return call(t, to, message{request: in}, out)
}

func (t *transport) RequestVote(_ raft.ServerID, to raft.ServerAddress, in *raft.RequestVoteRequest, out *raft.RequestVoteResponse) error {
	return call(t, to, message{request: in}, out)
}

func (t *transport) TimeoutNow(_ raft.ServerID, to raft.ServerAddress, in *raft.TimeoutNowRequest, out *raft.TimeoutNowResponse) error {
	return call(t, to, message{request: in}, out)
}

func (t *transport) InstallSnapshot(_ raft.ServerID, to raft.ServerAddress, in *raft.InstallSnapshotRequest,
	out *raft.InstallSnapshotResponse, data io.Reader) error {
	snapshot, err := io.ReadAll(data)
	if err != nil {
		return err
	}
	return call(t, to, message{request: in, snapshot: snapshot}, out)
}

func (t *transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t *transport) Consumer() <-chan raft.RPC                               { return t.requests }
func (t *transport) LocalAddr() raft.ServerAddress                           { return server(t.node.ID).Address }
func (t *transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }
func (t *transport) DecodePeer(a []byte) raft.ServerAddress                  { return raft.ServerAddress(a) }
func (t *transport) SetHeartbeatHandler(func(raft.RPC))                      {}

func server(id int) raft.Server {
	return raft.Server{ID: raft.ServerID(strconv.Itoa(id)), Address: raft.ServerAddress(strconv.Itoa(id))}
}
