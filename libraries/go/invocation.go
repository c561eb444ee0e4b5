package causalcheck

// This file finds out how the test was started, so that the second process and the line `Again:` run the same test.

import (
	"flag"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
)

// These are read before TestMain or a test can change them.
var (
	startFolder, errStartFolder = os.Getwd()
	startArguments              = joined(os.Args)
)

type invocation struct {
	name, executable string
	build            build
	arguments        []string // the user's own
}

func invocationOf(name string) (invocation, error) {
	executable, err := os.Executable()
	return invocation{name, executable, buildOf(executable), ownArguments(startArguments[1:])}, firstError(err, errStartFolder)
}

// ownArguments removes the flags of package testing. It follows the syntax of package flag.
func ownArguments(words []string) (own []string) {
	for len(words) > 0 && strings.HasPrefix(words[0], "-") && words[0] != "-" && words[0] != "--" {
		name, _, hasValue := strings.Cut(strings.TrimLeft(words[0], "-"), "=")
		length := 1
		if known := flag.Lookup(name); known != nil && !hasValue && len(words) > 1 {
			if value, ok := known.Value.(interface{ IsBoolFlag() bool }); !ok || !value.IsBoolFlag() {
				length = 2
			}
		}
		if !isOfTesting(name) {
			own = append(own, words[:length]...)
		}
		words = words[length:]
	}
	return append(own, words...)
}

// isOfTesting goes by a list, because users also give their own flags names such as test.db.
var isOfTesting = regexp.MustCompile(`^test\.(artifacts|bench(mem|time)?|(block|cover|cpu|mem|mutex)profile(rate|fraction)?|count|cpu|` +
	`failfast|fullpath|fuzz(cachedir|minimizetime|time|worker)?|gocoverdir|list|outputdir|paniconexit0|parallel|run|short|shuffle|skip|` +
	`testlogfile|timeout|trace|v)$`).MatchString

// testingFlag returns "" for a flag that has its default, or that this version of Go lacks.
func testingFlag(name string) string {
	if known := flag.Lookup("test." + name); known != nil && known.Value.String() != known.DefValue {
		return known.Value.String()
	}
	return ""
}

// testingFlags repeats those of the named flags that are set.
func testingFlags(prefix string, names ...string) (flags []string) {
	for _, name := range names {
		if value := testingFlag(name); value != "" && name == "cpu" {
			flags = append(flags, fmt.Sprint(prefix, "cpu=", runtime.GOMAXPROCS(0))) // a list would repeat the test
		} else if value != "" {
			flags = append(flags, prefix+name+"="+value)
		}
	}
	return flags
}

// pattern selects the top-level test, with the subtests that the user's -run selects. A subtest may depend on its siblings.
func (i invocation) pattern() string {
	top, _, _ := strings.Cut(i.name, "/")
	exact := "^" + regexp.QuoteMeta(top) + "$"
	var kept []string
	for _, alternative := range splitPattern(testingFlag("run"), '|') {
		levels := splitPattern(alternative, '/')
		if matches, _ := regexp.MatchString(levels[0], top); matches {
			levels[0] = exact
			kept = append(kept, strings.Join(levels, "/"))
		}
	}
	if kept == nil {
		return exact
	}
	return strings.Join(kept, "|")
}

// splitPattern splits at each separator that is neither escaped nor inside brackets or parentheses.
func splitPattern(pattern string, separator byte) []string {
	parts, depth := []string{""}, 0
	for _, token := range regexp.MustCompile(`(?s)\\.|\[(\[:\w+:\]|\\.|[^]])*\]|.`).FindAllString(pattern, -1) {
		if token[0] == separator && depth == 0 {
			parts = append(parts, "")
			continue
		}
		if token == "(" {
			depth++
		} else if token == ")" {
			depth--
		}
		parts[len(parts)-1] += token
	}
	return parts
}

func (i invocation) secondProcess() []string {
	return joined([]string{i.executable, "-test.run=" + i.pattern(), "-test.timeout=0"},
		testingFlags("-test.", "short", "skip", "cpu", "parallel", "gocoverdir"), i.arguments)
}

// again returns the shell command for this test alone.
func (i invocation) again() string {
	_, importPath := findModule()
	words := joined([]string{"go", "test", "-v"}, i.build.flags, testingFlags("-", "short", "skip", "cpu"),
		[]string{"-run", i.pattern(), importPath})
	if !i.build.isKnown {
		words = joined([]string{i.executable, "-test.v", "-test.run", i.pattern()}, testingFlags("-test.", "short", "skip", "cpu"))
	} else if len(i.arguments) > 0 {
		words = append(words, "-args")
	}
	var variables []string
	if strings.Contains(i.name, "/") {
		variables = append(variables, "CAUSALCHECK_ONLY="+shellWord(i.name))
	}
	for _, name := range []string{"CGO_ENABLED", "GOARCH", "GOEXPERIMENT"} {
		if value := os.Getenv(name); value != "" {
			variables = append(variables, name+"="+shellWord(value))
		}
	}
	return strings.Join(joined(variables, mapped(joined(words, i.arguments), shellWord)), " ")
}

// buildWords returns what selects the code under test, without the path of the checkout.
func (i invocation) buildWords() []string {
	root, _ := findModule()
	words := joined(i.build.flags, testingFlags("-", "short"), i.arguments)
	return mapped(words, func(word string) string { return shellWord(strings.ReplaceAll(word, root+"/", "")) })
}

// findModule returns the root of the module, and a name of the tested package that works from any folder below it.
func findModule() (root, importPath string) {
	for folder, below := startFolder, ""; folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		text, _ := os.ReadFile(filepath.Join(folder, "go.mod"))
		if found := regexp.MustCompile(`(?m)^module\s+"?([^\s"]+)`).FindSubmatch(text); found != nil {
			return folder, path.Join(string(found[1]), below)
		}
		below = path.Join(filepath.Base(folder), below)
	}
	return startFolder, "."
}

func shellWord(word string) string {
	if regexp.MustCompile(`^[\w@%+=:,./-]+$`).MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

func joined(lists ...[]string) (all []string) {
	for _, list := range lists {
		all = append(all, list...)
	}
	return all
}
