package causalcheck

// This file helps the user to follow a failure, with marks in the store's output and a stop in a debugger.

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
)

// markOutput tells CausalCheck whose output follows.
func markOutput(mark string) { fmt.Fprintf(os.Stderr, "\x1ecausalcheck %s\n", mark) }

// stopInDebugger does nothing without a debugger, where the trap would end the process.
func stopInDebugger() {
	if status, err := os.ReadFile("/proc/self/status"); err == nil && regexp.MustCompile(`TracerPid:\s*[1-9]`).Match(status) {
		runtime.Breakpoint() // The next call is the one that fails. Set your breakpoints, and continue.
	}
}
