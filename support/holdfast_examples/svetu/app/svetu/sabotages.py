"""The names of all deliberate defects. sabotages/catalogue.yaml says what each of them breaks."""

WORDS = frozenset(
    {
        "ack-before-commit",
        "breaker-counts-refusals",
        "coarse-buckets",
        "drop-token",
        "fail-every",
        "failures-as-empty",
        "fallback-on-unknown",
        "health-always-serving",
        "index-keeps-removed",
        "leak",
        "no-signature-check",
        "owner-from-body",
        "raw-share",
        "reason-constant",
        "route-ignored",
        "salted-hash",
        "shared-answer",
        "slow-calls",
        "slow-health",
        "sync-ack-first",
        "sync-insert-only",
        "sync-reversed-pictures",
        "sync-whole-prices",
    }
)
