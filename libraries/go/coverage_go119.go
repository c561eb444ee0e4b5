//go:build !go1.20

package causalcheck

// Go 1.19 reports only the coverage counters in the test's own memory. This file adds those of the second processes to them.

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	_ "unsafe" // for go:linkname
)

const coverageVariable = "CAUSALCHECK_GO_COVERAGE"

//go:linkname cover testing.cover
var cover testing.Cover

// collectCoverage has the processes below command save their counters, and adds them up when t ends.
func collectCoverage(t *testing.T, command *exec.Cmd) {
	if testing.CoverMode() == "" {
		return
	}
	folder := t.TempDir()
	command.Env = append(command.Environ(), coverageVariable+"="+folder)
	t.Cleanup(func() {
		files, err := os.ReadDir(folder)
		for _, file := range files {
			if strings.HasSuffix(file.Name(), ".json") {
				err = firstError(err, addCoverage(filepath.Join(folder, file.Name())))
			}
		}
		if err != nil {
			t.Error("causalcheck: cannot read the store's coverage:", err)
		}
	})
}

func addCoverage(file string) error {
	var saved map[string][]uint32
	text, err := os.ReadFile(file)
	if err = firstError(err, json.Unmarshal(text, &saved)); err != nil {
		return err
	}
	for source, counts := range saved {
		for i, count := range counts {
			if cover.Mode != "set" {
				atomic.AddUint32(&cover.Counters[source][i], count)
			} else if count > 0 {
				atomic.StoreUint32(&cover.Counters[source][i], 1)
			}
		}
	}
	return nil
}

// saveCoverage renames its file into place, because the process may be killed at any moment.
func saveCoverage() error {
	folder := os.Getenv(coverageVariable)
	if folder == "" {
		return nil
	}
	saved := map[string][]uint32{}
	for source, counters := range cover.Counters {
		for i := range counters {
			saved[source] = append(saved[source], atomic.LoadUint32(&counters[i]))
		}
	}
	file := filepath.Join(folder, freshName())
	text, err := json.Marshal(saved)
	if err = firstError(err, os.WriteFile(file, text, 0o600)); err != nil {
		return err
	}
	return os.Rename(file, file+".json")
}
