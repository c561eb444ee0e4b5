package causalcheck

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// Options describe a store and its test. The zero value tests for ten seconds, without faults, one call at a time,
// and touches only keys with a new prefix.
type Options struct {
	// Disposable lets the test destroy all data that the store can reach. Each store has to be new and empty.
	Disposable bool
	// Folder says that the store keeps all its data in Env.Folder. It allows Crash and the disk faults, and implies Disposable.
	Folder bool
	// S3 says that the store keeps all its data in the bucket of Env.S3, which the test serves. Each client is a process,
	// and the test schedules its requests. It implies Disposable.
	S3 bool
	// Concurrent lets several goroutines call the store at once.
	Concurrent bool
	// Clock says that the store reads the time from Env.Now, so that expiry is checked without waiting.
	Clock bool
	// Synctest runs Nodes in a bubble of testing/synctest, so they may use goroutines, channels and package time. It needs Go 1.25.
	// Go still chooses among the ready cases of a select and the orders of a map, so a replay may differ.
	Synctest bool
	// DetectsCorruption promises that damage to the files never loses a write silently.
	DetectsCorruption bool
	// Lag is how long replicas may take to converge.
	Lag time.Duration

	// The rest is for Check, and means the same as the flags of `causalcheck fuzz`. Serve takes only Strict and Untested.
	Time   time.Duration
	Runs   int
	Seed   uint64 // 0 draws a new one
	Faults []Fault
	Claims []Claim
	Strict bool
	Flags  []string // any others, such as "--keep-going"

	Untested    []string // the gaps that Strict accepts
	Known       string   // a file of failures that are accepted for now
	Corpus      string   // a directory for saved failures
	Out         string
	Clients     int
	Jobs        int           // or AutoJobs
	FileSystem  string        // journal or posix
	ShrinkTime  time.Duration // a negative one turns shrinking off
	CallTimeout time.Duration
}

// AutoJobs, as Options.Jobs, stands for one job on each idle processor.
const AutoJobs = math.MaxInt

// Fault is a fault or a profile of docs/reference/faults.md.
type Fault string

// Light and Heavy are profiles, and stand alone. The faults from Crash on need Options.Folder.
const (
	Light         Fault = "light"
	Heavy         Fault = "heavy"
	Delay         Fault = "delay"
	DropRequest   Fault = "drop-request"
	DropAnswer    Fault = "drop-answer"
	LateRequest   Fault = "late-request"
	RestartClient Fault = "restart-client"
	Crash         Fault = "crash"
	PowerLoss     Fault = "power-loss"
	IOError       Fault = "io-error"
	Corruption    Fault = "corruption"
)

// These need Options.S3.
const (
	Throttle  Fault = "throttle"
	Conflict  Fault = "conflict"
	StaleList Fault = "stale-list"
)

// Claim is a guarantee of docs/reference/guarantees.md.
type Claim string

// The usual claims of a table.
const (
	ReadYourWrites     Claim = "read-your-writes"
	MonotonicReads     Claim = "monotonic-reads"
	Causal             Claim = "causal"
	NoLostUpdates      Claim = "no-lost-updates"
	Linearizable       Claim = "linearizable"
	Serializable       Claim = "serializable"
	StrictSerializable Claim = "strict-serializable"
)

func (o Options) flags() []string {
	flags := o.campaignFlags()
	if o.Strict { // hello declares it too, but saved failures run before that is read
		flags = append(flags, "--strict")
	}
	if o.S3 { // likewise, but the test would have been started once with the user's credentials
		flags = append(flags, "--s3")
	}
	return flags
}

func (o Options) campaignFlags() (flags []string) {
	add := func(isGiven bool, format string, values ...any) {
		if isGiven {
			flags = append(flags, fmt.Sprintf(format, values...))
		}
	}
	add(o.Time != 0, "--time=%dms", o.Time.Milliseconds())
	add(o.Runs != 0, "--runs=%d", o.Runs)
	add(o.Seed != 0, "--seed=%d", o.Seed)
	add(len(o.Faults) > 0, "--faults=%s", commaList(o.Faults))
	add(len(o.Claims) > 0, "--claim=%s", commaList(o.Claims))
	add(o.Known != "", "--known=%s", o.Known)
	add(o.Corpus != "", "--corpus=%s", o.Corpus)
	add(o.Out != "", "--out=%s", o.Out)
	add(o.Clients != 0, "--clients=%d", o.Clients)
	add(o.Jobs != 0 && o.Jobs != AutoJobs, "--jobs=%d", o.Jobs)
	add(o.Jobs == AutoJobs, "--jobs=auto")
	add(o.FileSystem != "", "--file-system=%s", o.FileSystem)
	add(o.ShrinkTime > 0, "--shrink-time=%dms", o.ShrinkTime.Milliseconds())
	add(o.ShrinkTime < 0, "--shrink-time=0")
	add(o.CallTimeout != 0, "--call-timeout=%dms", o.CallTimeout.Milliseconds())
	return append(flags, o.Flags...)
}

func commaList[T ~string](words []T) string {
	return strings.Join(mapped(words, func(word T) string { return string(word) }), ",")
}
