"""What pytest needs to run the scenarios."""
