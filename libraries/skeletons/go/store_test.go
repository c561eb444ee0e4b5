// Run with `go test`. The program causalcheck must be in PATH, or named in CAUSALCHECK.

package main

import (
	"os"
	"os/exec"
	"testing"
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
	const adapter = "exec:./@name@_adapter"

	// What every adapter has to do. Make this one pass first.
	t.Run("conforms", func(t *testing.T) { run(t, causalcheck, "doctor", adapter) })
	t.Run("holds", func(t *testing.T) { run(t, causalcheck, "fuzz", adapter, "--seed", "1", "--runs", "50", "--strict") })
}
