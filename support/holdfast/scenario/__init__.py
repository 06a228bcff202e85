"""What one scenario works with: its world, the installation under test, traffic, and the injected faults."""
