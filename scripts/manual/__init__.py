"""What makes the manual: the generated pages of scripts/reference, and the site of scripts/site."""
