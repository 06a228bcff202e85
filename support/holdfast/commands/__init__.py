"""The commands of the `holdfast` program. `cli.py` parses the arguments and calls them."""
