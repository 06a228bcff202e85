"""The forms by which operators order something, filled in up to the button that starts the work."""

from __future__ import annotations

import secrets
import time
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from hamcrest import has_length

from holdfast import Deadline, HttpRequest, HttpResponse
from holdfast_examples.bud_stack.binding.platform import Platform
from holdfast_examples.bud_stack.binding.records import Person, Work
from holdfast_examples.bud_stack.binding.work.targets import Target
from holdfast_examples.common.binding.doors import demand_open

CLOUD, CLUSTER, MODEL, REMOVAL = "cloud_model_onboarding", "cluster_onboarding", "model_deployment", "endpoint_deletion"
CANCELLING = {CLUSTER: "POST /clusters/cancel-onboarding", MODEL: "POST /models/cancel-deployment"}
DEPLOYING, ADDING = "POST /models/deploy-workflow", "POST /models/cloud-model-workflow"
ORDINARY = "bud/echo-small"  # the model of which nothing else is said
TAGS = [{"name": "acceptance", "color": "#336699"}]  # of a model in the cloud
_STEPS = {CLOUD: 6, CLUSTER: 3, MODEL: 6}  # of each form
_OFFERED_S = 15.0  # seconds until the catalogue has what the model service offers: three comparisons


def cluster_step(
    system: Platform, who: Person, fields: Mapping[str, Any], file: tuple[str, str] | None = None
) -> HttpRequest:
    """One step of the form for a cluster; `file` is name and text of an access file."""
    boundary = secrets.token_hex(16)  # bytes: in no file by chance
    parts = [f'name="{name}"\r\n\r\n{value}' for name, value in fields.items()]
    parts += [f'name="configuration_file"; filename="{file[0]}"\r\n\r\n{file[1]}'] if file else []
    body = (
        "".join(f"--{boundary}\r\nContent-Disposition: form-data; {part}\r\n" for part in parts) + f"--{boundary}--\r\n"
    )
    call = system.by(who, "POST /clusters/clusters", body)
    return replace(call, headers={**call.headers, "Content-Type": f"multipart/form-data; boundary={boundary}"})


def first_step(kind: str, **fields: Any) -> dict[str, Any]:
    """With which a form begins."""
    return {"step_number": 1, "workflow_total_steps": _STEPS[kind], **fields}


def step(work: Work, number: int, **fields: Any) -> dict[str, Any]:
    """With which it goes on."""
    return {"workflow_id": work.id, "step_number": number, **fields}


def begin_cluster(system: Platform) -> Work:
    """Only the first step, which names it."""
    demand_open(system.profile, "platform_tables")
    work = Work(CLUSTER, system.unique())
    naming = cluster_step(system, system.operator, first_step(CLUSTER, cluster_type="ON_PREM", name=work.name))
    work.id = system.surely(naming).json_field("workflow_id")
    return work


def giving_access(system: Platform, work: Work, text: str, name: str = "cluster.yaml") -> HttpRequest:
    """The second step."""
    fields = step(work, 2, name=work.name, icon="cluster", ingress_url="https://cluster.example.com")
    return cluster_step(system, system.operator, fields, (name, text))


def for_cluster(system: Platform, target: Target, file: str = "") -> Work:
    """With its own access file, or with another one."""
    work = begin_cluster(system)
    system.surely(giving_access(system, work, file or target.access_file()))
    work.place = target
    work.button = cluster_step(system, system.operator, step(work, 3, name=work.name, trigger_workflow="true"))
    return work


def for_cloud_model(system: Platform, maker: str = "ref", name: str = "") -> Work:
    """Of the only maker who is known, unless another one is named."""
    demand_open(system.profile, "platform_tables", "example_models")
    work, operator = Work(CLOUD, name or system.unique()), system.operator
    work.id = system.do(operator, ADDING, first_step(CLOUD, provider_type="cloud_model")).json_field("workflow_id")
    provider = next(system.listed(operator, "/models/providers?", "providers"))
    system.do(operator, ADDING, step(work, 2, provider_id=provider["id"]))
    system.do(operator, ADDING, step(work, 3, cloud_model_id=None))
    work.entered = {"name": work.name, "uri": f"{maker}/{system.unique()}", "tags": TAGS}
    last = step(work, 4, modality=["text_input", "text_output"], trigger_workflow=True, **work.entered)
    work.button = system.by(operator, ADDING, last)
    return work


def model_id(system: Platform, uri: str) -> str:
    """Of a model of the catalogue. Raises Broken when it is not there."""
    demand_open(system.profile, "platform_tables", "example_models")

    def look(_: Deadline) -> list[Any]:
        return list(system.listed(system.operator, f"/models/?table_source=model&name={uri}&", "models"))

    found: Any = system.world.eventually(look, has_length(1), _OFFERED_S, f"The catalogue must have {uri} once")
    return str(found[0]["model"]["id"])


def begin_model(system: Platform, owner: Person, uri: str = ORDINARY, by: Person | None = None) -> Work:
    """Only the first step, which says what is deployed for whom; by the operator, unless somebody else is named."""
    chosen = {"model_id": model_id(system, uri), "project_id": system.project_of(owner)}
    work = Work(MODEL, system.unique(), owner=owner, entered={"uri": uri, **chosen})
    work.id = system.do(by or system.operator, DEPLOYING, first_step(MODEL, **chosen)).json_field("workflow_id")
    return work


def wishing(system: Platform, work: Work, users: int = 1, name: str | None = None, **wishes: Any) -> HttpRequest:
    """The third step: its name, and for how many users it is."""
    settings = {"concurrent_requests": users, "avg_sequence_length": 16, "avg_context_length": 16}  # tokens: short ones
    told = step(work, 3, endpoint_name=work.name if name is None else name, deploy_config=settings | wishes)
    return system.by(system.operator, DEPLOYING, told)


def choosing(system: Platform, work: Work, cluster: str) -> HttpRequest:
    """The fifth step, with what the cluster service calls the cluster."""
    return system.by(system.operator, DEPLOYING, step(work, 5, cluster_id=cluster))


def shown_cluster(system: Platform, added: Work) -> Mapping[str, Any]:
    """What the platform shows of a cluster that was added."""
    return dict(system.do(system.operator, f"GET /clusters/{added.made['cluster_id']}").json_field("cluster"))


def for_model(
    system: Platform, owner: Person, added: Work, uri: str = ORDINARY, users: int = 1, name: str = ""
) -> Work:
    """In a cluster that was added; its customer has a key for it."""
    work, cluster = begin_model(system, owner, uri), shown_cluster(system, added)["cluster_id"]
    work.name, work.place, work.key = name or work.name, added.target, system.new_key(owner)
    work.entered |= {"users": users, "cluster_id": cluster}
    system.do(system.operator, DEPLOYING, step(work, 2))
    system.surely(wishing(system, work, users))
    system.surely(choosing(system, work, cluster))
    work.button = system.by(system.operator, DEPLOYING, step(work, 6, trigger_workflow=True))
    return work


def for_removal(system: Platform, deployed: Work) -> Work:
    """It has no form but the button."""
    button = system.by(system.operator, f"POST /endpoints/{deployed.endpoint}/delete-workflow")
    return Work(REMOVAL, deployed.name, button=button, place=deployed.target, owner=deployed.owner)


def press(system: Platform, works: Sequence[Work], times: int = 1) -> list[HttpResponse]:
    """All buttons at the same moment, each so many times. They are "the work" from now on."""
    begun = time.monotonic()
    answers = system.ask_all([work.button for work in works for _ in range(times)])
    for place, work in enumerate(works):
        work.pressed, work.changed = answers[place * times : (place + 1) * times], begun
        for answer in work.pressed:
            work.id = work.id or answer.json_field("workflow_id") or ""
            work.see(answer)
    system.current = works
    system.ordered += [work for work in works if work not in system.ordered]
    return answers
