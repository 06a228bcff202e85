"""The gateway: the customers' only entry point, which authenticates them and forwards requests to the schedulers."""
