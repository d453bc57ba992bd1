"""`clusterctl protect` on bare machines. Each application is installed as an administrator would, and has a real client."""
