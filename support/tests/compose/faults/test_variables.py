"""The fault that recreates a service with other variables."""

import json

from holdfast.faults.intents import parse_remedy
from holdfast.platforms.compose.docker import Docker
from holdfast.platforms.compose.faults import reverting
from holdfast.platforms.compose.faults.attached import Owner
from holdfast.platforms.compose.faults.variables import VariablesChanged
from holdfast.platforms.compose.project import Project
from support.tests.compose import projects
from support.tests.compose.faults.lab import IMAGE


def test_the_only_service_is_restored_if_the_run_dies_before_it_has_created_the_new_container(docker_host, tmp_path):
    service = {"image": IMAGE, "command": ["sleep", "infinity"], "init": True, "read_only": True}
    file = tmp_path / "compose.yaml"
    file.write_text(json.dumps({"services": {"only": service}}))
    with projects.running(file) as running:
        project = Project(Docker(), running.name)
        (before,) = project.containers()
        fault = VariablesChanged(project.name, [before.name], 60, {"LOG_LEVEL": "DEBUG"}, "verbose")
        fault.precheck(Owner(project, "test", ""))
        (record,) = (json.dumps(remedy.data()) for remedy in fault.remedies())
        projects.docker("rm", "--force", before.id)

        assert reverting.apply(project, parse_remedy(json.loads(record)))
        (after,) = project.containers()
        assert (after.revision, after.status) == (before.revision, "running")
