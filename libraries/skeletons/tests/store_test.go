package @package@

import (
	"testing"

	"causalcheck"@import@
)

// For a store on disk, open it in env.Folder, and set Folder. That brings crashes, power losses and I/O errors.
// If the store takes any bytes as keys, list the family "bytes" in the contract's Keys.
// Disposable lets the test destroy all data of the store. Remove it if the store has any that you want to keep.
// Jobs makes runs on each idle processor. Remove it if two stores cannot work at the same time.
func Test@Name@Holds(t *testing.T) {
	options := causalcheck.Options{Disposable: true, Strict: true, Jobs: causalcheck.AutoJobs}
	causalcheck.Check(t, options, func(env *causalcheck.Env) (causalcheck.Strings, error) {
		store := map[string]string{} // replace with your store
		return causalcheck.Strings{
			Put:    func(key, value string) error { store[key] = value; return nil },
			Get:    func(key string) (string, bool, error) { value, found := store[key]; return value, found, nil },
			Delete: func(key string) error { delete(store, key); return nil },
			Size:   func() (int, error) { return len(store), nil },
		}, nil
	})
}
