package causalcheck

import "container/heap"

// event is a call, a message, a timer, the end of a sync or a new connection.
type event struct {
	due, order  int64
	node        *nodeState
	life        *life // of a timer, a sync or a connection, which ends with it
	isCancelled bool

	call *networkCall

	fire   func()
	period int64 // 0 if the timer fires once

	link       *link // of a message
	peer       int   // the sender, or the other end of the connection
	connection int
	message    any // a pointer
	depth      int
	sent       int64 // its tick, if it is traced
}

// eventQueue orders events by their due time, and then by their scheduling.
type eventQueue struct {
	events    eventHeap
	scheduled int64
}

func (q *eventQueue) add(e *event) {
	q.scheduled++
	e.order = q.scheduled
	q.putBack(e)
}

// putBack adds an event that keeps its place in the order.
func (q *eventQueue) putBack(e *event) { heap.Push(&q.events, e) }

// takeDue removes the first event, or returns nil if none is due by now.
func (q *eventQueue) takeDue(now int64) *event {
	if len(q.events) == 0 || q.events[0].due > now {
		return nil
	}
	return heap.Pop(&q.events).(*event)
}

// nextDue returns the time of the first event, or limit if that is earlier.
func (q *eventQueue) nextDue(limit int64) int64 {
	if len(q.events) == 0 || q.events[0].due > limit {
		return limit
	}
	return q.events[0].due
}

type eventHeap []*event

func (h eventHeap) Len() int      { return len(h) }
func (h eventHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *eventHeap) Push(e any)   { *h = append(*h, e.(*event)) }

func (h eventHeap) Less(i, j int) bool {
	return h[i].due < h[j].due || (h[i].due == h[j].due && h[i].order < h[j].order)
}

func (h *eventHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
