"""The adapters that `new-adapter` writes in Go and Rust. `scripts/nightly languages` runs this."""

import pathlib
import re
import shutil
import tempfile

from tests.program import ProgramTest

DEBIAN_CRATES = pathlib.Path("/usr/share/cargo/registry")


class Skeletons(ProgramTest):
    def generate(self, language: str) -> str:
        """Runs the commands that new-adapter prints, and returns the backend that they name."""
        steps = self.sh(f"causalcheck new-adapter my-store --language {language} --dir .").split("Now:\n")[1]
        said = self.sh(steps.replace("--time 10s", "--seed 1 --runs 100 --claim linearizable,no-lost-updates"))
        self.assertIn(" 0 failed", said)
        self.assertNotRegex(said, r"(?m)^warning")
        return re.findall(r"causalcheck fuzz (\S+)", steps)[0]

    def expect(self, backend: str, build: str, file: str, changes: dict[str, str], broken: str | None) -> None:
        """With `changes` made to the generated `file`, the guarantee `broken` breaks, or all hold."""
        original = changed = self.read(file)
        for old, new in changes.items():
            self.assertEqual(original.count(old), 1, old)
            changed = changed.replace(old, new)
        self.write(file, changed)
        self.sh(build)
        result = self.result(f"fuzz {backend} --seed 1 --runs {200 if broken else 20} --shrink-time 0", 1 if broken else 0)
        if broken:
            self.assertEqual(result["guarantees"][broken]["verdict"], "breaks")
            self.sh(f"causalcheck replay {result['violations'][0]['artifact']} --times 20", 1)
        self.write(file, original)

    def test_go(self) -> None:
        self.needs(shutil.which("go"), "go")
        backend = self.generate("go")
        self.assertEqual(self.sh("gofmt -l . && go vet"), "")
        imports = {'"sync"\n': '"sync"\n"time"\n'}
        compared = "\tif value == nil {"
        pause = "time.Sleep(time.Millisecond)\n"
        for changes, broken in (
            # It shows only if calls overlap. The control pauses too, but keeps the lock.
            (imports | {compared: f"s.lock.Unlock()\n{pause}s.lock.Lock()\n{compared}"}, "no-lost-updates"),
            ({'"sync"\n': '"sync"\n"time"\n"fmt"\n', compared: f'fmt.Println("noise")\n{pause}{compared}'}, None),
            ({"return value, found": 'return bytes.ReplaceAll(value, []byte("\\n"), nil), found'}, "integrity"),
            ({"value\n\treturn nil": "value\n\treturn ErrRejected"}, "outcome"),
        ):
            with self.subTest(broken):
                self.expect(backend, "go build", "store.go", changes, broken)
        self.write("store.go", self.read("store.go").replace("return value, found", "return value, found && false"))
        self.assertIn("--- FAIL: TestAdapter/holds", self.sh("go test", 1))

    def test_rust(self) -> None:
        self.needs(shutil.which("cargo"), "cargo")
        if any(DEBIAN_CRATES.glob("serde_json-*")):  # no download is needed
            self.env["CARGO_HOME"] = self.enterContext(tempfile.TemporaryDirectory())
            pathlib.Path(self.env["CARGO_HOME"], "config.toml").write_text(
                f'source.crates-io.replace-with = "debian"\nsource.debian.directory = "{DEBIAN_CRATES}"\n')
        backend = self.generate("rust")
        compared = "        match value {"
        pause = "std::thread::sleep(std::time::Duration::from_millis(1));\n"
        read = "get(key).cloned()"
        for changes, broken in (
            ({compared: f"drop(values);\n{pause}let mut values = self.values.lock()?;\n{compared}"}, "no-lost-updates"),
            ({compared: f'println!("noise");\n{pause}{compared}'}, None),
            ({read: "get(key).map(|v| v.iter().copied().filter(|&b| b != b'\\n').collect())"}, "integrity"),
            ({"to_vec());\n        Ok(())": 'to_vec());\nErr(protocol::Error::Rejected("no".into()))'}, "outcome"),
        ):
            with self.subTest(broken):
                self.expect(backend, "cargo build", "src/main.rs", changes, broken)
        self.write("src/main.rs", self.read("src/main.rs").replace(read, f"{read}.filter(|_| false)"))
        self.assertIn("test holds ... FAILED", self.sh("cargo test", 101))
