//go:build go1.20

package causalcheck

// Since Go 1.20 package testing merges the coverage of all processes that share -test.gocoverdir, so nothing is left to do.

import (
	"os/exec"
	"testing"
)

func collectCoverage(*testing.T, *exec.Cmd) {}

func saveCoverage() error { return nil }
