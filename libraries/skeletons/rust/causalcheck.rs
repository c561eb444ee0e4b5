//! Run with `cargo test`. The program causalcheck must be in PATH, or named in CAUSALCHECK.

use std::process::Command;

fn causalcheck(command: &str, flags: &[&str]) {
    let program = std::env::var("CAUSALCHECK").unwrap_or_else(|_| "causalcheck".into());
    let adapter = env!("CARGO_BIN_EXE_@name@_adapter").replace('\'', r"'\''");
    let output = Command::new(&program)
        .args([command, &format!("exec:'{adapter}'")])
        .args(flags)
        .output()
        .unwrap_or_else(|error| panic!("cannot start {program}: {error}"));
    assert!(
        output.status.success(),
        "{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
}

/// What every adapter has to do. Make this one pass first.
#[test]
fn conforms() {
    causalcheck("doctor", &[]);
}

#[test]
fn holds() {
    causalcheck("fuzz", &["--seed", "1", "--runs", "50", "--strict"]);
}
