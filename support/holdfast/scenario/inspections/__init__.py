"""The records that a step leaves after it has inspected the platform without a fault, and their checks."""
