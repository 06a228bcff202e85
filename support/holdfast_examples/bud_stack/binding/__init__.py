"""The logic behind the steps for bud-stack, a platform on which operators deploy AI models for customers.

In the features, a "question" is an inference request. The example's README.md explains their other terms.
"""
