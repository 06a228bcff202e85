"""A Django app that holds only the migrations for row-level security and grants."""
