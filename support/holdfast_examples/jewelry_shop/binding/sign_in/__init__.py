"""Who is let in, by token and with a browser."""
