#!/bin/bash
# Waits until the operator has given the setting $1 the value $2; without $2, until it is empty.
until value=$(psql -Atc "SHOW $1") && [[ $value == "${2:-}" ]]; do sleep 1; done
