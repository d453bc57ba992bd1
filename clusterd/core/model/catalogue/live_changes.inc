// The reasons for changes of the timing, the links and the third vote in a running cluster.
