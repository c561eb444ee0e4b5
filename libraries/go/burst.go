package causalcheck

// This file makes the calls of a burst, with a goroutine for each client (docs/spec/table-protocol.md#bursts).

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// A client that is so many calls ahead of the list yields, but only a few times: it should also meet the middle of a long call.
const (
	maxLead   = 8
	maxYields = 64
)

// burst returns a reply for each call, and the order in which those that were made began and ended.
func (s *store) burst(calls []call, until time.Time) ([]reply, []int) {
	loops := map[string][]int{}
	for i, c := range calls {
		loops[c.client] = append(loops[c.client], i)
	}
	replies, order := make([]reply, len(calls)), make([]int, 2*len(calls))
	var ready, events atomic.Int64
	var running sync.WaitGroup
	running.Add(len(loops))
	for _, own := range loops {
		own := own
		s.test.spawn(func() {
			for ready.Add(1); ready.Load() < int64(len(loops)); {
				runtime.Gosched()
			}
			for _, i := range own {
				for yields := 0; yields < maxYields && int64(i) > events.Load()/2+maxLead; yields++ {
					runtime.Gosched()
				}
				order[events.Add(1)-1] = i + 1
				replies[i].result, replies[i].err = s.call(calls[i])
				order[events.Add(1)-1] = -i - 1
				if isUnknown(replies[i].err) || time.Now().After(until) {
					break
				}
			}
			running.Done()
		})
	}
	running.Wait()
	order = order[:events.Load()]
	last := &replies[-order[len(order)-1]-1]
	last.err = s.test.charge(last.err)
	for i, r := range replies {
		if replies[i].result = nil; r.err == nil {
			replies[i].result = encode(r.result, s.contract.Binary)
		}
	}
	return replies, order
}

func isUnknown(err error) bool {
	return err != nil && (statusOf(err) == "threw" || statusOf(err) == "failed")
}
