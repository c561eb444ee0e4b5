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
	c := lockCopier()
	defer c.lock.Unlock()
	value := reflect.ValueOf(pointer)
	plan := c.planFor(value.Type().Elem())
	copied := c.copyPointer(plan, value.UnsafePointer())
	return reflect.NewAt(plan.of, copied).Interface(), c.err
}

// deepen turns a shallow copy, to which nothing else points, into a deep one. It takes and returns a pointer.
func deepen(pointer any) (any, error) {
	c := lockCopier()
	defer c.lock.Unlock()
	if t := reflect.TypeOf(pointer); c.latest == nil || c.latest.of != t {
		c.latest = c.planFor(t)
	}
	c.detach(c.elemOf(c.latest), reflect.ValueOf(pointer).UnsafePointer())
	return pointer, c.err
}

// isPlain reports whether an assignment copies all of a T.
func isPlain[T any]() bool {
	c := lockCopier()
	defer c.lock.Unlock()
	return c.planFor(reflect.TypeOf((*T)(nil)).Elem()).isPlain
}

// copyPlan says what a shallow copy of a type still needs.
type copyPlan struct {
	of       reflect.Type
	kind     reflect.Kind
	size     uintptr
	isPlain  bool          // nothing
	isNumber bool          // nothing, and it holds no address
	isReset  bool          // to be set to zero
	fields   []fieldPlan   // of a struct: those that are not plain
	view     reflect.Value // of a slice: a variable, because reflect.NewAt has to look up a type
	elem     *copyPlan     // found at its first use, since a type may refer to itself
}

type fieldPlan struct {
	offset uintptr
	*copyPlan
}

var (
	errorType = reflect.TypeOf((*error)(nil)).Elem()
	// These are compared by their addresses, and never change.
	sharedTypes = map[reflect.Type]bool{reflect.TypeOf(time.UTC): true, reflect.TypeOf(errorType): true}
	resetTypes  = map[string]bool{"sync.Mutex": true, "sync.RWMutex": true, "google.golang.org/protobuf/internal/impl.MessageState": true}
)

// A search in so many references is faster than a map.
const maxListedCopies = 48

type reference struct {
	address unsafe.Pointer
	target  *copyPlan
}

type knownCopy struct {
	reference
	copied unsafe.Pointer
}

type copier struct {
	lock   sync.Mutex
	plans  map[reflect.Type]*copyPlan
	latest *copyPlan // of the argument of deepen

	// The pointers and maps of the current value.
	first []knownCopy
	later map[reference]unsafe.Pointer
	err   error
}

var theCopier = copier{plans: map[reflect.Type]*copyPlan{}}

func lockCopier() *copier {
	c := &theCopier
	c.lock.Lock()
	c.first, c.later, c.err = c.first[:0], nil, nil
	return c
}

func (c *copier) planFor(t reflect.Type) *copyPlan {
	if known := c.plans[t]; known != nil {
		return known
	}
	plan := &copyPlan{of: t, kind: t.Kind(), size: t.Size()}
	switch plan.kind {
	case reflect.Struct:
		for i := 0; i < t.NumField(); i++ {
			if field := c.planFor(t.Field(i).Type); !field.isPlain {
				plan.fields = append(plan.fields, fieldPlan{t.Field(i).Offset, field})
			}
		}
		plan.isReset = resetTypes[t.PkgPath()+"."+t.Name()]
		plan.isPlain = plan.fields == nil && !plan.isReset
	case reflect.Array:
		plan.isPlain = t.Len() == 0 || c.elemOf(plan).isPlain
	case reflect.Pointer:
		plan.isPlain = sharedTypes[t]
	case reflect.Slice:
		plan.view = reflect.New(t)
	case reflect.Map, reflect.Interface, reflect.Chan, reflect.Func, reflect.UnsafePointer:
	default:
		plan.isPlain, plan.isNumber = true, plan.kind != reflect.String
	}
	c.plans[t] = plan
	return plan
}

func (c *copier) elemOf(plan *copyPlan) *copyPlan {
	if plan.elem == nil {
		plan.elem = c.planFor(plan.of.Elem())
	}
	return plan.elem
}

func (p *copyPlan) valueAt(at unsafe.Pointer) reflect.Value { return reflect.NewAt(p.of, at).Elem() }

// detach replaces the references in the value at an address with references to copies.
func (c *copier) detach(plan *copyPlan, at unsafe.Pointer) {
	switch kind := plan.kind; {
	case plan.isPlain:
	case plan.isReset:
		plan.valueAt(at).Set(reflect.Zero(plan.of))
	case kind == reflect.Struct:
		for _, field := range plan.fields {
			c.detach(field.copyPlan, unsafe.Add(at, field.offset))
		}
	case kind == reflect.Array:
		c.detachElements(plan.elem, at, plan.of.Len())
	case *(*unsafe.Pointer)(at) == nil: // every other kind begins with an address
	case kind == reflect.Pointer:
		*(*unsafe.Pointer)(at) = c.copyPointer(c.elemOf(plan), *(*unsafe.Pointer)(at))
	case kind == reflect.Map:
		*(*unsafe.Pointer)(at) = c.copyMap(plan, plan.valueAt(at))
	case kind == reflect.Slice:
		c.detachSlice(plan, at)
	case kind == reflect.Interface:
		c.detachInterface(plan.valueAt(at))
	case c.err == nil:
		c.err = fmt.Errorf("has a %v, which cannot be copied; use plain data", plan.of)
	}
}

func (c *copier) detachElements(elem *copyPlan, first unsafe.Pointer, count int) {
	for i := 0; i < count && !elem.isPlain; i++ {
		c.detach(elem, unsafe.Add(first, uintptr(i)*elem.size))
	}
}

type sliceHeader struct {
	first            unsafe.Pointer
	length, capacity int
}

func (c *copier) detachSlice(plan *copyPlan, at unsafe.Pointer) {
	slice, elem := (*sliceHeader)(at), c.elemOf(plan)
	switch slice.capacity = slice.length; {
	case slice.length == 0:
	case elem.isNumber:
		slice.first = copyOfNumbers(slice.first, uintptr(slice.length)*elem.size)
	default:
		copied := reflect.MakeSlice(plan.of, slice.length, slice.length)
		*(*sliceHeader)(plan.view.UnsafePointer()) = *slice
		reflect.Copy(copied, plan.view.Elem())
		slice.first = copied.UnsafePointer()
		c.detachElements(elem, slice.first, slice.length)
	}
}

func copyOfNumbers(old unsafe.Pointer, size uintptr) unsafe.Pointer {
	copied := unsafe.Pointer(&make([]uint64, (size+7)/8)[0]) // aligned for any number
	copy(unsafe.Slice((*byte)(copied), size), unsafe.Slice((*byte)(old), size))
	return copied
}

var plainErrorType = reflect.TypeOf(ErrRejected)

func (c *copier) detachInterface(v reflect.Value) {
	plan := c.planFor(v.Elem().Type())
	if plan.isPlain || v.Type() == errorType || plan.of == plainErrorType { // errors.Is compares addresses
		return
	}
	copied := reflect.New(plan.of)
	copied.Elem().Set(v.Elem())
	c.detach(plan, copied.UnsafePointer())
	v.Set(copied.Elem())
}

func (c *copier) copyPointer(target *copyPlan, old unsafe.Pointer) unsafe.Pointer {
	copied := c.recall(reference{old, target})
	if copied != nil {
		return copied
	}
	if target.isNumber {
		copied = copyOfNumbers(old, target.size)
	} else {
		value := reflect.New(target.of)
		value.Elem().Set(target.valueAt(old))
		copied = value.UnsafePointer()
	}
	c.remember(reference{old, target}, copied)
	c.detach(target, copied)
	return copied
}

func (c *copier) recall(old reference) unsafe.Pointer {
	if c.later != nil {
		return c.later[old]
	}
	for i := len(c.first) - 1; i >= 0; i-- {
		if c.first[i].reference == old {
			return c.first[i].copied
		}
	}
	return nil
}

// remember also notes the structs within a struct, because a type such as list.List points to one of its own fields.
func (c *copier) remember(old reference, copied unsafe.Pointer) {
	if c.later != nil {
		c.later[old] = copied
	} else if c.first = append(c.first, knownCopy{old, copied}); len(c.first) > maxListedCopies {
		c.later = make(map[reference]unsafe.Pointer, 2*maxListedCopies)
		for _, known := range c.first {
			c.later[known.reference] = known.copied
		}
	}
	for _, field := range old.target.fields {
		if field.kind == reflect.Struct {
			c.remember(reference{unsafe.Add(old.address, field.offset), field.copyPlan}, unsafe.Add(copied, field.offset))
		}
	}
}

func (c *copier) copyMap(plan *copyPlan, old reflect.Value) unsafe.Pointer {
	original := reference{old.UnsafePointer(), plan}
	if known := c.recall(original); known != nil {
		return known
	}
	copied := reflect.MakeMapWithSize(plan.of, old.Len())
	c.remember(original, copied.UnsafePointer())
	keys, values := c.planFor(plan.of.Key()), c.elemOf(plan)
	key, value := reflect.New(keys.of), reflect.New(values.of)
	for entries := old.MapRange(); entries.Next(); {
		key.Elem().SetIterKey(entries)
		value.Elem().SetIterValue(entries)
		c.detach(keys, key.UnsafePointer())
		c.detach(values, value.UnsafePointer())
		copied.SetMapIndex(key.Elem(), value.Elem())
	}
	return copied.UnsafePointer()
}
