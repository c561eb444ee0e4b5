package main

import (
	"os"
	"sync"

	cc "causalcheck"
)

// withPoints is the store of ../points.js.
func withPoints(env *cc.Env) (cc.Strings, error) {
	var rows sync.Map
	put := func(key, value string) error {
		_, exists := rows.Load(key)
		env.Sometimes("overwrites", exists)
		fails := env.Buggify("write fails")
		if !fails || os.Getenv("BUG") != "" {
			rows.Store(key, value)
		}
		if fails {
			return cc.ErrRejected
		}
		return nil
	}
	get := func(key string) (string, bool, error) {
		value, exists := rows.Load(key)
		text, _ := value.(string)
		return text, exists, nil
	}
	contract := cc.Contract{Points: []string{"overwrites"}, Dictionary: &cc.Dictionary{Keys: []string{"root"}, DurationsMillis: []int{3}}}
	return cc.Strings{Put: put, Get: get, Contract: contract}, nil
}
