package causalcheck

// This file describes an error to the program, which decides whether the store is to blame.

import (
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"syscall"
)

const maxCauses = 32

var errSkipped = errors.New("the table has no such method")

// misuse is a mistake in a table, for which the store is not blamed.
type misuse string

func (m misuse) Error() string { return string(m) }
func (m misuse) Unwrap() error { return ErrUnavailable }

func statusOf(err error) string {
	switch {
	case err == errSkipped:
		return "skipped"
	case errors.Is(err, ErrRejected):
		return "rejected"
	case errors.Is(err, ErrUnavailable):
		return "failed"
	}
	return "threw"
}

// factsOf describes err and its causes. A returned error has no stack of its own, and gets origin.
func factsOf(err error, origin []frame) object {
	if d, ok := err.(*defect); ok {
		return object{"kind": d.kind, "stack": mapped(d.stack, frame.String)}
	}
	types, codes := []string{}, []any{}
	for causes := []error{err}; len(causes) > 0 && len(types) < maxCauses; causes = causes[1:] {
		if causes[0] == nil {
			continue
		}
		types, codes = append(types, fmt.Sprintf("%T", causes[0])), append(codes, codesOf(causes[0])...)
		if several, ok := causes[0].(interface{ Unwrap() []error }); ok {
			causes = append(causes, several.Unwrap()...)
		}
		causes = append(causes, errors.Unwrap(causes[0]))
	}
	return object{"kind": "error", "types": types, "codes": codes, "stack": mapped(origin, frame.String)}
}

func codesOf(err error) (codes []any) {
	if errno, ok := err.(syscall.Errno); ok {
		codes = append(codes, int(errno))
	}
	if timed, ok := err.(interface{ Timeout() bool }); ok && timed.Timeout() {
		codes = append(codes, "ETIMEDOUT")
	}
	if sql, ok := err.(interface{ SQLState() string }); ok {
		codes = append(codes, sql.SQLState())
	}
	if code, ok := sqliteCodeOf(err); ok {
		codes = append(codes, fmt.Sprint("SQLITE_", code))
	}
	return codes
}

// sqliteCodeOf reads the result code from a method or field Code, without importing a driver.
func sqliteCodeOf(err error) (int64, bool) {
	value := reflect.Indirect(reflect.ValueOf(err))
	if value.Kind() != reflect.Struct || !strings.HasPrefix(value.Type().String(), "sqlite") {
		return 0, false
	}
	if coded, ok := err.(interface{ Code() int }); ok {
		return int64(coded.Code()), true
	}
	if field := value.FieldByName("Code"); field.CanInt() {
		return field.Int(), true
	}
	return 0, false
}

// originOf returns where the function for a method of a Table is defined, if Go knows that.
func originOf(table reflect.Value, method string) []frame {
	if !table.IsValid() {
		return nil
	}
	verb, way, hasWay := strings.Cut(method, ".")
	if verb == "operation" {
		return originOf(table.FieldByName("Operations").MapIndex(reflect.ValueOf(way)), "run")
	} else if hasWay {
		return originOf(table.FieldByName("Ways").MapIndex(reflect.ValueOf(way)), verb)
	}
	return definitionOf(table.FieldByNameFunc(func(field string) bool { return strings.EqualFold(field, verb) }))
}

func definitionOf(value reflect.Value) []frame {
	if value.Kind() != reflect.Func || value.IsNil() {
		return nil
	}
	function := runtime.FuncForPC(value.Pointer())
	file, line := function.FileLine(function.Entry())
	if !strings.HasSuffix(file, ".go") || !isUsers(function.Name()) { // a method value has no file
		return nil
	}
	return []frame{frameAt(function.Name(), file, line)}
}
