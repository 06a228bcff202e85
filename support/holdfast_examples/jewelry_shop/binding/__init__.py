"""The jewelry shop's binding: the API clients, traffic and checks that its steps use."""
