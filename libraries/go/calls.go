package causalcheck

// This file answers the request "calls".

import (
	"encoding/json"
	"fmt"
	"reflect"
	"runtime"
	"sync/atomic"
	"time"
)

type call struct {
	client, method, returns string
	args                    Args
	on                      any // nil, a namespace, or the number of a handle
	handle                  float64
}

func (c *call) UnmarshalJSON(text []byte) error {
	return json.Unmarshal(text, &[]any{&c.client, &c.method, &c.returns, &c.args, &c.on, &c.handle})
}

type reply struct {
	result           any
	err              error
	called, returned int64
}

func (s *store) timedCall(c call) reply {
	called := s.env.Now().UnixMilli()
	result, err := s.call(c)
	if err == nil && s.contract.StableResults {
		err = s.env.kept.check()
	}
	if err = s.test.charge(err); err != nil {
		result = nil
	}
	return reply{encode(result, s.contract.Binary), err, called, s.env.Now().UnixMilli() + 1}
}

// answerCalls makes as many calls as it can in a second.
func (s *store) answerCalls(r *request) object {
	limit := time.Duration(r.CallTimeout) * time.Millisecond
	if limit > time.Second {
		limit = time.Second
	}
	until := time.Now().Add(limit)
	if r.Order != nil || r.Burst {
		var replies []reply
		var order []int
		if r.Burst {
			replies, order = s.burst(r.Calls, until)
		} else {
			replies, order = s.overlap(r.Calls, r.Order, until)
		}
		answer := s.report(r.Calls, replies)
		answer["order"] = order
		return answer
	}
	var replies []reply
	for _, c := range r.Calls {
		if replies = append(replies, s.timedCall(c)); time.Now().After(until) {
			break
		}
	}
	return s.report(r.Calls, replies)
}

// overlap follows order, in which 2 starts the second call and -2 waits for it. It returns the part that it has done.
// Starting a goroutine takes longer than many calls, so the calls before a wait spin until all of them are ready.
func (s *store) overlap(calls []call, order []int, until time.Time) ([]reply, []int) {
	replies, done := make([]reply, len(calls)), make([]chan struct{}, len(calls))
	var ready atomic.Int64
	started, ended := 0, 0
	for at, step := range order {
		if step < 0 {
			<-done[-step-1]
			if ended++; ended == started && time.Now().After(until) {
				return replies[:started], order[:at+1]
			}
			continue
		}
		last := at
		for order[last+1] > 0 {
			last++
		}
		started, done[step-1] = step, make(chan struct{})
		i := step - 1
		s.test.spawn(func() {
			for ready.Add(1); ready.Load() < int64(order[last]); {
				runtime.Gosched()
			}
			replies[i] = s.timedCall(calls[i])
			close(done[i])
		})
	}
	return replies, order
}

func (s *store) report(calls []call, replies []reply) object {
	isTimed := s.contract.TTLMillis > 0 || s.methods.anyWay("putExpiring") != "" || s.methods.anyWay("expire") != ""
	results, problems, times := []any{}, []any{}, []int64{}
	for i, r := range replies {
		results = append(results, r.result)
		if r.err != nil {
			problems = append(problems, append([]any{i}, s.problem(calls[i], r.err)...))
		}
		if isTimed {
			times = append(times, r.called, r.returned)
		}
	}
	return object{"results": results, "problems": problems, "times": times}
}

// shortened cuts the message of an error, which may quote a huge value.
func shortened(text string) string {
	const most = 4000
	if letters := []rune(text); len(letters) > most {
		return fmt.Sprintf("%s... (%d characters)", string(letters[:most]), len(letters))
	}
	return text
}

// problem returns the status and text of a call's error, and its place and facts if the store may be to blame.
func (s *store) problem(c call, err error) []any {
	if status := statusOf(err); status != "threw" {
		return []any{status, shortened(err.Error())}
	}
	var origin []frame
	if c.on == nil && !s.connects() {
		origin = originOf(reflect.ValueOf(s.table), c.method)
	}
	return []any{"threw", shortened(err.Error()), "", factsOf(err, origin)}
}
