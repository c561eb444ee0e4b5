package causalcheck

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// Version is that of this library. The program has to be of the same release, or a later one.
const Version = "0.4.0"

const (
	exitSkipped    = 77
	maxCleanupTime = 5 * time.Second
)

var checked sync.Map // the tests that have called Check

// Check tests the stores that open returns, one for each run, and fails t with a shrunk counterexample.
//
// The stores live in child processes, which run the same test with the same flags. So a test calls Check once;
// use subtests for several stores. The program is $CAUSALCHECK, or causalcheck in PATH.
func Check[K, V Data](t *testing.T, options Options, open func(*Env) (Table[K, V], error)) {
	t.Helper()
	_, isRepeated := checked.LoadOrStore(t, nil)
	if served := os.Getenv("CAUSALCHECK_SERVE"); served != "" {
		if served == t.Name() && !isRepeated {
			serveTest(t, options, erased(open))
		}
		return
	}
	if isRepeated {
		t.Fatal("causalcheck: a test can call Check only once; give each store a subtest with t.Run")
	}
	if only := os.Getenv("CAUSALCHECK_ONLY"); only != "" && only != t.Name() {
		if strings.HasPrefix(only, t.Name()+"/") {
			return // a subtest follows
		}
		fmt.Fprintf(os.Stderr, "%s: warning: not checked, because CAUSALCHECK_ONLY names another test\n", t.Name())
		t.SkipNow()
	}
	if options.Synctest && newBubble == nil {
		t.Fatalf("causalcheck: Options.Synctest needs Go 1.25 or later, and this test was built with %s", runtime.Version())
	}
	summary, warning, err := runProgram(t, options)
	var exit *exec.ExitError
	isSkipped := errors.As(err, &exit) && exit.ExitCode() == exitSkipped
	if err != nil && !isSkipped {
		t.Fatalf("%v\n%s%s", err, summary, warning)
	}
	if err := preventCaching(); err != nil { // a skip may depend on what only the second process has read
		t.Log("go test may cache this result, unless it gets -count=1:", err)
	}
	if isSkipped {
		t.Skip(summary + warning)
	}
	t.Log("\n" + summary)
	if warning != "" { // t.Log shows only with -v
		fmt.Fprintf(os.Stderr, "%s: %s", t.Name(), warning)
	}
}

// responses is global so that no finalizer closes it: the program takes its end for the end of the process.
var responses *os.File

// serveTest is Check in the second process. The test goes on afterwards, so that its cleanups run and its verdict counts.
func serveTest(t *testing.T, options Options, open opener) {
	test := observe(t)
	responses = privatePipe(4)
	err := serve(options, open, test, privatePipe(3), responses)
	test.finish()
	if err = firstError(err, saveCoverage()); err != nil {
		t.Fatal(err)
	}
	if t.Skipped() {
		t.SkipNow()
	}
}

func runProgram(t *testing.T, options Options) (summary, warning string, err error) {
	test, err := invocationOf(t.Name())
	if err != nil {
		return "", "", err
	}
	program := os.Getenv("CAUSALCHECK")
	if program == "" {
		program = "causalcheck"
	}
	command := exec.Command(program, joined(
		[]string{"test", "--language=go", "--library-version=" + Version, "--reports-verdict"},
		[]string{"--name=" + t.Name(), "--root=" + startFolder, "--again=" + test.again()},
		mapped(test.buildWords(), func(word string) string { return "--build=" + word }),
		options.flags(), []string{"--"}, test.secondProcess())...)
	var stdout, stderr bytes.Buffer
	command.Dir, command.Stdout, command.Stderr = startFolder, &stdout, &stderr
	if os.Getenv("CAUSALCHECK_DEBUG") != "" {
		command.Stdin, command.Stderr = os.Stdin, os.Stderr
		// go test gives a test no standard input, and may hold back its output.
		if terminal, err := os.OpenFile("/dev/tty", os.O_RDWR, 0); err == nil {
			defer terminal.Close()
			command.Stdin, command.Stderr = terminal, terminal
		}
	}
	collectCoverage(t, command)
	err = runBeforeTimeout(t, command)
	return stdout.String(), stderr.String(), err
}

// runBeforeTimeout interrupts the program shortly before -timeout ends this process, so that both can still clean up.
func runBeforeTimeout(t *testing.T, command *exec.Cmd) error {
	if err := command.Start(); err != nil {
		return fmt.Errorf("cannot start the program causalcheck: %w\n"+
			"Unpack a release archive and add its bin folder to PATH, or set CAUSALCHECK to the program's path", err)
	}
	deadline, hasDeadline := deadlineOf(t)
	if !hasDeadline {
		return command.Wait()
	}
	margin := time.Until(deadline) / 10
	if margin > maxCleanupTime {
		margin = maxCleanupTime
	}
	timer := time.AfterFunc(time.Until(deadline)-margin, func() {
		_ = command.Process.Signal(syscall.SIGTERM) // fails only if the program has ended
	})
	err := command.Wait()
	if hasFired := !timer.Stop(); hasFired && err != nil {
		return errors.New("the test timed out; raise go test's -timeout, or lower Options.Time")
	}
	return err
}

func deadlineOf(t *testing.T) (deadline time.Time, ok bool) {
	defer func() { _ = recover() }() // Deadline panics inside synctest.Test, whose clock is not the real one
	return t.Deadline()
}

// preventCaching makes the next `go test` draw new seeds. Go caches no result of a test that has opened a file of its module
// which is newer than the end of the test.
func preventCaching() error {
	root, _ := findModule()
	file := filepath.Join(root, "causalcheck-out/go/.gitignore")
	if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
		return err
	}
	later := time.Now().Add(24 * time.Hour)
	return firstError(os.WriteFile(file, []byte("*\n"), 0o666), os.Chtimes(file, later, later))
}
