"""A small cloud: a gateway takes orders, schedulers place them, and agents run them in containers."""
