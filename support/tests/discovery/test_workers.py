"""`discover` tells the workers of a job queue from what only looks like one, and gives them to their website."""

from __future__ import annotations

import pytest

from holdfast.profiles.actions import Action
from support.tests.discovery.test_shapes import WEB, served
from support.tests.discovery.trial import DiscoveryRun


def running(name, command, image="site"):
    container = WEB | {"name": "main", "image": image, "args": command.split()}
    return served("Deployment", name, container, size=2)[0]


@pytest.mark.parametrize(
    ("name", "command", "what"),
    [
        ("tasks", "celery -A site worker --beat", "a worker of Celery"),
        ("tasks", "celery -A worker.app worker", "a worker of Celery"),
        ("tasks", "bundle exec sidekiq", "a worker of Sidekiq"),
        ("tasks", "php artisan queue:work", "a worker of Laravel"),
        ("site-worker", "/start.sh", "a worker, judging by its name"),
        ("tasks", "n8n worker", "a worker, judging by its name"),
    ],
)
def test_a_worker_is_proposed_for_its_website(tmp_path, name, command, what):
    found = DiscoveryRun([*served("Deployment", "web", WEB), running(name, command)], tmp_path)
    assert f"{name}: a Deployment with 2 replicas, {what}" in found.output
    assert (found.profile.site.background.workers, found.profile.site.workloads) == ([name], ["web"])
    assert found.checked.differences == []
    assert "WB-115" not in found.would_run  # until the profile names a job


@pytest.mark.parametrize(
    ("name", "command"),
    [
        ("celery-beat", "celery -A site beat"),
        ("celery", "celery flower"),
        ("clock", "celery -A worker beat"),
        ("clock", "celery --app worker.app beat"),
        ("metrics", "sidekiq-exporter"),
        ("sync", "sync --workers 4"),
        ("coworker", ""),
    ],
)
def test_a_workload_that_runs_no_jobs_is_not_a_worker(tmp_path, name, command):
    found = DiscoveryRun([*served("Deployment", "web", WEB), running(name, command)], tmp_path)
    assert (found.profile.site.background, found.discovery.unrecognised) == (None, [name])


def test_a_command_may_have_several_lines(tmp_path):
    container = WEB | {"name": "main", "command": ["sh", "-c", "exec celery -A site \\\n  worker"]}
    found = DiscoveryRun([*served("Deployment", "web", WEB), served("Deployment", "tasks", container)[0]], tmp_path)
    assert "a worker of Celery" in found.output


def test_a_worker_belongs_to_the_website_with_the_same_image(tmp_path):
    sites = [*served("Deployment", "web", WEB), *served("Deployment", "blog", WEB | {"image": "blog"})]
    found = DiscoveryRun([*sites, running("tasks", "rq worker", "blog")], tmp_path)
    assert [name for name, site in found.profile.web.items() if site.background] == ["blog site"]


def test_with_a_job_the_check_says_that_the_workers_would_be_stopped(tmp_path):
    found = DiscoveryRun([*served("Deployment", "web", WEB), running("tasks", "rq worker")], tmp_path)
    site = found.profile.site
    actions = {"exports": Action(post="/{id}", confirmed_by="looks"), "looks": Action(get="/{id}")}
    background = site.background.model_copy(update={"job": "exports", "running": "looks"})
    with_job = site.model_copy(update={"actions": actions, "background": background})
    found.profile = found.profile.model_copy(update={"web": {**found.profile.web, "web site": with_job}})
    assert found.would_run.count("WB-115") == 2
    assert "tasks: pods of tasks" in found.checked.disruption_lines
