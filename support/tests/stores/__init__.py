"""Tests against real PostgreSQL and Redis servers. A package, so that its conftest hides no other."""
