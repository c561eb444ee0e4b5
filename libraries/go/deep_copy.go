package causalcheck

// This file copies the messages and kept data of nodes. It makes a shallow copy, and then replaces each reference in it.

import (
	"fmt"
	"reflect"
	"sync"
	"time"
	"unsafe"
)

// deepCopy takes and returns a pointer. Pointers and maps that are shared within the value stay shared, so it may have cycles.
func deepCopy(pointer any) (any, error) {
	value := reflect.ValueOf(pointer)
	if plan := planFor(value.Type().Elem()); plan.isPlain {
		copied := reflect.New(value.Type().Elem())
		copied.Elem().Set(value.Elem())
		return copied.Interface(), nil
	}
	c := copier{copies: map[reference]reflect.Value{}}
	return c.copyPointer(value).Interface(), c.err
}

// copyPlan says what a shallow copy of a type still needs.
type copyPlan struct {
	isPlain bool  // nothing
	isReset bool  // to be set to zero
	fields  []int // of a struct: those that are not plain
}

var (
	copyPlans sync.Map // by type

	errorType = reflect.TypeOf((*error)(nil)).Elem()
	// These are compared by their addresses, and never change.
	sharedTypes = map[reflect.Type]bool{reflect.TypeOf(time.UTC): true, reflect.TypeOf(errorType): true}
	resetTypes  = map[string]bool{"sync.Mutex": true, "sync.RWMutex": true, "google.golang.org/protobuf/internal/impl.MessageState": true}
)

func planFor(t reflect.Type) *copyPlan {
	if known, ok := copyPlans.Load(t); ok {
		return known.(*copyPlan)
	}
	plan := &copyPlan{}
	switch t.Kind() {
	case reflect.Struct:
		for i := 0; i < t.NumField(); i++ {
			if !planFor(t.Field(i).Type).isPlain {
				plan.fields = append(plan.fields, i)
			}
		}
		plan.isReset = resetTypes[t.PkgPath()+"."+t.Name()]
		plan.isPlain = plan.fields == nil && !plan.isReset
	case reflect.Array:
		plan.isPlain = t.Len() == 0 || planFor(t.Elem()).isPlain
	case reflect.Pointer:
		plan.isPlain = sharedTypes[t]
	case reflect.Slice, reflect.Map, reflect.Interface, reflect.Chan, reflect.Func, reflect.UnsafePointer:
	default:
		plan.isPlain = true
	}
	copyPlans.Store(t, plan)
	return plan
}

type reference struct {
	address unsafe.Pointer
	target  reflect.Type
}

type copier struct {
	copies map[reference]reflect.Value // pointers and maps
	err    error
}

// detach replaces the references in a settable value with references to copies.
func (c *copier) detach(v reflect.Value) {
	plan := planFor(v.Type())
	switch kind := v.Kind(); {
	case plan.isPlain:
	case plan.isReset:
		v.Set(reflect.Zero(v.Type()))
	case kind == reflect.Struct:
		for _, i := range plan.fields {
			c.detach(fieldOf(v, i))
		}
	case kind == reflect.Array:
		c.detachElements(v)
	case v.IsNil():
	case kind == reflect.Pointer:
		v.Set(c.copyPointer(v))
	case kind == reflect.Map:
		v.Set(c.copyMap(v))
	case kind == reflect.Slice:
		copied := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		reflect.Copy(copied, v)
		c.detachElements(copied)
		v.Set(copied)
	case kind == reflect.Interface:
		if v.Type() != errorType && v.Elem().Type() != plainErrorType { // errors.Is compares addresses
			v.Set(c.copyValue(v.Elem()))
		}
	case c.err == nil:
		c.err = fmt.Errorf("has a %v, which cannot be copied; use plain data", v.Type())
	}
}

var plainErrorType = reflect.TypeOf(ErrRejected)

func (c *copier) detachElements(list reflect.Value) {
	if !planFor(list.Type().Elem()).isPlain {
		for i := 0; i < list.Len(); i++ {
			c.detach(list.Index(i))
		}
	}
}

func (c *copier) copyValue(v reflect.Value) reflect.Value {
	if planFor(v.Type()).isPlain {
		return v
	}
	copied := reflect.New(v.Type()).Elem()
	copied.Set(v)
	c.detach(copied)
	return copied
}

func (c *copier) copyPointer(pointer reflect.Value) reflect.Value {
	old := pointer.Elem()
	if known, ok := c.copies[reference{pointer.UnsafePointer(), old.Type()}]; ok {
		return known
	}
	copied := reflect.New(old.Type())
	copied.Elem().Set(old)
	c.remember(old, copied.Elem())
	c.detach(copied.Elem())
	return copied
}

// remember also notes the structs within a struct, because a type such as list.List points to one of its own fields.
func (c *copier) remember(old, copied reflect.Value) {
	c.copies[reference{old.Addr().UnsafePointer(), old.Type()}] = copied.Addr()
	for _, i := range planFor(old.Type()).fields {
		if old.Field(i).Kind() == reflect.Struct {
			c.remember(old.Field(i), fieldOf(copied, i))
		}
	}
}

func (c *copier) copyMap(old reflect.Value) reflect.Value {
	original := reference{old.UnsafePointer(), old.Type()}
	if known, ok := c.copies[original]; ok {
		return known
	}
	copied := reflect.MakeMapWithSize(old.Type(), old.Len())
	c.copies[original] = copied
	key, value := reflect.New(old.Type().Key()).Elem(), reflect.New(old.Type().Elem()).Elem()
	for entries := old.MapRange(); entries.Next(); {
		key.SetIterKey(entries)
		value.SetIterValue(entries)
		c.detach(key)
		c.detach(value)
		copied.SetMapIndex(key, value)
	}
	return copied
}

// fieldOf returns a field of an addressable struct in a form that can be read and set, even if it is unexported.
func fieldOf(owner reflect.Value, i int) reflect.Value {
	field := owner.Field(i)
	if field.CanSet() {
		return field
	}
	return reflect.NewAt(field.Type(), unsafe.Pointer(field.UnsafeAddr())).Elem()
}
