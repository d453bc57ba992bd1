---
galaxy_info:
  role_name: clusterd
  namespace: clusterd
  author: the clusterd authors
  description: Installs, sets up, configures and updates clusterd pairs
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [all]
dependencies: []
