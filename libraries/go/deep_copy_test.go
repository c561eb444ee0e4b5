package causalcheck

import (
	"container/list"
	"io"
	"math/big"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"
)

func copyOf[T any](t *testing.T, value *T) *T {
	t.Helper()
	copied, err := deepCopy(value)
	if err != nil {
		t.Fatal(err)
	}
	return copied.(*T)
}

type nested struct {
	bytes   []byte
	byName  map[string][]*int
	boxed   any
	pair    [2]*big.Int
	none    []int
	at      time.Time
	problem error
}

func newNested() *nested {
	return &nested{[]byte("a"), map[string][]*int{"k": {Int(1), nil}}, nested{bytes: []byte("b")}, [2]*big.Int{big.NewInt(7)}, nil,
		time.Unix(1, 0).UTC(), io.EOF}
}

func TestACopyKeepsItsUnexportedFields(t *testing.T) {
	original := newNested()
	copied := copyOf(t, original)
	original.bytes[0], *original.byName["k"][0], original.boxed.(nested).bytes[0], original.byName["l"] = 0, 0, 0, nil
	original.pair[0].SetInt64(8)
	if !reflect.DeepEqual(copied, newNested()) || copied.problem != io.EOF {
		t.Error(textOf(copied))
	}
}

func TestACopyKeepsCyclesAndUnlocksMutexes(t *testing.T) {
	var original struct {
		lock  sync.Mutex
		items list.List
		last  *list.Element
	}
	original.items.PushBack("a")
	original.last = original.items.PushBack("b")
	original.lock.Lock()
	copied := copyOf(t, &original)
	if last := copied.items.Front().Next(); last != copied.last || last == original.last || last.Next() != nil || !copied.lock.TryLock() {
		t.Error(textOf(copied))
	}
}

func TestSharedPointersStaySharedInALargeCopy(t *testing.T) {
	var original []*int
	for i := 0; i < 2*maxListedCopies; i++ {
		original = append(original, Int(i))
	}
	original = append(original, original...)
	copied := *copyOf(t, &original)
	for i, pointer := range copied[:2*maxListedCopies] {
		if *pointer != i || pointer == original[i] || pointer != copied[i+2*maxListedCopies] {
			t.Fatal(i)
		}
	}
}

func TestACopyOfAnEmptySliceSharesNoCapacity(t *testing.T) {
	numbers := []int16{1, 2, 3}
	copied := *copyOf(t, &[][]int16{numbers[:0], numbers})
	if grown := append(copied[0], 9); copied[0] == nil || grown[0] == numbers[0] || !reflect.DeepEqual(copied[1], numbers) {
		t.Error(copied, numbers)
	}
}

func TestAChannelCannotBeCopied(t *testing.T) {
	if _, err := deepCopy(&[]any{make(chan int)}); err == nil || !strings.Contains(err.Error(), "chan int") {
		t.Error(err)
	}
}

func TestTheTextOfAMessageHasNoAddresses(t *testing.T) {
	expected := `{bytes: "a", byName: {"k": [1, nil]}, boxed: nested{bytes: "b"}, pair: [7, nil], at: 1970-01-01 00:00:01 +0000 UTC, problem: EOF}`
	if text := textOf(newNested()); text != expected {
		t.Error(text)
	}
}
