package causalcheck

// This file answers the request "model".

import "errors"

// openReference is the one Reference of a store that is open, and the choices of the call that it is making.
type openReference struct {
	methods methods
	given   []int // by the program
	counts  []int // that it has asked with
}

// Choose is for a Reference, and returns any number below count. The store may do what the Reference does for any of them.
func (e *Env) Choose(count int) int {
	r := &e.reference
	if r.counts = append(r.counts, count); len(r.counts) > len(r.given) {
		return 0
	}
	return r.given[len(r.counts)-1]
}

// Interrupted is for a Reference. It is true only for a call that a fault may have ended here, which then returns at once.
func (e *Env) Interrupted() bool { return e.Choose(0) == 1 }

func (r *openReference) open(s *store) error {
	err := r.close()
	made, _ := s.methods.call("reference")
	r.methods, _ = made.(methods)
	return err
}

func (r *openReference) close() error {
	table := r.methods
	r.methods = nil
	return table.release()
}

// verbs opens it, and returns those of its verbs that are not operations.
func (r *openReference) verbs(s *store) ([]string, error) {
	if err := r.open(s); err != nil {
		return nil, err
	}
	for name := range s.operations {
		if s.methods["operation."+name] == nil || r.methods["operation."+name] == nil {
			return nil, misuse("the operation " + name + " needs Run, both in the table and in its Reference")
		}
	}
	return r.methods.verbs(), nil
}

func (r *openReference) steps(s *store, asked *request) (any, error) {
	if asked.State == 0 {
		if err := r.open(s); err != nil {
			return nil, err
		}
	}
	steps := []any{}
	for i, c := range asked.Calls {
		if verbOf(c.method) != "operation" {
			c.method = verbOf(c.method)
		}
		r.given, r.counts = asked.Choices[i], []int{}
		expected, err := r.methods.call(c.method, c.args...)
		if message, ok := expected.(Message[stored]); ok {
			expected = message.Value
		}
		if err != nil && !errors.Is(err, ErrRejected) {
			return nil, misuse(c.method + " of the Reference: " + err.Error())
		}
		steps = append(steps, []any{1, encode(expected, s.contract.Binary), r.counts, err != nil})
	}
	return steps, nil
}
