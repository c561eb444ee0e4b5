package causalcheck

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"
)

// Version has to match that of the program in its first two numbers.
const Version = "0.2.0"

var checked sync.Map // the tests that have called Check

// Check tests the stores that open returns, one for each run, and fails t with a shrunk counterexample.
//
// The stores live in child processes, which run the same test up to this call. So a test calls Check once;
// use subtests for several stores. The program is $CAUSALCHECK, or causalcheck in PATH.
func Check[K, V Data](t *testing.T, options Options, open func(*Env) (Table[K, V], error)) {
	t.Helper()
	if served := os.Getenv("CAUSALCHECK_SERVE"); served == t.Name() {
		onOwnGoroutine(func() { // so that the stack of a panic begins in the store, and not in package testing
			if err := serve(options, erased(open), privatePipe(3), privatePipe(4)); err != nil {
				t.Error(err)
			}
		})
		t.SkipNow() // runs the test's cleanups, but not the rest of it
	} else if served != "" {
		return
	}
	if _, isRepeated := checked.LoadOrStore(t, nil); isRepeated {
		t.Fatal("causalcheck: a test can call Check only once; give each store a subtest with t.Run")
	}
	message, err := runProgram(t.Name(), options)
	if err != nil {
		t.Fatalf("%v\n%s", err, message)
	}
	t.Log("\n" + message)
	if err := preventCaching(); err != nil {
		t.Log("go test may cache this result, unless it gets -count=1:", err)
	}
}

func runProgram(name string, options Options) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	program := os.Getenv("CAUSALCHECK")
	if program == "" {
		program = "causalcheck"
	}
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^") + "$"
	again := fmt.Sprintf("go test -v -run '%s' %s", strings.ReplaceAll(pattern, "'", `'\''`), importPath())
	arguments := append([]string{"test", "--name=" + name, "--again=" + again, "--library-version=" + Version}, options.flags()...)
	command := exec.Command(program, append(arguments, "--", self, "-test.run="+pattern, "-test.timeout=0")...)
	var stdout, stderr bytes.Buffer
	command.Stdout, command.Stderr = &stdout, &stderr
	if os.Getenv("CAUSALCHECK_DEBUG") != "" {
		command.Stdin, command.Stderr = os.Stdin, os.Stderr
		// go test gives a test no standard input, and may hold back its output.
		if terminal, err := os.OpenFile("/dev/tty", os.O_RDWR, 0); err == nil {
			defer terminal.Close()
			command.Stdin, command.Stderr = terminal, terminal
		}
	}
	if err := command.Start(); err != nil {
		return "Install a release file with `pip install causalcheck-*.whl`, or set CAUSALCHECK to the program's path.",
			fmt.Errorf("cannot start the program causalcheck: %w", err)
	}
	err = command.Wait()
	if strings.Contains(stderr.String(), "unknown command 'test'") {
		err = errors.New("the program " + program + " is older than the library, which needs version " + Version)
	}
	return stdout.String() + stderr.String(), err
}

// importPath names the package under test in a way that works from any folder of its module.
func importPath() string {
	folder, err := os.Getwd()
	for below := ""; err == nil && folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		text, _ := os.ReadFile(filepath.Join(folder, "go.mod"))
		if found := regexp.MustCompile(`(?m)^module\s+"?([^\s"]+)`).FindSubmatch(text); found != nil {
			return path.Join(string(found[1]), below)
		}
		below = path.Join(filepath.Base(folder), below)
	}
	return "."
}

// preventCaching makes the next `go test` draw new seeds. Go caches no result of a test that has opened a file of its module
// which is newer than the end of the test.
func preventCaching() error {
	const file = "causalcheck-out/go/.gitignore"
	if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
		return err
	}
	later := time.Now().Add(24 * time.Hour)
	return firstError(os.WriteFile(file, []byte("*\n"), 0o666), os.Chtimes(file, later, later))
}
