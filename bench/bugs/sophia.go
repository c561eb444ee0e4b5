// Shows without CausalCheck what docs/results/bugs.md says against Sophia. That page has the command.
package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"

	sophia "github.com/pzhin/go-sophia"
)

// openAndPut writes one key with log.sync, and closes.
func openAndPut(folder string) error {
	env, err := sophia.NewEnvironment()
	check(err)
	defer env.Close()
	env.SetString(sophia.EnvironmentPath, folder)
	env.SetInt("log.sync", 1)
	db, err := env.NewDatabase(sophia.DatabaseConfig{Name: "db"})
	check(err)
	if err := env.Open(); err != nil {
		return err
	}
	row := db.Document()
	row.SetString("key", "a")
	row.SetString("value", "v")
	check(db.Set(row))
	return nil
}

// show returns why the bug did not show, or nil.
func show() error {
	folder, err := os.MkdirTemp("", "sophia-")
	check(err)
	defer os.RemoveAll(folder)
	self, err := os.Executable()
	check(err)
	store := filepath.Join(folder, "store")
	trace, err := exec.Command("strace", "-f", "-y", "--trace=/sync|^open", self, store).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w\n%s", err, trace)
	}
	if !regexp.MustCompile(`sync\(\d+<.*\.log>`).Match(trace) {
		return errors.New("strace saw no sync of the log")
	}
	if call := regexp.MustCompile(`sync\(\d+<.*/scheme.*|/scheme.*O_D?SYNC|\bsync(fs)?\(.*`).Find(trace); call != nil {
		return fmt.Errorf("the scheme is synced: %s", call)
	}
	check(openAndPut(store))                                    // It opens while the scheme is intact.
	check(os.Truncate(filepath.Join(store, "db", "scheme"), 0)) // The power loss drops what was not synced.
	if err = openAndPut(store); err == nil {
		return errors.New("it opens")
	}
	fmt.Println("sophia: the log was synced and the scheme was not; the open after the power loss returned:", err)
	return nil
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	if len(os.Args) > 1 { // under strace
		check(openAndPut(os.Args[1]))
	} else if err := show(); err != nil {
		fmt.Println("sophia: not reproduced:", err)
		os.Exit(1)
	}
}
