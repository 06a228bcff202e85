"""Findings: what an installation's manifests, files and servers say against a promise, each with a code and a fix."""
