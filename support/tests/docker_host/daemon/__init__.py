"""A Docker Engine that cannot reach the outside, and whose containers the host reaches only by published ports."""
