package causalcheck

// This file converts between the JSON of the protocol and the types of a Table.

import (
	"encoding/hex"
	"math"
	"strings"
	"time"
	"unicode/utf8"
)

type object = map[string]any

// stored marks a value in a result. The contract decides whether it is sent as text or as bytes.
type stored string

// Args are the arguments of a call.
type Args []any

// String returns a key, a value, a client or a choice.
func (a Args) String(i int) string { return decode[string](a[i]) }

// Int returns a number.
func (a Args) Int(i int) int { return int(a[i].(float64)) }

func (a Args) int64(i int) int64 { return int64(a[i].(float64)) }

func (a Args) duration(i int) time.Duration {
	return time.Duration(a[i].(float64) * float64(time.Millisecond))
}

func decode[D Data](wire any) D {
	switch wire := wire.(type) {
	case nil:
		return D("")
	case object:
		bytes, err := hex.DecodeString(wire["$bytes"].(string))
		if err != nil {
			panic("causalcheck: malformed request: " + err.Error())
		}
		return D(bytes)
	}
	return D(rawBytes(wire.(string)))
}

// In a key of the family bytes, the code point standIns+b stands for the byte b from 0x80 on.
const standIns = 0x10FE00

func rawBytes(text string) string {
	if strings.IndexByte(text, 0xF4) < 0 { // each of them begins with it
		return text
	}
	var raw []byte
	for _, char := range text {
		if char >= standIns+0x80 && char <= standIns+0xFF {
			raw = append(raw, byte(char-standIns))
		} else {
			raw = utf8.AppendRune(raw, char)
		}
	}
	return string(raw)
}

// keyText is the reverse of rawBytes.
func keyText(raw string) string {
	if utf8.ValidString(raw) {
		return raw
	}
	var text []byte
	for raw != "" {
		char, size := utf8.DecodeRuneInString(raw)
		if char == utf8.RuneError && size == 1 {
			char = standIns + rune(raw[0])
		}
		text, raw = utf8.AppendRune(text, char), raw[size:]
	}
	return string(text)
}

func decodeOptional[D Data](wire any) *D {
	if wire == nil {
		return nil
	}
	data := decode[D](wire)
	return &data
}

func decodePair[K, V Data](wire any) Pair[K, V] {
	return Pair[K, V]{decode[K](wire.([]any)[0]), decode[V](wire.([]any)[1])}
}

func decodeRange[K Data](wire any) Range[K] {
	fields, _ := wire.(object)
	bound := func(name string) *K { return decodeOptional[K](fields[name]) }
	decoded := Range[K]{bound("gt"), bound("gte"), bound("lt"), bound("lte"), fields["reverse"] == true, math.MaxInt}
	if limit, ok := fields["limit"].(float64); ok {
		decoded.Limit = int(limit)
	}
	return decoded
}

func decodeStep[K, V Data](wire any) Step[K, V] {
	fields := wire.(object)
	return Step[K, V]{decode[Op](fields["op"]), decode[K](fields["key"]), decode[V](fields["value"]), decodeRange[K](fields["range"])}
}

func mapped[A, B any](items []A, convert func(A) B) []B {
	converted := make([]B, len(items))
	for i, item := range items {
		converted[i] = convert(item)
	}
	return converted
}

// The next functions take the results of a verb, and copy them at once: a store may reuse its buffers.

func valueResult[V Data](value V, found bool, err error) (any, error) {
	if !found || err != nil {
		return nil, err
	}
	return stored(value), nil
}

func keysResult[K Data](keys []K, err error) (any, error) {
	return mapped(keys, func(key K) any { return string(key) }), err
}

func valuesResult[V Data](values []V, err error) (any, error) {
	return mapped(values, func(value V) any { return stored(value) }), err
}

func optionalsResult[V Data](values []*V, err error) (any, error) {
	return mapped(values, func(value *V) any {
		if value == nil {
			return nil
		}
		return stored(*value)
	}), err
}

func row[K, V Data](pair Pair[K, V]) any { return []any{string(pair.Key), stored(pair.Value)} }

func rowsResult[K, V Data](pairs []Pair[K, V], err error) (any, error) {
	return mapped(pairs, row[K, V]), err
}

func recordsResult[V Data](records []Record[V], err error) (any, error) {
	return mapped(records, func(record Record[V]) any { return []any{record.Offset, stored(record.Value)} }), err
}

func moveResult[K, V Data](pair *Pair[K, V], err error) (any, error) {
	if pair == nil || err != nil {
		return nil, err
	}
	return row(*pair), nil
}

// encode prepares a result for encoding/json, which would replace invalid UTF-8 and so hide what the store returned.
func encode(result any, binary bool) any {
	switch result := result.(type) {
	case string:
		return keyText(result)
	case []byte:
		if result != nil && !binary {
			return keyText(string(result))
		} else if result != nil {
			return encode(stored(result), true)
		}
	case stored:
		if binary || !utf8.ValidString(string(result)) {
			return object{"$bytes": hex.EncodeToString([]byte(result))}
		}
	case []any:
		return mapped(result, func(item any) any { return encode(item, binary) })
	}
	return result
}
