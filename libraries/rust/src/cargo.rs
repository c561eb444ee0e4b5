//! Finds out how Cargo has built this test, so that the line `Again:` builds the same one.
//!
//! Cargo tells a running test only its package. The command line of the waiting `cargo` has the rest, except for what an alias or
//! another member of the workspace has added. Cargo's fingerprint of the test has that too, but its format is not stable.

use crate::{variable, Value};
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::path::Path;

pub struct Build {
    /// Select the package, and the target in it.
    selection: Vec<String>,
    /// Select the code under test.
    flags: Vec<String>,
}

impl Build {
    pub fn of(program: &Path) -> Self {
        let (package, given) = (variable("CARGO_PKG_NAME").unwrap_or_default(), cargo_arguments());
        let (target, fingerprint) = read_fingerprint(program, &package).unwrap_or_else(|| ("--tests".into(), Value::Null));
        let selection = if package.is_empty() { vec![target] } else { vec!["-p".into(), package, target] };
        let mut flags = feature_flags(&given, &fingerprint);
        match profile_folder(program).and_then(Path::file_name).and_then(OsStr::to_str) {
            None => flags.extend(profile_flags(&given)),
            Some("debug") => {}
            Some("release") => flags.push("--release".into()),
            Some(profile) => flags.push(format!("--profile={profile}")),
        }
        for flag in ["--target=", "--config=", "-Z"] {
            flags.extend(values_of(&given, flag).map(|value| format!("{flag}{value}")));
        }
        Self { selection, flags }
    }

    /// The shell command that builds the test, and passes it `arguments`.
    pub fn command(&self, arguments: &[String]) -> String {
        let mut words = Vec::from_iter(variable("RUSTFLAGS").map(|flags| format!("RUSTFLAGS={}", shell_word(&flags))));
        words.push("cargo".into());
        words.extend(variable("RUSTUP_TOOLCHAIN").filter(|name| name.starts_with("nightly")).map(|name| format!("+{name}")));
        words.push("test".into());
        words
            .extend(self.selection.iter().chain(&self.flags).chain(&["--".into()]).chain(arguments).map(|word| shell_word(word)));
        words.join(" ")
    }

    /// What selects the code under test, and is the same on every machine.
    pub fn words(&self) -> Vec<String> {
        let rustflags = Vec::from_iter(variable("RUSTFLAGS").unwrap_or_default().split_whitespace().map(String::from));
        let mut words = self.flags.clone();
        for flag in ["--cfg=", "-Z"] {
            words.extend(values_of(&rustflags, flag).map(|value| format!("{flag}{value}")));
        }
        words
    }
}

/// The command line of the parent up to `--`, if that is Cargo or one of its plugins.
fn cargo_arguments() -> Vec<String> {
    let line = fs::read_to_string(format!("/proc/{}/cmdline", std::os::unix::process::parent_id())).unwrap_or_default();
    let mut words = line.split('\0');
    let is_cargo = words.next().and_then(|program| program.rsplit('/').next()).unwrap_or_default().starts_with("cargo");
    words.take_while(|word| is_cargo && *word != "--").map(String::from).collect()
}

/// The values of a flag such as `--features=` or `-F`, whether they are attached to it or follow it.
fn values_of<'a>(words: &'a [String], flag: &'a str) -> impl Iterator<Item = &'a str> {
    words.iter().enumerate().filter_map(move |(i, word)| match word == flag.trim_end_matches('=') {
        true => words.get(i + 1).map(String::as_str),
        false => word.strip_prefix(flag).map(|value| value.trim_start_matches('=')),
    })
}

/// `target/debug` for `target/debug/deps/store-1a2b`.
fn profile_folder(program: &Path) -> Option<&Path> {
    program.parent().filter(|folder| folder.ends_with("deps") || folder.ends_with("examples"))?.parent()
}

/// For a program that lies elsewhere, as in the build layout of newer versions of Cargo.
fn profile_flags(given: &[String]) -> impl Iterator<Item = String> + '_ {
    let release = given.iter().any(|word| word == "--release" || word == "-r").then(|| "--release".into());
    release.into_iter().chain(values_of(given, "--profile=").map(|profile| format!("--profile={profile}")))
}

/// Also returns the flag that selects the target.
fn read_fingerprint(program: &Path, package: &str) -> Option<(String, Value)> {
    const KINDS: [(&str, &str); 4] =
        [("integration-test-", "test"), ("bin-", "bin"), ("example-", "example"), ("bench-", "bench")];
    let (_, hash) = program.file_name()?.to_str()?.rsplit_once('-')?;
    fs::read_dir(profile_folder(program)?.join(format!(".fingerprint/{package}-{hash}"))).ok()?.flatten().find_map(|file| {
        let name = file.file_name();
        let target = name.to_str()?.strip_prefix("test-")?.strip_suffix(".json")?;
        let named = KINDS.iter().find_map(|(prefix, flag)| Some(format!("--{flag}={}", target.strip_prefix(prefix)?)));
        let flag = named.or_else(|| target.starts_with("lib-").then(|| "--lib".into()))?;
        Some((flag, Value::parse(&fs::read_to_string(file.path()).ok()?)?))
    })
}

fn feature_flags(given: &[String], fingerprint: &Value) -> Vec<String> {
    let lists = values_of(given, "--features=").chain(values_of(given, "-F"));
    let mut features = BTreeSet::from_iter(lists.flat_map(|list| list.split([',', ' '])).filter(|name| !name.is_empty()));
    let mut flags =
        Vec::from_iter(given.iter().filter(|word| *word == "--all-features" || *word == "--no-default-features").cloned());
    let [enabled, declared] = ["features", "declared_features"].map(|field| Value::parse(fingerprint[field].text()));
    if let Some(enabled) = &enabled {
        // The fingerprint lacks those of dependencies. The others on the command line may belong to other packages.
        let is_dependency = |name: &str| fingerprint["deps"].items().iter().any(|dep| dep.at(1).text() == name.replace('-', "_"));
        let package = variable("CARGO_PKG_NAME").unwrap_or_default();
        features
            .retain(|feature| matches!(feature.split_once('/'), Some((owner, _)) if owner != package && is_dependency(owner)));
        features.extend(enabled.items().iter().map(Value::text));
        let may_have_default = declared.map_or(!flags.is_empty(), |all| all.items().contains(&"default".into()));
        flags = Vec::from_iter((!features.remove("default") && may_have_default).then(|| "--no-default-features".into()));
    }
    if !features.is_empty() {
        flags.push(format!("--features={}", Vec::from_iter(features).join(",")));
    }
    flags
}

pub fn shell_word(word: &str) -> String {
    if !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "_@%+=:,./-".contains(c)) {
        return word.into();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::json::object;

    fn flags(line: &str, fingerprint: Value) -> String {
        feature_flags(&Vec::from_iter(line.split(' ').map(String::from)), &fingerprint).join(" ")
    }

    #[test]
    fn the_command_line_gives_the_features_without_a_fingerprint() {
        let line = "test --features b,a -Fc -F d --features=e --no-default-features";
        assert_eq!(flags(line, Value::Null), "--no-default-features --features=a,b,c,d,e");
    }

    #[test]
    fn the_command_line_gives_the_profile_in_an_unknown_layout() {
        for (line, expected) in [("test -r", "--release"), ("test --profile fast", "--profile=fast"), ("test", "")] {
            let given = Vec::from_iter(line.split(' ').map(String::from));
            assert_eq!(Vec::from_iter(profile_flags(&given)).join(" "), expected);
        }
    }

    #[test]
    fn features_of_other_members_are_left_out() {
        let deps = Value::parse(r#"[[1, "my_engine", false, 2]]"#);
        let fingerprint = object! {"features": r#"["a"]"#, "declared_features": r#"["a", "default"]"#, "deps": deps};
        assert_eq!(flags("test -F x,other/y,my-engine/z", fingerprint), "--no-default-features --features=a,my-engine/z");
    }
}
