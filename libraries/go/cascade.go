package causalcheck

// This file answers the plain requests of the protocol with Put, Get and Delete. Cascades and crash images use them.

import "strings"

// A binary payload is stored as text behind this mark.
const base64Mark = "causalcheck-base64:"

func (a *adapter) commit(client string, r *request) (err error) {
	key := a.run + "-" + r.Topic
	if !a.options.Folder { // there the next process has to find the keys
		a.written.Store(key, nil)
	}
	if r.Delete {
		_, err = a.store.do(client, "delete", key)
	} else if binary, ok := r.Payload.(object); ok {
		_, err = a.store.do(client, "put", key, base64Mark+binary["base64"].(string))
	} else {
		_, err = a.store.do(client, "put", key, r.Payload)
	}
	return err
}

func (a *adapter) poll(client, topic string) (object, error) {
	value, err := a.store.do(client, "get", a.run+"-"+topic)
	return object{"entry": entryOf(value)}, err
}

// finalRead asks the store itself, and not a connection.
func (a *adapter) finalRead(topic string) (object, error) {
	value, err := a.store.root.methods.call(a.store.methods.anyWay("get"), a.run+"-"+topic)
	if value == nil {
		return object{"entries": []any{}}, err
	}
	return object{"entries": []any{entryOf(value)}}, err
}

func entryOf(value any) any {
	text, ok := value.(stored)
	if !ok {
		return nil
	}
	if strings.HasPrefix(string(text), base64Mark) {
		return object{"payload": object{"base64": text[len(base64Mark):]}}
	}
	return object{"payload": text}
}
