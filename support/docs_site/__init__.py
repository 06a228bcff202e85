"""Publishes the manual: as a site with Zensical, and inside the wheel."""
