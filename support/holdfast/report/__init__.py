"""A run's output: Allure results, attachments, charts, diagnostics and the rendered report."""
