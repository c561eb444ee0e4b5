package causalcheck

// This file prints a message for the trace of a run. Package fmt would show nested pointers as addresses, which differ in each replay.

import (
	"fmt"
	"reflect"
	"sort"
	"strconv"
	"strings"
	"unsafe"
)

const (
	maxTextDepth = 8
	maxTextItems = 20
)

// textOf gets a pointer to the message.
func textOf(message any) string { return valueText(reflect.ValueOf(message).Elem(), maxTextDepth) }

// valueText takes a value that is not read through an unexported field.
func valueText(v reflect.Value, depth int) string {
	kind := v.Kind()
	if (kind == reflect.Pointer || kind == reflect.Interface) && v.IsNil() {
		return "nil"
	}
	if !v.CanAddr() {
		addressable := reflect.New(v.Type()).Elem()
		addressable.Set(v)
		v = addressable
	}
	for _, own := range []any{v.Interface(), v.Addr().Interface()} {
		switch own.(type) {
		case error, fmt.Stringer:
			return fmt.Sprint(own)
		}
	}
	switch {
	case depth == 0:
		return "..."
	case kind == reflect.String:
		return strconv.Quote(v.String())
	case kind == reflect.Pointer:
		return valueText(v.Elem(), depth-1)
	case kind == reflect.Interface:
		return typeName(v.Elem().Type()) + valueText(v.Elem(), depth)
	case kind == reflect.Struct:
		return structText(v, depth-1)
	case kind == reflect.Map:
		return mapText(v, depth-1)
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		return strconv.Quote(string(v.Bytes()))
	case kind == reflect.Slice || kind == reflect.Array:
		var items []string
		for i := 0; i < v.Len() && i <= maxTextItems; i++ {
			items = append(items, valueText(v.Index(i), depth-1))
		}
		return "[" + itemsText(items) + "]"
	}
	return fmt.Sprint(v)
}

// typeName names the struct in an interface, which often is the kind of the message.
func typeName(t reflect.Type) string {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return ""
	}
	return t.Name()
}

// structText leaves out the fields that are nil or empty, because one struct often serves all kinds of messages.
func structText(v reflect.Value, depth int) string {
	var fields []string
	for i := 0; i < v.NumField(); i++ {
		field := fieldOf(v, i)
		if isScalar := field.Kind() <= reflect.Complex128; isScalar || !field.IsZero() {
			fields = append(fields, v.Type().Field(i).Name+": "+valueText(field, depth))
		}
	}
	return "{" + strings.Join(fields, ", ") + "}"
}

func mapText(v reflect.Value, depth int) string {
	var items []string
	for entries := v.MapRange(); entries.Next(); {
		items = append(items, valueText(entries.Key(), depth)+": "+valueText(entries.Value(), depth))
	}
	sort.Strings(items)
	return "{" + itemsText(items) + "}"
}

func itemsText(items []string) string {
	if len(items) > maxTextItems {
		items = append(items[:maxTextItems], "...")
	}
	return strings.Join(items, ", ")
}

// fieldOf returns a field of an addressable struct in a form that can be read and set, even if it is unexported.
func fieldOf(owner reflect.Value, i int) reflect.Value {
	field := owner.Field(i)
	if field.CanSet() {
		return field
	}
	return reflect.NewAt(field.Type(), unsafe.Pointer(field.UnsafeAddr())).Elem()
}
