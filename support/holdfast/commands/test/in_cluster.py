"""Runs behave in a pod and streams its output and results back. If the pod is lost, a new one continues the run."""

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
from itertools import chain
from pathlib import Path

from hamcrest import equal_to

from holdfast.base import interrupts
from holdfast.base.errors import Broken, ExitCode, Refusal, Unknown
from holdfast.base.limits import Limits
from holdfast.base.paths import cache_dir, shipped_dir, workspace_dir
from holdfast.base.progress import ProgressReporter
from holdfast.base.settings import IN_CLUSTER_VARIABLE, new_run_id, settings_from
from holdfast.base.stops import StopMarker
from holdfast.base.terminal import write
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, eventually
from holdfast.clusters import choice, load_generator
from holdfast.clusters.existing import EXISTING
from holdfast.commands.test import archives
from holdfast.commands.test.plugins import plugin_packages, require_supported_python
from holdfast.facts.folders import RUN_DIR_VARIABLE
from holdfast.faults import intents
from holdfast.faults.lease import RunLease
from holdfast.findings import commands
from holdfast.journeys.script import secret_variables
from holdfast.journeys.site_settings import list_upload_paths
from holdfast.kube import ApiError
from holdfast.kube.workloads import is_ready, list_owned_pods
from holdfast.observer import presence
from holdfast.observer.distributions import PodPython
from holdfast.observer.install import NAMESPACE
from holdfast.profiles import Profile
from holdfast.programs import optional
from holdfast.report.behave_record import FINISHED_IDS_KEY
from holdfast.report.report import write_environment
from holdfast.report.unreached import UNREACHED_FILE
from holdfast.runner import formatter_setup
from holdfast.runner.cluster_setup import IMAGE_VARIABLE, resolve_pod_source
from holdfast.runner.in_cluster.agent import PROJECT, RUN
from holdfast.runner.in_cluster.job import POD_WORKDIR, RunnerJob, require_job_permissions
from holdfast.runner.order import SEED_VARIABLE, seed_from, selected_scenario_tags
from holdfast.runner.rbac import groups_for_tags
from holdfast.runner.reading import allure_plan, selection
from holdfast.runner.rerun import FAILED_STEP_SUFFIX

_SERVICE_ACCOUNT_DIR = "/var/run/secrets/kubernetes.io/serviceaccount"
_TEST_PLAN = "testplan.json"  # its name in the pod
_POLL_INTERVAL_S = 2.0  # each poll starts a Python process in the pod
_POD_TIMEOUT_S = 90.0  # without a response; the pod itself gives up after 120 s
_RECOVERY_TIMEOUT_S = 300.0  # 30 s for the janitor to notice a dead run, 180 s for the system to start, and a margin


def behave(
    arguments: Sequence[str], environment: Mapping[str, str], target: choice.ClusterChoice, steps: ProgressReporter
) -> int:
    """Run behave as a Job with the ServiceAccount `suite`, and return its exit code, or INTERRUPTED after a signal.

    The results go into the run's folder, which `environment` names. Raises Refusal if the run cannot start.
    """
    cluster, profiles = target.connect(), choice.choose_profiles(target)
    require_job_permissions(cluster)
    source = resolve_pod_source(profiles.values(), target.platform, cluster)
    job = RunnerJob(cluster, f"suite-{environment['HOLDFAST_RUN']}")
    variables = {name: os.environ[name] for name in ("HOLDFAST_PATIENCE", "KEEP", "BEHAVE_STAGE") if name in os.environ}
    if allure_plan.plan_file():
        variables[allure_plan.VARIABLE] = f"{POD_WORKDIR}/{_TEST_PLAN}"
    for formatter in formatter_setup.single_process_formatters(selection.parse_behave_config(arguments)):
        steps.say(f'A file that the formatter "{formatter}" writes stays in the pod. Only Allure results come back.')
    variables |= {
        SEED_VARIABLE: str(seed_from()),
        IMAGE_VARIABLE: source.image,
        IN_CLUSTER_VARIABLE: "1",
        **environment,
    }
    run = _Run(job, profiles, arguments, variables, Path(environment[RUN_DIR_VARIABLE]) / "results", steps)
    # The pod registers the run only while behave runs, but an uninstall must also wait until the results are fetched.
    namespaces = chain.from_iterable(profile.written_namespaces for profile in profiles.values())
    presence.begin(cluster, environment["HOLDFAST_RUN"], set(namespaces))
    try:
        with interrupts.handle_signals(interrupts.raise_keyboard_interrupt), job.running(source):
            return run.run_to_completion()
    except KeyboardInterrupt:
        return ExitCode.INTERRUPTED
    except (ApiError, Refusal) as error:  # what has come back until then is still reported
        steps.say(f"The run in the cluster cannot continue: {error}")
        return getattr(error, "exit_code", ExitCode.PLATFORM_FAILED)
    finally:
        presence.end()
        if run.lost_pods:
            write_environment(run.results, {"Pods of the suite that were lost": ", ".join(run.lost_pods)})


def _may_generate_load(arguments: Sequence[str]) -> bool:
    """Return whether the scenarios that behave's arguments select may need the load generator.

    Load counts as a fault, so a run without faults does not need the Go modules to build it.
    """
    features = (feature for _, feature in selection.named_features(arguments))
    return "faults" in groups_for_tags(selected_scenario_tags(features, selection.parse_behave_config(arguments)))


def _arguments_in_pod(arguments: Sequence[str]) -> list[str]:
    """Return behave's arguments with the pod's paths. Output files move to its home folder, which is writable."""
    translated = []
    for index, argument in enumerate(arguments):
        option, _, value = argument.partition("=")
        if index and arguments[index - 1] in ("-o", "--outfile") and argument != "-":
            translated.append(f"{POD_WORKDIR}/output-{index}")
        elif option in ("-o", "--outfile") and value.startswith("/"):
            translated.append(f"--outfile={POD_WORKDIR}/output-{index}")
        else:
            translated.append(_translate_path(argument))
    return translated


def _translate_path(argument: str) -> str:
    """Translate an absolute local path into its path in the pod. Return any other argument unchanged."""
    for local_dir, pod_dir in ((shipped_dir(), archives.SHIPPED), (workspace_dir(), PROJECT)):
        if Path(argument).is_relative_to(local_dir):
            return str(POD_WORKDIR / Path(pod_dir) / Path(argument).relative_to(local_dir))
    return argument


@dataclass(slots=True)
class _Run:
    """One in-cluster run, which may span several runner pods."""

    job: RunnerJob
    profiles: Mapping[str, Profile]
    arguments: Sequence[str]
    variables: dict[str, str]
    results: Path
    steps: ProgressReporter
    lost_pods: list[str] = field(default_factory=list)
    finished_scenarios: set[str] = field(default_factory=set)  # scenarios whose results have come back
    failed_step_notes: dict[str, str] = field(default_factory=dict)  # notes about failed steps, by file name
    signals: int = 0

    def run_to_completion(self) -> int:
        """Run behave in the Job's pod, replace the pod whenever it is lost, and return the exit code."""
        self.results.mkdir(parents=True, exist_ok=True)
        (stop_marker := StopMarker(self.results)).remove()
        timeout = Limits().scaled(settings_from().patience).observer_ready
        while True:
            pod = self.job.await_pod(self.lost_pods, timeout)
            code = self._stream_results(pod) if self._start_behave(pod) else None
            if self.signals:
                return ExitCode.INTERRUPTED
            if code == ExitCode.NOTHING_RUN and self.lost_pods and self.finished_scenarios:
                return ExitCode.OK  # the previous pod was lost when nothing was left to do
            if code is not None:
                return code
            if trip := stop_marker.read():
                self.steps.say(f"The runner pod {pod} was lost. The run is not resumed, because {trip.words}.")
                return ExitCode.STOPPED
            self.lost_pods.append(pod)
            self.steps.say(f"The runner pod {pod} was lost. A new pod will run the remaining scenarios.")
            self.job.cluster.delete("pods", pod, NAMESPACE)  # on an unreachable node it would stay for minutes
            self._wait_for_recovery()
            self.variables["HOLDFAST_RUN"] = new_run_id()  # a new id makes the next pod clean up after the dead run

    def _start_behave(self, pod: str) -> bool:
        """Upload everything to the pod and start behave there. Return False if the pod died in the meantime."""
        try:
            with self.steps.step(f"sending holdfast to the runner pod {pod}", usually_s=15):
                facts = self.job.call_agent(pod, "facts")
                require_supported_python(facts["version"])
                plugins = plugin_packages(self.profiles.values(), PodPython(facts["version"], facts["machine"]))
                fetched = archives.dependencies_archive(facts["python"], facts["platform"], plugins.to_fetch)
                for archive in (fetched, self._build_archive(facts["server"], plugins.files)):
                    self.job.call_agent(pod, "unpack", archive, size=len(archive))
                arguments = [
                    "-m",
                    "behave",
                    "-D",
                    f"{FINISHED_IDS_KEY}={','.join(sorted(self.finished_scenarios))}",
                    *_arguments_in_pod(self.arguments),
                ]
                arguments.append(f"--junit-directory={POD_WORKDIR}")
                self.job.call_agent(pod, "begin", words=arguments, variables=self.variables | self._pod_environment())
        except ApiError:
            if pod in self.job.ready_pod_names():
                raise
            return False
        return True

    def _build_archive(self, server: str, plugins: Mapping[str, Path | str]) -> bytes:
        """Return a tar.gz with holdfast, plugins, the workspace, profiles, earlier results and the load generator.

        Its kubeconfig uses the pod's ServiceAccount, so the user's cluster credentials are not sent.
        """
        cluster = self.job.cluster
        contents = archives.runner_files(PROJECT, (file for file, _ in selection.named_features(self.arguments)))
        contents |= {f"{PROJECT}/{path}": workspace_dir() / path for path in _referenced_files(self.profiles.values())}
        if plan := allure_plan.plan_file():
            contents[_TEST_PLAN] = plan
        contents |= {f"{archives.PACKAGES}/{path}": content for path, content in plugins.items()}
        contents |= {
            f"profiles{os.path.normpath(name)}": Path(name) for name in self.profiles if Path(name).is_absolute()
        }
        for pattern in ("*-result.json", UNREACHED_FILE):
            contents |= {f"{RUN}/results/{file.name}": file for file in self.results.glob(pattern)}
        contents |= {f"{RUN}/results/{name}": note for name, note in self.failed_step_notes.items()}
        if any(profile.web for profile in self.profiles.values()) and _may_generate_load(self.arguments):
            optional.try_build(
                optional.VEGETA, partial(load_generator.build_for_cluster, cluster, self.steps), self.steps
            )
            if optional.build_error(optional.VEGETA):
                self.variables[optional.VARIABLE] = os.environ[optional.VARIABLE]
            else:
                program, _ = load_generator.build_for_cluster(cluster, self.steps)
                contents[f"cache/{program.relative_to(cache_dir())}"] = program
        # The context keeps its name, because a profile may require that name.
        kubeconfig = {
            "clusters": [
                {
                    "name": "own",
                    "cluster": {"server": server, "certificate-authority": f"{_SERVICE_ACCOUNT_DIR}/ca.crt"},
                }
            ],
            "users": [{"name": "own", "user": {"tokenFile": f"{_SERVICE_ACCOUNT_DIR}/token"}}],
            "contexts": [{"name": cluster.context, "context": {"cluster": "own", "user": "own"}}],
        }
        return archives.pack_archive({**contents, "kubeconfig": json.dumps(kubeconfig)})

    def _pod_environment(self) -> dict[str, str]:
        """Return behave's environment variables in the pod: its paths, its cluster and what the profiles refer to."""
        profiles = (
            f"{POD_WORKDIR}/profiles{os.path.normpath(name)}" if Path(name).is_absolute() else name
            for name in self.profiles
        )
        profile_variables: dict[str, str] = {}
        for profile in self.profiles.values():
            profile_variables.update(profile.variables)
        return {
            **profile_variables,
            **{name: os.environ[name] for name in secret_variables(self.profiles.values()) if name in os.environ},
            "HOME": POD_WORKDIR,
            "TMPDIR": POD_WORKDIR,
            "PYTHONPATH": f"{POD_WORKDIR}/{archives.PACKAGES}",
            RUN_DIR_VARIABLE: f"{POD_WORKDIR}/{RUN}",
            "HOLDFAST_CACHE": f"{POD_WORKDIR}/cache",
            "HOLDFAST_KUBECONFIG": f"{POD_WORKDIR}/kubeconfig",
            "HOLDFAST_CONTEXT": self.job.cluster.context,
            "HOLDFAST_PLATFORM": EXISTING,
            "HOLDFAST_PROFILE": ",".join(profiles),
            commands.STARTED_WITH: json.dumps(commands.selected_options()),
            choice.REASON_VARIABLE: "holdfast runs inside it",
        }

    def _stream_results(self, pod: str) -> int | None:
        """Stream the pod's output and results, and forward signals to it.

        Return behave's exit code, or None if the pod is lost.
        """
        bytes_read = forwarded_signals = 0
        file_versions: dict[str, int] = {}
        deadline = Deadline(_POD_TIMEOUT_S)
        decoder = codecs.getincrementaldecoder("utf-8")(errors="replace")
        with interrupts.handle_signals(self._note_signal):
            while not deadline.over:
                SYSTEM_CLOCK.sleep(_POLL_INTERVAL_S)
                with contextlib.suppress(ApiError):  # the run continues while the connection is down
                    if forwarded_signals < self.signals:
                        self.job.call_agent(pod, "stop")
                        forwarded_signals += 1
                    if pod not in self.job.ready_pod_names():
                        return None
                    update = self.job.call_agent(pod, "news", read=bytes_read, known=file_versions)
                    if not update:  # the pod is terminating
                        return None
                    if output := base64.b64decode(update["output"]):
                        bytes_read += len(output)
                        if not write(sys.stdout, decoder.decode(output)):  # nobody reads: stop the run
                            # Ctrl-C also ends a `tee`. Do not count it twice: a second signal aborts the clean-up.
                            self.signals = self.signals or 1
                    for name, (changed, content) in update["files"].items():
                        self._save_file(self.results / Path(name).name, base64.b64decode(content))
                        file_versions[name] = changed
                    if update["code"] is not None:
                        return int(update["code"])
                    deadline = Deadline(_POD_TIMEOUT_S)
        return None

    def _note_signal(self, *_: object) -> None:
        """Count a signal so that it is forwarded to the pod. The third one raises KeyboardInterrupt."""
        self.signals += 1
        if self.signals > 2:  # the pod has not reacted to the first two; it is deleted with its Job
            raise KeyboardInterrupt

    def _save_file(self, file: Path, content: bytes) -> None:
        """Save a result file from the pod atomically.

        A file that only names a failed step is kept in memory instead. If the pod is lost before it writes that
        scenario's result, the next pod receives the file and reports the failure.
        """
        if file.suffix == FAILED_STEP_SUFFIX:
            self.failed_step_notes[file.name] = content.decode(errors="replace")
            return
        if file.name.endswith("-result.json") and not file.exists():
            self.finished_scenarios.add(json.loads(content).get("historyId", ""))
        unfinished = file.with_name(".unfinished")
        unfinished.write_bytes(content)
        unfinished.replace(file)

    def _wait_for_recovery(self) -> None:
        """Wait until the lost pod's faults are reverted and all pods are ready, so that they do not fail later tests.

        A timeout is ignored, because the scenarios report whatever is still broken.
        """
        cluster = self.job.cluster

        def count_pending(_: Deadline) -> int:
            """Return the number of unready pods, run Leases and active faults."""
            unready = 0
            for profile in self.profiles.values():
                for name, entry in profile.entries.items():
                    unready += sum(
                        not is_ready(pod) for pod in list_owned_pods(cluster, profile.namespace_of(name), entry)
                    )
            return unready + len([*RunLease(cluster, "").other_lease_names(), *intents.read_all(cluster)])

        with self.steps.step("waiting for the system to recover", usually_s=45), contextlib.suppress(Broken, Unknown):
            eventually(
                count_pending,
                equal_to(0),
                _RECOVERY_TIMEOUT_S,
                "Repaired",
                lasting=_POLL_INTERVAL_S,
                retrying=(ApiError,),
            )


def _referenced_files(profiles: Iterable[Profile]) -> list[str]:
    """Return the files that actions upload or stores refer to. Raises Refusal if one is outside the workspace."""
    paths = list[str]()
    for profile in profiles:
        for site in profile.web.values():
            paths += [os.path.normpath(path) for path in list_upload_paths(site.actions)]
        for store in profile.stores.values():
            paths += [os.path.normpath(path) for path in store.workspace_files()]
    for path in paths:
        if path.startswith(("/", "../")):
            remedy = "Move it into the workspace, and use a relative path."
            noun = "file" if path.endswith((".yaml", ".yml")) else "upload"
            raise Refusal(f"The {noun} {path} is outside the workspace {workspace_dir()}.", remedy, ExitCode.USAGE)
    return paths
