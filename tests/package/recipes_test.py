"""The recipes fit their schemas, and their commands do what they should. tests/package/nightly runs this."""

from typing import Any

import yaml
from prometheus_client.parser import text_string_to_metric_families

from tests.package.release_files_test import ReleaseTest
from tests.program import SOURCE

RECIPES = SOURCE / "recipes"


def recipe(name: str) -> Any:
    return yaml.safe_load((RECIPES / name).read_text())


class Recipes(ReleaseTest):
    def setUp(self) -> None:
        super().setUp()
        self.archive = self.sh("ls *.tar.gz").strip()

    def test_schemas(self) -> None:
        job = f"node '{SOURCE}/tests/package/tools/check_job.mjs'"
        for check, name, spoil in (
            ("check-jsonschema --builtin-schema github-actions", "github/action.yml", "s/using:/use:/"),
            ("check-jsonschema --builtin-schema github-workflows", "github/workflow.yml", "s/needs:/need:/"),
            ("check-jsonschema --builtin-schema gitlab-ci", "gitlab/causalcheck.yml", "s/needs:/need:/"),
            (job, "kubernetes/fuzz.yml", "s/completions: 100/completions: all/"),
            (job, "kubernetes/merge.yml", "s/containers:/container:/"),
        ):
            self.sh(f"{check} '{RECIPES / name}'")
            self.sh(f"sed '{spoil}' '{RECIPES / name}' >spoilt.yml; {check} spoilt.yml", 1)
        self.sh(f"""git init -q; mkdir -p .github/{{actions,workflows}}; cp -r '{RECIPES}/github' .github/actions/causalcheck
            mv .github/actions/causalcheck/workflow.yml .github/workflows; actionlint""")

    def act(self, code: int, **given: str) -> None:
        action = recipe("github/action.yml")
        inputs = {name: one["default"] for name, one in action["inputs"].items()}
        inputs |= {"archive": self.archive, "seed": "1"} | given
        (step,) = action["runs"]["steps"]
        env = {name: inputs[value.split()[1].removeprefix("inputs.")] for name, value in step["env"].items()}
        self.sh(step["run"], code, GITHUB_ACTION_PATH=f"{RECIPES}/github", RUNNER_TEMP=str(self.folder),
                GITHUB_PATH="path", GITHUB_OUTPUT="output", GITHUB_STEP_SUMMARY="summary", **env)

    def test_github(self) -> None:
        for shard, code in (1, 2), (2, 0):
            self.act(0, backend="memory", shard=f"{shard}/2", flags="--runs '100'", out=f"shards/{shard}")
            self.act(code, merge="shards")
        self.act(1, backend="planted:stale-follower", flags="--shrink-time 0")
        self.assertEqual(self.read("output").replace("verdict=", "").split(), "holds unknown holds holds breaks".split())
        self.assertIn("shard 2 missing", self.read("summary"))
        self.act(0, backend="sync", time="2s", out="sync")
        self.act(0, backend="memory", flags="--every-interleaving --clients 2", out="search")

    def test_gitlab(self) -> None:
        jobs = recipe("gitlab/causalcheck.yml")
        self.env |= {"CAUSALCHECK_ARCHIVE": self.archive, "CAUSALCHECK_BACKEND": "memory", "TMPDIR": str(self.folder),
                     "CAUSALCHECK_FLAGS": "--runs 100", "CI_PIPELINE_IID": "7", "CI_NODE_TOTAL": "2"}
        for job, index, code in ("fuzz", "1", 0), ("verdict", "", 2), ("fuzz", "2", 0), ("verdict", "", 0):
            lines = jobs[".causalcheck"]["before_script"] + jobs[f"causalcheck-{job}"]["script"]
            self.sh("\n".join(lines), code, CI_NODE_INDEX=index)
        self.assertIn('value="100"', self.read(jobs["causalcheck-verdict"]["artifacts"]["reports"]["junit"]))

    def test_gitlab_with_every_interleaving(self) -> None:
        jobs = recipe("gitlab/causalcheck.yml")
        self.env |= {"CAUSALCHECK_ARCHIVE": self.archive, "CAUSALCHECK_BACKEND": "memory", "TMPDIR": str(self.folder),
                     "CAUSALCHECK_FLAGS": "--every-interleaving --clients 2", "CI_PIPELINE_IID": "7", "CI_NODE_TOTAL": "2"}
        for job, index in ("fuzz", "1"), ("fuzz", "2"), ("verdict", ""):
            lines = jobs[".causalcheck"]["before_script"] + jobs[f"causalcheck-{job}"]["script"]
            self.sh("\n".join(lines), CI_NODE_INDEX=index)

    def test_kubernetes(self) -> None:
        self.sh("tar -xf *.tar.gz")
        for job, index, code in ("fuzz", "0", 0), ("merge", "", 2), ("fuzz", "1", 0), ("merge", "", 0):
            (container,) = recipe(f"kubernetes/{job}.yml")["spec"]["template"]["spec"]["containers"]
            self.sh(container["command"][-1], code,
                    JOB_COMPLETION_INDEX=index, BACKEND="memory", TIME="1s", SEED="1", SHARDS="2")

    def test_prometheus_takes_the_metrics(self) -> None:
        backend = f'exec:python\\3 "{SOURCE}/examples/exec/store.py"'
        self.sh(f"tar -xf *.tar.gz; causalcheck/bin/causalcheck fuzz '{backend}' --seeds 1..20 --prometheus m.prom")
        families = text_string_to_metric_families(self.read("m.prom"))  # type: ignore[no-untyped-call]
        samples = {sample.name: sample for family in families for sample in family.samples}
        self.assertEqual(samples["causalcheck_runs_total"].value, 20)
        self.assertEqual(samples["causalcheck_call_p99_seconds"].labels["backend"], backend)
