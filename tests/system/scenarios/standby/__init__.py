"""Whether status is right about the services, and about the standby."""
