"""The types of workflow that budcluster runs, their steps, and the statuses and events that it reports to budapp."""

ONBOARDING, DEPLOYMENT = "cluster_onboarding", "model_deployment"
CLUSTER_DELETION, ENDPOINT_DELETION = "cluster_deletion", "endpoint_deletion"
STEPS = {
    ONBOARDING: (
        "determine_cluster_platform",
        "check_duplicate_config",
        "verify_cluster_connection",
        "configure_cluster",
        "fetch_cluster_info",
    ),
    DEPLOYMENT: (
        "verify_cluster_connection",
        "transfer_model_to_cluster",
        "deploy_to_engine",
        "verify_deployment_status",
        "run_performance_benchmark",
    ),
    CLUSTER_DELETION: ("delete_cluster",),
    ENDPOINT_DELETION: ("delete_namespace",),  # it removes the workload, and leaves the namespace
}
STARTED, COMPLETED, FAILED, TERMINATED = "STARTED", "COMPLETED", "FAILED", "TERMINATED"
RESULTS = "results"  # the last message of each workflow
CLUSTER_STATUS, DEPLOYMENT_STATUS = "cluster_status", "deployment_status"  # events after a workflow has ended
