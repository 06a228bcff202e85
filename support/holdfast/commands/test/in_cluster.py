"""behave in a pod: its words and results come back while it runs, and another pod goes on where a lost one stopped."""

from __future__ import annotations

import base64
import codecs
import contextlib
import json
import os
import sys
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from hamcrest import equal_to

from holdfast.base import interrupts
from holdfast.base.errors import Broken, ExitCode, Refusal, Unknown
from holdfast.base.limits import Limits
from holdfast.base.paths import cache_dir, shipped_dir, workspace_dir
from holdfast.base.progress import Steps
from holdfast.base.settings import IN_CLUSTER_VARIABLE, new_run, settings_from
from holdfast.base.stops import StopNote
from holdfast.base.terminal import write
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, eventually
from holdfast.clusters import choice, load_generator
from holdfast.clusters.existing import EXISTING
from holdfast.commands.test import archives
from holdfast.commands.test.plugins import plugin_packages
from holdfast.faults import intents
from holdfast.faults.lease import RunLease
from holdfast.findings import commands
from holdfast.journeys.destination import uploads_of
from holdfast.journeys.script import secret_variables
from holdfast.kube import ApiError
from holdfast.kube.workloads import instances, is_ready
from holdfast.observer import presence
from holdfast.observer.distributions import PodPython
from holdfast.observer.install import NAMESPACE
from holdfast.profiles import Profile
from holdfast.programs import optional
from holdfast.report.folders import RUN_DIR_VARIABLE
from holdfast.report.report import write_environment
from holdfast.runner import formatter_setup
from holdfast.runner.equipment import IMAGE_VARIABLE, source_of_pods
from holdfast.runner.in_cluster.agent import PROJECT, RUN
from holdfast.runner.in_cluster.job import HOME, Job, refuse_without_rights
from holdfast.runner.order import SEED_VARIABLE, chosen_tags, seed_from
from holdfast.runner.rbac import uses_of
from holdfast.runner.reading import allure_plan, selection
from holdfast.runner.rerun import DONE, RED_STEP

_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
_TEST_PLAN = "testplan.json"  # its name in the pod
_EVERY_S = 2.0  # seconds between two questions: each starts a Python in the pod
_SILENT_S = 90.0  # seconds without an answer after which a pod is given up; it gives up itself after 120
_REPAIRED_S = 300.0  # seconds for the janitor to notice a dead run (30) and for a system to start (180), and some more


def behave(arguments: Sequence[str], environment: Mapping[str, str], where: choice.Choice, steps: Steps) -> int:
    """Runs behave as a Job under the account `suite`; its exit code, INTERRUPTED after a signal.

    The results go into the run's folder, which `environment` names. Raises Refusal when it cannot begin.
    """
    cluster, profiles = where.connect(), choice.settle_profiles(where)
    refuse_without_rights(cluster)
    source = source_of_pods(profiles.values(), where.platform, cluster)
    job = Job(cluster, f"suite-{environment['HOLDFAST_RUN']}")
    variables = {name: os.environ[name] for name in ("HOLDFAST_PATIENCE", "KEEP", "BEHAVE_STAGE") if name in os.environ}
    if allure_plan.plan_file():
        variables[allure_plan.VARIABLE] = f"{HOME}/{_TEST_PLAN}"
    for formatter in formatter_setup.single_process_formatters(selection.settings_of(arguments)):
        steps.say(f'A file that the formatter "{formatter}" writes stays in the pod. Only Allure results come back.')
    variables |= {
        SEED_VARIABLE: str(seed_from()),
        IMAGE_VARIABLE: source.image,
        IN_CLUSTER_VARIABLE: "1",
        **environment,
    }
    run = _Run(job, profiles, arguments, variables, Path(environment[RUN_DIR_VARIABLE]) / "results", steps)
    # The pod tells of itself only while behave runs there, and an uninstall must wait for its results, too.
    presence.begin(cluster, environment["HOLDFAST_RUN"], {one.cluster.namespace for one in profiles.values()})
    try:
        with interrupts.handled_by(interrupts.raised), job.running(source):
            return run.to_its_end()
    except KeyboardInterrupt:
        return ExitCode.INTERRUPTED
    except (ApiError, Refusal) as error:  # what has come back until then is still reported
        steps.say(f"The run in the cluster cannot go on: {error}")
        return getattr(error, "exit_code", ExitCode.PLATFORM_FAILED)
    finally:
        presence.end()
        if run.lost:
            write_environment(run.results, {"Pods of the suite that were lost": ", ".join(run.lost)})


def _may_make_load(words: Sequence[str]) -> bool:
    """Load is a fault: a run that breaks nothing makes none, and needs no Go modules for its generator."""
    features = (feature for _, feature in selection.named_features(words))
    return "faults" in uses_of(chosen_tags(features, selection.settings_of(words)))


def _arguments_in_pod(arguments: Sequence[str]) -> list[str]:
    """Return behave's arguments with the pod's paths. Output files move to its home folder, which is writable."""
    translated = []
    for index, argument in enumerate(arguments):
        option, _, value = argument.partition("=")
        if index and arguments[index - 1] in ("-o", "--outfile") and argument != "-":
            translated.append(f"{HOME}/output-{index}")
        elif option in ("-o", "--outfile") and value.startswith("/"):
            translated.append(f"--outfile={HOME}/output-{index}")
        else:
            translated.append(_in_pod(argument))
    return translated


def _in_pod(word: str) -> str:
    """An argument of behave, with an absolute path as the pod has it."""
    for here, there in ((shipped_dir(), archives.SHIPPED), (workspace_dir(), PROJECT)):
        if Path(word).is_relative_to(here):
            return str(HOME / Path(there) / Path(word).relative_to(here))
    return word


@dataclass(slots=True)
class _Run:
    job: Job
    profiles: Mapping[str, Profile]
    words: Sequence[str]
    variables: dict[str, str]
    results: Path
    steps: Steps
    lost: list[str] = field(default_factory=list)  # pods
    done: set[str] = field(default_factory=set)  # scenarios whose results have come back
    red: dict[str, str] = field(default_factory=dict)  # notes of red steps, by the names of their files
    signals: int = 0

    def to_its_end(self) -> int:
        self.results.mkdir(parents=True, exist_ok=True)
        (note := StopNote(self.results)).remove()
        within = Limits().scaled(settings_from().patience).observer_ready
        while True:
            pod = self.job.await_pod(self.lost, within)
            code = self._follow(pod) if self._begin(pod) else None
            if self.signals:
                return ExitCode.INTERRUPTED
            if code is not None:  # a pod may be lost when nothing is left to do
                return ExitCode.OK if code == ExitCode.NOTHING_RUN and self.lost and self.done else code
            if trip := note.read():
                self.steps.say(f"The suite's pod {pod} is lost. No other one goes on, because {trip.words}.")
                return ExitCode.STOPPED
            self.lost.append(pod)
            self.steps.say(f"The suite's pod {pod} is lost. Another one runs the scenarios that have no result yet.")
            self.job.cluster.delete("pods", pod, NAMESPACE)  # that of a silent node would stay for minutes
            self._await_repair()
            self.variables["HOLDFAST_RUN"] = new_run()  # so that it removes what the dead one has left

    def _begin(self, pod: str) -> bool:
        """Whether the pod has lived to get all that it needs."""
        try:
            with self.steps.step(f"sending the suite to its pod {pod}", usually_s=15):
                facts = self.job.ask(pod, "facts")
                plugins = plugin_packages(self.profiles.values(), PodPython(facts["version"], facts["machine"]))
                fetched = archives.packages(facts["python"], facts["platform"], plugins.to_fetch)
                for archive in (fetched, self._own(facts["server"], plugins.files)):
                    self.job.ask(pod, "unpack", archive, size=len(archive))
                words = ["-m", "behave", "-D", f"{DONE}={','.join(sorted(self.done))}", *_arguments_in_pod(self.words)]
                words.append(f"--junit-directory={HOME}")
                self.job.ask(pod, "begin", words=words, variables=self.variables | self._places())
        except ApiError:
            if pod in self.job.living():
                raise
            return False
        return True

    def _own(self, server: str, plugins: Mapping[str, Path | str]) -> bytes:
        """holdfast, plugins, workspace, profiles, results and the load generator. The pod has its own credentials."""
        cluster = self.job.cluster
        contents = archives.suite(PROJECT, (file for file, _ in selection.named_features(self.words)))
        contents |= {f"{PROJECT}/{path}": workspace_dir() / path for path in _uploaded(self.profiles.values())}
        if plan := allure_plan.plan_file():
            contents[_TEST_PLAN] = plan
        contents |= {f"{archives.PACKAGES}/{path}": content for path, content in plugins.items()}
        contents |= {
            f"profiles{os.path.normpath(name)}": Path(name) for name in self.profiles if Path(name).is_absolute()
        }
        contents |= {f"{RUN}/results/{file.name}": file for file in self.results.glob("*-result.json")}
        contents |= {f"{RUN}/results/{name}": words for name, words in self.red.items()}
        if any(profile.web for profile in self.profiles.values()) and _may_make_load(self.words):
            optional.attempt(optional.VEGETA, partial(load_generator.built_for, cluster, self.steps), self.steps)
            if optional.unavailable(optional.VEGETA):
                self.variables[optional.VARIABLE] = os.environ[optional.VARIABLE]
            else:
                program, _ = load_generator.built_for(cluster, self.steps)
                contents[f"cache/{program.relative_to(cache_dir())}"] = program
        # Under the name that the context has outside: a profile may allow no other.
        kubeconfig = {
            "clusters": [{"name": "own", "cluster": {"server": server, "certificate-authority": f"{_ACCOUNT}/ca.crt"}}],
            "users": [{"name": "own", "user": {"tokenFile": f"{_ACCOUNT}/token"}}],
            "contexts": [{"name": cluster.context, "context": {"cluster": "own", "user": "own"}}],
        }
        return archives.packed({**contents, "kubeconfig": json.dumps(kubeconfig)})

    def _places(self) -> dict[str, str]:
        profiles = (
            f"{HOME}/profiles{os.path.normpath(name)}" if Path(name).is_absolute() else name for name in self.profiles
        )
        return {
            **{name: value for one in self.profiles.values() for name, value in one.variables.items()},
            **{name: os.environ[name] for name in secret_variables(self.profiles.values()) if name in os.environ},
            "HOME": HOME,
            "TMPDIR": HOME,
            "PYTHONPATH": f"{HOME}/{archives.PACKAGES}",
            RUN_DIR_VARIABLE: f"{HOME}/{RUN}",
            "HOLDFAST_CACHE": f"{HOME}/cache",
            "HOLDFAST_KUBECONFIG": f"{HOME}/kubeconfig",
            "HOLDFAST_CONTEXT": self.job.cluster.context,
            "HOLDFAST_PLATFORM": EXISTING,
            "HOLDFAST_PROFILE": ",".join(profiles),
            commands.STARTED_WITH: json.dumps(commands.choice()),
            choice.WHY: "the suite runs in it",
        }

    def _follow(self, pod: str) -> int | None:
        """Brings back what it writes, and passes signals on. The exit code; None when the pod is lost."""
        read, passed_on, known, patience = 0, 0, dict[str, int](), Deadline(_SILENT_S)
        decoder = codecs.getincrementaldecoder("utf-8")(errors="replace")
        with interrupts.handled_by(self._note_signal):
            while not patience.over:
                SYSTEM_CLOCK.sleep(_EVERY_S)
                with contextlib.suppress(ApiError):  # the run goes on while the line to it is down
                    if passed_on < self.signals:
                        self.job.ask(pod, "stop")
                        passed_on += 1
                    if pod not in self.job.living() or not (news := self.job.ask(pod, "news", read=read, known=known)):
                        return None
                    if output := base64.b64decode(news["output"]):
                        read += len(output)
                        if not write(sys.stdout, decoder.decode(output)):  # nobody reads: stop the run
                            self.signals = self.signals or 1  # Ctrl-C ends a `tee`, too, and two give up the clean-up
                    for name, (changed, content) in news["files"].items():
                        self._keep(self.results / Path(name).name, base64.b64decode(content))
                        known[name] = changed
                    if news["code"] is not None:
                        return int(news["code"])
                    patience = Deadline(_SILENT_S)
        return None

    def _note_signal(self, *_: object) -> None:
        self.signals += 1
        if self.signals > 2:  # the pod does not hear the first two; it ends with its Job
            raise KeyboardInterrupt

    def _keep(self, file: Path, content: bytes) -> None:
        if file.suffix == RED_STEP:
            self.red[file.name] = content.decode(errors="replace")
            return
        if file.name.endswith("-result.json") and not file.exists():
            self.done.add(json.loads(content).get("historyId", ""))
        unfinished = file.with_name(".unfinished")  # a result is there whole or not at all
        unfinished.write_bytes(content)
        unfinished.replace(file)

    def _await_repair(self) -> None:
        """What the lost pod had broken must not count against the system. What stays broken, the scenarios tell."""
        cluster = self.job.cluster
        parts = [(one.cluster.namespace, part) for one in self.profiles.values() for part in one.entries.values()]

        def left(_: Deadline) -> int:
            unready = [pod for home, part in parts for pod in instances(cluster, home, part) if not is_ready(pod)]
            return len([*RunLease(cluster, "").leases(), *intents.read_all(cluster), *unready])

        with self.steps.step("waiting until nothing is broken", usually_s=45), contextlib.suppress(Broken, Unknown):
            eventually(left, equal_to(0), _REPAIRED_S, "Repaired", lasting=_EVERY_S, retrying=(ApiError,))


def _uploaded(profiles: Iterable[Profile]) -> list[str]:
    """The files of the workspace that actions upload, or stores name. Raises Refusal for one outside it."""
    paths = list[str]()
    for profile in profiles:
        paths += [os.path.normpath(path) for site in profile.web.values() for path in uploads_of(site.actions)]
        paths += [os.path.normpath(path) for store in profile.stores.values() for path in store.workspace_files()]
    for path in (one for one in paths if one.startswith(("/", "../"))):
        remedy = "Move it there, and write its path from that folder."
        what = "file" if path.endswith((".yaml", ".yml")) else "upload"
        raise Refusal(f"The {what} {path} is outside the workspace {workspace_dir()}.", remedy, ExitCode.USAGE)
    return paths
