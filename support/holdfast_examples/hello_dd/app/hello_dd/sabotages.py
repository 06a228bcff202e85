"""The names of all the store's sabotage switches. sabotages/catalogue.yaml says what each one breaks."""

WORDS = frozenset(
    {
        "acked-first",
        "any-error-is-a-failure",
        "blocking-client",
        "bulk-one-by-one",
        "confirm-before-commit",
        "constant-health",
        "failure-mode-unguarded",
        "failures-uncounted",
        "invented-goods",
        "key-ignored",
        "naive-errors",
        "no-ids-to-pricing",
        "no-price-part",
        "one-after-another",
        "one-in-eight-wrong",
        "one-in-fifty-lost",
        "page-cache",
        "pieces-counted-twice",
        "plain-logs",
        "read-then-write",
        "release-not-sent",
        "reserve-twice",
        "shared-number",
        "simulated-checkout",
        "slow-tail",
    }
)
