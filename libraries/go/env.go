package causalcheck

import (
	"fmt"
	"os"
	"sync/atomic"
	"time"
)

// Env is what a store is made from. A store that is reopened gets the same again.
type Env struct {
	Folder string   // a directory that is empty at the start of each run
	Name   string   // a new name, for a table, queue or prefix on a server
	S3     S3Access // with Options.S3

	chosen     map[string]int
	drawn      object // the choices of each option
	movesClock bool
	offset     atomic.Int64 // of the clock, as a Duration
	kept       keptResults  // they outlast a reopening
	reference  openReference

	nodes      *nodeSet // set by Nodes
	network    *network // once they have begun to start
	invariants []func(after, before []any) error
	seed       uint32
	traces     bool
	marks      bool
	burstMax   int
	journal    string
}

// S3Access says where a table with Options.S3 finds its bucket. See docs/reference/s3-endpoint.md.
type S3Access struct {
	Endpoint        string // each client has its own
	Bucket          string // new and empty in each run, and the same for all clients
	Region          string
	AccessKeyID     string
	SecretAccessKey string
}

func s3AccessTo(bucket string) S3Access {
	return S3Access{os.Getenv("AWS_ENDPOINT_URL"), bucket, os.Getenv("AWS_REGION"), os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY")}
}

// Now returns the time on the clock that the test moves if Options.Clock is set.
func (e *Env) Now() time.Time { return time.Now().Add(time.Duration(e.offset.Load())) }

// Draw returns this run's choice for one of the store's own options. Shrinking returns to usual.
// Draw every option every time, before returning the table.
func Draw[T any](env *Env, name string, usual T, others ...T) T {
	choices := append([]T{usual}, others...)
	env.drawn[name] = mapped(choices, func(choice T) any {
		switch any(choice).(type) {
		case bool, int, int64, string:
			return choice
		}
		return object{"$": fmt.Sprint(choice)}
	})
	return choices[env.chosen[name]]
}

func (e *Env) wait(duration time.Duration) {
	if e.movesClock {
		e.offset.Add(int64((duration + time.Second - 1).Truncate(time.Second)))
	} else {
		time.Sleep(duration)
	}
}

func freshName() string {
	return fmt.Sprintf("causalcheck%x%x", time.Now().UnixNano(), os.Getpid())
}
