"""`clusterctl update` with apt."""
