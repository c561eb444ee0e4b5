package causalcheck

// This file erases the types of a Table, so that the rest of the package calls its verbs by name.

import (
	"encoding/json"
	"fmt"
	"sort"
	"strings"
)

type method func(Args) (any, error)

// methods has the functions of a table or cursor, by their names in the protocol: "get", "get.peek", "operation.lock".
type methods map[string]method

// call returns errSkipped if there is no such method.
func (m methods) call(name string, args ...any) (any, error) {
	if m[name] == nil {
		return nil, errSkipped
	}
	return m[name](args)
}

// release ends a transaction, or closes anything else.
func (m methods) release() (err error) {
	if m["rollback"] != nil {
		_, err = m.call("rollback")
	} else if m["close"] != nil {
		_, err = m.call("close")
	}
	return err
}

// verbs returns the names that the protocol lists as verbs. Sorting puts the table's own function before its Ways.
func (m methods) verbs() []string {
	names := []string{}
	for name := range m {
		switch verbOf(name) {
		case "close", "connect", "token", "namespace", "operation", "generate", "reference":
		default:
			names = append(names, name)
		}
	}
	sort.Strings(names)
	return names
}

// anyWay returns the name of the first way of verb, or "".
func (m methods) anyWay(verb string) string {
	if m[verb] != nil {
		return verb
	}
	return append(m.ways(verb), "")[0]
}

func (m methods) ways(verb string) (names []string) {
	for _, name := range m.verbs() {
		if verbOf(name) == verb {
			names = append(names, name)
		}
	}
	return names
}

func verbOf(name string) string {
	verb, _, _ := strings.Cut(name, ".")
	return verb
}

func (m methods) add(name string, isGiven bool, f method) {
	if isGiven {
		m[name] = f
	}
}

func (m methods) addAction(name string, action func() error) {
	m.add(name, action != nil, func(Args) (any, error) { return nil, action() })
}

func opened(handle interface{ methods() methods }, err error) (any, error) {
	return handle.methods(), err
}

func (c Cursor[K, V]) methods() methods {
	m := methods{}
	m.add("seek", c.Seek != nil, func(a Args) (any, error) { return moveResult(c.Seek(decode[K](a[0]))) })
	m.add("next", c.Next != nil, func(Args) (any, error) { return moveResult(c.Next()) })
	m.add("prev", c.Prev != nil, func(Args) (any, error) { return moveResult(c.Prev()) })
	m.addAction("close", c.Close)
	return m
}

func (t Table[K, V]) methods() methods {
	m := methods{}
	t.addKeyVerbs(m)
	t.addBulkVerbs(m)
	t.addHandleVerbs(m)
	t.addQueueVerbs(m)
	t.addLogVerbs(m)
	m.addAction("sync", t.Sync)
	m.addAction("maintain", t.Maintain)
	m.add("maintain", t.MaintainNode != nil, func(a Args) (any, error) { return nil, t.MaintainNode(a.Int(0)) })
	m.addAction("invariant", t.Invariant)
	for way, table := range t.Ways {
		for verb, f := range table.methods() {
			m[verb+"."+way] = f
		}
	}
	for name, operation := range t.Operations {
		m.add("operation."+name, operation.Run != nil, operation.call)
		for place, param := range operation.Params {
			m.add(fmt.Sprint("generate.", place, ".", name), param.generate != nil, Operation{Run: param.generate}.call)
		}
	}
	return m
}

func (t *Table[K, V]) addKeyVerbs(m methods) {
	key, value, optional := decode[K], decode[V], decodeOptional[V]
	m.add("put", t.Put != nil, func(a Args) (any, error) { return nil, t.Put(key(a[0]), value(a[1])) })
	m.add("get", t.Get != nil, func(a Args) (any, error) { return valueResult(t.Get(key(a[0]))) })
	m.add("delete", t.Delete != nil, func(a Args) (any, error) { return nil, t.Delete(key(a[0])) })
	m.add("has", t.Has != nil, func(a Args) (any, error) { return t.Has(key(a[0])) })
	m.add("remove", t.Remove != nil, func(a Args) (any, error) { return t.Remove(key(a[0])) })
	m.add("take", t.Take != nil, func(a Args) (any, error) { return valueResult(t.Take(key(a[0]))) })
	m.add("putIf", t.PutIf != nil, func(a Args) (any, error) { return t.PutIf(key(a[0]), optional(a[1]), optional(a[2])) })
	m.add("putIfAbsent", t.PutIfAbsent != nil, func(a Args) (any, error) { return t.PutIfAbsent(key(a[0]), value(a[1])) })
	m.add("getOrPut", t.GetOrPut != nil, func(a Args) (any, error) {
		held, err := t.GetOrPut(key(a[0]), value(a[1]))
		return stored(held), err
	})
	m.add("increment", t.Increment != nil, func(a Args) (any, error) { return t.Increment(key(a[0]), int64(a.Int(1))) })
	m.add("append", t.Append != nil, func(a Args) (any, error) { return true, t.Append(key(a[0]), value(a[1])) })
	m.add("putExpiring", t.PutExpiring != nil, func(a Args) (any, error) { return nil, t.PutExpiring(key(a[0]), value(a[1]), a.duration(2)) })
	m.add("expire", t.Expire != nil, func(a Args) (any, error) { return nil, t.Expire(key(a[0]), a.duration(1)) })
	m.add("timeToLive", t.TimeToLive != nil, func(a Args) (any, error) {
		left, expires, err := t.TimeToLive(key(a[0]))
		if !expires {
			return nil, err
		}
		return left.Milliseconds(), err
	})
}

func (t *Table[K, V]) addBulkVerbs(m methods) {
	keys := func(a Args) []K { return mapped(a[0].([]any), decode[K]) }
	steps := func(a Args) []Step[K, V] { return mapped(a[0].([]any), decodeStep[K, V]) }
	m.add("getMany", t.GetMany != nil, func(a Args) (any, error) { return optionalsResult(t.GetMany(keys(a))) })
	m.add("hasMany", t.HasMany != nil, func(a Args) (any, error) {
		found, err := t.HasMany(keys(a))
		return append([]bool{}, found...), err
	})
	m.add("putMany", t.PutMany != nil, func(a Args) (any, error) { return nil, t.PutMany(mapped(a[0].([]any), decodePair[K, V])) })
	m.add("deleteMany", t.DeleteMany != nil, func(a Args) (any, error) { return nil, t.DeleteMany(keys(a)) })
	m.add("batch", t.Batch != nil, func(a Args) (any, error) { return nil, t.Batch(steps(a)) })
	m.add("transact", t.Transact != nil, func(a Args) (any, error) { return t.transact(steps(a)) })
	m.add("list", t.List != nil, func(a Args) (any, error) { return keysResult(t.List(decode[K](a[0]))) })
	m.add("scan", t.Scan != nil, func(a Args) (any, error) { return rowsResult(t.Scan(decodeRange[K](a[0]))) })
	m.add("count", t.Count != nil, func(a Args) (any, error) { return t.Count(decodeRange[K](a[0])) })
	m.add("size", t.Size != nil, func(Args) (any, error) { return t.Size() })
	m.add("keys", t.Keys != nil, func(Args) (any, error) { return keysResult(t.Keys()) })
	m.add("values", t.Values != nil, func(Args) (any, error) { return valuesResult(t.Values()) })
	m.add("entries", t.Entries != nil, func(Args) (any, error) { return rowsResult(t.Entries()) })
	m.add("keysWith", t.KeysWith != nil, func(a Args) (any, error) { return keysResult(t.KeysWith(decode[V](a[0]))) })
	m.add("deleteRange", t.DeleteRange != nil, func(a Args) (any, error) { return nil, t.DeleteRange(decodeRange[K](a[0])) })
	m.add("deletePrefix", t.DeletePrefix != nil, func(a Args) (any, error) { return nil, t.DeletePrefix(decode[K](a[0])) })
	m.addAction("clear", t.Clear)
}

func (t *Table[K, V]) addHandleVerbs(m methods) {
	m.add("snapshot", t.Snapshot != nil, func(Args) (any, error) { return opened(t.Snapshot()) })
	m.add("begin", t.Begin != nil, func(Args) (any, error) { return opened(t.Begin()) })
	m.add("iterate", t.Iterate != nil, func(a Args) (any, error) { return opened(t.Iterate(decodeRange[K](a[0]))) })
	m.add("cursor", t.Cursor != nil, func(Args) (any, error) { return opened(t.Cursor()) })
	watcher := func(a Args) Watcher[K, V] { return Watcher[K, V]{a[1].(*subscription)} }
	m.add("watch", t.Watch != nil, func(a Args) (any, error) { return t.Watch(decode[K](a[0]), watcher(a)) })
	m.add("watchPrefix", t.WatchPrefix != nil, func(a Args) (any, error) { return t.WatchPrefix(decode[K](a[0]), watcher(a)) })
	m.add("namespace", t.Namespace != nil, func(a Args) (any, error) { return opened(t.Namespace(a.String(0))) })
	m.add("connect", t.Connect != nil, func(a Args) (any, error) { return opened(t.Connect(a.String(0))) })
	m.add("connect", t.ConnectWithToken != nil, func(a Args) (any, error) { return opened(t.ConnectWithToken(a.String(0), a.String(1))) })
	m.add("token", t.Token != nil, func(Args) (any, error) { return t.Token(), nil })
	m.add("reference", t.Reference != nil, func(Args) (any, error) { return opened(t.Reference(), nil) })
	m.addAction("commit", t.Commit)
	m.addAction("rollback", t.Rollback)
	m.addAction("close", t.Close)
}

func (t *Table[K, V]) addQueueVerbs(m methods) {
	m.add("enqueue", t.Enqueue != nil, func(a Args) (any, error) { return nil, t.Enqueue(decode[V](a[0])) })
	m.add("dequeue", t.Dequeue != nil, func(Args) (any, error) {
		message, err := t.Dequeue()
		if message == nil || err != nil {
			return nil, err
		}
		return Message[stored]{stored(message.Value), message.Receipt}, nil
	})
	m.add("ack", t.Ack != nil, func(a Args) (any, error) { return nil, t.Ack(a[0]) })
	m.add("nack", t.Nack != nil, func(a Args) (any, error) { return nil, t.Nack(a[0]) })
	m.add("length", t.Length != nil, func(Args) (any, error) { return t.Length() })
}

func (t *Table[K, V]) addLogVerbs(m methods) {
	topic := func(a Args) K { return decode[K](a[0]) }
	m.add("commit", t.CommitRecord != nil, func(a Args) (any, error) { return t.CommitRecord(topic(a), decode[V](a[1])) })
	m.add("commitMany", t.CommitMany != nil, func(a Args) (any, error) { return t.CommitMany(topic(a), mapped(a[1].([]any), decode[V])) })
	m.add("read", t.Read != nil, func(a Args) (any, error) { return recordsResult(t.Read(topic(a))) })
	m.add("readFrom", t.ReadFrom != nil, func(a Args) (any, error) { return recordsResult(t.ReadFrom(topic(a), a.int64(1))) })
	m.add("trim", t.Trim != nil, func(a Args) (any, error) { return nil, t.Trim(topic(a), a.int64(1)) })
	m.add("truncate", t.Truncate != nil, func(a Args) (any, error) { return nil, t.Truncate(topic(a), a.int64(1)) })
	m.add("commitOffset", t.CommitOffset != nil, func(a Args) (any, error) { return nil, t.CommitOffset(topic(a), a.int64(1)) })
	m.add("committedOffset", t.CommittedOffset != nil, func(a Args) (any, error) {
		offset, found, err := t.CommittedOffset(topic(a))
		if !found {
			return nil, err
		}
		return offset, err
	})
	m.add("subscribe", t.Subscribe != nil, func(a Args) (any, error) {
		to := Watcher[K, V]{a[1].(*subscription)}
		return t.Subscribe(topic(a), func(record V) { to.Notify(Change[K, V]{Key: topic(a), Value: record}) })
	})
}

func (t *Table[K, V]) transact(steps []Step[K, V]) (any, error) {
	results, err := t.Transact(steps)
	if err != nil {
		return nil, err
	}
	if len(results) != len(steps) {
		return nil, misuse("Transact has to return a result for each step")
	}
	reads := make([]any, len(steps))
	for i, result := range results {
		if steps[i].Op == OpScan {
			reads[i] = mapped(result.Rows, row[K, V])
		} else if steps[i].Op == OpGet && result.Found {
			reads[i] = stored(result.Value)
		}
	}
	return reads, nil
}

// call encodes the result at once, because a later call may change a map or slice in it.
func (o Operation) call(args Args) (any, error) {
	result, err := o.Run(args)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(encode(result, false))
	if err != nil {
		return nil, misuse("the result of an operation is not JSON: " + err.Error())
	}
	return json.RawMessage(text), nil
}

func (t *Table[K, V]) checkNodeWays() error {
	agrees := t.MaintainNode == nil
	for name, way := range t.Ways {
		agrees = agrees && (way.MaintainNode != nil) == (contains(t.Contract.TakesNode, name) || contains(t.Contract.RemovesNode, name))
	}
	if !agrees {
		return misuse("MaintainNode belongs in exactly those Ways that Contract.TakesNode or Contract.RemovesNode lists")
	}
	return nil
}

// description is a store's Table without its types.
type description struct {
	methods    methods
	contract   Contract
	operations object // the kinds of the arguments of each
	readOnly   []string
	makesIDs   []string
	hasTokens  bool
	table      any
}

type opener func(*Env) (description, error)

func erased[K, V Data](open func(*Env) (Table[K, V], error)) opener {
	return func(env *Env) (description, error) {
		table, err := open(env)
		err = firstError(err, table.checkNodeWays())
		d := description{contract: table.Contract, operations: object{}, hasTokens: table.ConnectWithToken != nil, table: table}
		for name, operation := range table.Operations {
			d.operations[name] = mapped(operation.Params, func(param Param) any { return param.kind })
			if operation.ReadOnly {
				d.readOnly = append(d.readOnly, name)
			}
			if operation.MakesID {
				d.makesIDs = append(d.makesIDs, name)
			}
		}
		sort.Strings(d.readOnly)
		sort.Strings(d.makesIDs)
		called := table
		if table.Contract.StableResults {
			called = table.keeping(&env.kept)
		}
		d.methods = called.methods()
		return d, err
	}
}
