"""The package, the tutorial, `clusterctl setup` and the replacement of a node."""
