"""Notifications through a Slack-compatible webhook."""
