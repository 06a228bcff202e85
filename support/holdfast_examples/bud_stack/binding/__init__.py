"""The logic behind the steps for bud-stack, a platform on which operators deploy AI models for customers.

In the features, "the work" is a workflow that the operator has started, a "question" is an inference request, and an
"access file" is a kubeconfig.
"""
