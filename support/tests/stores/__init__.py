"""Tests of the stores, many against real servers. This is a package so that its conftest does not shadow another."""
