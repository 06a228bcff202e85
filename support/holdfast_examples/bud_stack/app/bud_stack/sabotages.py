"""The names of all deliberate defects. sabotages/catalogue.yaml says what each of them breaks."""

WORDS = frozenset(
    {
        "acknowledge-before-handling",
        "announced-before-stored",
        "cancel-only-marks",
        "cluster-driver-fake",
        "facts-doubled",
        "failures-swallowed",
        "filters-ignored",
        "gateway-native-open",
        "gateway-project-unchecked",
        "input-rules-off",
        "invocation-repeated",
        "login-names-the-account",
        "no-rollback",
        "one-time-codes-reusable",
        "outcomes-as-success",
        "ownership-unchecked",
        "placement-constant",
        "projects-stored-late",
        "role-from-request",
        "session-end-unchecked",
        "slow-two-percent",
        "state-guards-off",
        "token-only-decoded",
        "uniqueness-by-lookup",
        "workflows-forgotten",
    }
)
