package causalcheck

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
	message    any  // a pointer
	isDelayed  bool // its link lists it
	depth      int
	sent       int64 // its tick, if it is traced
}

func (e *event) isBefore(other *event) bool {
	return e.due < other.due || (e.due == other.due && e.order < other.order)
}

// eventQueue orders events by their due time, and then by their scheduling.
type eventQueue struct {
	events    []*event // a binary heap; container/heap is slower
	scheduled int64
}

func (q *eventQueue) add(e *event) {
	q.scheduled++
	e.order = q.scheduled
	q.putBack(e)
}

// putBack adds an event that keeps its place in the order.
func (q *eventQueue) putBack(e *event) {
	q.events = append(q.events, nil)
	q.fill(len(q.events)-1, e)
}

// fill puts e into a hole that has no children, or into its place above that.
func (q *eventQueue) fill(hole int, e *event) {
	for ; hole > 0 && e.isBefore(q.events[(hole-1)/2]); hole = (hole - 1) / 2 {
		q.events[hole] = q.events[(hole-1)/2]
	}
	q.events[hole] = e
}

// takeDue removes the first event, or returns nil if none is due by now.
func (q *eventQueue) takeDue(now int64) *event {
	if len(q.events) == 0 || q.events[0].due > now {
		return nil
	}
	events, first, hole, last := q.events, q.events[0], 0, len(q.events)-1
	for child := 1; child < last; hole, child = child, 2*child+1 {
		if child+1 < last && events[child+1].isBefore(events[child]) {
			child++
		}
		events[hole] = events[child]
	}
	q.fill(hole, events[last])
	q.events = events[:last]
	return first
}

// nextDue returns the time of the first event, or limit if that is earlier.
func (q *eventQueue) nextDue(limit int64) int64 {
	if len(q.events) == 0 || q.events[0].due > limit {
		return limit
	}
	return q.events[0].due
}
