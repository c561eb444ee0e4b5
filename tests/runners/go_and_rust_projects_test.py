"""The second process and the line `Again:` run the same test as `go test` or `cargo test` did, and a new test harms no dependents."""

import os
import shutil

from tests.compiled import ENV
from tests.program import SOURCE
from tests.runners.journey import ProjectTest, line_after

GO_STORE = """package kv

var Broken bool

type Map map[string]string

func (m Map) Put(k, v string) error              { m[k] = v; return nil }
func (m Map) Get(k string) (string, bool, error) { v, ok := m[k]; return v, ok && !Broken, nil }
"""

GO_TEST = """package kv

import ("flag"; "os"; "testing"; "time"; cc "causalcheck")

var engine = flag.String("engine", "good", "")
var options = cc.Options{Disposable: true, Seed: 1, Runs: 10, Jobs: 1}

func check(t *testing.T, beforePut func(Map)) {
	cc.Check(t, options, func(*cc.Env) (cc.Strings, error) {
		m := Map{}
		return cc.Strings{Put: func(k, v string) error { beforePut(m); return m.Put(k, v) }, Get: m.Get}, nil
	})
}

func TestPlain(t *testing.T) { check(t, func(Map) {}) }
func TestFlags(t *testing.T) { Broken = Broken && *engine == "it's bad" && testing.Short(); TestPlain(t) }
func TestForEver(t *testing.T) { options.Runs, options.Time = 0, time.Hour; t.TempDir(); TestPlain(t) }

func TestChdir(t *testing.T) {
	if err := os.Chdir("testdata"); err != nil { t.Fatal(err) }
	Broken = true
	TestPlain(t)
}

func TestSiblings(t *testing.T) {
	t.Run("first", TestPlain)
	t.Run("setup", func(*testing.T) { Broken = os.Getenv("FIXED") == "" })
	t.Run("store", TestPlain)
	t.Run("later", func(t *testing.T) { if os.Getenv("CAUSALCHECK_SERVE") != "" { t.Error("ran again") } })
}

func TestOuter(outer *testing.T) {
	outer.Run("store", func(t *testing.T) { check(t, func(m Map) { if len(m) == 2 { outer.Error("unbalanced") } }) })
}

func TestPanic(t *testing.T) {
	t.TempDir()
	options.Concurrent = true
	check(t, func(Map) { panic("corrupt") })
}

func TestRace(t *testing.T) {
	check(t, func(Map) {
		count, done := 0, make(chan bool)
		go func() { count++; close(done) }()
		count++
		<-done
	})
}
"""

RUST_TEST = """
use causalcheck::{Rejected, Table, Test};

fn check(test: Test, is_broken: bool, before_put: fn(&str) -> causalcheck::Result) {
    test.disposable().seed(1).runs(10).jobs(1).check(|_| {
        Ok(Table::exclusive(std::collections::HashMap::new())
            .text()
            .put(move |map, k, v| before_put(v).map(|()| drop(map.insert(k.to_string(), v.to_string()))))
            .get(move |map, k| Ok(map.get(k).cloned().filter(|_| !is_broken))))
    })
}

#[test]
fn cases() {
    std::env::set_current_dir("src").unwrap();
    check(Test::new().case("one"), false, |_| Ok(()));
    let is_chosen = cfg!(all(feature = "cache", not(feature = "safe"))) && std::env::args().any(|word| word == "engine=bad");
    check(Test::new().case("it's two"), is_chosen && std::env::var("FIXED").is_err(), |_| Ok(()));
}

struct Guard(std::path::PathBuf);

impl Drop for Guard {
    fn drop(&mut self) { std::fs::remove_dir(&self.0).unwrap() }
}

#[test]
#[should_panic]
fn guarded() {
    let guard = Guard(std::env::temp_dir().join(format!("guard-{}", std::process::id())));
    std::fs::create_dir(&guard.0).unwrap();
    check(Test::new(), false, |_| Ok(assert!(std::env::var("FIXED").is_ok())));
}

#[test]
fn refuses() {
    check(Test::new(), false, |value| if value.contains('\\'') { Err(Rejected("no".into()).into()) } else { Ok(()) });
}

// Stands in for block_on on the thread of a #[tokio::test].
#[test]
fn blocks() {
    check(Test::new(), false, |_| {
        Ok(assert!(std::thread::current().name() != Some("blocks"), "Cannot start a runtime from within a runtime."))
    });
}
"""


class Project(ProjectTest):
    def start_project(self, tool: str, files: dict[str, str]) -> None:
        self.needs(shutil.which(tool), tool)
        (self.home / "tmp").mkdir()
        self.env |= ENV | {"TMPDIR": str(self.home / "tmp")}
        for name, text in files.items():
            self.write(name, text)

    def expect_no_temporary_files(self) -> None:
        self.assertEqual(os.listdir(self.home / "tmp"), [])


class Go(Project):
    def setUp(self) -> None:
        super().setUp()
        self.start_project("go", {
            "go.mod": f'module app\ngo 1.19\nrequire causalcheck v0.0.0\nreplace causalcheck => "{SOURCE}/libraries/go"\n',
            "kv/kv.go": GO_STORE, "kv/kv_test.go": GO_TEST, "kv/testdata/file": "",
            "kv/tagged.go": "//go:build cache\n\npackage kv\n\nfunc init() { Broken = true }\n"})
        self.env["GOFLAGS"] += " -vet=off"

    def test_again_keeps_tags_and_flags(self) -> None:
        self.sh("go test -tags cache -short -run Flags ./kv")
        again = line_after("Again", self.sh("""go test -tags cache -short -run Flags ./kv -engine "it's bad" """, 1))
        self.assertIn(" breaks: ", self.sh(again, 1))
        self.assertNotIn("passes now", self.sh(again.replace("-tags=cache", ""), 1))

    def test_a_failure_in_another_directory_is_kept_from_the_root(self) -> None:
        said = self.sh("go test -run Chdir ./...", 1)
        self.assertEqual(self.sh("find . -name causalcheck-out"), "./causalcheck-out\n")
        self.sh(line_after("Keep", said))
        self.assertIn("no new seed ran", self.sh("rm -r causalcheck-out; cd kv; go test -run Chdir", 1))

    def test_a_subtest_follows_its_earlier_siblings(self) -> None:
        self.sh("go test -run 'Nothing|Siblings/(store|later)' ./kv")
        again = line_after("Again", self.sh("go test -run Siblings ./kv", 1))
        self.assertIn(" breaks: ", self.sh(again, 1))
        self.assertIn("passes now", self.sh(again, FIXED="1"))

    def test_a_check_that_is_not_selected_does_not_pass_in_silence(self) -> None:
        said = self.sh("go test -v -run Outer ./kv", CAUSALCHECK_ONLY="TestGone/store")
        self.assertRegex(said, r"(?s)warning: not checked, because CAUSALCHECK_ONLY.*--- SKIP")

    def test_an_error_on_the_outer_test_is_charged_to_its_call(self) -> None:
        self.assertRegex(self.sh("go test -run Outer ./kv", 1), r" breaks: put.*unbalanced")

    def test_cleanups_run_after_a_panic(self) -> None:
        self.assertIn(" breaks: ", self.sh("go test -run Panic ./kv", 1))
        self.expect_no_temporary_files()

    def test_the_timeout_ends_the_campaign(self) -> None:
        self.write("said", self.sh("go test -timeout 2s -run ForEver ./kv", 1))
        self.assertIn("test timed out", self.read("said"))
        self.wait_until(lambda: not list(self.home.glob("tmp/causalcheck*")))

    def test_the_store_is_covered(self) -> None:
        self.assertIn("coverage: 100.0%", self.sh("go test -cover -run Plain ./kv"))

    def test_a_data_race_fails_despite_log_path(self) -> None:
        if not os.environ.get("GO_RACE_TEST"):
            self.skipTest("go test -race compiles the standard library again; scripts/nightly runners runs it")
        race = "log_path=race atexit_sleep_ms=0"
        self.sh("go test -race -run Plain ./kv", GORACE=race)
        said = self.sh("go test -race -run Race ./kv", 1, GORACE=race)
        self.assertRegex(said, " breaks: .*DATA RACE")
        self.assertIn(" -race ", line_after("Again", said))

    def test_new_adapter_works_in_a_subpackage(self) -> None:
        self.assertNotIn("go mod edit", self.sh("cd kv; causalcheck new-adapter shelf --kind test"))
        self.assertIn("checked ", self.sh("go test -v -run Shelf ./kv", CAUSALCHECK_SEED="1", CAUSALCHECK_RUNS="20"))


class GoLibrary(Project):
    def setUp(self) -> None:
        super().setUp()
        self.start_project("go", {
            "go.mod": 'module "example.com/store" // ours\ngo 1.19\nrequire example.com/text v0.0.0\nreplace (\n\texample.com/text => ./text\n)\n',
            "text/go.mod": "module example.com/text\n", "text/text.go": "package text\n",
            "store.go": 'package store\n\nimport _ "example.com/store/kv"\n',
            "kv/kv.go": 'package kv\n\nimport _ "example.com/text"\n', "kv/internal/rows/rows.go": GO_STORE.replace("package kv", "package rows"),
            "../app/go.mod": "module app\ngo 1.19\nreplace example.com/store => ../ci\nreplace example.com/text => ../ci/text\n",
            "../app/main.go": 'package main\n\nimport _ "example.com/store"\n\nfunc main() {}\n'})
        self.env |= {"CAUSALCHECK_SEED": "1", "CAUSALCHECK_RUNS": "20"}
        self.env["GOFLAGS"] += " -vet=off"

    def add_test(self, arguments: str) -> str:
        """Types the commands that new-adapter prints."""
        steps = self.sh(f"causalcheck new-adapter {arguments} --kind test").partition("\nNow:\n")[2]
        self.assertRegex(self.sh(steps), r"(?m)^PASS$")
        return steps

    def test_a_test_leaves_go_mod_tidy_working_for_dependents(self) -> None:
        manifest = self.read("go.mod")
        self.add_test("notes")
        self.assertNotIn("go mod edit", self.add_test("second"))
        self.assertNotIn("#", self.add_test("third --dir causalchecktest"))
        self.assertEqual(self.read("go.mod"), manifest)
        self.sh("go mod tidy; go test ./...; cd ../app; go mod tidy; go list -m all; go build")

    def test_a_test_in_the_package_breaks_them_and_says_so(self) -> None:
        self.write("tool/main.go", "package main\n\nfunc main() {}\n")
        self.assertIn("go mod tidy fails", self.add_test("tool --dir tool"))
        self.assertIn('"causalcheck"', self.sh("cd ../app; go mod tidy && go list -m all", 1))

    def test_the_test_reaches_an_internal_package_and_replays_its_failure(self) -> None:
        self.add_test("notes --dir kv")
        self.folder /= "kv/causalchecktest"
        self.sh("""sed -i 's|_ "example.com/store/kv"|"example.com/store/kv/internal/rows"|; s|map.string.string{}|rows.Map{}|
            s|Get: .*|Get: store.Get,|; s|options :=|rows.Broken = true; &|' notes_causalcheck_test.go""")
        self.assertIn(" breaks: ", self.sh(line_after("Again", self.sh("go test", 1)), 1))

    def test_the_module_joins_a_workspace(self) -> None:
        self.sh("cd ..; go work init ci")
        self.add_test("notes")


class Rust(Project):
    def setUp(self) -> None:
        super().setUp()
        self.start_project("cargo", {
            "Cargo.toml": '[workspace]\nmembers = ["kv"]\nresolver = "2"\n[profile.quick]\ninherits = "dev"\ndebug = 0\n',
            "kv/Cargo.toml": '[package]\nname = "kv"\nversion = "0.1.0"\nedition = "2021"\n[features]\ndefault = ["safe"]\nsafe = []\n'
                             f'cache = []\n[dev-dependencies]\ncausalcheck = {{ path = "{SOURCE}/libraries/rust" }}\n',
            "kv/src/lib.rs": "", "kv/tests/store.rs": RUST_TEST})
        self.env |= {"CARGO_NET_OFFLINE": "true", "RUST_TEST_THREADS": "2", "RUST_BACKTRACE": "0"}
        self.test = "cargo test --profile quick --test store"

    def test_again_replays_a_second_case_in_the_same_build(self) -> None:
        said = self.sh(f"{self.test} --no-default-features -F kv/cache -- cases engine=bad", 101)
        again = line_after("Again", said.partition(" breaks: ")[2])
        self.assertIn("-p kv --test=store --no-default-features --features=cache --profile=quick", again)
        self.assertEqual(self.sh("find . -name causalcheck-out"), "./causalcheck-out\n")
        self.assertIn(" breaks: ", self.sh(again, 101))
        self.assertIn("passes now", self.sh(again, FIXED="1"))

    def test_guards_are_dropped_and_should_panic_is_about_the_check(self) -> None:
        self.assertIn("did not panic", self.sh(f"{self.test} guarded", 101, FIXED="1"))
        self.sh(f"{self.test} guarded")
        self.expect_no_temporary_files()

    def test_a_warning_shows_without_nocapture(self) -> None:
        self.assertRegex(self.sh(f"{self.test} refuses"), "unusual.values")

    def test_a_store_may_block_in_an_async_test(self) -> None:
        self.sh(f"{self.test} blocks")

    def test_new_adapter_needs_a_member_of_the_workspace(self) -> None:
        self.assertIn("--dir", self.sh("causalcheck new-adapter shelf --kind test", 3))
        self.sh("causalcheck new-adapter shelf --kind test --dir kv; test -f kv/tests/shelf_causalcheck.rs")
