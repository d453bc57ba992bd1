---
# README.md describes these variables.
clusterd_repository: ""
clusterd_repository_key: clusterd.asc
clusterd_nodes: []
clusterd_setup: []
clusterd_config: ""
clusterd_update_packages: []
clusterd_update_failback: false
clusterd_update_timeout: 600
