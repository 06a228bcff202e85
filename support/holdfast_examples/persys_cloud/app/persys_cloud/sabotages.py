"""The deliberate defects that the setting SABOTAGE can switch on. sabotages/catalogue.yaml describes each."""

WORDS = frozenset(
    {
        "ack-before-store",
        "announce-forever",
        "careless-log",
        "clean-start",
        "delete-record-only",
        "drop-every-fifth",
        "drop-request-id",
        "first-address-only",
        "git-by-shell",
        "git-not-cloned",
        "ids-in-figures",
        "ignore-desired-state",
        "ignore-details",
        "keep-output",
        "name-fragment",
        "refusal-marks-unhealthy",
        "running-at-acceptance",
        "sign-body-only",
        "slow-fiftieth",
        "state-not-stored",
        "status-words",
        "trust-anyone",
        "validate-late",
    }
)
