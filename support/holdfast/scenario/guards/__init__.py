"""The checks that refuse a fault, or stop it, when it would harm the platform."""
