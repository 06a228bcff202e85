"""A marketplace whose listings move from an old program, the monolith, into a service of their own."""
