package causalcheck

// This file reports the fields of a node's state that the harness watches.

import (
	"fmt"
	"reflect"
	"strings"
)

// watchedState is what one life has last reported.
type watchedState struct {
	places map[string]int // of the watched fields in the struct
	last   object
}

// watch gets a pointer to the state. String methods are the user's code, so it runs without the lock.
func (l *life) watch(state any) {
	n, w := l.network, &l.watched
	given := reflect.Indirect(reflect.ValueOf(state).Elem())
	if w.places == nil {
		w.places = placesOf(given, n.watchedFields)
	}
	hasChanged := w.last == nil
	for name, place := range w.places {
		hasChanged = hasChanged || plainField(given.Field(place), name) != w.last[name]
	}
	if !hasChanged {
		return
	}
	w.last = object{}
	for name, place := range w.places {
		w.last[name] = plainField(given.Field(place), name)
	}
	defer l.enter().Unlock()
	n.told.Watched = append(n.told.Watched, []any{n.tick, n.clock, l.node.id, w.last})
}

// placesOf finds CommitIndex or commitIndex for "commit_index".
func placesOf(state reflect.Value, names []any) map[string]int {
	places := map[string]int{}
	for i := 0; state.Kind() == reflect.Struct && i < state.NumField(); i++ {
		for j := range names {
			if name := Args(names).String(j); strings.EqualFold(state.Type().Field(i).Name, strings.ReplaceAll(name, "_", "")) {
				places[name] = i
			}
		}
	}
	return places
}

func plainField(field reflect.Value, name string) any {
	switch field = reflect.Indirect(field); {
	case !field.IsValid():
		return nil
	case field.Kind() == reflect.Bool:
		return field.Bool()
	case name != "role" && field.CanInt():
		return field.Int()
	case name != "role" && field.CanUint():
		return field.Uint()
	}
	return fmt.Sprint(field)
}
