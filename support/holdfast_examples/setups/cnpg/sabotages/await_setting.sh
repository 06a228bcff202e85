#!/bin/bash
# Waits until the operator has set the PostgreSQL setting $1 to $2, or to empty if $2 is omitted.
until value=$(psql -Atc "SHOW $1") && [[ $value == "${2:-}" ]]; do sleep 1; done
