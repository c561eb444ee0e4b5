package causalcheck

// This file finds the flags that the test program was built with. Current versions of Go record most of them in the program.
// Go 1.19 records none for a test, so the command line of the waiting `go test` is read too.

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"sort"
	"strconv"
	"strings"
)

// takesValue has the flags of the go command that select or change the code.
var takesValue = map[string]bool{
	"race": false, "msan": false, "asan": false,
	"tags": true, "ldflags": true, "gcflags": true, "asmflags": true, "modfile": true, "overlay": true,
}

var hasRaceDetector bool // set in race.go

type build struct {
	flags   []string // sorted, and in one spelling
	isKnown bool     // otherwise some may be missing
}

func buildOf(executable string) (b build) {
	var words []string
	if command := goTestArguments(executable); command != nil {
		words, b.isKnown = joined(strings.Fields(os.Getenv("GOFLAGS")), command), true
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, setting := range info.Settings {
			words, b.isKnown = append(words, setting.Key+"="+setting.Value), true
		}
	}
	b.flags = buildFlagsIn(append(words, fmt.Sprint("-race=", hasRaceDetector)))
	return b
}

// buildFlagsIn keeps the last value of each flag.
func buildFlagsIn(words []string) (flags []string) {
	values := map[string]string{}
	for i := 0; i < len(words); i++ {
		name, value, hasValue := strings.Cut(strings.TrimLeft(words[i], "-"), "=")
		if _, isKnown := takesValue[name]; !isKnown || !strings.HasPrefix(words[i], "-") {
			continue
		}
		if takesValue[name] && !hasValue && i+1 < len(words) {
			i++
			value = words[i]
		} else if !hasValue {
			value = "true"
		}
		values[name] = value
	}
	tags := strings.Fields(strings.ReplaceAll(values["tags"], ",", " "))
	sort.Strings(tags)
	values["tags"] = strings.Join(tags, ",")
	for name, value := range values {
		if takesValue[name] && value != "" {
			flags = append(flags, "-"+name+"="+value)
		} else if isOn, _ := strconv.ParseBool(value); isOn {
			flags = append(flags, "-"+name)
		}
	}
	sort.Strings(flags)
	return flags
}

// goTestArguments returns the command line of the `go test` that runs this program, up to -args. It is nil if there is none.
func goTestArguments(executable string) []string {
	for process := strconv.Itoa(os.Getppid()); ; {
		line, _ := os.ReadFile("/proc/" + process + "/cmdline")
		own := regexp.MustCompile("\x00--?args\x00").Split(string(line), 2)[0]
		if words := strings.Split(own, "\x00"); filepath.Base(words[0]) == "go" {
			return words
		}
		// With -exec, other programs stand between go and the test that it has just built.
		status, _ := os.ReadFile("/proc/" + process + "/status")
		parent := regexp.MustCompile(`(?m)^PPid:\s*(\d+)`).FindSubmatch(status)
		if parent == nil || !strings.Contains(executable, "/go-build") {
			return nil
		}
		process = string(parent[1])
	}
}
