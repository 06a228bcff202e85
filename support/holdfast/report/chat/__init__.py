"""What a chat is told through its Slack-compatible webhook."""
