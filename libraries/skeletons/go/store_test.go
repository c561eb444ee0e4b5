// Run with `go test`. The program causalcheck must be in PATH, or named in CAUSALCHECK.

package main

import (
	"os"
	"os/exec"
	"testing"
	"time"
)

func run(t *testing.T, program string, arguments ...string) {
	t.Helper()
	if output, err := exec.Command(program, arguments...).CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v\n%s", program, arguments[0], err, output)
	}
}

func TestAdapter(t *testing.T) {
	causalcheck := os.Getenv("CAUSALCHECK")
	if causalcheck == "" {
		causalcheck = "causalcheck"
	}
	// The binary stays in this directory, so that a failure can be replayed.
	run(t, "go", "build", "-o", "@name@_adapter")
	// go test cannot see that the adapter's code has changed. It caches no result of a test that has read a new file.
	defer func() {
		now := time.Now()
		if err := os.Chtimes("@name@_adapter", now, now); err != nil {
			t.Error(err)
		}
		if _, err := os.ReadFile("@name@_adapter"); err != nil {
			t.Error(err)
		}
	}()
	const adapter = "exec:./@name@_adapter"

	// What every adapter has to do. Make this one pass first.
	t.Run("conforms", func(t *testing.T) { run(t, causalcheck, "doctor", adapter) })
	t.Run("holds", func(t *testing.T) { run(t, causalcheck, "fuzz", adapter, "--seed", "1", "--runs", "50", "--strict") })
}
