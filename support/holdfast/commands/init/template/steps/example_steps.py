"""Your own steps. `help(holdfast)` describes the API."""

from holdfast import Context, Duration, Skipped, then, without_complaints


@then("each of our workloads has a ready pod within {limit:Duration}")
def each_workload_has_a_ready_pod(context: Context, limit: Duration) -> None:
    """Every entry of the profile has at least one pod that is ready."""
    system = context.world.installation
    if not system.profile.entries:
        raise Skipped("the profile names no workload")

    def find_unready_workloads(_: object) -> list[str]:
        return [f"{name} has no ready pod" for name in system.profile.entries if not system.parts.ready_pods(name)]

    context.world.eventually(
        find_unready_workloads, without_complaints("a ready pod in each", list), limit, "Something is not running"
    )
