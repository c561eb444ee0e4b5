"""The journey with `go test` and `cargo test`."""

import shutil

from tests.compiled import ENV
from tests.runners.journey import Shared

GO_STORE = """package cache

type Cache struct {
	values map[string]string
	puts   int
}

func New() *Cache                                   { return &Cache{values: map[string]string{}} }
func (c *Cache) Put(k, v string) error              { c.values[k] = v; c.puts++; return nil }
func (c *Cache) Get(k string) (string, bool, error) { v, found := c.values[k]; return v, found, nil }
func (c *Cache) Size() (int, error)                 { return c.puts, nil }
"""

GO_TEST = """package cache

import (
	"testing"

	"causalcheck"
)

func TestCache(t *testing.T) {
	causalcheck.Check(t, causalcheck.Options{Disposable: true}, func(*causalcheck.Env) (causalcheck.Strings, error) {
		c := New()
		return causalcheck.Strings{Put: c.Put, Get: c.Get, Size: c.Size}, nil
	})
}
"""

RUST_STORE = """#[derive(Default)]
pub struct Cache(pub std::collections::HashMap<String, String>, usize);

impl Cache {
    pub fn put(&mut self, key: &str, value: &str) {
        self.0.insert(key.into(), value.into());
        self.1 += 1;
    }

    pub fn size(&self) -> usize { self.1 }
}
"""

RUST_TEST = """#[test]
fn holds() {
    causalcheck::Test::new().disposable().check(|_| {
        Ok(causalcheck::Table::exclusive(cache::Cache::default())
            .text()
            .put(|cache, key, value| Ok(cache.put(key, value)))
            .get(|cache, key| Ok(cache.0.get(key).cloned()))
            .size(|cache| Ok(cache.size())))
    });
}
"""


class Go(Shared.Journey):
    files = {"go.mod": "module example.com/cache\n\ngo 1.19\n", "cache.go": GO_STORE, "cache_test.go": GO_TEST}
    fix = "cache.go", "return c.puts", "return len(c.values)"
    suite = "go test -v ./..."
    language = "go"

    def install(self, url: str) -> None:
        self.needs(shutil.which("go"), "go")
        # A module path has a host. Git maps this one to the local URL, and may use no other transport.
        self.write("../gitconfig", f'[url "{url}"]\ninsteadOf = https://git.invalid/causalcheck\ninsteadOf = https://git.invalid/causalcheck.git\n'
                                   '[protocol]\nallow = never\n[protocol "file"]\nallow = always\n')
        self.env |= ENV | {"GIT_CONFIG_GLOBAL": str(self.home / "gitconfig"), "GOPRIVATE": "git.invalid",
                           "GOMODCACHE": str(self.home / "modules"), "GOFLAGS": "-modcacherw"}
        self.sh("go mod edit -replace causalcheck=git.invalid/causalcheck.git/libraries/go@main && go mod tidy")

    def test_install_fail_move_replay_fix_pass(self) -> None:
        super().test_install_fail_move_replay_fix_pass()
        # A cached result would try no new seeds. Go caches nothing while the files that a test has read are new.
        self.sh("touch -d yesterday go.mod")
        self.write("other_test.go", 'package cache\nimport ("testing"; "time")\nfunc TestSlow(*testing.T) { time.Sleep(3 * time.Second) }')
        self.assertNotIn("(cached)", self.sh("go test ./... && go test ./...", CAUSALCHECK="true"))
        self.sh("printf '#!/bin/sh\\nexit 77' >../skips; chmod +x ../skips")
        self.assertNotIn("(cached)", self.sh("go test ./... && go test ./...", CAUSALCHECK=str(self.folder.parent / "skips")))


class Rust(Shared.Journey):
    files = {"Cargo.toml": '[package]\nname = "cache"\nversion = "0.1.0"\nedition = "2021"\n', "src/lib.rs": RUST_STORE,
             "tests/cache.rs": RUST_TEST}
    fix = "src/lib.rs", "{ self.1 }", "{ self.0.len() }"
    suite = "cargo test --tests -- --nocapture"
    language = "rust"
    failure_code = 101

    def install(self, url: str) -> None:
        self.needs(shutil.which("cargo"), "cargo")
        self.env |= {"CARGO_HOME": str(self.home / "cargo"), "CARGO_PROFILE_DEV_DEBUG": "0", "RUST_TEST_THREADS": "2"}
        self.sh(f"cargo add --dev causalcheck --git {url}")
