// Package causalcheck tests a store with random concurrent calls and faults, from an ordinary Go test.
//
//	func TestStore(t *testing.T) {
//		causalcheck.Check(t, causalcheck.Options{Disposable: true}, func(*causalcheck.Env) (causalcheck.Strings, error) {
//			db := NewStore()
//			return causalcheck.Strings{Put: db.Put, Get: db.Get, Delete: db.Delete}, nil
//		})
//	}
//
// The program causalcheck draws the calls, checks their results and shrinks failures. This package only makes the calls.
// See docs/reference/go.md.
package causalcheck

import (
	"errors"
	"time"
)

// A verb returns or wraps these to classify a failure. Any other error counts against the store, unless a fault explains it.
var (
	// ErrRejected means that the call certainly had no effect, as after a conflict.
	ErrRejected = errors.New("rejected")
	// ErrUnavailable means that the network or the machine failed. The call may still take effect.
	ErrUnavailable = errors.New("unavailable")
)

// Data is the type of a store's keys or values.
type Data interface{ ~string | ~[]byte }

// Table lists what a store, connection, namespace, snapshot or transaction can do. Nil fields are not called.
// A store needs Put and Get, Enqueue and Dequeue, CommitRecord and Read, or Operations. docs/reference/tables.md defines each verb.
type Table[K, V Data] struct {
	Put         func(K, V) error
	Get         func(K) (value V, found bool, err error)
	Delete      func(K) error
	Has         func(K) (bool, error)
	Remove      func(K) (found bool, err error)
	Take        func(K) (value V, found bool, err error)
	PutIf       func(key K, value, expected *V) (wrote bool, err error) // nil is no value
	PutIfAbsent func(K, V) (wrote bool, err error)
	GetOrPut    func(K, V) (V, error)
	Increment   func(K, int64) (sum int64, err error)
	Append      func(K, V) error

	PutExpiring func(K, V, time.Duration) error
	Expire      func(K, time.Duration) error
	TimeToLive  func(K) (left time.Duration, expires bool, err error)

	GetMany    func([]K) ([]*V, error)
	HasMany    func([]K) ([]bool, error)
	PutMany    func([]Pair[K, V]) error
	DeleteMany func([]K) error
	Batch      func([]Step[K, V]) error
	Transact   func([]Step[K, V]) ([]StepResult[K, V], error)

	List         func(prefix K) ([]K, error)
	Scan         func(Range[K]) ([]Pair[K, V], error)
	Count        func(Range[K]) (int, error)
	Size         func() (int, error)
	Keys         func() ([]K, error)
	Values       func() ([]V, error)
	Entries      func() ([]Pair[K, V], error)
	KeysWith     func(V) ([]K, error)
	Clear        func() error
	DeleteRange  func(Range[K]) error
	DeletePrefix func(K) error

	Snapshot    func() (Table[K, V], error) // with reads, and optionally Close
	Begin       func() (Table[K, V], error) // with Put, Commit and Rollback, and optionally other verbs of a map
	Commit      func() error
	Rollback    func() error
	Iterate     func(Range[K]) (Cursor[K, V], error) // with Next, and optionally Close
	Cursor      func() (Cursor[K, V], error)
	Watch       func(key K, to Watcher[K, V]) (stop func() error, err error)
	WatchPrefix func(prefix K, to Watcher[K, V]) (stop func() error, err error)

	Sync      func() error
	Maintain  func() error
	Invariant func() error
	// MaintainNode replaces Maintain in those of the Ways that Contract.TakesNode or Contract.RemovesNode lists.
	MaintainNode func(node int) error

	Enqueue func(V) error
	Dequeue func() (*Message[V], error) // nil if the queue is empty
	Ack     func(receipt any) error
	Nack    func(receipt any) error
	Length  func() (int, error)

	CommitRecord    func(topic K, record V) (offset int64, err error)
	CommitMany      func(topic K, records []V) (first int64, err error)
	Read            func(topic K) ([]Record[V], error)
	ReadFrom        func(topic K, offset int64) ([]Record[V], error)
	Trim            func(topic K, before int64) error
	Truncate        func(topic K, from int64) error
	CommitOffset    func(topic K, offset int64) error
	CommittedOffset func(topic K) (offset int64, found bool, err error)
	Subscribe       func(topic K, deliver func(V)) (stop func() error, err error) // from the first record on

	// Ways has further implementations of verbs, by a name of your choice. A map has no order, so put the first way,
	// such as the Get that refreshes a key of an LRU cache, into the table itself.
	Ways map[string]Table[K, V]
	// Operations are calls of your own. Their results are compared with those of Reference.
	Operations map[string]Operation
	// Reference makes a simple, correct implementation of the Operations. Runs mix those with the verbs that it has too.
	Reference func() Table[K, V]

	// Namespace returns the same verbs for a part of the store with keys of its own.
	Namespace func(name string) (Table[K, V], error)
	// Connect returns the same verbs for one client alone. Calls of different clients then overlap.
	Connect func(client string) (Table[K, V], error)
	// ConnectWithToken replaces Connect if sessions outlast connections. The token is empty, or the Token of an earlier connection.
	ConnectWithToken func(client, token string) (Table[K, V], error)
	// Token returns the session token of a connection, just before its Close.
	Token func() string
	Close func() error

	Contract Contract
}

// The tables of the usual stores.
type (
	Strings = Table[string, string]
	Bytes   = Table[[]byte, []byte]
)

// Found makes a Get or Take from a method that reports a missing key with the error notFound.
func Found[K, V Data](get func(K) (V, error), notFound error) func(K) (V, bool, error) {
	return func(key K) (V, bool, error) {
		value, err := get(key)
		if err != nil && errors.Is(err, notFound) {
			return value, false, nil
		}
		return value, true, err
	}
}

// Pair is a key with its value.
type Pair[K, V Data] struct {
	Key   K
	Value V
}

// Range selects keys in the order of their bytes. It has at most one lower and one upper bound.
type Range[K Data] struct {
	GT, GTE, LT, LTE *K
	Reverse          bool
	Limit            int // math.MaxInt if there is none
}

// Contains reports whether key is within the bounds.
func (r Range[K]) Contains(key K) bool {
	k := string(key)
	return (r.GT == nil || k > string(*r.GT)) && (r.GTE == nil || k >= string(*r.GTE)) &&
		(r.LT == nil || k < string(*r.LT)) && (r.LTE == nil || k <= string(*r.LTE))
}

// Op is the kind of a Step.
type Op string

// A batch has the first two. A transaction has those of Contract.Steps, by default the first three.
const (
	OpPut    Op = "put"
	OpDelete Op = "delete"
	OpGet    Op = "get"
	OpAppend Op = "append"
	OpScan   Op = "scan"
)

// Step is a part of a batch or transaction.
type Step[K, V Data] struct {
	Op    Op
	Key   K
	Value V
	Range Range[K]
}

// StepResult is what a Step has read. That of a write is ignored.
type StepResult[K, V Data] struct {
	Value V
	Found bool
	Rows  []Pair[K, V]
}

// Cursor moves through the keys in order. A move returns nil at an end, after which only Seek and Close are called.
type Cursor[K, V Data] struct {
	Seek       func(K) (*Pair[K, V], error) // to the first key from the argument on
	Next, Prev func() (*Pair[K, V], error)
	Close      func() error
}

// Message is what Dequeue returns. Ack or Nack gets its Receipt.
type Message[V Data] struct {
	Value   V
	Receipt any
}

// Record is a part of a log. Its Offset is ignored if Contract.Offsets is none.
type Record[V Data] struct {
	Offset int64
	Value  V
}

// Operation is a call of your own. Run returns anything that encoding/json can write.
type Operation struct {
	Params   []Param
	Run      func(Args) (any, error)
	ReadOnly bool // it changes nothing, so runs call it after each recovery
	MakesID  bool // it returns an id, in which the store and its Reference may differ
}

// Param says what an argument of an Operation is drawn from.
type Param struct {
	kind     any
	generate func(Args) (any, error)
}

// A key, a value, and the name of the calling client.
var AnyKey, AnyValue, Caller = Param{kind: "key"}, Param{kind: "value"}, Param{kind: "client"}

// OneOf draws one of the choices.
func OneOf(choices ...string) Param { return Param{kind: choices} }

// Between draws a whole number from min to max.
func Between(min, max int) Param { return Param{kind: object{"min": min, "max": max}} }

// ResultOf is what an earlier call of the operation has returned.
func ResultOf(operation string) Param { return Param{kind: object{"result_of": operation}} }

// Generated draws from a function that returns the same value for the same two numbers. The size goes up to 100.
func Generated[T any](generate func(seed, size int) T) Param {
	return Param{"generated", func(a Args) (any, error) { return generate(a.Int(0), a.Int(1)), nil }}
}
