"""What a scenario records while it runs: attachments, figures and the data of its timeline, with secrets masked.

`report/` reads these facts afterwards, and renders them.
"""
