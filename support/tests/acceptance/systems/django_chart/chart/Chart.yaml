apiVersion: v2
name: django
description: The website of the set-up `django`, with its migrations in a hook.
version: 1.0.0
