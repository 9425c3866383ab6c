"""Checks of the repository. Tests and scripts/lint run them."""
