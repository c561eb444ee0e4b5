// store HOST WRONG ROW...: a correct store with these rows of the matrix, of which WRONG answers wrongly. See matrix_test.py.
package main

import (
	"encoding/json"
	"errors"
	"log"
	"os"
	"reflect"
	"strings"
	"sync"

	cc "causalcheck"
)

var (
	host, wrong string
	rows        []string
)

func offers(row string) bool { return strings.Contains(" "+strings.Join(rows, " ")+" ", " "+row+" ") }

type store struct {
	sync.Mutex
	env                   *cc.Env
	state                 *state
	saved                 string
	isPersistent, isDrawn bool
}

// load reads a file with two copies of the state, so that damage shows.
func (s *store) load() error {
	file, err := os.ReadFile(s.env.Folder + "/state")
	if errors.Is(err, os.ErrNotExist) || wrong == "reopen" {
		return nil
	} else if err != nil {
		return err
	}
	text, twin, _ := strings.Cut(string(file), "\n")
	if text != twin {
		return errors.New("the file is damaged")
	}
	return json.Unmarshal([]byte(text), s.state)
}

func (s *store) save() error {
	if !s.isPersistent {
		return nil
	}
	encoded, err := json.Marshal(s.state)
	text, folder := string(encoded), s.env.Folder
	if err != nil || text == s.saved {
		return err
	}
	s.saved = ""
	if err = os.WriteFile(folder+"/new", []byte(text+"\n"+text), 0o600); err == nil {
		err = syncPath(folder + "/new")
	}
	if err == nil {
		err = os.Rename(folder+"/new", folder+"/state")
	}
	if err == nil {
		err = syncPath(folder)
	}
	if err == nil {
		s.saved = text
	}
	return err
}

func syncPath(path string) error {
	if host != "folder" {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	return file.Sync()
}

// add gives the table a verb that locks and saves the store. If row is wrong, its calls go to an empty store.
func (s *store) add(table *cc.Strings, verb, row, space string) {
	name := strings.ToUpper(verb[:1]) + verb[1:]
	field := reflect.ValueOf(table).Elem().FieldByName(name)
	goesAstray := row == wrong && s.isDrawn && row != "maintain" && row != "sync" && row != "ack"
	field.Set(reflect.MakeFunc(field.Type(), func(args []reflect.Value) []reflect.Value {
		s.Lock()
		defer s.Unlock()
		state := s.state
		if goesAstray {
			state = newState()
		}
		results := reflect.ValueOf(state.view(space, s.env).verbs()).FieldByName(name).Call(args)
		if err := s.save(); err != nil {
			results[len(results)-1] = reflect.ValueOf(&err).Elem()
		}
		return results
	}))
}

func (s *store) tableOf(row, space string, verbs ...string) (table cc.Strings) {
	for _, verb := range verbs {
		s.add(&table, verb, row, space)
	}
	return table
}

func (s *store) begin() (cc.Strings, error) {
	inner, steps := s.tableOf("", "", "get", "batch"), []step{}
	add := func(next step) error { steps = append(steps, next); return nil }
	end := func(applies bool) error {
		if !applies {
			return nil
		}
		return inner.Batch(steps)
	}
	return cc.Strings{
		Put:      func(key, value string) error { return add(step{Op: cc.OpPut, Key: key, Value: value}) },
		Delete:   func(key string) error { return add(step{Op: cc.OpDelete, Key: key}) },
		Commit:   func() error { return end(wrong != "commit") },
		Rollback: func() error { return end(wrong == "rollback") },
		Ways:     map[string]cc.Strings{"second": {Commit: func() error { return end(wrong != "commit" && wrong != "commitWay") }}},
		Get: func(key string) (string, bool, error) {
			for i := len(steps) - 1; i >= 0; i-- {
				if steps[i].Key == key {
					return steps[i].Value, steps[i].Op == cc.OpPut, nil
				}
			}
			value, found, err := inner.Get(key)
			return value, found && wrong != "begin", err
		},
	}, nil
}

func exchangeOn(table cc.Strings) map[string]cc.Operation {
	return map[string]cc.Operation{"exchange": {Params: []cc.Param{cc.AnyKey, cc.AnyValue}, Run: func(a cc.Args) (any, error) {
		results, err := table.Transact([]step{{Op: cc.OpGet, Key: a.String(0)}, {Op: cc.OpPut, Key: a.String(0), Value: a.String(1)}})
		if err != nil || !results[0].Found {
			return nil, err
		}
		return results[0].Value, nil
	}}}
}

func (s *store) addRow(table *cc.Strings, row string) {
	switch row {
	case "reopen":
	case "begin":
		table.Begin = s.begin
	case "option":
		s.add(table, "has", row, "")
	case "way":
		table.Ways = map[string]cc.Strings{"first": s.tableOf("has", "", "has"), "second": s.tableOf(row, "", "has")}
	case "namespace":
		table.Namespace = func(space string) (cc.Strings, error) { return s.tableOf(row, space, "put", "get"), nil }
	case "operation":
		table.Operations = exchangeOn(s.tableOf(row, "", "transact"))
		table.Reference = func() cc.Strings {
			reference := newState().view("", s.env).verbs()
			reference.Operations = exchangeOn(reference)
			return reference
		}
	default:
		s.add(table, row, row, "")
	}
}

func open(env *cc.Env) (cc.Strings, error) {
	s := &store{env: env, state: newState(), isPersistent: host == "folder" || offers("reopen")}
	s.isDrawn = !offers("option") || cc.Draw(env, "mode", "usual", "other") == "other"
	table := cc.Strings{Contract: cc.Contract{Persistent: s.isPersistent, Duplicates: cc.Bool(false), Watch: []string{"complete"}}}
	table.Contract.Consistency = os.Getenv("MATRIX_LEVEL")
	if !offers("enqueue") {
		table.Contract.LagMillis = 20
	}
	for _, row := range rows {
		s.addRow(&table, row)
	}
	if connection := table; host == "connect" {
		table.Connect = func(string) (cc.Strings, error) { return connection, nil }
	}
	return table, s.load()
}

func main() {
	if os.Args[1] == "points" {
		if err := cc.Serve(cc.Options{Disposable: true, Concurrent: true}, withPoints); err != nil {
			log.Fatal(err)
		}
		return
	}
	host, wrong, rows = os.Args[1], os.Args[2], os.Args[3:]
	options := cc.Options{Clock: true, Concurrent: host == "concurrent", Folder: host == "folder", Disposable: host != "shared"}
	if err := cc.Serve(options, open); err != nil {
		log.Fatal(err)
	}
}
